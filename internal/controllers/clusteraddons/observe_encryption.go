// SPDX-License-Identifier: Apache-2.0

package clusteraddons

import (
	"context"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/deploy/network"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Agents is the state of the Pod network's DaemonSet.
type Agents struct {
	Exist bool
	// Mode is that of encryption; empty if the agents have none.
	Mode string
	// Outdated is true until all Pods have the latest template.
	Outdated bool
	// OwnsMounts is true once this controller has applied all mounts, as it does for encryption.
	OwnsMounts bool
	// MissingImage and ImagesUnknown are as in Found, for the image that encrypts.
	MissingImage  string
	ImagesUnknown bool
}

// inspectEncryption gets a DaemonSet without a name if none exists.
func (v survey) inspectEncryption(ctx context.Context, set *appsv1.DaemonSet, found *Found) error {
	found.Agents = Agents{Exist: set.Name != "", Outdated: addons.OfDaemonSet(set).Outdated}
	found.Agents.OwnsMounts = slices.ContainsFunc(set.ManagedFields, func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Manager == plan.FieldManager(addons.Installer) && entry.FieldsV1 != nil &&
			strings.Contains(string(entry.FieldsV1.GetRawBytes()), network.LaterMount)
	})
	for _, container := range set.Spec.Template.Spec.Containers {
		for _, argument := range container.Args {
			if mode, is := strings.CutPrefix(argument, network.EncryptionFlag); is {
				found.Agents.Mode = mode
			}
		}
	}
	if found.Rival != "" && addons.StartsEncrypted(v.cluster) {
		// The ClusterResourceSet has left out only the DaemonSet. Without the account, the label selects a manifest of the user.
		err := v.Get(ctx, client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: addons.Network}, &corev1.ServiceAccount{})
		if err != nil {
			return client.IgnoreNotFound(err)
		}
		found.Rival = ""
	}
	if found.Agents.Mode != "" || !addons.Selected(v.cluster, addons.Encryption) {
		return nil
	}
	var images Found
	err := v.inspectImages(ctx, []string{network.EncryptionImage}, &images)
	found.Agents.MissingImage, found.Agents.ImagesUnknown = images.MissingImage, images.ImagesUnknown
	return err
}
