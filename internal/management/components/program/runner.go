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

// Runner keeps one process for each provider whose Deployment names a program.
type Runner struct {
	Store *Store
	// Config and Client have the rights of an administrator.
	Config *rest.Config
	Client client.Client
	// Deployments returns the Deployments of all providers, in a stable order.
	Deployments func() []*appsv1.Deployment
	// Start starts a supervised process.
	Start func(supervisor.ProgramOptions) (*supervisor.Program, error)
	Log   logr.Logger
}

// Run returns when the context has ended and all processes have stopped.
func (r *Runner) Run(ctx context.Context) {
	var workers sync.WaitGroup
	defer workers.Wait()
	var running sync.Map
	for tick := time.Tick(interval); ; {
		for _, deployment := range r.Deployments() {
			name := deployment.Labels[clusterv1.ProviderNameLabel]
			if !IsProgram(deployment) {
				continue
			}
			if _, exists := running.LoadOrStore(name, true); !exists {
				// Each provider has its own goroutine, so that one that hangs delays no other.
				workers.Go(func() {
					defer running.Delete(name)
					(&worker{Runner: r, provider: name}).run(ctx)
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

// deploymentOf returns nil if the provider has no program.
func (r *Runner) deploymentOf(provider string) *appsv1.Deployment {
	for _, deployment := range r.Deployments() {
		if deployment.Labels[clusterv1.ProviderNameLabel] == provider && IsProgram(deployment) {
			return deployment
		}
	}
	return nil
}
