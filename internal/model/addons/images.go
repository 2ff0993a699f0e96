// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// ImagesAnnotation on a DockerMachine, DevMachine or HostMachine lists other Kubernetes versions whose add-on images its node has.
const ImagesAnnotation = "slipway.dev/addon-images"

const (
	// SeriesLabel on a node image, and so on its containers, says that it includes the images of the optional add-ons.
	SeriesLabel = "slipway.dev/addon-series"
	// PoliciesTag is the tag of the Pod network's image in clusters that enforce NetworkPolicies.
	PoliciesTag = "v0.2"
)

// HasImages reports whether a provider has delivered the images of a version. A node comes with its own version only, and may reach
// no registry. But during an upgrade new nodes run the old add-ons, and afterwards old nodes run the new ones.
func HasImages(infrastructure metav1.Object, version string) bool {
	return version != "" && slices.Contains(strings.Split(infrastructure.GetAnnotations()[ImagesAnnotation], ","), version)
}

// MarkImages records a delivery, for which the control plane waits.
func MarkImages(kind schema.GroupVersionKind, infrastructure metav1.Object, versions ...string) plan.Decision {
	intent := plan.IntentFor(kind, infrastructure)
	intent.SetAnnotations(map[string]string{ImagesAnnotation: strings.Join(versions, ",")})
	return plan.Act("Marking", "", plan.Apply{Object: intent, Aspect: "addons", Reason: "the node has the add-on images"})
}

// LoadImages is the decision to give a node images, from whichever source the provider's operation has.
func LoadImages(load plan.Operate) plan.Decision { return plan.Act("LoadingImages", "", load) }

// WhyDeliver returns the reason of an action that delivers images.
func WhyDeliver(cluster, version string) string {
	return fmt.Sprintf("Cluster %s has a control plane at %s, and its add-ons run on all nodes", cluster, version)
}

var invalidTagCharacters = regexp.MustCompile(`[^-a-zA-Z0-9_.]`)

// ProxyTag returns the tag of kube-proxy's image. It replaces the same characters as kubeadm.
func ProxyTag(kubernetesVersion string) string {
	return invalidTagCharacters.ReplaceAllString(kubernetesVersion, "_")
}

// TagOf returns the tag of an image; empty if it has none.
func TagOf(image string) string {
	image, _, _ = strings.Cut(image, "@")
	_, tag, _ := strings.Cut(image[strings.LastIndex(image, "/")+1:], ":")
	return tag
}
