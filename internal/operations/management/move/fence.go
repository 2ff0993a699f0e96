// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"fmt"
	"time"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

// Fence keeps others from waking a Cluster on the wrong side. Only FieldManager may change the spec or the mark of a Cluster with a
// mark, or create a Cluster whose name is fenced. Other objects need no fence, because controllers do nothing without their Cluster.
type Fence interface {
	// Raise puts the fence in force, and adds the names of existing Clusters.
	Raise(context.Context, []types.NamespacedName) error
	// Lower removes names.
	Lower(context.Context, []types.NamespacedName) error
}

const (
	// fenceName is the name of the policy, of its binding, and of the ConfigMap in kube-system with the fenced names.
	fenceName = "slipway-moved-clusters"
	// fencedValue is the value of a name until its departure is recorded.
	fencedValue   = "moved"
	fenceInterval = 100 * time.Millisecond
	fencePatience = 30 * time.Second
)

// policyFence is an admission policy. The move installs it, so that it exists however the controllers were installed.
type policyFence struct {
	client client.Client
	sleep  func(context.Context, time.Duration) error
}

func (f policyFence) Raise(ctx context.Context, clusters []types.NamespacedName) error {
	objects := []*object{named(configMapKind, metav1.NamespaceSystem, fenceName)}
	for _, typed := range fencePolicy() {
		fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(typed)
		if err != nil {
			return fmt.Errorf("encode the admission policy for moves: %w", err)
		}
		delete(fields, "status")
		objects = append(objects, &object{Object: fields})
	}
	for _, o := range objects {
		if err := f.client.Apply(ctx, client.ApplyConfigurationFromUnstructured(o), asMover, client.ForceOwnership); err != nil {
			return fmt.Errorf("install the admission policy for moves, %s: %w", refTo(o), err)
		}
	}
	if len(clusters) == 0 {
		return nil
	}
	if err := f.set(ctx, clusters, fencedValue); err != nil {
		return err
	}
	return f.await(ctx, clusters[len(clusters)-1])
}

func (f policyFence) Lower(ctx context.Context, clusters []types.NamespacedName) error {
	if len(clusters) == 0 {
		return nil
	}
	return client.IgnoreNotFound(f.set(ctx, clusters, nil))
}

func (f policyFence) set(ctx context.Context, clusters []types.NamespacedName, value any) error {
	data := map[string]any{}
	for _, cluster := range clusters {
		data[fenceKey(cluster)] = value
	}
	return f.patch(ctx, data)
}

func (f policyFence) patch(ctx context.Context, data map[string]any) error {
	if err := f.client.Patch(ctx, named(configMapKind, metav1.NamespaceSystem, fenceName), mergePatch{"data": data}, asMover); err != nil {
		return fmt.Errorf("change the admission policy for moves: %w", err)
	}
	return nil
}

func fenceKey(cluster types.NamespacedName) string { return cluster.Namespace + "_" + cluster.Name }

// await returns when the API server refuses to create a Cluster again. It loads policies and their parameters with a delay.
func (f policyFence) await(ctx context.Context, name types.NamespacedName) error {
	cluster, err := get(ctx, f.client, named(clusterKind, name.Namespace, name.Name))
	if err != nil {
		return err
	}
	for waited := time.Duration(0); waited < fencePatience; waited += fenceInterval {
		again := nameOf(cluster)
		again.Object["spec"] = cluster.Object["spec"]
		err = f.client.Create(ctx, again, client.DryRunAll)
		if hasMoved(err) {
			return nil
		}
		if err != nil && !isRefusal(err) {
			return fmt.Errorf("test the admission policy for moves: %w", err)
		}
		if err := f.sleep(ctx, fenceInterval); err != nil {
			return err
		}
	}
	return fmt.Errorf("the API server does not enforce the ValidatingAdmissionPolicy %s after %s; enable this admission plugin", fenceName, fencePatience)
}

// hasMoved reports whether the fence has refused the creation of a Cluster. Only its first validation applies to that.
func hasMoved(err error) bool { return foreign.ForbiddenByPolicy(err) == fenceName }

const hasMovedText = "slipway: this Cluster has moved to another management cluster"

func fencePolicy() []runtime.Object {
	fail, forbidden, allow := admissionv1.Fail, metav1.StatusReasonForbidden, admissionv1.AllowAction
	version := admissionv1.SchemeGroupVersion.String()
	markIn := func(o string) string {
		return fmt.Sprintf(`%s.metadata.?annotations[?%q].orValue("")`, o, clusterv1.MoveAnnotation)
	}
	return []runtime.Object{
		&admissionv1.ValidatingAdmissionPolicy{
			TypeMeta:   metav1.TypeMeta{APIVersion: version, Kind: "ValidatingAdmissionPolicy"},
			ObjectMeta: metav1.ObjectMeta{Name: fenceName},
			Spec: admissionv1.ValidatingAdmissionPolicySpec{
				FailurePolicy: &fail,
				ParamKind:     &admissionv1.ParamKind{APIVersion: "v1", Kind: configMapKind.Kind},
				MatchConstraints: &admissionv1.MatchResources{ResourceRules: []admissionv1.NamedRuleWithOperations{{RuleWithOperations: admissionv1.RuleWithOperations{
					Operations: []admissionv1.OperationType{admissionv1.Create, admissionv1.Update},
					Rule:       admissionv1.Rule{APIGroups: []string{clusterKind.Group}, APIVersions: []string{"*"}, Resources: []string{"clusters"}},
				}}}},
				MatchConditions: []admissionv1.MatchCondition{{Name: "others", Expression: fmt.Sprintf(`request.?options.?fieldManager.orValue("") != %q`, FieldManager)}},
				Variables:       []admissionv1.Variable{{Name: "key", Expression: `request.namespace + "_" + object.metadata.name`}},
				Validations: []admissionv1.Validation{{
					Expression: `oldObject != null || !has(params.data) || !(variables.key in params.data)`,
					MessageExpression: fmt.Sprintf(`"%s; apply it there. To use the name for a new cluster, remove the key " + variables.key + " from the ConfigMap %s/%s"`,
						hasMovedText, metav1.NamespaceSystem, fenceName),
					Message: hasMovedText, Reason: &forbidden,
				}, {
					Expression: fmt.Sprintf(`oldObject == null || %[1]s == "" || %[1]s == %[2]s && object.spec == oldObject.spec`, markIn("oldObject"), markIn("object")),
					Message:    "slipway: this Cluster is moving to another management cluster; run slipway move again to complete that, or with --rollback",
					Reason:     &forbidden,
				}},
			},
		},
		&admissionv1.ValidatingAdmissionPolicyBinding{
			TypeMeta:   metav1.TypeMeta{APIVersion: version, Kind: "ValidatingAdmissionPolicyBinding"},
			ObjectMeta: metav1.ObjectMeta{Name: fenceName},
			Spec: admissionv1.ValidatingAdmissionPolicyBindingSpec{
				PolicyName: fenceName, ValidationActions: []admissionv1.ValidationAction{admissionv1.Deny},
				ParamRef: &admissionv1.ParamRef{Namespace: metav1.NamespaceSystem, Name: fenceName, ParameterNotFoundAction: &allow},
			},
		},
	}
}
