// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"encoding/base64"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/model/topology/filecopies"
)

const (
	drawnPolicy = `{path: /etc/kubernetes/control-plane/audit.yaml, content: "{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: %s}]}"}`
	drawnLogin  = "{path: /etc/shop/login, secret: {name: shop, key: login}}"
	drawnToken  = "{path: /etc/shop/token, secret: {name: shop, key: token}, permissions: '0400'}"
)

// drawnValues are the values from which a history draws, by PLACE/VARIABLE. The place is the Cluster, the control plane or a group.
var drawnValues = map[string][]string{
	"cluster/files": {
		"[]", "[{path: /etc/motd, content: one}]", `[{path: /etc/motd, content: "{{ two }}\r\n", permissions: '0444'}, ` + drawnLogin + "]",
		"[" + drawnLogin + ", " + drawnToken + "]", "[" + drawnToken + ", " + drawnLogin + "]", "[" + fmt.Sprintf(drawnPolicy, "Metadata") + "]",
	},
	"cluster/etcdFlags":              {"{}", "{heartbeat-interval: 200}", "{--election-timeout: 2000, snapshot-count: 1000000}"},
	"cluster/etcdQuota":              {"4Gi", "4096Mi", "8Gi"},
	"cluster/kubeletConfig":          {"{}", "{maxPods: 64}", "{evictionHard: {memory.available: 5%}, serializeImagePulls: false}"},
	"cluster/sysctls":                {"{}", "{net.core.somaxconn: 1024}", "{net.core.somaxconn: 2048, net.ipv4.tcp_max_tw_buckets: 1048576}"},
	"cluster/kernelModules":          {"[]", "[nfs]", "[dm_crypt, nfs]"},
	"cluster/certificateRenewalDays": {"30", "60"},
	"cluster/schedulerFlags":         {"{v: 2}"},
	"control-plane/groupFiles": {
		"[" + fmt.Sprintf(drawnPolicy, "Request") + "]", "[{path: /etc/kubernetes/control-plane/token, secret: {name: shop, key: token}}]",
	},
	"a/groupFiles":    {"[{path: /etc/motd, content: group}]", "[" + drawnToken + "]", "[{path: /etc/shop/login, content: open}]"},
	"a/kubeletConfig": {"{}", "{maxPods: 32}"},
	"b/files":         {"[]", "[" + drawnLogin + "]"},
	"b/sysctls":       {"{}", "{net.ipv4.tcp_keepalive_time: 600}"},
	"secret/login":    {"login-1", "login-2", "token-1"},
	"secret/token":    {"token-1", "token-2"},
}

// drawnMistakes block the Cluster for a part of its history.
var drawnMistakes = [][2]string{
	{"cluster/files", "[{path: etc/motd, content: one}]"}, {"a/groupFiles", "[{path: /etc/shop/key, secret: {name: missing, key: key}}]"},
	{"cluster/kubeletConfig", "{maxPod: 64}"}, {"cluster/etcdQuota", "8"},
}

// nodeValues are the values of one commit, by the keys of drawnValues.
type nodeValues map[string]string

func (v nodeValues) with(key, value string) nodeValues {
	return nodeValues(files(v).with(key, value, value))
}

func (v nodeValues) variables(place string) string {
	var list []string
	for _, key := range slices.Sorted(maps.Keys(v)) {
		if name, found := strings.CutPrefix(key, place+"/"); found {
			list = append(list, fmt.Sprintf("{name: %s, value: %s}", name, v[key]))
		}
	}
	return strings.Join(list, ", ")
}

func (v nodeValues) files() files {
	part := func(place string) string {
		if list := v.variables(place); list != "" {
			return ", variables: {overrides: [" + list + "]}"
		}
		return ""
	}
	cluster := fmt.Sprintf(`{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {namespace: default, name: a}, spec: {topology: {
  version: %s, classRef: {name: %s}, variables: [%s], controlPlane: {replicas: %s%s},
  workers: {machineDeployments: [{class: worker, name: a, replicas: 1%s}, {class: worker, name: b, replicas: 1%s}]}}}}`,
		laterPatch, v["class"], v.variables("cluster"), v["control planes"], part("control-plane"), part("a"), part("b"))
	all := files{"Cluster/a": cluster, "Secret/shop": fileSecret(v["secret/login"], v["secret/token"])}
	return all.settings("strategy", v["settings"])
}

func fileSecret(login, token string) string {
	encode := base64.StdEncoding.EncodeToString
	return fmt.Sprintf(`{apiVersion: v1, kind: Secret, type: Opaque, metadata: {namespace: default, name: shop, labels: {%s: "true"}}, `+
		`data: {login: %s, token: %s}}`,
		filecopies.SourceLabel, encode([]byte(login)), encode([]byte(token)))
}

