// SPDX-License-Identifier: Apache-2.0

package bootstrap

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/yaml"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/programs"
	"github.com/slipway-project/slipway/test/servers"
)

const (
	ownKeys = `{apiVersion: apiserver.config.k8s.io/v1, kind: EncryptionConfiguration, resources: [{resources: ["*."], ` +
		`providers: [{secretbox: {keys: [{name: own, secret: MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=}]}}]}]}`
	ownFlag      = "clusterConfiguration: {apiServer: {extraArgs: [{name: encryption-provider-config, value: /own}]}}\n"
	ownFile      = "{path: /own, content: '" + ownKeys + "'}"
	ownPatch     = "initConfiguration: {patches: {directory: /p}}\nfiles:\n- {path: /p/kube-apiserver+json.yaml, content: --encryption-provider-config=/own}\n"
	ownPriority  = "shutdownGracePeriodByPodPriority: [{priority: 0, shutdownGracePeriodSeconds: 5}]"
	kubeletReset = "/etc/kubernetes/kubelet.conf.d/00-slipway-defaults.conf"
)

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func withDefaults(t *testing.T, spec string) Input {
	t.Helper()
	entry, err := hardening.NewEntry(bootstrapv1.KubeadmConfigSpec{}, rand.Reader)
	noError(t, err)
	pair := KeyPair{Cert: []byte("cert"), Key: []byte("key")}
	in := Input{
		Step: Init, ClusterName: "demo", KubernetesVersion: "v1.37.1", ControlPlaneEndpoint: "192.0.2.1:6443", OnHost: true,
		Certificates: Certificates{ClusterCA: pair, EtcdCA: pair, FrontProxyCA: pair, ServiceAccount: pair},
		Discovery:    Discovery{CACertHashes: []string{"sha256:" + strings.Repeat("0", 64)}},
		Secrets:      map[SecretKey][]byte{DefaultsKey("demo"): entry, {"own", "keys"}: []byte(base64.StdEncoding.EncodeToString([]byte(ownKeys)))},
	}
	noError(t, yaml.UnmarshalStrict([]byte(spec), &in.Spec))
	return in
}

func renderedFile(t *testing.T, in Input, path string) string {
	t.Helper()
	out, err := Render(in)
	noError(t, err)
	return readUserData(t, out.Data).fileAt(t, path)
}

func TestDefaultsYieldToTheUser(t *testing.T) {
	const flags = "clusterConfiguration: {apiServer: {extraArgs: [{name: %s, value: '%s'}]}}"
	for _, test := range []struct{ spec, path, want, unwanted string }{
		{fmt.Sprintf(flags, "audit-policy-file", "/own"), initConfigPath, "slipway-encryption.yaml", "audit-log"},
		{fmt.Sprintf(flags, "audit-log-maxsize", "7"), initConfigPath, "audit-log-path", `"25"`},
		{ownFlag + "files: [" + ownFile + "]", initConfigPath, "/own", "slipway-encryption.yaml"},
		{ownFlag + "files: [{path: /own, encoding: base64, contentFrom: {secret: {name: own, key: keys}}}]", "/own", "name: slipway", "- secrets"},
		{ownPatch + "- " + ownFile, "/own", "name: slipway", "- secrets"},
		{"files: [" + strings.Replace(ownFile, "*.", "configmaps", 1) + "]", "/own", "- secrets", "*."},
		{"preKubeadmCommands: [cat kubelet.yaml >>/run/kubeadm/kubeadm.yaml]", initConfigPath, "profiling", "KubeletConfiguration"},
		{"files: [{path: /p, content: 'shutdownGracePeriod: 5s'}]", kubeletReset, "CriticalPods: 0s", "Period: 0s"},
		{"files: [{path: /p, content: '{reservedMemory: [], kubeReserved: {}}'}]", kubeletReset, "systemReserved", "kubeReserved"},
	} {
		if got := renderedFile(t, withDefaults(t, test.spec), test.path); !strings.Contains(got, test.want) || strings.Contains(got, test.unwanted) {
			t.Errorf("%s\nwant %q and not %q in:\n%s", test.spec, test.want, test.unwanted, got)
		}
	}
	for _, spec := range []string{ownFlag, ownPatch, "clusterConfiguration: {featureGates: {RootlessControlPlane: true}}"} {
		in := withDefaults(t, spec)
		if _, err := Render(in); err == nil || !strings.Contains(err.Error(), "key") {
			t.Errorf("%s\nSecrets would be unreadable, and the error is: %v", spec, err)
		}
		// A cluster that begins with such a spec gets no key.
		in.Secrets[DefaultsKey("demo")], _ = hardening.NewEntry(in.Spec, rand.Reader)
		if got := renderedFile(t, in, initConfigPath); strings.Contains(got, "slipway-encryption") {
			t.Error(got)
		}
	}
}

