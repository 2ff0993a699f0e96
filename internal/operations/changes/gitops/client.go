// SPDX-License-Identifier: Apache-2.0

package gitops

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations/management/move"
)

// maxWarnings keeps a command that writes a whole fleet readable.
const maxWarnings = 10

// WithWarnings returns a client that calls warn before it changes a field of a tool, or deletes an object that was read with such
// fields. A dry run warns too, and no warning is repeated. It refuses nothing, because a command may be the only way out of an
// outage. If c warns already, warn replaces its function.
func WithWarnings(c client.Client, warn func(string)) client.Client {
	if outer, warns := c.(*warningClient); warns {
		c = outer.Client
	}
	return &warningClient{Client: c, warn: warn}
}

// Collect is WithWarnings for a caller that shows the warnings of dry runs together.
func Collect(c client.Client, into *[]string) client.Client {
	return WithWarnings(c, func(warning string) { *into = append(*into, warning) })
}

type warningClient struct {
	client.Client
	warn func(string)

	mutex sync.Mutex
	shown []string
}

func (c *warningClient) Create(ctx context.Context, object client.Object, options ...client.CreateOption) error {
	if text, err := json.Marshal(object); err == nil {
		c.checkOverrides(ctx, object, (&client.CreateOptions{}).ApplyOptions(options).FieldManager, text)
	}
	return c.Client.Create(ctx, object, options...)
}

func (c *warningClient) Patch(ctx context.Context, object client.Object, patch client.Patch, options ...client.PatchOption) error {
	writer := (&client.PatchOptions{}).ApplyOptions(options).FieldManager
	if text, err := patch.Data(object); err == nil {
		c.checkOverrides(ctx, object, writer, text)
	}
	c.check(ctx, object, writer, func(dry client.Writer, result client.Object) error {
		return dry.Patch(ctx, result, patch, options...)
	})
	return c.Client.Patch(ctx, object, patch, options...)
}

func (c *warningClient) Update(ctx context.Context, object client.Object, options ...client.UpdateOption) error {
	writer := (&client.UpdateOptions{}).ApplyOptions(options).FieldManager
	if text, err := json.Marshal(object); err == nil {
		c.checkOverrides(ctx, object, writer, text)
	}
	c.check(ctx, object, writer, func(dry client.Writer, result client.Object) error {
		return dry.Update(ctx, result, options...)
	})
	return c.Client.Update(ctx, object, options...)
}

func (c *warningClient) Apply(ctx context.Context, configuration runtime.ApplyConfiguration, options ...client.ApplyOption) error {
	chosen, object := (&client.ApplyOptions{}).ApplyOptions(options), &unstructured.Unstructured{}
	if text, err := json.Marshal(configuration); err == nil && object.UnmarshalJSON(text) == nil {
		c.checkOverrides(ctx, object, chosen.FieldManager, text)
		if ptr.Deref(chosen.Force, false) { // without force, the server refuses to change the fields of others
			c.check(ctx, object, chosen.FieldManager, func(dry client.Writer, result client.Object) error {
				return dry.Apply(ctx, client.ApplyConfigurationFromUnstructured(result.(*unstructured.Unstructured)), options...)
			})
		}
	}
	return c.Client.Apply(ctx, configuration, options...)
}

func (c *warningClient) Delete(ctx context.Context, object client.Object, options ...client.DeleteOption) error {
	if owner := firstTool(object); owner.Name != "" {
		c.show(fmt.Sprintf("%s manages %s, and may create it again. Remove it from %s.", owner.Name, c.subject(object), owner.Source))
	}
	return c.Client.Delete(ctx, object, options...)
}

// check tries a write on a copy, if a tool applies the object. It leaves errors to the write itself.
func (c *warningClient) check(ctx context.Context, object client.Object, writer string, write func(client.Writer, client.Object) error) {
	kind, err := c.GroupVersionKindFor(object)
	if writer == move.FieldManager && kind.Kind != clusterv1.ClusterKind {
		return // a move only marks and removes these, and a fleet has thousands
	}
	before := &metav1.PartialObjectMetadata{}
	before.SetGroupVersionKind(kind)
	if err != nil || c.Get(ctx, client.ObjectKeyFromObject(object), before) != nil || firstTool(before).Name == "" {
		return
	}
	if after := object.DeepCopyObject().(client.Object); write(client.NewDryRunClient(c.Client), after) == nil {
		for _, warning := range changeWarnings(c.subject(object), writer, before, after) {
			c.show(warning)
		}
	}
}

func (c *warningClient) subject(object client.Object) string {
	kind, _ := c.GroupVersionKindFor(object) // the write returns the error
	return kind.Kind + " " + strings.TrimPrefix(client.ObjectKeyFromObject(object).String(), "/")
}

func (c *warningClient) show(warning string) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if len(c.shown) > maxWarnings || slices.Contains(c.shown, warning) {
		return
	}
	c.shown = append(c.shown, warning)
	if len(c.shown) > maxWarnings {
		warning = "Such tools manage further objects of this change, which are not listed."
	}
	c.warn(warning)
}
