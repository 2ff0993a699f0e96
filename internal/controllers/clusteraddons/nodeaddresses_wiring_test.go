// SPDX-License-Identifier: Apache-2.0

package clusteraddons

import (
	"cmp"
	"crypto/tls"
	"encoding/pem"
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	manifests "github.com/slipway-project/slipway/deploy/addons"
	"github.com/slipway-project/slipway/deploy/network"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/test/eventually"
)

// startReplicas runs the real program twice, with the token of its ServiceAccount.
func (e testEnv) startReplicas() (stop func()) {
	dir, secret, token := e.TempDir(), &corev1.Secret{}, &authenticationv1.TokenRequest{}
	build := exec.CommandContext(e.Context(), "go", "build", "-o", filepath.Join(dir, "program"), ".")
	build.Dir, build.Env = "../../podnetwork", append(os.Environ(), "GOWORK=off")
	if output, err := build.CombinedOutput(); err != nil {
		e.Fatalf("%v: %s", err, output)
	}
	e.Get("demo-kubeconfig", secret)
	config, err := clientcmd.RESTConfigFromKubeConfig(secret.Data["value"])
	e.Must(err)
	server, err := url.Parse(config.Host)
	account := &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: speakersKey.Namespace, Name: addons.NodeBalancer}}
	e.Must(errors.Join(err, e.Client.SubResource("token").Create(e.Context(), account, token)))
	e.Must(os.WriteFile(filepath.Join(dir, "token"), []byte(token.Status.Token), 0o600))
	e.Must(os.WriteFile(filepath.Join(dir, "ca.crt"), e.certificateOf(server.Host), 0o600))
	var replicas []*exec.Cmd
	for range 2 {
		replica := exec.Command(filepath.Join(dir, "program"), "load-balancer", "--credentials-dir", dir, "--health-address", "127.0.0.1:0")
		replica.Env, replica.Stderr = []string{"KUBERNETES_SERVICE_HOST=" + server.Hostname(), "KUBERNETES_SERVICE_PORT=" + server.Port()}, e.Output()
		e.Must(replica.Start())
		replicas = append(replicas, replica)
	}
	stop = func() {
		for _, replica := range replicas {
			_, _ = replica.Process.Kill(), replica.Wait() // it may have been stopped
		}
	}
	e.Cleanup(stop)
	return stop
}

// certificateOf returns the certificate that the test's server has signed for itself.
func (e testEnv) certificateOf(address string) []byte {
	connection, err := (&tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true}}).DialContext(e.Context(), "tcp", address)
	e.Must(err)
	defer connection.Close()
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: connection.(*tls.Conn).ConnectionState().PeerCertificates[0].Raw})
}

func (e testEnv) createService(name string, port int32) *corev1.Service {
	service := &corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name}}
	service.Spec = corev1.ServiceSpec{Type: corev1.ServiceTypeLoadBalancer, Ports: []corev1.ServicePort{{Name: "a", Port: port}}}
	e.Create(service)
	return service
}

// awaitStatus takes the reason of the Service's first condition, and its addresses.
func (e testEnv) awaitStatus(service *corev1.Service, want string) {
	e.Helper()
	eventually.NoProblem(e, service.Name+" has the status "+want, func() string {
		live, got := &corev1.Service{}, ""
		if e.Get(service.Name, live); len(live.Status.Conditions) > 0 {
			got = live.Status.Conditions[0].Reason
		}
		for _, ingress := range live.Status.LoadBalancer.Ingress {
			got += " " + ingress.IP
		}
		if got != want {
			return fmt.Sprint(live.Status)
		}
		return ""
	})
}

func (e testEnv) awaitText(what, part string, text func() any) {
	e.Helper()
	eventually.NoProblem(e, what, func() string {
		if got := fmt.Sprint(text()); !strings.Contains(got, part) {
			return cmp.Or(got, "nothing")
		}
		return ""
	})
}

func (e testEnv) deliver(images ...string) {
	patch := merge(`{"status":{"nodeInfo":{"bootID":"%d"},"images":[{"names":["%s"]}]}}`, len(images), strings.Join(images, `","`))
	e.Must(e.Client.Status().Patch(e.Context(), new(readyNode("a", "")), patch))
}

