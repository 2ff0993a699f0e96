// SPDX-License-Identifier: Apache-2.0

package access

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes/scheme"
)

// StoredResource is the resource whose objects StoredUsers needs.
const StoredResource = "serviceaccounts"

// StoredUsers returns the sorted names of the users among the accounts in a management cluster's database.
func StoredUsers(stored [][]byte) (names []string) {
	for _, value := range stored {
		account := &corev1.ServiceAccount{}
		if _, _, err := scheme.Codecs.UniversalDeserializer().Decode(value, nil, account); err != nil {
			continue
		}
		if _, isUser := account.Labels[userLabel]; isUser && account.Namespace == Namespace {
			names = append(names, account.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