func TestDefaultsInUpdates(t *testing.T) {
	in := withDefaults(t, "files: ["+ownFile+"]")
	for step, wantKey := range map[Step]bool{JoinControlPlane: true, JoinWorker: false} {
		in.Step = step
		update, err := RenderUpdate(in, in.Spec, "node", bootstrapv1.APIEndpoint{})
		noError(t, err)
		// The agent appends the kubelet's document, and commands may have edited the unchanged file.
		if got := string(update.Changes); strings.Contains(got, "secretbox") != wantKey || strings.Contains(got, "encryption-provider-config") != wantKey ||
			strings.Contains(got, "KubeletConfiguration") || strings.Contains(got, "/own") {
			t.Errorf("%s:\n%s", step, got)
		}
	}
}

// runKubeadm returns the input, whose certificatesDir has the files of the defaults and kubeadm's results.
func runKubeadm(t *testing.T) (in Input, folder string) {
	t.Helper()
	kubeadm, folder := filepath.Join(programs.Binaries(t), "kubeadm"), t.TempDir()
	in = withDefaults(t, fmt.Sprintf("clusterConfiguration: {certificatesDir: %[1]s}\ninitConfiguration: "+
		"{localAPIEndpoint: {advertiseAddress: 192.0.2.1}, nodeRegistration: {name: one, criSocket: 'unix://%[1]s/none.sock'}}", folder))
	version, err := exec.Command(kubeadm, "version", "-o", "short").Output()
	noError(t, err)
	in.KubernetesVersion = strings.TrimSpace(string(version))
	for _, path := range []string{initConfigPath, folder + "/slipway-encryption.yaml", folder + "/slipway-audit-policy.yaml"} {
		noError(t, os.WriteFile(filepath.Join(folder, filepath.Base(path)), []byte(renderedFile(t, in, path)), 0o600))
	}
	for _, words := range []string{"config validate", "init phase control-plane all --dry-run", "init phase kubelet-start --dry-run"} {
		command := exec.Command(kubeadm, append(strings.Fields(words), "--config", folder+"/kubeadm.yaml")...)
		command.Env = append(os.Environ(), "KUBEADM_INIT_DRYRUN_DIR="+folder)
		if output, err := command.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, output)
		}
	}
	return in, folder
}

func expectInFile(t *testing.T, path, unwanted string, wanted ...string) []byte {
	t.Helper()
	content, err := os.ReadFile(path)
	noError(t, err)
	for _, part := range append(wanted, unwanted) {
		if found := bytes.Contains(content, []byte(part)); found == (part == unwanted) {
			t.Errorf("%s contains %q: %t", path, part, found)
		}
	}
	return content
}

