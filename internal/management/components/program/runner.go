// SPDX-License-Identifier: Apache-2.0

package program

import (
	"context"
	"sync"
	"time"

	"github.com/go-logr/logr"
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/management/standalone/supervisor"
)

const interval = 500 * time.Millisecond

// Runner keeps one process for each Deployment of a provider that names a program.
type Runner struct {
	Store *Store
	// Config and Client have the rights of an administrator.
	Config *rest.Config
	Client client.Client
	// Deployments returns the Deployments of all providers, in a stable order.
	Deployments func() []*appsv1.Deployment
	// Start starts a supervised process.
	Start func(supervisor.ProgramOptions) (*supervisor.Program, error)
	// ServiceSocket is where the API server asks for connections to Services.
	ServiceSocket string
	Log           logr.Logger
}

// Run returns when the context has ended and all processes have stopped.
func (r *Runner) Run(ctx context.Context) {
	var workers sync.WaitGroup
	defer workers.Wait()
	workers.Go(func() {
		if err := r.serveServices(ctx); err != nil {
			r.Log.Error(err, "the API server cannot reach Services")
		}
	})
	var running sync.Map
	for tick := time.Tick(interval); ; {
		for _, deployment := range r.Deployments() {
			name := processName(deployment)
			if !IsProgram(deployment) {
				continue
			}
			if _, exists := running.LoadOrStore(name, true); !exists {
				// Each process has its own goroutine, so that one that hangs delays no other.
				workers.Go(func() {
					defer running.Delete(name)
					(&worker{Runner: r, name: name, provider: deployment.Labels[clusterv1.ProviderNameLabel]}).run(ctx)
				})
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-tick:
		}
	}
}

// processName is also the name of the log. The name of a provider has no dot.
func processName(deployment *appsv1.Deployment) string {
	if IsSecondary(deployment) {
		return deployment.Labels[clusterv1.ProviderNameLabel] + "." + deployment.Name
	}
	return deployment.Labels[clusterv1.ProviderNameLabel]
}

// deploymentOf returns nil if no Deployment has this process.
func (r *Runner) deploymentOf(name string) *appsv1.Deployment {
	for _, deployment := range r.Deployments() {
		if IsProgram(deployment) && processName(deployment) == name {
			return deployment
		}
	}
	return nil
}
