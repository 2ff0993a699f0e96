// SPDX-License-Identifier: Apache-2.0

package move

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// Whereabouts returns an error that names the place to which a missing Cluster has moved; nil if no move is known.
func Whereabouts(ctx context.Context, c client.Client, key client.ObjectKey) error {
	fenced, err := readFence(ctx, c)
	value, found := fenced[fenceKey(key)]
	if apierrors.IsForbidden(err) { // the fence also answers the editors of a namespace
		probe := named(clusterKind, key.Namespace, key.Name)
		probe.Object["spec"] = map[string]any{"infrastructureRef": map[string]any{"apiGroup": "example.com", "kind": "Probe", "name": "probe"}}
		if err := c.Create(ctx, probe, client.DryRunAll); hasMoved(err) {
			return fmt.Errorf("%s; ask an administrator for its kubeconfig", departureText(key, ""))
		}
	}
	if !found {
		return nil
	}
	if last, _ := records.Decode[departure](value); last.To == fileID {
		return fmt.Errorf("%s; unless another management cluster has imported it, import it with: slipway move --from-file %s --key KEY-FILE",
			departureText(key, value), shell.Quote(cmp.Or(last.Place, "FILE")))
	}
	return fmt.Errorf("%s; choose that one with --kubeconfig or --context", departureText(key, value))
}

// Departures describes the moves out of a namespace, or out of all if it is empty. It returns none if the user may not read them.
func Departures(ctx context.Context, c client.Reader, namespace string) (texts []string) {
	fenced, _ := readFence(ctx, c)
	for _, key := range slices.Sorted(maps.Keys(fenced)) {
		if from, name, _ := strings.Cut(key, "_"); namespace == "" || from == namespace {
			texts = append(texts, departureText(client.ObjectKey{Namespace: from, Name: name}, fenced[key]))
		}
	}
	return texts
}

func readFence(ctx context.Context, c client.Reader) (map[string]string, error) {
	fence := named(configMapKind, metav1.NamespaceSystem, fenceName)
	err := c.Get(ctx, client.ObjectKeyFromObject(fence), fence)
	data, _, _ := unstructured.NestedStringMap(fence.Object, "data")
	return data, err
}

func departureText(key client.ObjectKey, fenced string) string {
	place := "another management cluster"
	switch last, _ := records.Decode[departure](fenced); {
	case last.To == fileID && last.Place != "":
		place = "the file " + last.Place
	case last.To == fileID:
		place = "a file"
	case last.Place != "":
		place = "the management cluster at " + last.Place
	case last.To != "":
		place = "the management cluster whose namespace kube-system has the UID " + last.To
	}
	return fmt.Sprintf("Cluster %s has moved to %s", key, place)
}

// ServerName returns the TargetName of a server: its URL without a user and a password.
func ServerName(server string) string {
	address, err := url.Parse(server)
	if err != nil || address.User == nil {
		return server
	}
	address.User = nil
	return address.String()
}
