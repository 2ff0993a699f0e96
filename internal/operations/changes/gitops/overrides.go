// SPDX-License-Identifier: Apache-2.0

package gitops

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// checkOverrides warns before a command sets an annotation that takes precedence over ClusterSettings. written is the object or its
// patch, in JSON. Errors are left to the write itself.
func (c *warningClient) checkOverrides(ctx context.Context, object client.Object, writer string, written []byte) {
	var content map[string]any
	if writer != string(operations.FieldOwner) || !bytes.Contains(written, []byte("slipway.dev/")) || json.Unmarshal(written, &content) != nil {
		return
	}
	kind, _ := c.GroupVersionKindFor(object)
	wanted, live := settingsIn(content, ""), &unstructured.Unstructured{}
	if len(wanted) == 0 || !keys.Annotation(keys.AppliedAnnotation).IsOn(kind.Kind) {
		return
	}
	live.SetGroupVersionKind(kind)
	isNew := c.Get(ctx, client.ObjectKeyFromObject(object), live) != nil
	if isNew {
		live.Object = content
	} else {
		wanted = slices.DeleteFunc(wanted, sets.New(settingsIn(live.Object, "")...).Has)
	}
	cluster, all := &clusterv1.Cluster{}, &configv1.ClusterSettingsList{}
	var err error
	if kind.Kind == clusterv1.ClusterKind {
		err = runtime.DefaultUnstructuredConverter.FromUnstructured(live.Object, cluster)
	} else {
		err = c.Get(ctx, client.ObjectKey{Namespace: object.GetNamespace(), Name: clustertree.ClusterNameOf(live)}, cluster)
	}
	if len(wanted) == 0 || err != nil || c.List(ctx, all, client.InNamespace(object.GetNamespace())) != nil {
		return
	}
	for _, one := range wanted {
		if warning := overrideWarning(all.Items, cluster, one, isNew); warning != "" {
			c.show(warning)
		}
	}
}

// overrideWarning is empty for a Cluster that no file describes. The flags for a new object only warn if they override an existing file.
func overrideWarning(all []configv1.ClusterSettings, cluster *clusterv1.Cluster, one placedSetting, isNew bool) string {
	key := keys.Annotation(one.annotation)
	advice := "To keep the file in charge, make the change there."
	if key.Field != effective.SafeDefaults {
		advice = "To keep the file in charge, make the change there, or run afterwards: " +
			shell.Command("slipway settings convert %s%s", cluster.Name, operations.NamespaceFlag(cluster.Namespace))
	}
	source := ""
	if !isNew && key.Field != effective.SafeDefaults && settings.MayFollow(all, cluster) {
		source = settings.Kind.Kind
	}
	for _, file := range settings.Selecting(all, cluster) {
		if value, sets := settings.Of(file)[key.Field]; sets && (key.Field != effective.SafeDefaults || value.Text != one.value) {
			source = value.Source
			break
		}
	}
	if source == "" {
		return ""
	}
	return fmt.Sprintf("This overrides %s of %s for Cluster %s: edits of that field do nothing while the annotation %s exists. %s",
		key.Field, source, cluster.Name, key.Name, advice)
}

type placedSetting struct{ path, annotation, value string }

// settingsIn also finds the annotations in a topology, which a class passes on.
func settingsIn(value any, path string) (found []placedSetting) {
	switch value := value.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(value)) {
			if text, isText := value[key].(string); isText && keys.Annotation(key).Field != "" {
				found = append(found, placedSetting{path, key, text})
			}
			found = append(found, settingsIn(value[key], path+"."+key)...)
		}
	case []any:
		for i, item := range value {
			found = append(found, settingsIn(item, fmt.Sprint(path, i))...)
		}
	}
	return found
}
