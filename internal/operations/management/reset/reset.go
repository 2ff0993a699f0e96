// SPDX-License-Identifier: Apache-2.0

// Package reset removes the management cluster of a data directory with its containers and data, unless that would orphan clusters.
// It uses no kubeconfig and starts no server, so it also works on a stopped management cluster.
package reset

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/management/standalone/backups"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// Options select the management cluster.
type Options struct {
	// Home is the data directory; the default is datadir.DefaultHome.
	Home string
	// Orphan skips all refusals, and needs no readable objects.
	Orphan bool
}

// Plan lists the effects of a reset.
type Plan struct {
	standalone.Contents
	Objects
	Engine containers.Holdings
	// EngineHost is empty if no engine was asked, or none answered.
	EngineHost string
	// BackupFolder has the scheduled backups, which stay.
	BackupFolder string

	options Options
	// unknown is the reason why the list may lack clusters.
	unknown error
}

// Inspect changes nothing.
func Inspect(ctx context.Context, options Options) (*Plan, error) {
	p := &Plan{options: options}
	err := p.read(ctx)
	// After a restore, the other copy can be a subfolder of this one.
	var copied *datadir.CopyError
	if errors.As(err, &copied) && !strings.HasPrefix(copied.Other, p.Home+"/") || errors.As(err, new(*containers.OwnerConflictError)) {
		err = fmt.Errorf("%w\nTo remove only this copy, with all files in it and without containers: rm -r %s", err, shell.Quote(p.Home))
	}
	return p, cmp.Or(ctx.Err(), err)
}

func (p *Plan) read(ctx context.Context) (err error) {
	if p.Contents, err = standalone.ReadContents(p.options.Home); err != nil || !p.Exists() {
		return err
	}
	if backups, _ := backups.ReadState(p.Home); backups.Schedule != nil {
		p.BackupFolder = backups.Schedule.Folder
	}
	if p.ID == "" {
		p.ID, p.unknown = p.StoredID(ctx)
	}
	switch {
	case p.unknown != nil:
	case p.options.Orphan:
		objects, _ := readObjects(ctx, p.Contents) // the option is also for damaged data
		p.Protected = objects.Protected
	default:
		p.Objects, p.unknown = readObjects(ctx, p.Contents)
	}
	return p.useEngine(ctx, func(engine *containers.Client) (err error) {
		p.EngineHost = engine.Engine().Host
		p.Engine, err = engine.Holdings(ctx)
		return err
	})
}

// ClusterNames returns the clusters with objects or containers.
func (p *Plan) ClusterNames() []string {
	names := slices.Clone(p.Engine.Clusters)
	for _, cluster := range p.Clusters {
		names = append(names, cluster.String())
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// ProtectedText names the Clusters that a reset removes in spite of their protection; empty if there are none.
func (p *Plan) ProtectedText() string {
	switch len(p.Protected) {
	case 0:
		return ""
	case 1:
		return "the protected Cluster " + p.Protected[0]
	}
	return "the protected Clusters " + strings.Join(p.Protected, ", ")
}

// Question asks for the consent to a reset.
func (p *Plan) Question() string {
	if protected := p.ProtectedText(); protected != "" {
		return "Remove " + protected + " and the management cluster in " + p.Home + " permanently?"
	}
	return "Remove the management cluster in " + p.Home + " permanently?"
}

// Apply returns nil when the engine and the directory show that the management cluster is gone. It calls step before each step.
func (p *Plan) Apply(ctx context.Context, step func(title string)) error {
	// The user may have taken long to answer. A refusal at this point leaves the management cluster running.
	if _, err := p.inspectAgain(ctx); err != nil {
		return err
	}
	if p.Running {
		step("Stopping the management cluster")
	}
	return standalone.Remove(ctx, p.options.Home, func() error {
		final, err := p.inspectAgain(ctx)
		if err != nil {
			return err
		}
		err = final.useEngine(ctx, func(engine *containers.Client) error {
			step("Removing containers, volumes and networks")
			return engine.RemoveHoldings(ctx)
		})
		if err != nil {
			return fmt.Errorf("%w\nThe management cluster is stopped and keeps its data; repeat the command to continue", err)
		}
		step("Removing the data")
		return nil
	})
}

// inspectAgain accepts new machines of the listed clusters, as in a rollout, but no new clusters.
func (p *Plan) inspectAgain(ctx context.Context) (*Plan, error) {
	now, err := Inspect(ctx, p.options)
	if err != nil {
		return nil, err
	}
	if err := now.Refusal(); err != nil {
		return nil, err
	}
	if p.ID != "" && now.Exists() && now.ID != p.ID {
		return nil, fmt.Errorf("%s has another management cluster now, so nothing was removed: repeat the command", p.Home)
	}
	if p.EngineHost != "" && now.Exists() && now.EngineHost == "" {
		return nil, fmt.Errorf("the container engine at %s no longer answers, so nothing was removed: start it, and repeat the command", p.EngineHost)
	}
	listed := p.ClusterNames()
	for _, name := range now.ClusterNames() {
		// Without the objects, the list lacks clusters that are about to get their first container.
		if !p.options.Orphan && !slices.Contains(listed, name) {
			return nil, fmt.Errorf("cluster %s was created after the listing, so nothing was removed: repeat the command", name)
		}
	}
	return now, nil
}
