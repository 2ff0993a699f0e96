// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/client"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/operations"
)

// store writes the keys of a candidate, then its Host, which it leaves in existing.
func (a *addition) store(ctx context.Context, c *candidate) error {
	hasNode := c.existing != nil && c.existing.Spec.Claim != nil
	if err := a.checkNodeAddress(c); err != nil {
		return err
	}
	if hasNode && a.request.Site != "" && a.request.Site != c.existing.Spec.Site {
		return fmt.Errorf("Host %s has a node, whose site cannot change; omit --site", c.existing.Name)
	}
	if err := a.storeKey(ctx, c.key); err != nil {
		return err
	}
	if c.jump != nil {
		if err := a.storeKey(ctx, c.jump.key); err != nil {
			return err
		}
	}
	if c.existing != nil {
		return a.update(ctx, c)
	}
	names := a.possibleNames(c)
	for _, name := range names {
		host := &hostsv1.Host{ObjectMeta: metav1.ObjectMeta{Namespace: a.Namespace, Name: name}}
		a.fill(host, c)
		err := a.Client.Create(ctx, host, operations.FieldOwner)
		if err == nil {
			c.existing = host
			a.Report("Host %s/%s created.", a.Namespace, name)
			return nil
		}
		if apierrors.IsAlreadyExists(err) {
			err = a.Client.Get(ctx, client.ObjectKeyFromObject(host), host)
		}
		if err != nil {
			return fmt.Errorf("create Host %s: %w", name, err)
		}
		// Another command has added the same host meanwhile.
		if sameServer(host.Spec.SSHServer, c.destination) && host.Spec.HostKey == c.remote().HostKey && host.Spec.Site == a.request.Site {
			c.existing = host
			return a.update(ctx, c)
		}
	}
	return fmt.Errorf("no name is free among %q; choose one with --name", names)
}

// update patches the changed fields only, so it never writes the claim.
func (a *addition) update(ctx context.Context, c *candidate) error {
	before := c.existing.DeepCopy()
	c.existing.Spec.NodeAddress = c.followingNodeAddress()
	a.fill(c.existing, c)
	if err := a.Client.Patch(ctx, c.existing, client.MergeFrom(before), operations.FieldOwner); err != nil {
		return fmt.Errorf("update Host %s: %w", before.Name, err)
	}
	if c.former != nil {
		a.Report("Host %s/%s has moved from %s to %s.", a.Namespace, before.Name, before.Spec.Address, c.address)
		return nil
	}
	a.Report("Host %s/%s updated.", a.Namespace, before.Name)
	return nil
}

func (a *addition) fill(host *hostsv1.Host, c *candidate) {
	spec, r := &host.Spec, a.request
	spec.SSHServer, spec.Jump = c.spec(), nil
	if c.jump != nil {
		spec.Jump = new(c.jump.spec())
	}
	spec.NodeAddress, spec.FailureDomain = cmp.Or(r.NodeAddress, spec.NodeAddress), cmp.Or(r.FailureDomain, spec.FailureDomain)
	spec.Site, spec.AllowFiles = cmp.Or(r.Site, spec.Site), r.AllowFiles || spec.AllowFiles
	for _, check := range r.IgnoreChecks {
		if !slices.Contains(spec.IgnoreChecks, hostsv1.Check(check)) {
			spec.IgnoreChecks = append(spec.IgnoreChecks, hostsv1.Check(check))
		}
	}
	for _, label := range r.Labels {
		key, value, _ := strings.Cut(label, "=")
		metav1.SetMetaDataLabel(&host.ObjectMeta, key, value)
	}
}

// possibleNames returns the names for a new Host, the best first.
func (a *addition) possibleNames(c *candidate) []string {
	if a.request.Name != "" {
		return []string{a.request.Name}
	}
	address := strings.Trim(strings.NewReplacer(":", "-", "_", "-").Replace(strings.ToLower(c.address)), "-.")
	if a.request.Site != "" {
		address = a.request.Site + "-" + address
	}
	return slices.DeleteFunc([]string{c.hostname, address, fmt.Sprintf("%s-%d", address, c.port)}, func(name string) bool {
		return len(validation.IsDNS1123Subdomain(name)) > 0 || name == "localhost" || strings.HasPrefix(name, "localhost.")
	})
}
