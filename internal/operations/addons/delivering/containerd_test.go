// SPDX-License-Identifier: Apache-2.0

package delivering

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/nodeimage"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/hosts/remote"
	"github.com/slipway-project/slipway/internal/providers/imagestore"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/sshtest"
	"github.com/slipway-project/slipway/test/testimages"
)

// Connect implements access.Provider.
func (f *fixture) Connect(_ context.Context, machine *clusterv1.Machine) (access.Node, error) {
	name := f.nodes[machine.Name]
	if name == "" {
		return access.Node{}, errors.New("it is off")
	}
	return access.Node{Name: name, Stream: func(ctx context.Context, argv []string, stdin io.Reader, stdout io.Writer) ([]byte, int, error) {
		if strings.Contains(fmt.Sprint(argv), testimages.Secret) {
			f.Error("a password is among the arguments of a process")
		}
		if machine.Name != "a" { // another namespace of containerd is as good as another node
			argv[2] = strings.Replace(argv[2], "NAMESPACE=k8s.io", "NAMESPACE="+machine.Name, 1)
		}
		return f.ssh.Stream(ctx, append([]string{"env", "PATH=" + os.Getenv("PATH"), "docker", "exec", "-i", name}, argv...), stdin, stdout)
	}}, nil
}

func docker(arguments ...string) (string, error) {
	output, err := exec.Command("docker", arguments...).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%w: %s", err, output)
	}
	return strings.TrimSpace(string(output)), err
}

func (f *fixture) sh(script string) error {
	_, err := docker("exec", f.nodes["a"], "sh", "-exc", script)
	return err
}

func (f *fixture) deliver(machine string) error {
	return f.operator().Operate(f.Context(), delivery.Deliver{Machine: plan.Ref{Namespace: "team", Name: machine}})
}

// TestContainerd uses one node without a cluster, in a network without a way out. Its commands pass through SSH, as those of a host do.
func TestContainerd(t *testing.T) {
	if os.Getenv("SLIPWAY_TEST_NODE") == "" {
		t.Skip("needs a container engine, the node image and docker-registry: set SLIPWAY_TEST_NODE=1")
	}
	f, name := newFixture(t), fmt.Sprint("slipway-delivering-test-", os.Getpid())
	server, pool := sshtest.Start(t, sshtest.Options{}), remote.NewPool()
	defer pool.Close()
	f.ssh = pool.Node(remote.Target{Server: remote.Server{
		Address: server.Address, Port: server.Port, User: "admin", HostKey: server.HostKey, PrivateKey: server.UserKey.Private,
	}})
	run := func(words string) string {
		output, err := docker(strings.Fields(strings.ReplaceAll(words, "NAME", name))...)
		f.must(err)
		return output
	}
	run("network create --internal --label slipway.dev/management-cluster=NAME NAME")
	defer run("network rm NAME")
	run(`run -d -t --pull never --name NAME --network NAME --label slipway.dev/management-cluster=NAME --cap-add=ALL --cap-drop=SYS_RESOURCE
		--security-opt=systempaths=unconfined --security-opt=seccomp=unconfined --security-opt=apparmor=unconfined --device=/dev/kmsg
		--cgroupns=private --tmpfs=/run --tmpfs=/tmp ` + containers.NodeImage(operations.DefaultVersion))
	defer run("rm -fv NAME")
	f.nodes["a"], f.nodes["b"] = name, name
	eventually.NoError(t, "systemd starts", func() error {
		if !strings.Contains(run("top NAME"), "containerd") { // an earlier command could disturb the setup of cgroups
			return errors.New(run("logs NAME"))
		}
		return f.sh("crictl images")
	})
	f.checkImages()
	address, err := docker("inspect", "-f", "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}", name)
	f.must(err)
	f.checkRegistries(address)
}

func (f *fixture) expectImage(name, id string, pinned bool) {
	f.Helper()
	eventually.NoError(f.T, "the kubelet's view of "+name, func() error {
		return f.sh(fmt.Sprintf(`[ "$(crictl inspecti %s | jq -j '.status | .id, .pinned')" = %s%t ]`, name, id, pinned))
	})
}

func (f *fixture) checkImages() {
	second, sent := testimages.Image{Name: app.Name, Content: strings.Repeat("second", 1<<20)}, testimages.Image{Name: "sent:1"}
	f.must(errors.Join(f.load(app), f.bootstrap("a")))
	f.expectImage(app.Name, app.ID(), true)
	f.must(errors.Join(f.load(second), f.deliver("a")))
	f.expectImage(app.Name, second.ID(), true)
	f.expectImage(app.ID(), app.ID(), false)

	// After a move, the store is empty.
	f.must(os.RemoveAll(string(f.Store)))
	f.addMachine("b")
	delete(f.nodes, "a")
	f.must(f.bootstrap("b"))
	f.fails(f.deliver("b"), "copy of docker.io/library/app:1; run slipway image load IMAGE --cluster demo -n team")
	f.nodes["a"] = f.nodes["b"]
	f.must(errors.Join(f.deliver("b"), f.sh("ctr -n b images check --quiet | grep app:1")))

	// After a pivot, there is none.
	f.Store = ""
	f.must(errors.Join(f.load(sent), f.Forget(f.Context(), []string{app.Name}), f.deliver("a")))
	f.expectImage(sent.Name, sent.ID(), true)
	f.expectImage(app.Name, second.ID(), false)

	_, err := f.Load(f.Context(), Load{Sources: []string{testimages.File(f.T, testimages.Archive(app)), nodeimage.LoadBalancerRepository}, IfMissing: true})
	f.must(errors.Join(err, f.deliver("a"), f.sh("ctr -n k8s.io images check --quiet | grep haproxy:latest")))
	f.expectImage(app.Name, second.ID(), false)

	f.Store = imagestore.Store(f.TempDir())
	f.must(f.load(second)) // larger than the window of SSH, so the node refuses it during the transfer
	huge := f.listed()[0]
	huge.Size = 1 << 50
	f.must(f.change(f.Context(), func(all delivery.Images) delivery.Images { return all.With([]delivery.Image{huge}) }))
	f.fails(f.deliver("a"), "free some space")
	f.must(f.change(f.Context(), func(delivery.Images) delivery.Images { return delivery.Images{Serial: 1} }))
}

