// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/controllers/authorityrotation"
	"github.com/slipway-project/slipway/internal/controllers/cluster"
	"github.com/slipway-project/slipway/internal/controllers/clusterclass"
	"github.com/slipway-project/slipway/internal/controllers/clusterresourceset"
	"github.com/slipway-project/slipway/internal/controllers/clustertopology"
	"github.com/slipway-project/slipway/internal/controllers/kubeadmconfig"
	"github.com/slipway-project/slipway/internal/controllers/kubeadmcontrolplane"
	"github.com/slipway-project/slipway/internal/controllers/machine"
	"github.com/slipway-project/slipway/internal/controllers/machinedeployment"
	"github.com/slipway-project/slipway/internal/controllers/machinehealthcheck"
	"github.com/slipway-project/slipway/internal/controllers/machinepool"
	"github.com/slipway-project/slipway/internal/controllers/machineset"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/hosts/host"
	"github.com/slipway-project/slipway/internal/providers/hosts/hostcluster"
	"github.com/slipway-project/slipway/internal/providers/hosts/hostmachine"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
	"github.com/slipway-project/slipway/internal/providers/pools"
	"github.com/slipway-project/slipway/internal/simulate"
)

func adapt[Snapshot, Status any](next bool, c engine.Controller[Snapshot, Status]) simulate.Controller {
	c = ignoresMessages(c, messageSampleRate)
	if next {
		decide := c.Plan
		c.Plan = func(s Snapshot) plan.Plan[Status] {
			decided := decide(s)
			rewordConditions(&decided.Status)
			return decided
		}
	}
	return func(options engine.StepperOptions) *engine.Stepper {
		c := c
		if options.Writer == nil {
			c.Invariants = nil // the check of wakeups only compares plans
		}
		return engine.NewStepper(options, c)
	}
}

// rewordConditions changes the condition messages, as the next version of the controllers may.
func rewordConditions(status any) {
	field := reflect.ValueOf(status).Elem().FieldByName("Conditions")
	if !field.IsValid() {
		return
	}
	conditions, ok := field.Interface().([]metav1.Condition)
	if !ok {
		return
	}
	conditions = slices.Clone(conditions)
	for i := range conditions {
		if suffix := " (reworded)"; conditions[i].Message != "" && !strings.HasSuffix(conditions[i].Message, suffix) {
			conditions[i].Message += suffix
		}
	}
	field.Set(reflect.ValueOf(conditions))
}

// shippedControllers returns new controllers for one process.
func shippedControllers(next bool) []simulate.Controller {
	return []simulate.Controller{
		adapt(next, cluster.Controller()), adapt(next, kubeadmcontrolplane.Controller()), adapt(next, machinedeployment.Controller()), adapt(next, machineset.Controller()),
		adapt(next, machine.Controller()), adapt(next, machinehealthcheck.Controller()), adapt(next, kubeadmconfig.Controller()),
		adapt(next, clusterresourceset.Controller()), adapt(next, clusterresourceset.BindingController()),
		adapt(next, authorityrotation.Controller()),
	}
}

func classControllers(next bool) []simulate.Controller {
	return []simulate.Controller{adapt(next, clusterclass.Controller()), adapt(next, clustertopology.Controller())}
}

// poolControllers include the provider's controller for pools, which only writes API objects.
func poolControllers(next bool) []simulate.Controller {
	return []simulate.Controller{adapt(next, machinepool.Controller()), adapt(next, pools.DockerController())}
}

func hostControllers(next bool, remote operations.Reader) []simulate.Controller {
	return []simulate.Controller{adapt(next, host.Controller(remote)), adapt(next, hostmachine.Controller(remote)), adapt(next, hostcluster.Controller())}
}

// newScheme returns the Go types that the controllers read.
func newScheme() (*runtime.Scheme, error) {
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{
		clientgoscheme.AddToScheme, clusterv1.AddToScheme, bootstrapv1.AddToScheme, controlplanev1.AddToScheme, addonsv1.AddToScheme, infrav1.AddToScheme,
		hostsv1.AddToScheme, etcdv1.AddToScheme, runtimev1.AddToScheme,
	} {
		if err := add(scheme); err != nil {
			return nil, fmt.Errorf("create scheme: %w", err)
		}
	}
	return scheme, nil
}
