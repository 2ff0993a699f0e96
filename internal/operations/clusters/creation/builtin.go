// SPDX-License-Identifier: Apache-2.0

package creation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/addons/workerless"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// WithBuiltin returns a reader that also finds the built-in classes and their templates, which the controllers create for their first Cluster.
func WithBuiltin(c client.Reader) client.Reader { return builtinReader{c} }

type builtinReader struct{ client.Reader }

func (r builtinReader) Get(ctx context.Context, key client.ObjectKey, into client.Object, options ...client.GetOption) error {
	kind := cmp.Or(into.GetObjectKind().GroupVersionKind().Kind, clusterv1.ClusterClassKind)
	err := r.Reader.Get(ctx, key, into, options...)
	for _, object := range builtin.Objects(key.Namespace, key.Name) {
		if apierrors.IsNotFound(err) && object.GetKind() == kind {
			return runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, into)
		}
	}
	if class, isClass := into.(*clusterv1.ClusterClass); isClass && err == nil {
		*class = *builtin.Extended(class).DeepCopy()
		builtin.AllowName(class)
	}
	return err
}

// ValidateForClass is Validate for a Cluster of a class. It turns the given flags into variables of a built-in class, and refuses them for others.
func (r Request) ValidateForClass(class string, given func(flag string) bool) (spec Spec, values []string, err error) {
	providers := map[string]string{builtin.Hosts: ProviderHosts, builtin.Containers: ProviderDocker, builtin.Memory: ProviderMemory}
	provider := providers[builtin.Latest(path.Base(class))]
	for _, flag := range []string{"provider", "image", "endpoint", "load-balancer", "host-selector", "site", "cert-name"} {
		if given(flag) && (provider == "" || flag == "provider" && r.Provider != provider) {
			return spec, nil, operations.UsageErrorf("--%s: the ClusterClass decides on it; omit the flag", flag)
		}
	}
	// The endpoint may be in --set, so the check of the class's objects compares it with the number of control planes.
	r.Provider, r.ofClass = cmp.Or(provider, r.Provider), true
	if spec, err = r.Validate(); err != nil {
		return spec, nil, err
	}
	if spec.Image != "" {
		values = append(values, "image="+spec.Image)
	}
	if len(spec.CertNames) > 0 {
		values = append(values, "certNames="+valueText(spec.CertNames))
	}
	if r.Site != "" {
		values = append(values, "site="+r.Site)
	}
	if r.Endpoint != "" {
		at := spec.Hosts.ControlPlaneEndpoint
		values = append(values, "endpoint="+at.Host, fmt.Sprint("endpointPort=", at.Port), "endpointType="+string(spec.Hosts.EndpointType))
	}
	if spec.Hosts != nil && spec.Hosts.HostSelector != nil {
		if len(spec.Hosts.HostSelector.MatchExpressions) > 0 {
			return spec, nil, operations.UsageErrorf("--host-selector: this class takes only KEY=VALUE, such as rack=a,disk=fast")
		}
		values = append(values, "hostSelector="+valueText(spec.Hosts.HostSelector.MatchLabels))
	}
	return spec, values, nil
}

// OpenPortsWarning is empty if a new Cluster on hosts gets closed internal ports, or if its files say otherwise on purpose.
func OpenPortsWarning(ctx context.Context, c client.Reader, cluster *clusterv1.Cluster) string {
	if givesSetting(ctx, c, cluster, effective.ClosePorts) {
		return ""
	}
	return "On hosts without a firewall, etcd and the kubelets of this cluster answer every address. To close these ports, create it with --class " +
		builtin.Hosts + ", or set " + effective.ClosePorts + " in ClusterSettings."
}

// PlainTextWarning is for a new Cluster whose endpoint is a name, because such servers usually talk over a foreign network.
func PlainTextWarning(ctx context.Context, c client.Reader, cluster *clusterv1.Cluster, infrastructure hostsv1.HostClusterSpec) string {
	if infrastructure.EndpointType != hostsv1.EndpointName || givesSetting(ctx, c, cluster, effective.Encrypt) {
		return ""
	}
	return "The Pods of this cluster talk to each other in plain text. To encrypt that, create it with --class " + builtin.Hosts + ", or set " +
		effective.Encrypt + " in ClusterSettings."
}

func givesSetting(ctx context.Context, c client.Reader, cluster *clusterv1.Cluster, field string) bool {
	all := &configv1.ClusterSettingsList{}
	_ = c.List(ctx, all, client.InNamespace(cluster.Namespace)) // without the list, a warning is the safe answer
	values, _ := settings.Resolve(all.Items, cluster)
	return values[field].Source != ""
}

// LeaveToSettings removes the defaults from a new Cluster that would override its ClusterSettings or its built-in class.
func LeaveToSettings(ctx context.Context, c client.Reader, spec Spec, object *unstructured.Unstructured) error {
	if object.GroupVersionKind() != clustertree.ClusterKind {
		return nil
	}
	cluster, list, all := &clusterv1.Cluster{}, &unstructured.UnstructuredList{}, &configv1.ClusterSettingsList{}
	list.SetGroupVersionKind(settings.Kind)
	convert := runtime.DefaultUnstructuredConverter.FromUnstructured
	switch err := cmp.Or(convert(object.Object, cluster), c.List(ctx, list, client.InNamespace(spec.Namespace)), convert(list.UnstructuredContent(), all)); {
	case meta.IsNoMatchError(err) && builtin.ClassOf(cluster) != "":
		return errors.New("the controllers of this management cluster are too old for built-in classes; update them first")
	case err != nil && !meta.IsNoMatchError(err) && !apierrors.IsForbidden(err):
		return fmt.Errorf("list ClusterSettings: %w", err)
	}
	values, err := settings.Resolve(all.Items, cluster)
	if given := values[effective.Addons]; spec.Addons == "" && spec.Addresses+spec.Image != "" && strings.HasPrefix(given.Source, settings.Kind.Kind) {
		return operations.UsageErrorf("with --image or --load-balancer-addresses, the add-ons of %s do not apply; add --addons %s", given.Source, given.Text)
	}
	// With an image of the user, the command must know the add-ons to provide their images.
	if spec.Addons+spec.Addresses+spec.Image != "" {
		delete(values, effective.Addons)
	}
	for _, name := range []string{addons.SelectionAnnotation, addons.PoliciesAnnotation, workerless.Annotation} {
		if _, set := values[keys.Annotation(name).Field]; set {
			unstructured.RemoveNestedField(object.Object, "metadata", "annotations", name)
		}
	}
	if values[effective.Provider].Text == effective.OwnNetwork && cluster.Labels[NetworkLabel] == NetworkDefault {
		return operations.UsageErrorf("%s gives this Cluster no Pod network; add --network none", values[effective.Provider].Source)
	}
	if len(object.GetAnnotations()) == 0 {
		object.SetAnnotations(nil)
	}
	return err
}
