// SPDX-License-Identifier: Apache-2.0

package initkeys

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
)

var (
	node    = Node{Name: "a", Address: netip.MustParseAddr("192.0.2.2")}
	testKey = sync.OnceValue(func() *rsa.PrivateKey { return must(rsa.GenerateKey(rand.Reader, 2048)) })
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func stockOf(count int) *Stock {
	return &Stock{keys: slices.Repeat([]*rsa.PrivateKey{testKey()}, count)}
}

func configuration(version, cluster, init string) string {
	const header = "apiVersion: kubeadm.k8s.io/v1beta4\nkind: "
	return header + "ClusterConfiguration\nclusterName: demo\ncontrolPlaneEndpoint: 192.0.2.1:7443\nkubernetesVersion: " + version + "\n" + cluster +
		"\n---\n" + header + "InitConfiguration\n" + init
}

func initSteps(config string, more ...cloudconfig.Step) []cloudconfig.Step {
	steps := []cloudconfig.Step{cloudconfig.WriteFile{Path: configPath, Content: []byte(config)}}
	for _, name := range []string{"ca", "etcd/ca", "front-proxy-ca"} {
		ca := must(credentials.NewPair(credentials.ClusterCA, credentials.ECDSAP256, 0, time.Now(), rand.Reader))
		steps = append(steps, cloudconfig.WriteFile{Path: pki + name + ".crt", Mode: 0o600, Content: ca.Cert},
			cloudconfig.WriteFile{Path: pki + name + ".key", Mode: 0o600, Content: ca.Key})
	}
	return cloudconfig.AdaptToContainers(append(append(steps, more...), cloudconfig.Command{Shell: "kubeadm init" + configFlag + " && true"}))
}

// writeFiles runs the steps between the configuration and kubeadm in a new folder.
func writeFiles(t *testing.T, steps []cloudconfig.Step) string {
	t.Helper()
	root := t.TempDir() + "/"
	run(t, "sh", "-ec", strings.ReplaceAll(cloudconfig.PlainScript(steps[1:len(steps)-1]), folder, root))
	return root
}

func run(t *testing.T, program string, arguments ...string) string {
	t.Helper()
	output, err := exec.CommandContext(t.Context(), program, arguments...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", program, err, output)
	}
	return strings.TrimSpace(string(output))
}

// describe leaves out only what differs between two runs of kubeadm.
func describe(root string, l leaf) string {
	var text string
	var pair tls.Certificate
	if path := root + "pki/" + l.name; l.server == "" {
		text, pair = must(os.Stat(path+".key")).Mode().String(), must(tls.LoadX509KeyPair(path+".crt", path+".key"))
	} else {
		path = root + l.name + ".conf"
		config := must(clientcmd.LoadFromFile(path))
		user := config.AuthInfos[config.Contexts[config.CurrentContext].AuthInfo]
		pair = must(tls.X509KeyPair(user.ClientCertificateData, user.ClientKeyData))
		user.ClientCertificateData, user.ClientKeyData = nil, nil
		text = fmt.Sprintln(must(os.Stat(path)).Mode(), string(must(clientcmd.Write(*config))))
	}
	c := pair.Leaf
	return fmt.Sprintln(text, c.Subject, c.Extensions, c.NotAfter.Sub(c.NotBefore).Round(time.Hour), c.PublicKey.(*rsa.PublicKey).Size())
}

func TestFilesEqualKubeadms(t *testing.T) {
	binaries := os.Getenv("SLIPWAY_TEST_BINARIES")
	if binaries == "" {
		t.Skip("SLIPWAY_TEST_BINARIES names no folder with kubeadm")
	}
	kubeadm := filepath.Join(binaries, "kubeadm")
	version := run(t, kubeadm, "version", "-o", "short")
	if !comparedVersion.MatchString(version) {
		t.Fatalf("add %s to comparedVersion", version)
	}
	steps := initSteps(configuration(version, "", ""))
	ours, theirs := writeFiles(t, stockOf(stockSize).Supply(steps, node)), writeFiles(t, steps)
	config := configuration(version, "certificatesDir: "+theirs+"pki",
		"localAPIEndpoint: {advertiseAddress: 192.0.2.2}\nnodeRegistration: {name: a, criSocket: unix:///run/none.sock}")
	if err := os.WriteFile(theirs+"config", []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, phase := range []string{"certs", "kubeconfig"} {
		arguments := []string{"init", "phase", phase, "all", "--config", theirs + "config"}
		if phase == "kubeconfig" {
			arguments = append(arguments, "--kubeconfig-dir", theirs)
		}
		run(t, kubeadm, arguments...)
	}
	for _, leaf := range leaves(node, "endpoint") {
		if diff := cmp.Diff(describe(theirs, leaf), describe(ours, leaf)); diff != "" {
			t.Errorf("%s (-kubeadm +ours):\n%s", leaf.name, diff)
		}
	}
}

func TestOtherBootstrapsStayAsTheyAre(t *testing.T) {
	plain := configuration("v1.37.1", "", "")
	for name, steps := range map[string][]cloudconfig.Step{
		"unknown version":  initSteps(configuration("v1.99.0", "", "")),
		"other algorithm":  initSteps(configuration("v1.37.1", "encryptionAlgorithm: RSA-4096", "")),
		"external etcd":    initSteps(configuration("v1.37.1", "etcd: {external: {}}", "")),
		"other name":       initSteps(configuration("v1.37.1", "", "nodeRegistration: {name: b}")),
		"other port":       initSteps(configuration("v1.37.1", "", "localAPIEndpoint: {bindPort: 1}")),
		"invalid YAML":     initSteps(plain + "{"),
		"earlier command":  initSteps(plain, cloudconfig.Command{Shell: "hostname b"}),
		"appended setting": initSteps(plain, cloudconfig.WriteFile{Path: configPath, Append: true}),
		"CA without a key": initSteps(plain, cloudconfig.WriteFile{Path: pki + "ca.key"}),
	} {
		if !cmp.Equal(steps, stockOf(stockSize).Supply(steps, node)) {
			t.Errorf("%s: the steps have changed", name)
		}
	}
}

func TestPartialStock(t *testing.T) {
	own := cloudconfig.WriteFile{Path: pki + "etcd/peer.crt", Mode: 0o600, Content: []byte("own")}
	stock, steps := stockOf(6), initSteps(configuration("v1.37.1", "", ""), own)
	supplied := stock.Supply(steps, node)
	if command := supplied[len(supplied)-1].(cloudconfig.Command).Shell; !strings.Contains(command, " --skip-phases=kubeconfig/admin && ") {
		t.Errorf("the command is %s", command)
	}
	if got := must(os.ReadFile(writeFiles(t, supplied) + "pki/etcd/peer.crt")); string(got) != "own" {
		t.Error("the user's certificate was replaced")
	}
	if !cmp.Equal(steps, stock.Supply(steps, node)) {
		t.Error("a second machine got the same keys")
	}
}

func TestFillCompletesTheStock(t *testing.T) {
	stock := stockOf(stockSize - 2)
	var group sync.WaitGroup
	group.Go(stock.Fill)
	group.Go(stock.Fill)
	group.Wait()
	if keys := stock.take(); len(keys) != stockSize || keys[stockSize-1].Equal(keys[stockSize-2]) {
		t.Errorf("the stock has %d keys, or equal ones", len(keys))
	}
}