func TestLifeOnNodeAddresses(t *testing.T) {
	e := newTestEnv(t)
	e.annotate(addons.SelectionAnnotation, addons.LoadBalancer)
	e.deliver(network.PoliciesImage, manifests.LoadBalancerImage)
	e.await(addons.Installed, addons.LoadBalancer)
	web := e.createService("web", 80)
	fromPool := merge(`{"status":{"loadBalancer":{"ingress":[{"ip":"10.0.0.200"}]}}}`)
	e.Must(e.Client.Status().Patch(e.Context(), web, fromPool, client.FieldOwner("metallb-controller")))

	e.annotate(keys.AppliedAnnotation, nodeAddressesRecord)
	withoutAddresses := merge(`{"metadata":{"annotations":{%q:null}}}`, addons.AddressesAnnotation)
	e.Must(e.Client.Patch(e.Context(), e.cluster, withoutAddresses))
	e.await(addons.Lacking, addons.LoadBalancer)
	e.expect(true, ours(addons.LoadBalancer, "DaemonSet"), "")
	e.deliver(network.PoliciesImage, manifests.LoadBalancerImage, network.EncryptionImage)
	e.await(addons.Installed, addons.LoadBalancer)
	e.expect(false, ours(addons.LoadBalancer, "DaemonSet"), "")
	stop := e.startReplicas()
	e.awaitStatus(web, "Served 10.0.0.1")
	second := e.refusals()
	e.localTraffic()
	e.hostPorts(web)
	stop()
	e.policies(web)

	e.annotate(addons.AddressesAnnotation, "10.0.0.200")
	e.await(addons.Installed, addons.LoadBalancer)
	e.awaitStatus(web, "")
	e.awaitStatus(second, "")
	e.expect(true, ours(addons.LoadBalancer, "DaemonSet"), "")

	e.Must(e.Client.Patch(e.Context(), e.cluster, withoutAddresses))
	e.await(addons.Installed, addons.LoadBalancer)
	e.startReplicas()
	e.awaitStatus(web, "Served 10.0.0.1")
	e.Must(e.Client.Patch(e.Context(), web, merge(`{"spec":{"type":"ClusterIP"}}`)))
	e.awaitStatus(web, "")
	e.awaitStatus(second, "Served 10.0.0.1")
	e.withoutPolicy()
	e.claimHost(second)

	e.annotate(addons.SelectionAnnotation, "none")
	e.await("", addons.LoadBalancer)
	e.awaitStatus(second, "")
	for _, object := range nodeObjects() {
		e.expect(object.GetKind() == "Namespace", object, "")
	}
}

// refusals returns a Service that waits for port 80.
func (e testEnv) refusals() *corev1.Service {
	api := &corev1.Service{}
	e.Get("kubernetes", api)
	ssh, second, third := e.createService("ssh", 22), e.createService("web2", 80), e.createService("api", api.Spec.Ports[0].TargetPort.IntVal)
	e.awaitStatus(ssh, "PortReserved")
	e.awaitStatus(second, "PortTaken")
	e.awaitStatus(third, "PortReserved")
	e.awaitText("the event", "gets no address: the nodes need port 22/TCP for SSH; give the Service another port", func() any {
		events := &corev1.EventList{}
		e.Must(e.Client.List(e.Context(), events, client.MatchingFields{"involvedObject.name": "ssh", "type": corev1.EventTypeWarning}))
		return events.Items
	})
	e.awaitText("the report", "Service default/web2 gets no address: Service default/web has port 80/TCP", func() any {
		e.Get("demo", e.cluster)
		return addons.ReportOf(e.cluster)
	})
	e.Must(e.Client.Patch(e.Context(), ssh, merge(`{"spec":{"ports":[{"port":2222}]}}`)))
	e.awaitStatus(ssh, "Served 10.0.0.1")
	return second
}

func (e testEnv) localTraffic() {
	local := e.createService("local", 443)
	e.Must(e.Client.Patch(e.Context(), local, merge(`{"spec":{"externalTrafficPolicy":"Local"}}`)))
	e.awaitStatus(local, "NoNode")
	e.Create(parse(`
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: default, name: local, labels: {kubernetes.io/service-name: local}}
addressType: IPv4
endpoints: [{addresses: [10.244.0.5], nodeName: a}]`)[0])
	e.awaitStatus(local, "Served 10.0.0.1")
}