// serveWithTokens puts a server that sends clients to a token service in front of a registry.
func (f *fixture) serveWithTokens(node string, registry testimages.Registry) (host string) {
	proxy := &httputil.ReverseProxy{Transport: registry.Client.Transport, Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(&url.URL{Scheme: "https", Host: registry.Host})
		r.Out.SetBasicAuth(testimages.User, testimages.Password)
	}}
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Header.Get("Authorization") == "Bearer granted":
			proxy.ServeHTTP(w, r)
		case r.FormValue("password") == testimages.Password || r.FormValue("refresh_token") == testimages.Secret:
			fmt.Fprint(w, `{"access_token": "granted"}`)
		default:
			w.Header().Set("WWW-Authenticate", fmt.Sprintf(`Bearer realm="https://%s/token",service="test"`, r.Host))
			w.WriteHeader(http.StatusUnauthorized)
		}
	})
	server := &httptest.Server{Listener: testimages.Listen(f.T, node), Config: &http.Server{Handler: handler}}
	server.StartTLS()
	f.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

func (f *fixture) checkRegistries(node string) {
	registry := testimages.StartRegistry(f.T, node, testimages.Image{Name: "team/app:1", Content: "pulled"})
	pull := func(host, settings string) error {
		f.Helper()
		f.set(settings)
		f.must(f.deliver("a"))
		return f.sh("crictl --timeout 1m pull " + host + "/team/app:1 && crictl --timeout 1m rmi " + host + "/team/app:1")
	}
	good := "configs: {" + registry.Config(testimages.Password) + "}\n"
	const noFallback, deadMirror = "disable-default-registry-endpoint: true\n", "mirrors: {'*': {endpoint: ['127.0.0.1:1']}}\n"
	f.fails(pull(registry.Host, "mirrors: {other.test: }"), "unknown authority")
	f.fails(pull(registry.Host, "configs: {"+registry.Config("wrong")+"}"), "401")
	f.must(pull(registry.Host, good+deadMirror))
	f.must(f.sh("systemctl show -p MainPID containerd >/tmp/before"))
	f.fails(pull(registry.Host, good+deadMirror+noFallback), "connection refused")
	f.must(pull("localhost:1", good+noFallback+fmt.Sprintf("mirrors: {'*': {endpoint: [%q, '127.0.0.1:1']}}", registry.Host)))
	f.must(f.sh(`grep -x "$(systemctl show -p MainPID containerd)" /tmp/before`))
	f.must(f.sh(`[ -z "$(find /etc/containerd -type f -perm /077 -exec grep -l s3cr3t {} +; journalctl | grep s3cr3t)" ]`))

	tokens := f.serveWithTokens(node, registry)
	for _, auth := range []string{"token: granted", fmt.Sprintf("username: ci, password: %q", testimages.Password), "identity_token: " + testimages.Secret} {
		f.must(pull(tokens, fmt.Sprintf("configs: {%q: {auth: {%s}, tls: {insecure_skip_verify: true}}}", tokens, auth)))
	}
	f.must(errors.Join(Registries(nil).Set(f.Context(), f.Client, f.Cluster, time.Now()), f.deliver("a")))
	f.must(f.sh("crictl images; ! grep -r -e s3cr3t -e slipway-registries /etc/containerd"))

	// Earlier versions wrote neither of these lines.
	f.must(f.sh("sed -i '/^imports/d; /use_local_image_pull/d' /etc/containerd/config.toml"))
	f.must(pull(registry.Host, good))

	// A bootstrap writes the user's own config.toml after the delivery.
	f.must(f.sh(`sed -i 's/^imports.*/imports = ["other.d\/*"]/' /etc/containerd/config.toml`))
	f.fails(f.deliver("a"), "containerd does not use")
	f.must(f.sh("sed -i '/^imports/d' /etc/containerd/config.toml"))
	f.must(f.sh(`printf '[plugins."io.containerd.cri.v1.images".registry.mirrors.a]\nendpoint = ["http://127.0.0.1:1"]' >>/etc/containerd/config.toml`))
	f.fails(f.deliver("a"), "has registry.mirrors")
	f.must(f.sh("systemctl restart containerd; crictl --timeout 1m images"))
}
