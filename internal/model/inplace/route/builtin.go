// SPDX-License-Identifier: Apache-2.0

package route

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
)

var (
	dockerKind = infrav1.GroupVersion.WithKind("DockerMachine").GroupKind()
	devKind    = infrav1.GroupVersion.WithKind("DevMachine").GroupKind()
	hostKind   = hostsv1.GroupVersion.WithKind("HostMachine").GroupKind()
)

// builtInFields are the fields that may change, for each kind with a built-in updater.
var builtInFields = map[schema.GroupKind][]string{
	dockerKind: {"customImage", "bootstrapTimeout"},
	devKind:    {"backend.docker.customImage", "backend.docker.bootstrapTimeout"},
	hostKind:   {"bootstrapTimeoutSeconds"},
}

// NamesField has the names for the certificate of the API server.
const NamesField = "clusterConfiguration.apiServer.certSANs"

// configFields are the fields of a KubeadmConfig that the built-in updater applies, or that matter only until a node has joined.
var configFields = slices.Concat(
	[]string{"files", "verbosity", "joinConfiguration.discovery", "clusterConfiguration.dns", NamesField},
	product("clusterConfiguration.apiServer clusterConfiguration.controllerManager clusterConfiguration.scheduler", "extraArgs extraEnvs extraVolumes"),
	product("clusterConfiguration.etcd.local", "extraArgs extraEnvs"),
	product("initConfiguration joinConfiguration", "patches timeouts nodeRegistration.kubeletExtraArgs nodeRegistration.ignorePreflightErrors"),
)

// registrationFlags of the kubelet take effect only when it creates its Node, or make it another Node.
var registrationFlags = []string{"node-labels", "register-with-taints", "hostname-override", "provider-id", "cloud-provider", "root-dir"}

func product(parents, fields string) []string {
	var paths []string
	for parent := range strings.FieldsSeq(parents) {
		for field := range strings.FieldsSeq(fields) {
			paths = append(paths, parent+"."+field)
		}
	}
	return paths
}

func (c Change) builtInObstacle() string {
	from, to := c.From.Infrastructure, c.To.Infrastructure
	_, inMemory, _ := unstructured.NestedFieldNoCopy(from.Spec, "backend", "inMemory")
	switch last := inplace.RecordOf(c.Machine); {
	case inMemory:
		return "machines in memory have no updater"
	case builtInFields[from.GroupKind()] == nil:
		return from.Kind + " has no updater"
	case c.From.Bootstrap.GroupKind() != configKind.GroupKind() || c.To.Version == "":
		return "only Machines with a KubeadmConfig and a version have a built-in updater"
	case last.Damaged && last.Extension:
		return "only an extension can complete its failed update"
	case c.From.FailureDomain != c.To.FailureDomain:
		return "failureDomain changes"
	case repository(from.Image()) != repository(to.Image()):
		// The rest of another image, such as its packages, would be missing.
		return "customImage of " + from.Kind + " changes in more than its tag"
	}
	if field := firstOther(changedFields(from, to), builtInFields[from.GroupKind()]); field != "" {
		return field + " of " + from.Kind + " changes"
	}
	return c.configObstacle()
}

func (c Change) configObstacle() string {
	allowed := configFields
	if !machines.IsControlPlane(c.Machine) {
		allowed = slices.Concat(allowed, []string{"clusterConfiguration", "initConfiguration"}) // workers join without them
	}
	if field := firstOther(changedFields(c.From.Bootstrap, c.To.Bootstrap), allowed); field != "" {
		return field + " changes"
	}
	from, errFrom := c.From.Bootstrap.Config()
	to, errTo := c.To.Bootstrap.Config()
	if errFrom != nil || errTo != nil {
		return "its KubeadmConfig cannot be read"
	}
	for _, file := range slices.Concat(from.Files, to.Files) {
		if ptr.Deref(file.Append, false) && !equality.Semantic.DeepEqual(filesAt(from, file.Path), filesAt(to, file.Path)) {
			return "an entry of files with append changes"
		}
	}
	if obstacle := cmp.Or(patchObstacle(from, to), c.certificateObstacle(from, to)); obstacle != "" {
		return obstacle
	}
	for _, flag := range registrationFlags {
		if !equality.Semantic.DeepEqual(kubeletFlag(from, flag), kubeletFlag(to, flag)) {
			return flag + " in kubeletExtraArgs changes"
		}
	}
	return cmp.Or(bootstrap.UpdateObstacle(from), bootstrap.UpdateObstacle(to))
}

