// SPDX-License-Identifier: Apache-2.0

package runner

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/metadata"

	"github.com/slipway-project/slipway/internal/engine/workload"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
)

// MarkAnnotation is on the Secrets of Helm releases that Slipway has written last, and identifies the inputs of the revision.
const MarkAnnotation = "slipway.dev/release-inputs"

// Unfinished reports whether the status of a release belongs to a running or interrupted operation.
func Unfinished(status string) bool {
	return strings.HasPrefix(status, "pending-") || status == "uninstalling"
}

// State implements helm.Client. It reads only the labels and annotations of Helm's Secrets.
func (*Runner) State(ctx context.Context, target helm.Target) (helm.Release, error) {
	if len(target.Name) > 53 || len(validation.IsDNS1123Subdomain(target.Name))+len(validation.IsDNS1123Label(target.Namespace)) > 0 {
		return helm.Release{}, &helm.Error{Reason: helm.ReasonChartInvalid, Message: fmt.Sprintf(
			"release %q in namespace %q: use lowercase letters, digits and hyphens, and at most 53 for the release", target.Name, target.Namespace)}
	}
	revisions, err := listRevisions(ctx, target)
	if err != nil {
		return helm.Release{}, helm.WithReason(helm.ReasonClusterUnreachable, fmt.Errorf("read release %s: %w", target.Name, err))
	}
	var newest helm.Release
	for _, one := range revisions.Items {
		if number, err := strconv.Atoi(one.Labels["version"]); err == nil && number > newest.Revision {
			newest = helm.Release{Revision: number, Status: one.Labels["status"], Mark: one.Annotations[MarkAnnotation], Updated: one.CreationTimestamp.UTC()}
			if seconds, err := strconv.ParseUint(one.Labels["modifiedAt"], 10, 33); err == nil {
				newest.Updated = time.Unix(int64(seconds), 0).UTC()
			}
		}
	}
	return newest, nil
}

func listRevisions(ctx context.Context, target helm.Target) (*metav1.PartialObjectMetadataList, error) {
	config, err := workload.RESTConfig(target.Kubeconfig)
	if err != nil {
		return nil, err
	}
	config.Timeout = 10 * time.Second
	reader, err := metadata.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	secrets := reader.Resource(corev1.SchemeGroupVersion.WithResource("secrets")).Namespace(target.Namespace)
	return secrets.List(ctx, metav1.ListOptions{LabelSelector: "owner=helm,name=" + target.Name})
}
