// SPDX-License-Identifier: Apache-2.0

// Package providerinfo reads the facts about the infrastructure provider of a Cluster that none of its objects has.
package providerinfo

import (
	"context"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/providers/nodelogs"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

// logTail has the last attempts for many objects.
const logTail = 1 << 20

// Read leaves out the facts that the user may not read. logPath returns the file of a provider beside slipway up, and is empty elsewhere.
func Read(ctx context.Context, c client.Reader, tree clustertree.Tree, logPath func(provider string) string) (found clustertree.Provider) {
	if tree.Infrastructure == nil || !diagnosis.IsOfOtherProvider(clustertree.Of(tree.Infrastructure)) {
		return found
	}
	crd, inventory := &metav1.PartialObjectMetadata{}, &unstructured.UnstructuredList{}
	crd.SetGroupVersionKind(schema.GroupVersionKind{Group: "apiextensions.k8s.io", Version: "v1", Kind: "CustomResourceDefinition"})
	if c.Get(ctx, client.ObjectKey{Name: contract.CRDName(tree.Infrastructure.GroupVersionKind().GroupKind())}, crd) != nil {
		return found
	}
	found.Name, _ = contract.ProviderOf(crd)
	inventory.SetGroupVersionKind(schema.GroupVersionKind{Group: "clusterctl.cluster.x-k8s.io", Version: "v1alpha3", Kind: "ProviderList"})
	_ = c.List(ctx, inventory)
	for _, entry := range inventory.Items {
		if entry.GetName() == found.Name {
			found.Version, _ = entry.Object["version"].(string)
		}
	}
	if found.Name != "" && diagnosis.IsSilent(tree) {
		found.LastError = lastError(tail(logPath(found.Name)), tree.Infrastructure.Unstructured)
	}
	return found
}

func tail(path string) string {
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close()
	_, _ = file.Seek(-logTail, io.SeekEnd) // a shorter file is read from its start
	text, _ := io.ReadAll(file)
	return string(text)
}

// reconcilerError matches the entry that controller-runtime writes through klog: its time, an error of one line or the first of several, and
// the keys of the object.
var reconcilerError = regexp.MustCompile(`(?m)^E(\d{4} [\d:]{8})\S* .*"Reconciler error" err=(?:("(?:[^"\\\n]|\\.)*")|<\n((?:\t.*\n)+) >)(.*)`)

// lastError returns the last failure for an object, without secrets; empty if there is none.
func lastError(log string, object *unstructured.Unstructured) string {
	key := fmt.Sprintf(` %s="%s/%s"`, object.GetKind(), object.GetNamespace(), object.GetName())
	created := object.GetCreationTimestamp().Time
	for _, entry := range slices.Backward(reconcilerError.FindAllStringSubmatch(log, -1)) {
		if !strings.Contains(entry[4], key) {
			continue
		}
		// An earlier object may have had the name. klog writes the local time, without a year.
		at, err := time.ParseInLocation("2006 0102 15:04:05", created.Local().Format("2006 ")+entry[1], time.Local)
		if err == nil && at.Before(created) && created.Sub(at) < 180*24*time.Hour {
			break
		}
		text, err := strconv.Unquote(entry[2])
		if err != nil {
			text, _, _ = strings.Cut(entry[3], "\n") // a stack follows
		}
		return addons.Excerpt(foreign.CleanProviderMessage(nodelogs.Redact(text)))
	}
	return ""
}
