// SPDX-License-Identifier: Apache-2.0

package components

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/management/standalone/install"
)

// Some providers create CRDs or webhooks when they run, and expect cert-manager to add the authority. Without it, an
// admission policy does that, so no controller needs the right to change foreign webhooks.

const policyKind, crdResource = "MutatingAdmissionPolicy", "customresourcedefinitions"

// injectedKinds can have injectAnnotation.
var injectedKinds = []schema.GroupKind{
	{Group: apiextensionsv1.GroupName, Kind: crdKind},
	{Group: admissionv1.GroupName, Kind: "MutatingWebhookConfiguration"}, {Group: admissionv1.GroupName, Kind: "ValidatingWebhookConfiguration"},
}

// addInjectionPolicy adds the policy, or a warning if the provider needs it and the API server does not have the kind.
func (p *Prepared) addInjectionPolicy(mapper meta.RESTMapper) error {
	if len(p.bundles) == 0 {
		return nil
	}
	mapping, err := mapper.RESTMapping(schema.GroupKind{Group: admissionv1.GroupName, Kind: policyKind})
	if meta.IsNoMatchError(err) {
		if p.createsCRDs() {
			p.Warning = p.Name + " may create CRDs when it runs, and they get no certificate authority before Kubernetes v1.36; " +
				"install cert-manager first, or run slipway provider upgrade each time it has created some"
		}
		return nil
	} else if err != nil {
		return fmt.Errorf("find the kind %s: %w", policyKind, err)
	}
	spec, err := p.injectionSpec()
	if err != nil {
		return err
	}
	name, apiVersion := "slipway-authority-"+p.Name, mapping.GroupVersionKind.GroupVersion().String()
	policy, binding := p.newObject(apiVersion, policyKind, "", name), p.newObject(apiVersion, policyKind+"Binding", "", name)
	binding.Object["spec"] = map[string]any{"policyName": name}
	policy.Object["spec"], err = runtime.DefaultUnstructuredConverter.ToUnstructured(spec)
	p.Objects = append(p.Objects, policy, binding)
	return err
}

func (c *Components) createsCRDs() bool {
	deployments, _ := c.deployments() // Parse has checked them
	return slices.ContainsFunc(deployments, c.mayCreateCRDs)
}

func (c *Components) mayCreateCRDs(d *appsv1.Deployment) bool {
	return c.grants(d, func(rule rbacv1.PolicyRule) bool {
		return slices.Contains(rule.Resources, crdResource) && (slices.Contains(rule.Verbs, "create") || slices.Contains(rule.Verbs, rbacv1.VerbAll))
	})
}

func (c *Components) injectionSpec() (*admissionv1.MutatingAdmissionPolicySpec, error) {
	bundles, err := json.Marshal(c.bundles)
	source := fmt.Sprintf(`object.metadata.?annotations[?%q].orValue("")`, injectAnnotation)
	// patch takes an expression for the path of a clientConfig. The Service stays, also beside slipway up: Azure Service Operator
	// restarts until its CRDs differ from its files in nothing but the authority.
	patch := func(path string) string {
		return fmt.Sprintf(`JSONPatch{op: "add", path: %s + "/caBundle", value: variables.bundle}`, path)
	}
	rule := func(group string, resources ...string) admissionv1.NamedRuleWithOperations {
		return admissionv1.NamedRuleWithOperations{RuleWithOperations: admissionv1.RuleWithOperations{
			Operations: []admissionv1.OperationType{admissionv1.Create, admissionv1.Update},
			Rule:       admissionv1.Rule{APIGroups: []string{group}, APIVersions: []string{"v1"}, Resources: resources},
		}}
	}
	mutation := func(format string, arguments ...any) admissionv1.Mutation {
		return admissionv1.Mutation{PatchType: admissionv1.PatchTypeJSONPatch, JSONPatch: &admissionv1.JSONPatch{Expression: fmt.Sprintf(format, arguments...)}}
	}
	return &admissionv1.MutatingAdmissionPolicySpec{
		FailurePolicy: new(admissionv1.Fail), ReinvocationPolicy: admissionv1.NeverReinvocationPolicy,
		MatchConstraints: &admissionv1.MatchResources{ResourceRules: []admissionv1.NamedRuleWithOperations{
			rule(apiextensionsv1.GroupName, crdResource), rule(admissionv1.GroupName, "mutatingwebhookconfigurations", "validatingwebhookconfigurations"),
		}},
		MatchConditions: []admissionv1.MatchCondition{
			{Name: "certificate", Expression: fmt.Sprintf("%s in %s", source, bundles)},
			// An upgrade writes a new authority while the API server may still have the previous policy.
			{Name: "provider", Expression: fmt.Sprintf(`request.?options.?fieldManager.orValue("") != %q`, install.FieldManager)},
		},
		Variables: []admissionv1.Variable{{Name: "bundle", Expression: fmt.Sprintf("%s[%s]", bundles, source)}},
		Mutations: []admissionv1.Mutation{
			mutation(`object.?spec.?conversion.?webhook.?clientConfig.hasValue() ? [%s] : []`, patch(`"/spec/conversion/webhook/clientConfig"`)),
			mutation(`has(object.webhooks) ? object.webhooks.transformList(i, hook, %s) : []`, patch(`"/webhooks/" + string(i) + "/clientConfig"`)),
		},
	}, err
}

