// SPDX-License-Identifier: Apache-2.0

package moveprobe

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/providers/probe"
)

func TestEarlierRolesWorkWithoutNewerObjects(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		chart := &unstructured.Unstructured{}
		chart.SetGroupVersionKind(charts.ChartKind)
		chart.SetName("used")
		server, created := fake.NewClientBuilder().WithObjects(chart).Build(), 0
		go func() { _ = (&probe.Responder{Client: server}).Start(t.Context()) }() // it never fails
		synctest.Wait()
		user := ForEarlierRoles(interceptor.NewClient(server, interceptor.Funcs{
			List: func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) error {
				return apierrors.NewForbidden(schema.GroupResource{}, "", errors.New("no role"))
			},
			Create: func(ctx context.Context, c client.WithWatch, object client.Object, _ ...client.CreateOption) error {
				created++
				typed := probe.NewConfigMap() // the fake server passes the type on to watches
				typed.UID, typed.Data = types.UID(fmt.Sprint(created)), map[string]string{probe.QuestionsKey: "null"}
				object.SetUID(typed.UID)
				return c.Create(ctx, typed)
			},
		}))
		for kind, allowed := range map[string]bool{"MaintenancePolicy": true, "HelmChartProxy": false, "Cluster": false} {
			list := &unstructured.UnstructuredList{}
			list.SetKind(kind + "List")
			if err := user.List(t.Context(), list); (err == nil) != allowed {
				t.Errorf("%s: %v", kind, err)
			}
		}
	})
}
