// SPDX-License-Identifier: Apache-2.0

package encryption

var allFiles = []string{"ca", "etcd-ca", "kube-apiserver", "slipway-webhook", "etcd", "kube-apiserver-etcd-client",
	"slipway-etcd-client", "admin", "slipway-controllers", "kube-controller-manager", "service-account"}