// awaitInjection waits until the API server has loaded the policy. A CRD that the provider creates before would get no authority.
func (i Installer) awaitInjection(ctx context.Context, c *Components) error {
	if len(c.ofKind(policyKind)) == 0 || len(c.bundles) == 0 || !c.createsCRDs() {
		return nil
	}
	certificate := slices.Min(slices.Collect(maps.Keys(c.bundles)))
	err := wait.PollUntilContextTimeout(ctx, 200*time.Millisecond, time.Minute, true, func(ctx context.Context) (bool, error) {
		probe := &admissionv1.ValidatingWebhookConfiguration{
			ObjectMeta: metav1.ObjectMeta{GenerateName: "probe-", Annotations: map[string]string{injectAnnotation: certificate}},
			Webhooks: []admissionv1.ValidatingWebhook{{
				Name: "probe.example.com", AdmissionReviewVersions: []string{"v1"}, SideEffects: new(admissionv1.SideEffectClassNone),
				ClientConfig: admissionv1.WebhookClientConfig{Service: &admissionv1.ServiceReference{Namespace: c.Namespace, Name: "probe"}},
			}},
		}
		err := i.Client.Create(ctx, probe, client.DryRunAll, client.FieldOwner("probe"))
		if apierrors.IsServiceUnavailable(err) {
			return false, nil // the policy does not have the schema of the kind yet
		}
		// A cluster whose own rules refuse the probe can still run the provider.
		return err != nil || base64.StdEncoding.EncodeToString(probe.Webhooks[0].ClientConfig.CABundle) == c.bundles[certificate], nil
	})
	if err != nil {
		return fmt.Errorf("wait for the %s of %s: %w", policyKind, c.Name, err)
	}
	return nil
}

// injectIntoExisting updates the objects that the provider has created before, because the authority may be new.
func (i Installer) injectIntoExisting(ctx context.Context, c *Components) error {
	if len(c.bundles) == 0 {
		return nil
	}
	for _, kind := range injectedKinds {
		found, err := listMetadata(ctx, i.Client, kind, "")
		if err != nil {
			return err
		}
		for _, one := range found {
			bundle := c.bundles[one.Annotations[injectAnnotation]]
			if bundle == "" {
				continue
			}
			err := retry.RetryOnConflict(retry.DefaultRetry, func() error {
				object := &unstructured.Unstructured{}
				object.SetGroupVersionKind(one.GroupVersionKind())
				if err := i.Client.Get(ctx, client.ObjectKeyFromObject(&one), object); err != nil {
					return err
				}
				for _, config := range clientConfigs(object) {
					config["caBundle"] = bundle
					c.followPort(config)
				}
				return i.Client.Update(ctx, object, client.FieldOwner(install.FieldManager))
			})
			if client.IgnoreNotFound(err) != nil {
				return fmt.Errorf("add the certificate authority to %s %s: %w", kind.Kind, one.Name, err)
			}
		}
	}
	return nil
}
