// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"fmt"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
)

func TestManyOwnersLeaveOneTemplate(t *testing.T) {
	const clusters = 64
	lines := "MachineTemplate t"
	for i := range clusters {
		lines = fmt.Sprintf("Cluster c%d\n%s <Cluster/c%[1]d", i, lines)
	}
	m := &mover{Options: Options{Workers: clusters}, source: graphOf(t, lines)}
	template := m.source.byUID["MachineTemplate/t"]
	template.SetResourceVersion("1")
	slowly := func(ctx context.Context, c client.WithWatch, o client.Object, patch client.Patch, options ...client.PatchOption) error {
		time.Sleep(time.Millisecond) // the other jobs read meanwhile
		return c.Patch(ctx, o, patch, options...)
	}
	m.Source = fake.NewClientBuilder().WithObjects(template.DeepCopy()).WithInterceptorFuncs(interceptor.Funcs{Patch: slowly}).Build()
	if err := m.each(t.Context(), m.addJobs(func(*object) bool { return true }), m.disown); err != nil {
		t.Fatal(err)
	}
	if left, err := get(t.Context(), m.Source, template); err != nil || len(left.GetOwnerReferences()) > 0 {
		t.Errorf("got %v, %v", left, err)
	}
}
