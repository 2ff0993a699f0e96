// SPDX-License-Identifier: Apache-2.0

package settings

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/internal/model/machines/features"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
)

// State is the reason why a setting differs from the files.
type State string

const (
	// Pending has not reached the Cluster yet.
	Pending State = "pending"
	// Kept is no longer in any file.
	Kept State = "kept"
	// Overridden gives way to an annotation or to a higher priority.
	Overridden State = "overridden"
	// TooLate had to be there before the first Machine.
	TooLate State = "too late"
	// Incomplete lacks another setting.
	Incomplete State = "incomplete"
	// WithoutEffect is for another kind of cluster, as defaults for a mixed fleet are.
	WithoutEffect State = "without effect"
)

// NeedsAction reports whether the files promise something that the cluster will not get.
func (s State) NeedsAction() bool { return s == TooLate || s == Incomplete }

// NotHealthyReason is that of ClusterSettings for which no Cluster waits, while one that has them is not healthy.
const NotHealthyReason = "ClusterNotHealthy"

// Remark names a difference between the files and a Cluster.
type Remark struct {
	Field string
	State State
	// Object is the name of the ClusterSettings that it is about.
	Object string
	// Text is a sentence without the name of the Cluster and the full stop.
	Text string
	// Contradicted is true if an annotation has another value than the files.
	Contradicted bool
}

// Owner is the control plane or a MachineDeployment.
type Owner struct {
	metav1.Object
	Kind       string
	Conditions []metav1.Condition
}

// InfrastructureKind returns the kind that decides which features a cluster has. Hosts keep theirs in the cluster of another provider.
func InfrastructureKind(cluster *clusterv1.Cluster, owners []Owner) string {
	for _, owner := range owners {
		var kind string
		switch object := owner.Object.(type) {
		case *controlplanev1.KubeadmControlPlane:
			kind = object.Spec.MachineTemplate.Spec.InfrastructureRef.Kind
		case *clusterv1.MachineDeployment:
			kind = object.Spec.Template.Spec.InfrastructureRef.Kind
		}
		if kind != "" && !features.OfOtherProvider(kind) {
			return kind
		}
	}
	return cluster.Spec.InfrastructureRef.Kind
}

// IsControlPlane is false for a control plane of another provider, which gets no settings.
func (o Owner) IsControlPlane() bool { return o.Kind == controlplanev1.KubeadmControlPlaneKind }

// Ignored explains why an owner ignores its request for a setting; empty if it does not.
func (o Owner) Ignored(field string) string {
	if found := conditions.Find(o.Conditions, clusterv1.FieldsIgnoredCondition); field == effective.SafeDefaults && found != nil &&
		found.Reason == hardening.TooLateReason {
		return found.Message
	}
	return ""
}

// InEffect returns the settings of a Cluster with a record. Annotations that belong on its owners of Machines do nothing here.
func InEffect(cluster *clusterv1.Cluster, record Values) map[string]effective.Setting[string] {
	changed := record.On(cluster)
	maps.DeleteFunc(changed.Annotations, func(name, _ string) bool {
		key := keys.Annotation(name)
		return key.Field != "" && !key.IsOn(clusterv1.ClusterKind)
	})
	return effective.Of(changed).Texts()
}

// Changes returns the fields that get another value in effect from the next record.
func Changes(cluster *clusterv1.Cluster, next Values) (fields []string) {
	recorded := Recorded(cluster)
	if maps.Equal(recorded, next) {
		return nil
	}
	before, after := InEffect(cluster, recorded), InEffect(cluster, next)
	for _, field := range recorded.With(next).Fields() {
		if cmp.Or(before[field].Value, effective.Default(field)) != cmp.Or(after[field].Value, effective.Default(field)) {
			fields = append(fields, field)
		}
	}
	return fields
}

// Remarks returns all differences between the files and a Cluster, by field.
func Remarks(all []configv1.ClusterSettings, cluster *clusterv1.Cluster, owners []Owner) []Remark {
	wanted, _ := Resolve(all, cluster) // the Cluster has a condition for a refusal
	r := remarks{cluster: cluster, owners: owners, wanted: wanted, final: InEffect(cluster, wanted)}
	own, recorded := Selecting(all, cluster), Recorded(cluster)
	for _, field := range Changes(cluster, wanted) {
		r.add(field, Pending, cmp.Or(wanted[field].Object(), recorded[field].Object()), "%s becomes %s", field, Describe(field, r.final[field]))
	}
	given := choose(own).values
	for field, value := range wanted {
		if value != given[field] && !isMarker(field) && value.Object() != "" && !r.final[field].Annotated {
			r.add(field, Kept, value.Object(), "%s=%s is kept, although %s no longer gives it: %s", field, value.Text, value.Source,
				whyKept(all, cluster, recorded, field))
		}
	}
	for _, object := range own {
		for field, value := range Of(object) {
			r.check(field, value)
		}
	}
	slices.SortStableFunc(r.list, func(a, b Remark) int { return cmp.Compare(a.Field, b.Field) })
	return r.list
}

// Describe returns a value with its source.
func Describe(field string, setting effective.Setting[string]) string {
	return fmt.Sprintf("%s (%s)", cmp.Or(setting.Value, effective.Default(field), "unset"), setting.Origin())
}

