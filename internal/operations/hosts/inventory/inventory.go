// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/system/shell"
)

const (
	// checkTimeout is longer than the controllers wait for a host, and releaseTimeout longer than their attempts to clean one.
	checkTimeout, releaseTimeout = time.Minute, 10 * time.Minute
)

// Inventory is the Hosts of one namespace.
type Inventory struct {
	Client    client.Client
	Namespace string
	// Confirm asks the user a question, and Passphrase for the passphrase of a key file. Both are nil without a user to ask.
	Confirm    func(question string) (bool, error)
	Passphrase func(file string) ([]byte, error)
	// Report shows a sentence to the user.
	Report func(format string, values ...any)
	// Timeout replaces the limits of waits for the controllers, unless it is zero.
	Timeout time.Duration
}

// List returns the Hosts of a namespace, sorted by name.
func List(ctx context.Context, c client.Reader, namespace string) ([]hostsv1.Host, error) {
	list := &hostsv1.HostList{}
	if err := c.List(ctx, list, client.InNamespace(namespace)); err != nil {
		return nil, fmt.Errorf("list Hosts: %w", err)
	}
	slices.SortFunc(list.Items, func(a, b hostsv1.Host) int { return strings.Compare(a.Name, b.Name) })
	return list.Items, nil
}

// Problem says why a Host is neither available nor serving a machine without errors; empty if it is.
func Problem(host *hostsv1.Host) string {
	claim := host.Spec.Claim
	switch found := hosts.Errors(host.Status.Findings); {
	case claim != nil && claim.Phase == hostsv1.ClaimQuarantined:
		return cmp.Or(claim.Message, "it may still run its node")
	case claim != nil && host.Status.State == hostsv1.HostQuarantined:
		return fmt.Sprintf("HostMachine %s is missing, and its node may still run", claim.Machine)
	case found != "":
		return found
	case host.Status.State == hostsv1.HostAvailable, host.Status.State == hostsv1.HostClaimed:
		return ""
	}
	return "it is " + hosts.Busy(host)
}

// Unusable returns an error that names the checked Hosts with a Problem; nil if there are none.
func Unusable(checked []hostsv1.Host) error {
	var failed []string
	for i := range checked {
		if checked[i].Status.State != "" && Problem(&checked[i]) != "" {
			failed = append(failed, checked[i].Name)
		}
	}
	if len(failed) == 0 {
		return nil
	}
	return fmt.Errorf("not all Hosts can be used: %s; follow the remedies, then run: slipway host check%s",
		strings.Join(failed, ", "), operations.NamespaceFlag(checked[0].Namespace))
}

// Command returns a subcommand of slipway host for a Host.
func Command(verb string, host *hostsv1.Host) string {
	return shell.Command("slipway host %s %s%s", verb, host.Name, operations.NamespaceFlag(host.Namespace))
}

func find(all []hostsv1.Host, name string) *hostsv1.Host {
	if at := slices.IndexFunc(all, func(host hostsv1.Host) bool { return host.Name == name }); at >= 0 {
		return &all[at]
	}
	return nil
}

// named returns the Hosts with the names, each once; all Hosts without names.
func (v Inventory) named(ctx context.Context, names []string) ([]hostsv1.Host, error) {
	all, err := List(ctx, v.Client, v.Namespace)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if find(all, name) == nil {
			return nil, fmt.Errorf("Host %s/%s does not exist; for the names, run: slipway host list%s", v.Namespace, name, operations.NamespaceFlag(v.Namespace))
		}
	}
	return slices.DeleteFunc(all, func(host hostsv1.Host) bool { return len(names) > 0 && !slices.Contains(names, host.Name) }), nil
}

// Check makes the controllers inspect Hosts, all without names, and returns them with the results.
func (v Inventory) Check(ctx context.Context, names []string) ([]hostsv1.Host, error) {
	return v.check(ctx, names, rand.Text())
}

// CheckWithPorts is Check, after which each Host that answers has hosts.OpenPortsCondition. A filtered port makes it two seconds slower.
func (v Inventory) CheckWithPorts(ctx context.Context, names []string) ([]hostsv1.Host, error) {
	return v.check(ctx, names, hosts.PortsRequest+rand.Text())
}

func (v Inventory) check(ctx context.Context, names []string, id string) ([]hostsv1.Host, error) {
	selected, err := v.named(ctx, names)
	if err != nil {
		return nil, err
	}
	request := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"metadata":{"annotations":{%q:%q}}}`, hostsv1.CheckAnnotation, id))
	for i := range selected {
		if err := v.Client.Patch(ctx, &selected[i], request, operations.FieldOwner); err != nil {
			return nil, fmt.Errorf("request the check of Host %s: %w", selected[i].Name, err)
		}
	}
	// The annotation may have a later value of another command, whose check is as good.
	return v.wait(ctx, selected, "checked", checkTimeout, func(_, now *hostsv1.Host) bool {
		return now == nil || now.Status.Checked == now.Annotations[hostsv1.CheckAnnotation]
	})
}

// wait returns the remaining Hosts when all are done. now is nil for a Host that is gone.
func (v Inventory) wait(ctx context.Context, awaited []hostsv1.Host, participle string, limit time.Duration, done func(before, now *hostsv1.Host) bool,
) ([]hostsv1.Host, error) {
	limit = cmp.Or(v.Timeout, limit)
	var remaining []hostsv1.Host
	err := operations.Wait{Limit: limit, Late: errors.New}.Until(ctx, func(ctx context.Context) (string, error) {
		all, err := List(ctx, v.Client, v.Namespace)
		remaining = nil
		if err != nil {
			return "", err
		}
		var late []string
		for i := range awaited {
			now := find(all, awaited[i].Name)
			if now != nil {
				remaining = append(remaining, *now)
			}
			if !done(&awaited[i], now) {
				late = append(late, fmt.Sprintf("the controllers have not %s Host %s within %s; check that they run, and see: %s",
					participle, awaited[i].Name, limit, shell.Command("slipway why host/%s%s", awaited[i].Name, operations.NamespaceFlag(v.Namespace))))
			}
		}
		return strings.Join(late, "\n"), nil
	})
	if err != nil && ctx.Err() != nil {
		return nil, err
	}
	return remaining, err
}
