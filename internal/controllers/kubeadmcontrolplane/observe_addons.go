// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// expiryTimeout limits the parallel reads of certificates from the API servers.
const expiryTimeout = 5 * time.Second

// Addons are the objects of the workload cluster that kubeadm creates and that follow the control
// plane's version. The zero value means that they were not read.
type Addons struct {
	Observed bool
	// KubeadmConfig is the ConfigMap that kubeadm join reads; nil when it is missing.
	KubeadmConfig *ConfigData
	// MissingJoinObjects are the missing joinObjects. They are read only while the ConfigMap has
	// another version than spec.version.
	MissingJoinObjects []string
	// KubeProxy, CoreDNS and CoreDNSConfig are read once all Machines have spec.version; nil when they
	// are missing.
	KubeProxy, CoreDNS *PodTemplate
	CoreDNSConfig      *ConfigData
	// WithoutImages are the workers that are about to get the add-on images of spec.version.
	WithoutImages []string
	// CertificateExpiry is the expiry of the API server's certificate by name of the Machine. It is
	// read only while no annotation records it, and when the recorded time is close.
	CertificateExpiry map[string]plan.Known[time.Time]
}

// ConfigData is the part of a ConfigMap that plans use.
type ConfigData struct {
	UID  types.UID
	Data map[string]string
}

// PodTemplate is the part of a Deployment or DaemonSet that plans use. Containers and volumes keep
// their order, because patches refer to their index.
type PodTemplate struct {
	UID        types.UID
	Containers []ContainerImage
	Volumes    []ConfigVolume
}

type ContainerImage struct{ Name, Image string }

type ConfigVolume struct {
	Name string
	// ConfigMap is the name of the mounted ConfigMap; empty for other volumes.
	ConfigMap string
	// Items map keys to files; empty when each key is a file of the same name.
	Items []corev1.KeyToPath
}

// observeAddons returns an error when a request fails, so that no object counts as missing by mistake.
func observeAddons(ctx context.Context, workload client.Reader, s *Snapshot) (Addons, error) {
	observed := Addons{Observed: true}
	var err error
	if observed.KubeadmConfig, err = observeConfigMap(ctx, workload, kubeadmConfigName); err != nil {
		return Addons{}, err
	}
	partial := *s
	partial.Addons = observed
	if uploaded, problem := uploadedConfiguration(partial); problem == nil && uploaded.KubernetesVersion() != s.ControlPlane.Spec.Version {
		if observed.MissingJoinObjects, err = observeJoinObjects(ctx, workload, *s); err != nil {
			return Addons{}, err
		}
	}
	if !allAtVersion(*s) {
		return observed, nil
	}
	proxy := &appsv1.DaemonSet{}
	found, err := getSystemObject(ctx, workload, "DaemonSet", kubeProxyName, proxy)
	if err != nil {
		return Addons{}, err
	}
	if found {
		observed.KubeProxy = newPodTemplate(proxy.UID, proxy.Spec.Template.Spec)
	}
	dns := &appsv1.Deployment{}
	if found, err = getSystemObject(ctx, workload, "Deployment", coreDNSName, dns); err != nil {
		return Addons{}, err
	}
	if found {
		observed.CoreDNS = newPodTemplate(dns.UID, dns.Spec.Template.Spec)
	}
	if observed.CoreDNSConfig, err = observeConfigMap(ctx, workload, coreDNSName); err != nil {
		return Addons{}, err
	}
	return observed, nil
}

// getSystemObject reads an object of kube-system or a ClusterRoleBinding, and reports whether it
// exists.
func getSystemObject(ctx context.Context, workload client.Reader, what, name string, object client.Object) (bool, error) {
	key := client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: name}
	if _, global := object.(*rbacv1.ClusterRoleBinding); global {
		key.Namespace = ""
	}
	err := workload.Get(ctx, key, object)
	if err != nil && !apierrors.IsNotFound(err) {
		return false, fmt.Errorf("read %s %s: %w", what, key, err)
	}
	return err == nil, nil
}

func observeConfigMap(ctx context.Context, workload client.Reader, name string) (*ConfigData, error) {
	config := &corev1.ConfigMap{}
	if found, err := getSystemObject(ctx, workload, "ConfigMap", name, config); err != nil || !found {
		return nil, err
	}
	return &ConfigData{UID: config.UID, Data: config.Data}, nil
}

func newPodTemplate(uid types.UID, spec corev1.PodSpec) *PodTemplate {
	template := &PodTemplate{UID: uid}
	for _, container := range spec.Containers {
		template.Containers = append(template.Containers, ContainerImage{Name: container.Name, Image: container.Image})
	}
	for _, volume := range spec.Volumes {
		copied := ConfigVolume{Name: volume.Name}
		if volume.ConfigMap != nil {
			copied.ConfigMap, copied.Items = volume.ConfigMap.Name, volume.ConfigMap.Items
		}
		template.Volumes = append(template.Volumes, copied)
	}
	return template
}

func observeJoinObjects(ctx context.Context, workload client.Reader, s Snapshot) ([]string, error) {
	newObject := map[string]func() client.Object{
		"ConfigMap":          func() client.Object { return &corev1.ConfigMap{} },
		"Role":               func() client.Object { return &rbacv1.Role{} },
		"RoleBinding":        func() client.Object { return &rbacv1.RoleBinding{} },
		"ClusterRoleBinding": func() client.Object { return &rbacv1.ClusterRoleBinding{} },
	}
	var missing []string
	for _, object := range joinObjects(s) {
		found, err := getSystemObject(ctx, workload, object.kind.Kind, object.name, newObject[object.kind.Kind]())
		if err != nil {
			return nil, err
		}
		if !found {
			missing = append(missing, object.String())
		}
	}
	return missing, nil
}

// observeCertificateExpiry reads the certificates of the API servers whose expiry is not known for sure.
// Servers that do not answer are read again later.
func observeCertificateExpiry(ctx context.Context, reader engine.Reader, s Snapshot) map[string]plan.Known[time.Time] {
	missing := machinesToInspect(s)
	if len(missing) == 0 || reader.Workloads() == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, expiryTimeout)
	defer cancel()
	results := make([]plan.Known[time.Time], len(missing))
	var all sync.WaitGroup
	for i, machine := range missing {
		all.Add(1)
		go func(machine *clusterv1.Machine) {
			defer all.Done()
			expiry, err := reader.Workloads().CertificateExpiry(ctx, client.ObjectKeyFromObject(s.Cluster), machine.Status.NodeRef.Name)
			if err == nil && expiry.IsZero() {
				err = errors.New("the expiry of the API server's certificate is unknown")
			}
			results[i] = plan.Observed(expiry, err, reader.Now())
		}(machine)
	}
	all.Wait()
	expiries := map[string]plan.Known[time.Time]{}
	for i, machine := range missing {
		expiries[machine.Name] = results[i]
	}
	return expiries
}
