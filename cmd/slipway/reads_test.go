// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"regexp"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/management/standalone/install"
	"github.com/slipway-project/slipway/internal/providers/docker/policy"
	"github.com/slipway-project/slipway/test/eventually"
)

// expectFewReads checks the watches and the policy's parameter in a management cluster with the Cluster waiting.
func (u *testUser) expectFewReads() {
	config, err := clientcmd.BuildConfigFromFlags("", u.state().Kubeconfig)
	if err != nil {
		u.Fatal(err)
	}
	admin, server := newTestClient(u.T, config), discovery.NewDiscoveryClientForConfigOrDie(config).RESTClient()
	eventually.NoError(u, "the controllers have read the kinds of the providers", func() error {
		return admin.Get(u.Context(), client.ObjectKey{Namespace: "default", Name: "waiting-kubeconfig"}, &corev1.Secret{})
	})
	eventually.NoProblem(u, "the controllers and the garbage collector have one watch each", func() string {
		metrics, err := server.Get().AbsPath("/metrics").DoRaw(u.Context())
		// The API server watches Secrets too.
		for resource, want := range map[string]string{"kubeadmcontrolplanes": "2", "devclusters": "2", "machines": "2", "secrets": "3"} {
			got := regexp.MustCompile(`apiserver_longrunning_requests\{.*resource="` + resource + `",scope="cluster".*\} (\d+)`).FindSubmatch(metrics)
			if got == nil || string(got[1]) != want {
				return fmt.Sprintf("got %q, want %s for %s; error: %v", got, want, resource, err)
			}
		}
		return ""
	})

	lists := policy.Parameter().(*corev1.ConfigMap)
	lists.Data = map[string]string{policy.ImagesKey: "kindest/node"}
	if err := admin.Update(u.Context(), lists); err != nil {
		u.Fatal(err)
	}
	if err := install.Objects(u.Context(), config, []client.Object{policy.Parameter()}); err != nil {
		u.Fatal(err)
	}
	after := &corev1.ConfigMap{}
	if err := admin.Get(u.Context(), client.ObjectKeyFromObject(lists), after); err != nil || len(after.Data) != 1 {
		u.Errorf("after another installation the lists are %v; error: %v", after.Data, err)
	}
}
