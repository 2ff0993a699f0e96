// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

func (a *addition) resolve(ctx context.Context, c *candidate) error {
	d, err := parseDestination(c.argument)
	if err != nil {
		return err
	}
	if c.settings, err = a.config.resolve(ctx, d); err != nil {
		return err
	}
	c.destination = c.settings.destination
	c.known, err = c.settings.knownKeys()
	return err
}

// prepare finds the existing Host, the key and the jump host of a candidate. Flags count first, then the SSH configuration, then that Host.
func (a *addition) prepare(ctx context.Context, c *candidate) error {
	jumpText := cmp.Or(a.request.Jump, c.settings.jump)
	var jump *sshSettings
	var err error
	if jumpText != "" && jumpText != NoJump {
		if jump, err = a.resolveJump(ctx, jumpText); err != nil {
			return err
		}
	}
	if c.existing, err = a.findExisting(c, jump); err != nil {
		return err
	}
	var old, oldJump *hostsv1.SSHServer
	if c.existing != nil {
		old, oldJump = &c.existing.Spec.SSHServer, c.existing.Spec.Jump
		c.pinned = nil // of the Host that had the address
		c.pin(c.existing, *old)
		if c.settings.defaultUser {
			c.user = old.User
		}
	}
	if c.identities, err = a.identities(ctx, a.request.KeyFile, c.settings, old); err != nil {
		return err
	}
	if len(c.identities) == 0 {
		c.noKey = errors.New("the SSH configuration has no IdentityFile for it that exists; pass the private key with --key FILE")
		if mayBeKnown := len(a.all) > 0 && a.request.Name == "" && jump == nil; !mayBeKnown {
			return c.noKey
		}
	}
	if jumpText == "" && oldJump != nil {
		jump = &sshSettings{destination: destination{oldJump.User, oldJump.Address, cmp.Or(oldJump.Port, 22)}, knownHosts: c.settings.knownHosts}
	}
	if jump == nil {
		if a.request.JumpKeyFile != "" {
			return errors.New("--jump-key has no effect, because it has no jump host; add --jump")
		}
		return nil
	}
	c.jump, err = a.prepareJump(ctx, *jump, oldJump, c.identities)
	return err
}

func (a *addition) resolveJump(ctx context.Context, text string) (*sshSettings, error) {
	d, err := parseJump(text)
	if err != nil {
		return nil, err
	}
	settings, err := a.config.resolve(ctx, d)
	if err != nil {
		return nil, fmt.Errorf("jump host %s: %w", text, err)
	}
	if settings.jump != "" {
		_, err = parseJump(settings.jump + "," + text)
	}
	return &settings, err
}

// findExisting returns the Host with the candidate's address, or nil. Behind another jump host, the same address is another machine.
func (a *addition) findExisting(c *candidate, jump *sshSettings) (*hostsv1.Host, error) {
	if known := cmp.Or(c.recognized, find(a.all, a.request.Name)); known != nil { // the login shows whether it is that server
		return known.DeepCopy(), nil
	}
	var found *hostsv1.Host
	for i := range a.all {
		host := &a.all[i]
		if !sameServer(host.Spec.SSHServer, c.destination) {
			continue
		}
		behindOtherJump := jump != nil && host.Spec.Jump != nil && !sameServer(*host.Spec.Jump, jump.destination)
		siteDecides := host.Spec.Site != "" || jump != nil && host.Spec.Jump == nil
		atOtherSite := a.request.Site != "" && a.request.Site != host.Spec.Site
		if behindOtherJump || siteDecides && atOtherSite {
			continue
		}
		if found != nil {
			return nil, fmt.Errorf("the Hosts %s and %s have this address; choose one with --name", found.Name, host.Name)
		}
		found = host.DeepCopy()
	}
	if found != nil && a.request.Name != "" {
		return nil, fmt.Errorf("Host %s has this address, and cannot be renamed; omit --name, or first run: %s", found.Name, Command("remove", found))
	}
	return found, nil
}

// prepareJump returns a jump host whose key is trusted. Without a key of its own, it gets the host's.
func (a *addition) prepareJump(ctx context.Context, settings sshSettings, old *hostsv1.SSHServer, ofHost []identity) (*server, error) {
	if old != nil && !sameServer(*old, settings.destination) {
		old = nil
	}
	if old != nil && settings.defaultUser {
		settings.user = old.User
	}
	identities, err := a.identities(ctx, a.request.JumpKeyFile, settings, old)
	if err != nil {
		return nil, err
	}
	if len(identities) == 0 {
		identities = ofHost
	}
	jump := &server{destination: settings.destination, identities: identities}
	trusted, err := once(a.jumps, jump.remote().String(), func() (*server, error) {
		for i := range a.all {
			if spec := a.all[i].Spec.Jump; spec != nil && sameServer(*spec, jump.destination) {
				jump.pin(&a.all[i], *spec)
			}
		}
		if jump.known, err = settings.knownKeys(); err != nil {
			return nil, err
		}
		if err := jump.fetchKey(ctx, a.pool, nil, a.request.HostKeys); err != nil {
			return nil, err
		}
		return jump, a.trust(jump, a.request)
	})
	if err != nil {
		return nil, fmt.Errorf("jump host: %w", err)
	}
	jump.shown = trusted.shown
	login := jump.user + "@" + jump.remote().String()
	for _, one := range identities {
		login += " " + secretName(one.public)
	}
	// Servers ban a client that offers wrong keys for each of many hosts.
	accepted, err := once(a.jumps, login, func() (*server, error) { return jump, jump.offer(ctx, a.pool, nil) })
	if err != nil {
		return nil, fmt.Errorf("jump host: %w", err)
	}
	return accepted, accepted.openKey()
}
