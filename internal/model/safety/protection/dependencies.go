// SPDX-License-Identifier: Apache-2.0

package protection

import (
	"regexp"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// Checked marks a deletion that a controller or a command of Slipway has checked by its own rules. A deletion has no field manager, and
// both can run as any user, so the mark is a grace period. Only Pods have one; all other kinds ignore it.
const Checked = client.GracePeriodSeconds(7531)

// Consent is the annotation with which a user allows the deletion of one object that a protected Cluster needs.
const Consent = clusterv1.DeletionProtectionAnnotation + "=false"

// HasConsent reports whether an object has the Consent.
func HasConsent(object metav1.Object) bool {
	return object.GetAnnotations()[clusterv1.DeletionProtectionAnnotation] == "false"
}

// keySuffix matches the end of the names of a cluster's keys, also of the ones that a user supplies without a label.
var keySuffix = func() *regexp.Regexp {
	suffixes := []string{volumetasks.KeyName("")}
	for _, purpose := range append(credentials.Purposes(), credentials.APIServerEtcdClient) {
		suffixes = append(suffixes, credentials.SecretName("", purpose))
	}
	return regexp.MustCompile("(" + strings.Join(suffixes, "|") + ")$")
}()

var (
	groupKinds = []string{clusterv1.MachineDeploymentKind, "MachineSet", clusterv1.MachinePoolKind}
	// machineKinds control the objects that are the infrastructure and the bootstrap configuration of machines.
	machineKinds = []string{clusterv1.MachineKind, clusterv1.MachinePoolKind}
)

// remediationSuffix ends the kinds of requests for a repair, which their Machines control too.
const remediationSuffix = "Remediation"

// Holder returns the protected Cluster for which the API refuses a user's deletion of an object in its namespace; empty if there is none.
// dependencyVariables is the same rule in CEL.
func (i Index) Holder(object *unstructured.Unstructured) string {
	_, moved := object.GetAnnotations()[clusterv1.DeleteForMoveAnnotation]
	if moved || HasConsent(object) || object.GetDeletionTimestamp() != nil {
		return ""
	}
	all := i.holdersIn(object.GetNamespace())
	if holder := all[clusterEntry+clusterOf(object)]; holder != "" {
		return holder
	}
	if holder := all[secretEntry+object.GetName()]; isSecret(object) && holder != noHolder {
		return holder
	}
	return ""
}

func isSecret(object *unstructured.Unstructured) bool {
	return object.GetAPIVersion() == "v1" && object.GetKind() == "Secret"
}

// clusterOf returns the name of the Cluster that would lose a key or a machine with an object.
func clusterOf(object *unstructured.Unstructured) string {
	text := func(path ...string) string {
		value, _, _ := unstructured.NestedString(object.Object, path...)
		return value
	}
	kind, owner := object.GroupVersionKind(), metav1.GetControllerOf(object)
	switch isCore := kind.Group == clusterv1.GroupVersion.Group; {
	case isSecret(object) && keySuffix.MatchString(object.GetName()):
		return keySuffix.ReplaceAllString(object.GetName(), "")
	case kind.Group == hostsv1.GroupVersion.Group && kind.Kind == hostsv1.HostKind && text("spec", "claim", "phase") == string(hostsv1.ClaimActive):
		return text("spec", "claim", "cluster")
	case isCore && slices.Contains(groupKinds, kind.Kind):
		desired, isSet, _ := unstructured.NestedInt64(object.Object, "spec", "replicas")
		existing, _, _ := unstructured.NestedInt64(object.Object, "status", "replicas")
		if !isSet || desired+existing > 0 {
			return text("spec", "clusterName")
		}
	case isCore && kind.Kind == clusterv1.MachineKind:
		return text("spec", "clusterName")
	case kind.Group != "" && owner != nil && slices.Contains(machineKinds, owner.Kind) && !strings.HasSuffix(kind.Kind, remediationSuffix):
		return object.GetLabels()[clusterv1.ClusterNameLabel]
	}
	return ""
}