// hostPorts has a Pod that comes before one Service, and after web.
func (e testEnv) hostPorts(web *corev1.Service) {
	e.Must(client.IgnoreAlreadyExists(e.Client.Create(e.Context(), &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "default"}})))
	e.Create(parse(`
apiVersion: v1
kind: Pod
metadata: {namespace: default, name: edge}
spec: {containers: [{name: a, image: a, ports: [{containerPort: 1, hostPort: 8081}, {containerPort: 2, hostPort: 80}]}]}`)[0])
	e.awaitStatus(e.createService("edge", 8081), "PortTaken")
	e.awaitText("the event of the Pod", "Service default/web has port 80/TCP on the nodes' addresses, and keeps it", func() any {
		events := &corev1.EventList{}
		e.Must(e.Client.List(e.Context(), events, client.MatchingFields{"involvedObject.kind": "Pod"}))
		return events.Items
	})
	e.awaitStatus(web, "Served 10.0.0.1")
	e.Must(e.Client.Delete(e.Context(), &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "edge"}}))
}

// policies needs no controller.
func (e testEnv) policies(web *corev1.Service) {
	for port, want := range map[int]string{22: "22/TCP for SSH", 10250: "10250/TCP for the kubelet", 31000: "NodePorts", 81: "<nil>"} {
		err := e.Client.Patch(e.Context(), web, merge(`{"spec":{"ports":[{"name":"a","port":80},{"name":"b","port":%d}]}}`, port))
		if !strings.Contains(fmt.Sprint(err), want) {
			e.Errorf("an edit that adds port %d: got %v, want %s", port, err, want)
		}
	}
	refused := &corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "api"}}
	if err := e.Client.Status().Patch(e.Context(), refused, merge(`{"status":{"loadBalancer":{"ingress":[{"ip":"10.0.0.1"}]}}}`)); err == nil {
		e.Error("a Service with the port of the API has got an address")
	}
	proxy := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: "kube-proxy"}}
	proxy.Data = map[string]string{"config.conf": "ipvs:\n  strictARP: false\nmode: \"\"\n"}
	e.Create(proxy)
	for mode, want := range map[string]string{"ipvs": "cut the nodes off", `"ipvs"`: "cut the nodes off", "nftables": "<nil>"} {
		if err := e.Client.Patch(e.Context(), proxy, merge(`{"data":{"config.conf":%q}}`, "a: b\nmode: "+mode)); !strings.Contains(fmt.Sprint(err), want) {
			e.Errorf("the mode %s: got %v, want %s", mode, err, want)
		}
	}
}

// withoutPolicy edits the binding, which lasts until Slipway has another manifest.
func (e testEnv) withoutPolicy() {
	binding := parse("apiVersion: admissionregistration.k8s.io/v1\nkind: ValidatingAdmissionPolicyBinding\nmetadata: {name: " + addons.NodeBalancer + "}")[0]
	e.Must(e.Client.Patch(e.Context(), binding, merge(`{"spec":{"validationActions":["Audit"]}}`)))
	e.awaitText("the policy ends", "<nil>", func() any {
		served := &corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "ssh"}}
		return e.Client.Patch(e.Context(), served, merge(`{"spec":{"ports":[{"port":22}]}}`), client.DryRunAll)
	})
	late := e.createService("late", 8443)
	e.awaitStatus(late, "PolicyMissing")
	e.Must(e.Client.Patch(e.Context(), binding, merge(`{"spec":{"validationActions":["Deny"]}}`)))
	e.awaitStatus(late, "Served 10.0.0.1")
}

// claimHost gives the Node a Host behind NAT, whose SSH server has the port of a Service.
func (e testEnv) claimHost(web *corev1.Service) {
	host := &hostsv1.Host{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "server"}}
	host.Spec.SSHServer = hostsv1.SSHServer{Address: "203.0.113.1", Port: 2222, User: "root", KeySecret: "key", HostKey: "ssh-ed25519 AAAA"}
	host.Spec.Claim = &hostsv1.HostClaim{ID: "0123456789abcdef", Machine: "a", Cluster: "demo", Phase: hostsv1.ClaimActive}
	e.Create(host)
	e.awaitStatus(&corev1.Service{ObjectMeta: metav1.ObjectMeta{Name: "ssh"}}, "PortReserved")
	e.Must(e.Client.Patch(e.Context(), new(readyNode("a", "")), merge(`{"spec":{"providerID":"slipway://server/0123456789abcdef"}}`)))
	e.awaitStatus(web, "Served 203.0.113.1 10.0.0.1")
}
