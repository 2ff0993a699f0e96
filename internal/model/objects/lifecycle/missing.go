// SPDX-License-Identifier: Apache-2.0

package lifecycle

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// SecretMissing is on a running Cluster for each of its generated Secrets that is gone. Controllers may not watch Secrets, so they watch this.
const SecretMissing facts.Name = "SecretMissing"

// RestoringAnnotation is on a paused Cluster until slipway restore --cluster has created all its objects. It has the time of the backup.
const RestoringAnnotation = "slipway.dev/restoring"

// FromBackup is the last remedy for a lost object.
func FromBackup(kind, namespace, name string) string {
	return "restore it from a management backup with " +
		shell.Command("slipway restore FILE --key KEY-FILE --object %s -n %s", strings.ToLower(kind)+"/"+name, namespace)
}

// Yet ends a negative sentence about an object: "yet" while it is awaited, and "any more" after it has existed.
func Yet(existed bool) string {
	if existed {
		return "any more"
	}
	return "yet"
}

// HasRun reports whether the parts of a cluster have all existed, or never will.
func HasRun(cluster *clusterv1.Cluster) bool {
	return ptr.Deref(cluster.Status.Initialization.ControlPlaneInitialized, false) || cluster.DeletionTimestamp != nil
}

// WaitForCluster is for a part of a cluster whose Cluster does not exist. A part gets its finalizer only while the Cluster exists.
func WaitForCluster(reason, cluster string, part metav1.Object, finalizer string) plan.Decision {
	return plan.Wait(reason, "Cluster "+cluster+" does not exist "+Yet(slices.Contains(part.GetFinalizers(), finalizer)))
}

// NotProvisioned describes a provider's object that does not report its provisioning.
func NotProvisioned(deleting bool) string {
	if deleting {
		return "is not provisioned, and is being deleted"
	}
	return "is not provisioned yet"
}
