// SPDX-License-Identifier: Apache-2.0

package core

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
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
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/pools"
	"github.com/slipway-project/slipway/test/messages"
)

func Adapt[Snapshot, Status any](next bool, c engine.Controller[Snapshot, Status]) forecast.Controller {
	c = messages.Checked(c, messages.SampleRate)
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

// ShippedControllers returns new controllers for one process.
func ShippedControllers(next bool) []forecast.Controller {
	return []forecast.Controller{
		Adapt(next, cluster.Controller()), Adapt(next, kubeadmcontrolplane.Controller()),
		Adapt(next, machinedeployment.Controller()), Adapt(next, machineset.Controller()),
		Adapt(next, machine.Controller()), Adapt(next, machinehealthcheck.Controller()), Adapt(next, kubeadmconfig.Controller()),
		Adapt(next, clusterresourceset.Controller()), Adapt(next, clusterresourceset.BindingController()),
		Adapt(next, authorityrotation.Controller()), Adapt(next, cluster.OwnersController()),
	}
}

func classControllers(next bool) []forecast.Controller {
	return []forecast.Controller{Adapt(next, clusterclass.Controller()), Adapt(next, clustertopology.Controller()), Adapt(next, clusterclass.OwnersController())}
}

// poolControllers include the provider's controller for pools, which only writes API objects.
func poolControllers(next bool) []forecast.Controller {
	return []forecast.Controller{Adapt(next, machinepool.Controller()), Adapt(next, pools.DockerController())}
}

// newScheme returns the Go types that the controllers read.
func newScheme() (*runtime.Scheme, error) {
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{
		clientgoscheme.AddToScheme, clusterv1.AddToScheme, bootstrapv1.AddToScheme, controlplanev1.AddToScheme, addonsv1.AddToScheme, infrav1.AddToScheme,
		hostsv1.AddToScheme, etcdv1.AddToScheme, runtimev1.AddToScheme,
		maintenancev1.AddToScheme, configv1.AddToScheme, storagev1.AddToScheme, helmv1.AddToScheme,
	} {
		if err := add(scheme); err != nil {
			return nil, fmt.Errorf("create scheme: %w", err)
		}
	}
	return scheme, nil
}