// drawNodeValues adds, edits or removes some values, or reverts to an earlier commit.
func drawNodeValues(random *rand.Rand, history []nodeValues) nodeValues {
	if random.IntN(6) == 0 {
		return pick(random, history)
	}
	next, keys := history[len(history)-1], slices.Sorted(maps.Keys(drawnValues))
	keys = append(keys, "cluster/files", "cluster/files", "secret/login", "secret/token")
	if next["class"] == builtin.Containers { // they share the kernel
		keys = slices.DeleteFunc(keys, func(key string) bool { return key == "cluster/kernelModules" })
	}
	for range 1 + random.IntN(4) {
		key := pick(random, keys)
		if _, isSet := next[key]; isSet && !strings.HasPrefix(key, "secret/") && random.IntN(2) == 0 {
			next = next.with(key, "")
		} else {
			next = next.with(key, pick(random, drawnValues[key]))
		}
	}
	return next
}

// TestHistoriesOfNodeSettingsDoNotMatter edits the variables for nodes and their Secret, often in the middle of a rollout, with mistakes in between.
func TestHistoriesOfNodeSettingsDoNotMatter(t *testing.T) {
	seeds := uint64(8)
	if testing.Short() {
		seeds = 1
	}
	for seed := range seeds {
		class, inPlace := []string{builtin.Hosts, builtin.Containers, builtin.Hosts, builtin.Memory}[seed%4], seed%3 != 2
		inPlace = inPlace && class != builtin.Memory
		t.Run(fmt.Sprintf("seed %d %s in place %t", seed, class, inPlace), func(t *testing.T) {
			random := rand.New(rand.NewPCG(89, seed))
			first := nodeValues{
				"class": class, "control planes": pick(random, []string{"1", "3"}), "secret/login": "login-1", "secret/token": "token-1",
				"cluster/kubeProxy": pick(random, []string{"true", "true", "false"}), "settings": "clusterName: a",
			}
			if first["cluster/kubeProxy"] == "false" {
				first["settings"] += ", network: {provider: None}"
			}
			if inPlace {
				first["settings"] += ", updateStrategy: " + pick(random, []string{"InPlaceOnly", "InPlaceIfPossible"})
			}
			if class == builtin.Hosts {
				first["cluster/endpoint"] = "192.0.2.100"
			}
			r := newRepositoryOnHosts(t, first.files(), false)
			machines := r.machineNames()
			last := r.liveHistory(random, first)
			r.expectSettled()
			if difference := cmp.Diff(newRepositoryOnHosts(t, last.files(), true).nodeState(), r.nodeState()); difference != "" {
				t.Errorf("the history matters (-new cluster +with the history):\n%s", difference)
			}
			if inPlace && len(r.updatedSince(0)) == 0 {
				t.Error("no Machine was updated in place")
			}
			if inPlace && !slices.Equal(machines, r.machineNames()) {
				t.Errorf("updates in place have replaced %v by %v", machines, r.machineNames())
			}
		})
	}
}

// liveHistory returns the last commit. The Hosts allow files one by one, and some take that back for a while.
func (r *repository) liveHistory(random *rand.Rand, first nodeValues) nodeValues {
	history, neverAllowed := []nodeValues{first}, r.hostNames()
	for step := range 16 {
		next := drawNodeValues(random, history)
		history = append(history, next)
		switch random.IntN(10) {
		case 0, 1:
			mistake := pick(random, drawnMistakes)
			next = next.with(mistake[0], mistake[1])
		case 2:
			next = next.with("cluster/kubeProxy", fmt.Sprint(first["cluster/kubeProxy"] == "false"))
		}
		r.t.Log(next)
		if r.commitInDisorder(random, next.files()); random.IntN(3) == 0 {
			r.run(r.t)
		}
		r.expectNoFilesOn(neverAllowed)
		for _, host := range r.hostNames() {
			if step > 1 && random.IntN(2) == 0 {
				allow := random.IntN(24) > 0
				r.allowFiles(allow, host)
				neverAllowed = slices.DeleteFunc(neverAllowed, func(name string) bool { return allow && name == host })
			}
		}
	}
	last := history[len(history)-1]
	r.commitInDisorder(random, last.files())
	r.allowFiles(true, r.hostNames()...)
	r.run(r.t)
	return last
}

// newRepositoryOnHosts has spare Hosts for replacements.
func newRepositoryOnHosts(t *testing.T, first files, allowFiles bool) *repository {
	r := newRepository(t, nil)
	r.addHosts(t, 1, 2, 3, 4, 5, 6, 7, 8)
	r.allowFiles(allowFiles, r.hostNames()...)
	r.commit(first)
	r.expectSettled()
	return r
}

