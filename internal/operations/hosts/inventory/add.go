// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/providers/hosts/remote"
)

const (
	parallelHosts = 32
	loginTimeout  = 40 * time.Second
)

// candidate is a host that is being added. After an error, the remaining steps skip it.
type candidate struct {
	argument string
	settings sshSettings
	server
	// jump and existing may be nil.
	jump     *server
	existing *hostsv1.Host
	// recognized is a Host at another address whose server this is, and former that Host once the login has confirmed it. Both may be nil.
	recognized, former *hostsv1.Host
	description
	// noKey counts only if no Host is recognized, which would have one.
	noKey, err error
}

// addition is one call of Add.
type addition struct {
	Inventory
	request AddRequest
	config  sshConfig
	pool    *remote.Pool
	all     []hostsv1.Host
	// Many hosts share a key file or a jump host, about which the user gets only one question.
	keys  map[string]result[*privateKey]
	jumps map[string]result[*server]
}

type result[T any] struct {
	value T
	err   error
}

func once[T any](results map[string]result[T], key string, compute func() (T, error)) (T, error) {
	found, ok := results[key]
	if !ok {
		found.value, found.err = compute()
		results[key] = found
	}
	return found.value, found.err
}

// Add creates or updates a Host for each destination on which it can run commands as root, and returns these Hosts after the
// controllers' check. The error has a line for each other destination, of which nothing is stored.
func (v Inventory) Add(ctx context.Context, request AddRequest) ([]hostsv1.Host, error) {
	a, err := v.newAddition(ctx, request)
	if err != nil {
		return nil, err
	}
	defer a.pool.Close()
	candidates := make([]*candidate, len(request.Destinations))
	for i, argument := range request.Destinations {
		candidates[i] = &candidate{argument: argument}
	}
	each := func(limit int, step func(context.Context, *candidate) error) {
		var group errgroup.Group
		group.SetLimit(limit)
		for _, c := range candidates {
			group.Go(func() error {
				if c.err == nil && ctx.Err() == nil {
					c.err = step(ctx, c)
				}
				return nil
			})
		}
		_ = group.Wait() // the candidates have the errors
	}
	// Steps that may ask the user, or choose names, take one host at a time.
	each(parallelHosts, a.resolve)
	each(1, a.prepare)
	candidates = withoutRepetitions(candidates)
	each(parallelHosts, func(ctx context.Context, c *candidate) error {
		if err := c.fetchKey(ctx, a.pool, c.jump, request.HostKeys); err != nil {
			return cmp.Or(c.noKey, err)
		}
		return a.recognize(ctx, c)
	})
	each(1, func(ctx context.Context, c *candidate) error {
		if c.recognized != nil {
			return a.prepare(ctx, c)
		}
		return c.noKey
	})
	each(1, func(_ context.Context, c *candidate) error { return v.trust(&c.server, request) })
	each(parallelHosts, func(ctx context.Context, c *candidate) error { return c.offer(ctx, a.pool, c.jump) })
	each(1, func(_ context.Context, c *candidate) error { return c.openKey() })
	each(parallelHosts, a.login)
	oldKeys := keySecrets(a.all...)
	each(1, a.store)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	return a.finish(ctx, candidates, oldKeys)
}

func (v Inventory) newAddition(ctx context.Context, request AddRequest) (*addition, error) {
	if err := request.Validate(); err != nil {
		return nil, err
	}
	a := &addition{Inventory: v, request: request, config: newSSHConfig(), keys: map[string]result[*privateKey]{}, jumps: map[string]result[*server]{}}
	var err error
	if a.all, err = List(ctx, v.Client, v.Namespace); err != nil {
		return nil, err
	}
	for _, file := range []string{request.KeyFile, request.JumpKeyFile} {
		if file == "" {
			continue
		}
		if _, err := a.openKey(file); err != nil {
			return nil, err
		}
	}
	if file := a.config.file(); file != "" && a.config.program == "" {
		v.Report("%s is not read, because ssh is not installed.", file)
	}
	a.pool = remote.NewPool()
	return a, nil
}

func withoutRepetitions(candidates []*candidate) []*candidate {
	seen := map[[2]string]bool{}
	return slices.DeleteFunc(candidates, func(c *candidate) bool {
		if c.err != nil {
			return false
		}
		key := [2]string{c.remote().String(), c.jump.remote().String()}
		repeated := seen[key]
		seen[key] = true
		return repeated
	})
}

// login tests the key and sudo, and finds out which server it is.
func (a *addition) login(ctx context.Context, c *candidate) (err error) {
	if c.description, err = a.describe(ctx, remote.Target{Server: c.remote(), Jump: c.jump.remote()}); err != nil {
		return err
	}
	return a.settleIdentity(ctx, c)
}

func (a *addition) finish(ctx context.Context, candidates []*candidate, oldKeys []string) ([]hostsv1.Host, error) {
	var names []string
	var failures []error
	for _, c := range candidates {
		if c.err != nil {
			failures = append(failures, fmt.Errorf("%s is not added: %s", c.argument, operations.ErrorText(c.err)))
		} else {
			names = append(names, c.existing.Name)
		}
	}
	// A Host may have got another key, or could not be written after its key.
	for _, key := range a.keys {
		if key.err == nil && key.value.stored {
			oldKeys = append(oldKeys, key.value.secret)
		}
	}
	failures = append(failures, a.removeUnusedKeys(ctx, oldKeys))
	if len(names) == 0 {
		return nil, errors.Join(failures...)
	}
	checker := a.Inventory
	if slices.ContainsFunc(candidates, func(c *candidate) bool { return c.former != nil }) || a.request.NodeAddress != "" {
		checker.Timeout = cmp.Or(a.Timeout, movingCheckTimeout)
	}
	// Clones show only after the controllers have inspected both.
	added, err := a.named(ctx, names)
	if err == nil {
		_, err = a.wait(ctx, added, "checked", checkTimeout, func(_, now *hostsv1.Host) bool { return now == nil || now.Status.State != "" })
	}
	if err == nil {
		added, err = checker.Check(ctx, names)
	}
	// A restored management cluster may not have noticed yet that the Host with the server's former address is gone.
	if err == nil && slices.ContainsFunc(added, seemsClone) {
		if _, err = a.Check(ctx, nil); err == nil {
			added, err = a.Check(ctx, names)
		}
	}
	if err == nil && slices.ContainsFunc(added, isChanging) {
		a.awaitNodes(ctx, added, names)
		added, err = checker.Check(ctx, names)
	}
	if err == nil {
		a.reportFormerAddresses(ctx, candidates, added)
	}
	return added, errors.Join(append(failures, err)...)
}

func seemsClone(host hostsv1.Host) bool {
	return slices.ContainsFunc(host.Status.Findings, func(f hostsv1.Finding) bool {
		return f.Check == hostsv1.CheckIdentity && f.Severity == hostsv1.SeverityError
	})
}

func sameServer(spec hostsv1.SSHServer, d destination) bool {
	return strings.EqualFold(spec.Address, d.address) && cmp.Or(spec.Port, 22) == d.port
}
