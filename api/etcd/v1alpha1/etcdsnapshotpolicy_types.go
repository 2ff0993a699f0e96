// SPDX-License-Identifier: Apache-2.0

package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// EtcdSnapshotPolicy saves encrypted snapshots of the etcd of Clusters. Each Cluster reports on them in its condition EtcdSnapshotCurrent.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=etcdsnapshotpolicies,scope=Namespaced,categories=cluster-api
// +kubebuilder:storageversion
// +kubebuilder:metadata:labels={"clusterctl.cluster.x-k8s.io=","clusterctl.cluster.x-k8s.io/move="}
// +kubebuilder:printcolumn:name="Every",type="string",JSONPath=".spec.schedule.every",description="Time between snapshots"
// +kubebuilder:printcolumn:name="Folder",type="string",JSONPath=".spec.store.folder",description="Folder of the snapshots"
// +kubebuilder:printcolumn:name="Bucket",type="string",JSONPath=".spec.store.s3.bucket",description="Bucket of the snapshots"
// +kubebuilder:printcolumn:name="Age",type="date",JSONPath=".metadata.creationTimestamp",description="Time since the policy was created"
type EtcdSnapshotPolicy struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard object metadata.
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// spec selects the Clusters, and states schedule, retention and store.
	// +required
	Spec EtcdSnapshotPolicySpec `json:"spec"`
}

// EtcdSnapshotPolicyList is a list of EtcdSnapshotPolicies.
//
// +kubebuilder:object:root=true
type EtcdSnapshotPolicyList struct {
	metav1.TypeMeta `json:",inline"`

	// metadata is the standard list metadata.
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	// items are the EtcdSnapshotPolicies.
	Items []EtcdSnapshotPolicy `json:"items"`
}

// EtcdSnapshotPolicySpec selects Clusters, and states schedule, retention and store.
type EtcdSnapshotPolicySpec struct {
	// clusterSelector selects Clusters in the same namespace by their labels; all of them if it is empty. Of several policies that
	// select a Cluster, the oldest applies.
	// +optional
	// +kubebuilder:validation:XValidation:rule="!has(self.matchExpressions) || self.matchExpressions.all(e, e.operator in ['In', 'NotIn'] ? has(e.values) && e.values.size() > 0 : e.operator in ['Exists', 'DoesNotExist'] && (!has(e.values) || e.values.size() == 0))",message="one of clusterSelector.matchExpressions is not valid: use the operator In or NotIn with values, or Exists or DoesNotExist without"
	// +kubebuilder:validation:XValidation:rule="(!has(self.matchLabels) || self.matchLabels.all(k, !format.qualifiedName().validate(k).hasValue() && !format.labelValue().validate(self.matchLabels[k]).hasValue())) && (!has(self.matchExpressions) || self.matchExpressions.all(e, !format.qualifiedName().validate(e.key).hasValue() && (!has(e.values) || e.values.all(v, !format.labelValue().validate(v).hasValue()))))",message="clusterSelector asks for a label that cannot be: write each key as a name or prefix/name, and key and value each as at most 63 letters, digits, '-', '_' and '.' that begin and end with a letter or digit"
	ClusterSelector metav1.LabelSelector `json:"clusterSelector,omitempty,omitzero"`

	// schedule is how often a snapshot is saved.
	// +optional
	// +kubebuilder:default={}
	Schedule Schedule `json:"schedule,omitempty,omitzero"`

	// retention selects the snapshots that stay. The others are removed after a new one has been verified.
	// +optional
	// +kubebuilder:default={}
	Retention Retention `json:"retention,omitempty,omitzero"`

	// store is the place of the snapshots. The files of a Cluster are below NAMESPACE/NAME in it.
	// +required
	Store Store `json:"store"`

	// recipients are the public age keys for which snapshots are encrypted. slipway backup key creates one.
	// +required
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:items:MaxLength=4096
	// +kubebuilder:validation:XValidation:rule="self.all(r, r.startsWith('age1'))",message="one of the recipients is not a public key: write the text that starts with age1, and never the secret key"
	Recipients []string `json:"recipients"`

	// keySecret names a Secret whose entry "key" is the private key of a recipient. Without it, a restore needs the key from a person.
	// +optional
	KeySecret SecretReference `json:"keySecret,omitempty,omitzero"`

	// unattendedRecovery starts the recovery from a lost quorum without a person, but only if the provider proves that the lost machines
	// are gone. It uses a snapshot only with keySecret. Recent writes may be lost.
	// +optional
	UnattendedRecovery bool `json:"unattendedRecovery,omitempty"`
}

// Schedule is how often a snapshot is saved.
type Schedule struct {
	// every is the time between snapshots in minutes, hours or days, such as 30m, 6h or 1d. Each Cluster has its own offset in this time.
	// +optional
	// +kubebuilder:default="1h"
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:XValidation:rule="self.matches('^[1-9][0-9]{0,3}[mhd]$')",message="every is not an interval: write a number with m, h or d, such as 30m, 6h or 1d"
	Every string `json:"every,omitempty"`
}

// Retention selects the snapshots that stay. The last one of the previous minor version of Kubernetes stays too.
type Retention struct {
	// newest is the number of the newest snapshots that stay.
	// +optional
	// +kubebuilder:default=6
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=500
	Newest int32 `json:"newest,omitempty"`

	// daily is the number of days (UTC) whose last snapshot stays. Days without a snapshot do not count.
	// +optional
	// +kubebuilder:default=7
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=500
	Daily int32 `json:"daily,omitempty"`
}

// Store is the place of snapshots.
//
// +kubebuilder:validation:XValidation:rule="has(self.folder) != has(self.s3)",message="a store is one place: set either folder or s3"
type Store struct {
	// folder is an absolute path on the machine of the controllers. Its administrator allows it with a file .slipway-snapshots in it.
	// +optional
	// +kubebuilder:validation:MaxLength=1024
	// +kubebuilder:validation:Pattern=`^/`
	Folder string `json:"folder,omitempty"`

	// s3 is a bucket of a server with the API of S3.
	// +optional
	S3 *S3Store `json:"s3,omitempty"`
}

// S3Store is a bucket of a server with the API of S3.
type S3Store struct {
	// endpoint is the URL of the server without a path, such as https://s3.eu-central-1.amazonaws.com.
	// +required
	// +kubebuilder:validation:MaxLength=512
	// +kubebuilder:validation:XValidation:rule="self.matches('^https?://[^/@?# ]+/?$')",message="endpoint is not the URL of a server: write it like https://s3.example.com, without a bucket or a password"
	Endpoint string `json:"endpoint"`

	// bucket is the name of an existing bucket.
	// +required
	// +kubebuilder:validation:MinLength=3
	// +kubebuilder:validation:MaxLength=63
	Bucket string `json:"bucket"`

	// prefix is a folder in the bucket.
	// +optional
	// +kubebuilder:validation:MaxLength=256
	Prefix string `json:"prefix,omitempty"`

	// region is the region of the bucket. Without it, the server is asked.
	// +optional
	// +kubebuilder:validation:MaxLength=64
	Region string `json:"region,omitempty"`

	// credentialsSecret names a Secret with the entries AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and optionally AWS_SESSION_TOKEN and
	// ca.crt. The controllers never use credentials of their own.
	// +required
	CredentialsSecret SecretReference `json:"credentialsSecret"`
}

// SecretReference names a Secret in the namespace of the policy.
type SecretReference struct {
	// name is the name of the Secret.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`
}
