// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// secretsRecheck finds a loss within a minute, although a process without a watch remembers a Secret for 30 seconds.
const secretsRecheck = 25 * time.Second

// SecretsSnapshot has the generated Secrets that a running Cluster has lost.
type SecretsSnapshot struct {
	Now     time.Time
	Cluster *clusterv1.Cluster
	// Missing are keys, the kubeconfig and the revision of the class.
	Missing []facts.Subject
	// WithoutData belong to Machines that have joined.
	WithoutData []*bootstrapv1.KubeadmConfig
}

// SecretsStatus has the facts lifecycle.SecretMissing.
type SecretsStatus struct {
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// SecretsController returns the controller that notices lost Secrets, and wakes the controllers that own them. It is separate, because each
// reconcile of a control plane asks its Pods and etcd members, which is too expensive for this interval.
func SecretsController() engine.Controller[SecretsSnapshot, SecretsStatus] {
	sameObject := func(client.Object) string { return "" }
	return engine.Controller[SecretsSnapshot, SecretsStatus]{
		Name: name + "-secrets", Kind: kind,
		Inputs: []engine.Input{
			engine.For(&clusterv1.Cluster{}).WhenChanged(func(object client.Object) string {
				cluster := object.(*clusterv1.Cluster)
				return fmt.Sprint(cluster.Generation, isRunning(cluster))
			}),
			// A new Machine is about to need the keys. All other changes wait for the next check.
			engine.Watches(&clusterv1.Machine{}, func(_ context.Context, _ engine.Reader, machine client.Object) []engine.Key {
				return clusterKeys(machine.GetNamespace(), machines.SpecClusterName(machine))
			}).WhenChanged(sameObject),
			engine.Watches(&controlplanev1.KubeadmControlPlane{}, noKeys),
			engine.Watches(&clusterv1.ClusterClass{}, noKeys),
			engine.ReadsUncached(&bootstrapv1.KubeadmConfig{}),
			engine.ReadsUncached(&corev1.Secret{}),
		},
		Outputs: []engine.Output{engine.Writes(kind, "patch status"), engine.Writes(secretKind, "create")},
		Observe: observeLostSecrets,
		Object: func(s SecretsSnapshot) client.Object {
			if s.Cluster == nil {
				return nil
			}
			return s.Cluster
		},
		Plan: planLostSecrets,
	}
}

func isRunning(cluster *clusterv1.Cluster) bool {
	paused, _ := lifecycle.Paused(cluster, cluster)
	return !paused && cluster.DeletionTimestamp == nil && ptr.Deref(cluster.Status.Initialization.ControlPlaneInitialized, false)
}

func observeLostSecrets(ctx context.Context, reader engine.Reader, key engine.Key) (SecretsSnapshot, error) {
	s, cluster := SecretsSnapshot{Now: reader.Now()}, &clusterv1.Cluster{}
	if err := reader.Get(ctx, key, cluster); err != nil {
		return s, client.IgnoreNotFound(err)
	}
	s.Cluster = cluster
	if !isRunning(cluster) {
		return s, nil
	}
	expected, err := expectedSecrets(ctx, reader, cluster)
	if err != nil {
		return s, err
	}
	for _, secret := range expected {
		switch missing, err := isMissing(ctx, reader, secret); {
		case err != nil:
			return s, err
		case missing && secret.Namespace == key.Namespace:
			s.Missing = append(s.Missing, facts.Subject{Kind: secretKind.Kind, Name: secret.Name})
		case missing:
			s.Missing = append(s.Missing, facts.Subject{Kind: secretKind.Kind, Namespace: secret.Namespace, Name: secret.Name})
		}
	}
	s.WithoutData, err = configsWithoutData(ctx, reader, cluster)
	return s, err
}

// expectedSecrets has no keys for the control planes of other providers, which may keep theirs elsewhere.
func expectedSecrets(ctx context.Context, reader engine.Reader, cluster *clusterv1.Cluster) (expected []engine.Key, _ error) {
	if ref := cluster.Spec.ControlPlaneRef; contract.RefFrom(ref).GroupKind() == controlPlaneKind.GroupKind() {
		controlPlane := &controlplanev1.KubeadmControlPlane{}
		switch err := reader.Get(ctx, engine.Key{Namespace: cluster.Namespace, Name: ref.Name}, controlPlane, client.UnsafeDisableDeepCopy); {
		case err == nil:
			for _, purpose := range credentials.Required(controlPlane.Spec.KubeadmConfigSpec.ClusterConfiguration) {
				expected = append(expected, engine.Key{Namespace: cluster.Namespace, Name: credentials.SecretName(cluster.Name, purpose)})
			}
			expected = append(expected, engine.Key{Namespace: cluster.Namespace, Name: credentials.KubeconfigSecretName(cluster.Name)})
		case !apierrors.IsNotFound(err):
			return nil, err
		}
	}
	if !cluster.Spec.Topology.IsDefined() {
		return expected, nil
	}
	class := &clusterv1.ClusterClass{}
	err := reader.Get(ctx, topology.ClassOf(cluster), class, client.UnsafeDisableDeepCopy)
	// The annotation alone would let a user test for any Secret in the namespace of the class.
	if revision := cluster.Annotations[topology.RevisionAnnotation]; err == nil && slices.Contains(topology.RecordedRevisions(class), revision) {
		expected = append(expected, engine.Key{Namespace: class.Namespace, Name: revision})
	}
	return expected, client.IgnoreNotFound(err)
}

func configsWithoutData(ctx context.Context, reader engine.Reader, cluster *clusterv1.Cluster) (configs []*bootstrapv1.KubeadmConfig, _ error) {
	list := &clusterv1.MachineList{}
	if err := reader.List(ctx, list, client.InNamespace(cluster.Namespace), indexes.ForCluster(cluster.Name), client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("list Machines: %w", err)
	}
	for i := range list.Items {
		machine := &list.Items[i]
		key := engine.Key{Namespace: cluster.Namespace, Name: dataSecretOf(&machine.Spec)}
		if machine.Spec.ClusterName != cluster.Name || key.Name == "" || !machine.Status.NodeRef.IsDefined() || machines.Deleting(machine) {
			continue
		}
		missing, err := isMissing(ctx, reader, key)
		if err != nil {
			return nil, err
		}
		if !missing {
			continue
		}
		config := &bootstrapv1.KubeadmConfig{}
		if err := reader.APIReader().Get(ctx, key, config); client.IgnoreNotFound(err) != nil {
			return nil, fmt.Errorf("read KubeadmConfig %s: %w", key.Name, err)
		}
		if paused, _ := lifecycle.Paused(cluster, config); !paused && metav1.IsControlledBy(config, machine) && config.DeletionTimestamp == nil {
			configs = append(configs, config)
		}
	}
	return configs, nil
}

func isMissing(ctx context.Context, reader engine.Reader, secret engine.Key) (bool, error) {
	err := reader.APIReader().Get(ctx, secret, &corev1.Secret{}, engine.OnlyPresence())
	if client.IgnoreNotFound(err) != nil {
		return false, fmt.Errorf("read Secret %s: %w", secret.Name, err)
	}
	return err != nil, nil
}

func planLostSecrets(s SecretsSnapshot) plan.Plan[SecretsStatus] {
	var missing []metav1.Condition
	for _, secret := range s.Missing {
		missing = append(missing, lifecycle.SecretMissing.Condition(secret, ""))
	}
	var creates []plan.Action
	for _, config := range s.WithoutData {
		creates = append(creates, plan.Create{Object: plan.Intent(secretKind, usedData(s.Cluster, config)), Reason: "it was deleted, and its Machine refers to it"})
	}
	decided := plan.Converge("SecretsChecked")
	if len(creates) > 0 {
		decided = plan.Act("CreatingDataSecret", "", creates...)
	}
	if isRunning(s.Cluster) {
		decided = decided.RecheckAt(s.Now.Add(secretsRecheck))
	}
	return plan.New(decided, SecretsStatus{conditions.Update(s.Cluster.Status.Conditions, s.Cluster.Generation, s.Now, missing...)})
}

// usedData stands in for the bootstrap data of a Machine that has joined, which some providers read in each reconcile. It has no steps and no
// keys: the token of the original has ended with the join, so that could not boot a host either.
func usedData(cluster *clusterv1.Cluster, config *bootstrapv1.KubeadmConfig) *corev1.Secret {
	format, value := bootstrapv1.CloudConfig, "#cloud-config\n# The Machine has joined, and its bootstrap data was deleted.\n{}\n"
	if config.Spec.Format == bootstrapv1.Ignition {
		format, value = bootstrapv1.Ignition, `{"ignition":{"version":"3.1.0"}}`
	}
	return &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: config.Namespace, Name: config.Name, Labels: map[string]string{clusterv1.ClusterNameLabel: cluster.Name},
			OwnerReferences: []metav1.OwnerReference{*plan.OwnerReference(configKind, config, true)},
		},
		Type: clusterv1.ClusterSecretType, Data: map[string][]byte{"value": []byte(value), "format": []byte(format)},
	}
}
