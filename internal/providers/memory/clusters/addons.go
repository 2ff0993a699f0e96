// SPDX-License-Identifier: Apache-2.0

package clusters

import (
	"encoding/base64"
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	kubeadm "github.com/slipway-project/slipway/internal/model/bootstrap"
)

func base64Text(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

func typeMeta(k *kind) metav1.TypeMeta {
	return metav1.TypeMeta{APIVersion: k.GroupVersion().String(), Kind: k.Kind}
}

func inKubeSystem(name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: name}
}

// initialObjects returns the objects that kubeadm init creates.
func initialObjects(version string, boot bootstrapData, endpoint string) ([]metav1.Object, error) {
	uploaded, err := boot.uploadedConfiguration()
	if err != nil {
		return nil, err
	}
	information, err := yaml.Marshal(map[string]any{
		"apiVersion": "v1", "kind": "Config", "preferences": map[string]any{}, "contexts": nil, "users": nil, "current-context": "",
		"clusters": []any{map[string]any{"name": "", "cluster": map[string]any{"certificate-authority-data": base64Text(string(boot.clusterCA.Cert)), "server": endpoint}}},
	})
	if err != nil {
		return nil, fmt.Errorf("encode cluster-info: %w", err)
	}
	config := func(name string, data map[string]string) metav1.Object {
		return &corev1.ConfigMap{TypeMeta: typeMeta(configMaps), ObjectMeta: inKubeSystem(name), Data: data}
	}
	var all []metav1.Object
	for _, name := range []string{metav1.NamespaceDefault, metav1.NamespaceSystem, metav1.NamespacePublic, corev1.NamespaceNodeLease} {
		all = append(all, &corev1.Namespace{
			TypeMeta: typeMeta(namespaces), ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{corev1.LabelMetadataName: name}},
			Status: corev1.NamespaceStatus{Phase: corev1.NamespaceActive},
		})
	}
	all = append(all,
		config("kubeadm-config", map[string]string{"ClusterConfiguration": uploaded}),
		config("kubelet-config", map[string]string{"kubelet": "apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\n"}),
		config("kube-proxy", map[string]string{"config.conf": "apiVersion: kubeproxy.config.k8s.io/v1alpha1\nkind: KubeProxyConfiguration\n"}),
		config("coredns", map[string]string{"Corefile": corefile}),
		&corev1.ConfigMap{
			TypeMeta: typeMeta(configMaps), ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespacePublic, Name: clusterInfoName},
			Data: map[string]string{"kubeconfig": string(information)},
		})
	return append(append(all, kubeadmRBAC()...), addons(version)...), nil
}

const clusterInfoName = "cluster-info"

const corefile = `.:53 {
    errors
    health {
       lameduck 5s
    }
    ready
    kubernetes cluster.local in-addr.arpa ip6.arpa {
       pods insecure
       fallthrough in-addr.arpa ip6.arpa
       ttl 30
    }
    prometheus :9153
    forward . /etc/resolv.conf {
       max_concurrent 1000
    }
    cache 30 {
       disable success cluster.local
       disable denial cluster.local
    }
    loop
    reload
    loadbalance
}
`

// kubeadmRBAC returns the roles for joining machines and for administrators.
func kubeadmRBAC() []metav1.Object {
	group := func(name string) rbacv1.Subject {
		return rbacv1.Subject{Kind: rbacv1.GroupKind, APIGroup: rbacv1.GroupName, Name: name}
	}
	const kubeletConfig, admins, kubeletClient = "kubeadm:kubelet-config", "kubeadm:cluster-admins", "kubeadm:apiserver-kubelet-client"
	return []metav1.Object{
		&rbacv1.Role{TypeMeta: typeMeta(roles), ObjectMeta: inKubeSystem(kubeletConfig), Rules: []rbacv1.PolicyRule{
			{Verbs: []string{"get"}, APIGroups: []string{""}, Resources: []string{"configmaps"}, ResourceNames: []string{"kubelet-config"}},
		}},
		&rbacv1.RoleBinding{TypeMeta: typeMeta(roleBindings), ObjectMeta: inKubeSystem(kubeletConfig),
			RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: kubeletConfig},
			Subjects: []rbacv1.Subject{group("system:nodes"), group("system:bootstrappers:kubeadm:default-node-token")}},
		&rbacv1.ClusterRoleBinding{TypeMeta: typeMeta(clusterRoleBindings), ObjectMeta: metav1.ObjectMeta{Name: admins},
			RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "cluster-admin"}, Subjects: []rbacv1.Subject{group(admins)}},
		&rbacv1.ClusterRoleBinding{TypeMeta: typeMeta(clusterRoleBindings), ObjectMeta: metav1.ObjectMeta{Name: kubeletClient},
			RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "system:kubelet-api-admin"},
			Subjects: []rbacv1.Subject{{Kind: rbacv1.UserKind, APIGroup: rbacv1.GroupName, Name: "kube-apiserver-kubelet-client"}}},
	}
}

// addons returns CoreDNS and kube-proxy with the fields that controllers read. They have no pods.
func addons(version string) []metav1.Object {
	proxy, dns := map[string]string{"k8s-app": "kube-proxy"}, map[string]string{"k8s-app": "kube-dns"}
	replicas := int32(2)
	return []metav1.Object{
		&appsv1.DaemonSet{TypeMeta: typeMeta(daemonSets), ObjectMeta: inKubeSystem("kube-proxy"), Spec: appsv1.DaemonSetSpec{
			Selector: &metav1.LabelSelector{MatchLabels: proxy},
			Template: corev1.PodTemplateSpec{
				ObjectMeta: metav1.ObjectMeta{Labels: proxy},
				Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "kube-proxy", Image: "registry.k8s.io/kube-proxy:" + version}}},
			},
		}},
		&appsv1.Deployment{TypeMeta: typeMeta(deployments), ObjectMeta: inKubeSystem("coredns"), Spec: appsv1.DeploymentSpec{
			Replicas: &replicas, Selector: &metav1.LabelSelector{MatchLabels: dns},
			Template: corev1.PodTemplateSpec{
				ObjectMeta: metav1.ObjectMeta{Labels: dns},
				Spec: corev1.PodSpec{
					Containers: []corev1.Container{{Name: "coredns", Image: "registry.k8s.io/coredns/coredns:" + kubeadm.CoreDNSVersion(version)}},
					Volumes: []corev1.Volume{{Name: "config-volume", VolumeSource: corev1.VolumeSource{ConfigMap: &corev1.ConfigMapVolumeSource{
						LocalObjectReference: corev1.LocalObjectReference{Name: "coredns"}, Items: []corev1.KeyToPath{{Key: "Corefile", Path: "Corefile"}},
					}}}},
				},
			},
		}},
	}
}
