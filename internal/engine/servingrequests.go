// SPDX-License-Identifier: Apache-2.0

package engine

import certificatesv1 "k8s.io/api/certificates/v1"

// ServingRequests is a part of Workloads that simulated clusters lack, because they have no kubelets.
type ServingRequests interface {
	// PendingServingRequests returns the known requests for serving certificates of kubelets at once, ordered by name. They must not be changed.
	// The first call on a connection starts the watch, and Subscribe reports changes as changes of the add-ons.
	PendingServingRequests(cluster Key) ([]*certificatesv1.CertificateSigningRequest, error)
}
