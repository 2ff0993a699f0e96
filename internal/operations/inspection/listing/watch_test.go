// SPDX-License-Identifier: Apache-2.0

package listing

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

func TestWatchContinuesAfterInterruptions(t *testing.T) {
	scheme := runtime.NewScheme()
	if err := hostsv1.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	free := &hostsv1.Host{ObjectMeta: metav1.ObjectMeta{Name: "a"}}
	claimed := free.DeepCopy()
	claimed.Spec.Claim = &hostsv1.HostClaim{Cluster: "demo"}
	down, attempts := errors.New("down"), 0
	open := func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) (watch.Interface, error) {
		stream := watch.NewRaceFreeFake()
		switch attempts++; attempts {
		case 1:
			stream.Modify(claimed)
			stream.Modify(free)
			stream.Error(&metav1.Status{Reason: metav1.StatusReasonExpired})
		case 3:
			stream.Delete(claimed)
			stream.Stop()
		default:
			return nil, down
		}
		return stream, nil
	}
	got := ""
	w := Watcher{
		Query: Query{Empty: &hostsv1.HostList{}, Cluster: "demo"}, Pause: time.Second, Patience: time.Minute,
		Client:  fake.NewClientBuilder().WithScheme(scheme).WithObjects(free).WithInterceptorFuncs(interceptor.Funcs{Watch: open}).Build(),
		Replace: func(all []client.Object) error { got += fmt.Sprintf("all=%d ", len(all)); return nil },
		Change:  func(_ client.Object, gone bool) error { got += fmt.Sprintf("gone=%t ", gone); return nil },
	}
	synctest.Test(t, func(t *testing.T) {
		if err := w.Run(t.Context()); !errors.Is(err, down) || got != "all=0 gone=false gone=true all=0 gone=true " {
			t.Errorf("got %q, %v", got, err)
		}
	})
}