type remarks struct {
	cluster *clusterv1.Cluster
	owners  []Owner
	wanted  Values
	final   map[string]effective.Setting[string]
	list    []Remark
}

func (r *remarks) add(field string, state State, object, format string, values ...any) {
	r.list = append(r.list, Remark{Field: field, State: state, Object: object, Text: fmt.Sprintf(format, values...)})
}

// check compares one value of a file with its effect.
func (r *remarks) check(field string, value Value) {
	subject := fmt.Sprintf("%s=%s of %s", field, value.Text, value.Source)
	if winner := r.wanted[field]; winner.Text != value.Text {
		r.add(field, Overridden, value.Object(), "%s is overridden by %s", subject, winner.Source)
		return
	}
	overridden := func(by effective.Setting[string], place string) bool {
		if by.Annotated {
			r.add(field, Overridden, value.Object(), "%s is overridden by the annotation %s=%.60s of %s", subject, by.Source, by.Value, place)
			r.list[len(r.list)-1].Contradicted = cmp.Or(by.Value, effective.Default(field)) != value.Text
		}
		return by.Annotated
	}
	if overridden(r.final[field], "the Cluster") {
		return
	}
	for _, owner := range r.owners {
		applies := field == effective.Strategy || field == effective.SafeDefaults && owner.IsControlPlane()
		// The annotation for safe defaults comes from the class, and a file that agrees with it has lost nothing.
		own := effective.Of(owner).Texts()[field]
		competes := applies && (field == effective.Strategy || own.Value != value.Text)
		if competes && overridden(own, owner.Kind+"/"+owner.GetName()) && field == effective.SafeDefaults {
			return
		}
	}
	if state, cause := r.obstacle(field, value.Text); state != "" {
		r.add(field, state, value.Object(), "%s has no effect, because %s", subject, cause)
	}
}

// obstacle explains why a value that applies does nothing.
func (r *remarks) obstacle(field, text string) (State, string) {
	infrastructure, on := r.cluster.Spec.InfrastructureRef.Kind, text != "" && text != effective.Default(field)
	onHosts, selected := infrastructure == hostsv1.HostClusterKind, effective.Names(r.final[effective.Addons].Value)
	feature, needsFeature := featureOf(field, text)
	switch {
	case field == effective.SafeDefaults:
		if Recorded(r.cluster)[field].Text == text { // the control plane answers only the value that it has got
			return r.safeDefaults(on)
		}
	case !on:
	case field == effective.ClosePorts && !onHosts && infrastructure != "":
		return WithoutEffect, "the cluster does not run on Hosts"
	case needsFeature && features.OfOtherProvider(InfrastructureKind(r.cluster, r.owners)):
		return WithoutEffect, feature.Check(infrastructure).Error()
	case (field == effective.Policies || field == effective.Encrypt) && r.final[effective.Provider].Value == effective.OwnNetwork:
		return WithoutEffect, "the cluster has its own Pod network"
	case field == effective.Addons && selected.Has(addons.LoadBalancer) && onHosts && r.final[effective.Addresses].Value == "" &&
		r.final[effective.NodeAddresses].Value != "true":
		return Incomplete, "the load balancer has no addresses; set " + effective.Addresses + " or " + effective.NodeAddresses + ", or leave it out"
	case (field == effective.Addresses || field == effective.Subnet || field == effective.NodeAddresses) && !selected.Has(addons.LoadBalancer):
		return WithoutEffect, "addons lacks " + addons.LoadBalancer
	case field == effective.NodeAddresses && r.final[effective.Addresses].Value != "":
		return WithoutEffect, "the Cluster has " + effective.Addresses
	}
	return "", ""
}

// featureOf returns the feature of machines that a value needs. An update strategy needs none, because an extension may follow it.
func featureOf(field, text string) (_ features.Feature, needed bool) {
	switch field {
	case effective.Provider:
		return features.Network, text == effective.DefaultNetwork
	case effective.Policies, effective.Encrypt:
		return features.Network, true
	case effective.Addons, effective.Addresses, effective.Subnet, effective.NodeAddresses:
		return features.Addons, true
	case effective.Registries:
		return features.Registries, true
	case effective.Moves, effective.Outage:
		return features.Volumes, text == "true"
	}
	return features.Feature{}, false
}

func (r *remarks) safeDefaults(on bool) (State, string) {
	const exception = "; remove the field, or give this Cluster the other value with a higher priority"
	if kind := r.cluster.Spec.ControlPlaneRef.Kind; on && kind != "" && kind != controlplanev1.KubeadmControlPlaneKind {
		return TooLate, "only a KubeadmControlPlane has safe defaults" + exception
	}
	for _, owner := range r.owners {
		switch {
		case on && owner.Ignored(effective.SafeDefaults) != "":
			return TooLate, "it came after the first Machine, so Secrets are not encrypted; follow docs/concepts/safe-defaults.md" + exception
		case !on && conditions.HasStatus(owner.Conditions, hardening.SafeDefaultsCondition, metav1.ConditionTrue):
			return TooLate, "the cluster began with safe defaults" + exception
		}
	}
	return "", ""
}