func (r *repository) expectSettled() {
	r.t.Helper()
	report := r.Report(false)
	if len(report.Pending) > 0 || slices.ContainsFunc(report.Summaries, func(summary Summary) bool { return !summary.Settled }) {
		r.t.Fatalf("the Cluster is not as specified:\n%s", report.Text())
	}
}

func (r *repository) hostNames() (names []string) {
	for _, host := range r.Store.All(hosts.HostKind.GroupKind()) {
		names = append(names, host.GetName())
	}
	return names
}

func (r *repository) expectNoFilesOn(names []string) {
	r.t.Helper()
	for _, machine := range r.machineObjects() {
		object := r.providerObject(machine.Spec.InfrastructureRef, machine.Namespace)
		if object == nil || !refersTo(machine.Spec.InfrastructureRef, hosts.MachineKind) {
			continue
		}
		if host := r.hostOf(object); host != nil && slices.Contains(names, host.Name) {
			for _, file := range r.configOf(machine).Files {
				if file.Path != builtin.KubeletPatchFile {
					r.t.Fatalf("Host %s has never allowed files, and its Machine %s has %s", host.Name, machine.Name, file.Path)
				}
			}
		}
	}
}

func (r *repository) configOf(machine *clusterv1.Machine) (spec bootstrapv1.KubeadmConfigSpec) {
	if object := r.providerObject(machine.Spec.Bootstrap.ConfigRef, machine.Namespace); object != nil {
		spec = r.Store.Typed(object.Unstructured).(*bootstrapv1.KubeadmConfig).Spec
	}
	return r.withContents(spec)
}

// withContents replaces the references to Secrets, whose keys differ between clusters.
func (r *repository) withContents(spec bootstrapv1.KubeadmConfigSpec) bootstrapv1.KubeadmConfigSpec {
	spec = *spec.DeepCopy()
	for i, file := range spec.Files {
		if from := file.ContentFrom.Secret; from.Name != "" {
			secret := &corev1.Secret{}
			if err := r.Store.Get(r.t.Context(), client.ObjectKey{Namespace: "default", Name: from.Name}, secret); err != nil || secret.Data[from.Key] == nil {
				r.t.Fatalf("%s refers to %v, which does not exist: %v", file.Path, from, err)
			}
			spec.Files[i].ContentFrom, spec.Files[i].Content = bootstrapv1.FileSource{}, "from a Secret: "+string(secret.Data[from.Key])
		}
	}
	return spec
}

// nodeState has the settings of the present and the future machines of Cluster a, and the kept copies of Secrets, without generated names.
func (r *repository) nodeState() map[string]any {
	state := map[string]any{}
	plane := apistore.TypedObjects[controlplanev1.KubeadmControlPlane](r.Store, controlplanev1.GroupVersion.WithKind(controlplanev1.KubeadmControlPlaneKind))[0]
	_, hasStore := plane.Labels[filecopies.StoreLabel]
	state["control plane"] = []any{
		r.withContents(plane.Spec.KubeadmConfigSpec), plane.Spec.Rollout, plane.Annotations[controlplanev1.SkipKubeProxyAnnotation], hasStore,
	}
	for _, group := range apistore.TypedObjects[clusterv1.MachineDeployment](r.Store, clusterv1.GroupVersion.WithKind(clusterv1.MachineDeploymentKind)) {
		template := r.Store.Typed(r.providerObject(group.Spec.Template.Spec.Bootstrap.ConfigRef, group.Namespace).Unstructured).(*bootstrapv1.KubeadmConfigTemplate)
		state["group "+group.Labels[clusterv1.ClusterTopologyMachineDeploymentNameLabel]] = r.withContents(template.Spec.Template.Spec)
	}
	for _, machine := range r.machineObjects() {
		// One control plane has run kubeadm init, unless it was replaced.
		spec, place := r.configOf(machine), "Machines of "+machine.Labels[clusterv1.ClusterTopologyMachineDeploymentNameLabel]
		settings := []any{spec.Files, spec.JoinConfiguration.Patches, spec.JoinConfiguration.NodeRegistration.KubeletExtraArgs}
		if first := spec.InitConfiguration; first.NodeRegistration.CRISocket != "" || len(first.NodeRegistration.KubeletExtraArgs) > 0 {
			settings = []any{spec.Files, first.Patches, first.NodeRegistration.KubeletExtraArgs}
		}
		config := spec.ClusterConfiguration
		earlier, _ := state[place].([]any)
		state[place] = append(earlier, append(settings, config.Etcd, config.APIServer.ExtraVolumes, config.APIServer.ExtraArgs, config.Scheduler))
	}
	if store := r.Store.Find(schema.GroupKind{Kind: "Secret"}, client.ObjectKey{Namespace: "default", Name: filecopies.StoreName("a")}); store != nil {
		state["copies of Secrets"] = len(r.Store.Typed(store).(*corev1.Secret).Data)
	}
	return state
}