func TestKubeletAcceptsDefaults(t *testing.T) {
	_, folder := runKubeadm(t)
	expectInFile(t, folder+"/config.yaml", "ReservedCgroup", "enableProfilingHandler: false", "shutdownGracePeriod: 30s", "kubeReserved")
	dropIns := t.TempDir()
	contradicts := func(name, content string) bool {
		noError(t, os.WriteFile(filepath.Join(dropIns, name), []byte(content), 0o600))
		// The invalid flag ends the kubelet after its validation, which lists all errors.
		output, _ := exec.Command(filepath.Join(programs.Binaries(t), "kubelet"), "--config", folder+"/config.yaml", "--config-dir", dropIns,
			"--image-gc-high-threshold=101").CombinedOutput()
		if !bytes.Contains(output, []byte("invalid configuration: imageGCHighThresholdPercent")) {
			t.Fatalf("%s", output)
		}
		return bytes.Contains(output, []byte("Cannot specify both"))
	}
	resets := renderedFile(t, withDefaults(t, "files: [{path: /p, content: '"+ownPriority+"'}]"), kubeletReset)
	if !contradicts("own.conf", "apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\n"+ownPriority) || contradicts("00.conf", resets) {
		t.Errorf("want a contradiction that ends with:\n%s", resets)
	}
}

func TestAPIServerWithDefaults(t *testing.T) {
	in, folder := runKubeadm(t)
	var manifest []byte
	for _, name := range []string{"scheduler", "controller-manager", "apiserver"} {
		manifest = expectInFile(t, folder+"/kube-"+name+".yaml", "--profiling=true", "--profiling=false")
	}
	expectInFile(t, folder+"/kube-apiserver.yaml", "secretbox", "mountPath: "+folder+"\n", "mountPath: /var/log/slipway-audit\n")
	flags := regexp.MustCompile(`--(audit|encryption|profiling)\S*`).FindAllString(strings.ReplaceAll(string(manifest), "/var/log/slipway-audit", folder), -1)
	t.Setenv("SLIPWAY_TEST_BINARIES", programs.WithFlags(t, programs.Binaries(t), "kube-apiserver", flags...))
	server := servers.StartBare(t, "--wal-dir", folder+"/wal")
	api, err := kubernetes.NewForConfig(server.Config())
	noError(t, err)
	secrets := api.CoreV1().Secrets("default")
	create := func(name string) {
		secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: name}, StringData: map[string]string{"password": "hunter2"}}
		_, err := secrets.Create(t.Context(), secret, metav1.CreateOptions{})
		noError(t, err)
	}
	create("first")
	if err := api.RESTClient().Get().AbsPath("/debug/pprof/cmdline").Do(t.Context()).Error(); !apierrors.IsNotFound(err) {
		t.Errorf("profiling answers: %v", err)
	}

	// A server without the key is not ready, so a rollout by controllers that lack the defaults keeps the old machines.
	server.Stop(t)
	keyless := "---\n" + regexp.MustCompile(`{secretbox.*?]}}`).ReplaceAllString(ownKeys, "{identity: {}}")
	noError(t, os.WriteFile(folder+"/slipway-encryption.yaml", []byte(keyless), 0o600))
	server.Launch(t)
	eventually.NoError(t, "the server passes its other checks", func() error {
		// The excluded hook would wait a minute for the Secrets.
		return api.RESTClient().Get().AbsPath("/readyz").Param("exclude", "informer-sync").Param("exclude", "poststarthook/storage-readiness").
			Do(t.Context()).Error()
	})
	if text, err := api.RESTClient().Get().AbsPath("/readyz/informer-sync").DoRaw(t.Context()); err == nil || !bytes.Contains(text, []byte("Secret")) {
		t.Errorf("without the key: %s, %v", text, err)
	}

	// The user brings a configuration without the cluster's key.
	server.Stop(t)
	in.Spec = withDefaults(t, ownFlag+"files: ["+ownFile+"]").Spec
	noError(t, os.WriteFile(folder+"/slipway-encryption.yaml", []byte(renderedFile(t, in, "/own")), 0o600))
	server.Restart(t)
	create("second")
	if first, err := secrets.Get(t.Context(), "first", metav1.GetOptions{}); err != nil || string(first.Data["password"]) != "hunter2" {
		t.Errorf("the old Secret is unreadable: %v", err)
	}
	expectInFile(t, folder+"/wal/0000000000000000-0000000000000000.wal", "hunter2", "k8s:enc:secretbox:v1:slipway:", "k8s:enc:secretbox:v1:own:")
	expectInFile(t, folder+"/audit.log", "password", `"name":"first"`)
}