// patchObstacle allows another folder of patches only if files fills it. A running machine may lack one that commands or an image provide.
func patchObstacle(from, to bootstrapv1.KubeadmConfigSpec) string {
	isMissing := func(before, after bootstrapv1.Patches) bool {
		fills := func(file bootstrapv1.File) bool { return path.Dir(file.Path) == path.Clean(after.Directory) }
		return before != after && after.Directory != "" && !slices.ContainsFunc(to.Files, fills)
	}
	switch {
	case isMissing(from.InitConfiguration.Patches, to.InitConfiguration.Patches):
		return "initConfiguration.patches.directory changes"
	case isMissing(from.JoinConfiguration.Patches, to.JoinConfiguration.Patches):
		return "joinConfiguration.patches.directory changes"
	}
	return ""
}

// certificateObstacle covers all of kubeadm's certificates, because other names renew them too.
func (c Change) certificateObstacle(from, to bootstrapv1.KubeadmConfigSpec) string {
	switch supplied := slices.ContainsFunc(to.Files, func(file bootstrapv1.File) bool { return bootstrap.IsRenewed(file.Path) }); {
	case c.Renew && supplied:
		return "files supplies one of them"
	case !machines.IsControlPlane(c.Machine) || !bootstrap.NamesDiffer(from, to):
	case c.OwnAuthority:
		return "certSANs changes, and your own CA signs the certificate"
	case supplied:
		return "certSANs changes, and files supplies one of kubeadm's certificates"
	case slices.ContainsFunc(to.ClusterConfiguration.APIServer.ExtraArgs, func(flag bootstrapv1.Arg) bool { return flag.Name == "tls-cert-file" }):
		return "certSANs changes, and extraArgs sets tls-cert-file"
	}
	return ""
}

func firstOther(fields, allowed []string) string {
	for _, field := range fields {
		if !slices.ContainsFunc(allowed, func(parent string) bool { return strings.HasPrefix(field+".", parent+".") }) {
			return field
		}
	}
	return ""
}

func filesAt(spec bootstrapv1.KubeadmConfigSpec, path string) []bootstrapv1.File {
	return slices.DeleteFunc(slices.Clone(spec.Files), func(file bootstrapv1.File) bool { return file.Path != path })
}

func kubeletFlag(spec bootstrapv1.KubeadmConfigSpec, name string) []bootstrapv1.Arg {
	all := slices.Concat(spec.InitConfiguration.NodeRegistration.KubeletExtraArgs, spec.JoinConfiguration.NodeRegistration.KubeletExtraArgs)
	return slices.DeleteFunc(all, func(flag bootstrapv1.Arg) bool { return flag.Name != name })
}

// imagePath is nil for machines that are no containers.
func (p Part) imagePath() []string {
	if _, docker, _ := unstructured.NestedFieldNoCopy(p.Spec, "backend", "docker"); docker && p.GroupKind() == devKind {
		return []string{"backend", "docker", "customImage"}
	}
	if p.GroupKind() == dockerKind {
		return []string{"customImage"}
	}
	return nil
}

// Image returns the customImage of a container.
func (p Part) Image() string {
	image, _, _ := unstructured.NestedString(p.Spec, p.imagePath()...)
	return image
}

func (p Part) withImage(image string) Part {
	path := p.imagePath()
	if path == nil {
		return p
	}
	p.Spec = copySpec(p.Spec)
	unstructured.RemoveNestedField(p.Spec, path...)
	if image != "" {
		_ = unstructured.SetNestedField(p.Spec, image, path...) // its parents are maps
	}
	return p
}

func repository(image string) string {
	image, _, _ = strings.Cut(image, "@")
	if colon := strings.LastIndex(image, ":"); colon > strings.LastIndex(image, "/") {
		image = image[:colon]
	}
	return cmp.Or(image, "slipway/node")
}
