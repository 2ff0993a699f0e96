// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/providers/hosts/remote"
)

// formerAddressTimeout is spent on each server that has moved, because its former address is usually silent.
const formerAddressTimeout = 5 * time.Second

const descriptionScript = `cat /proc/sys/kernel/hostname || exit; exec 2>/dev/null
echo "machine-id=$(cat /etc/machine-id)"
echo "claim=$(head -n 1 /var/lib/slipway/host/claim)"
set -- $SSH_CONNECTION; echo "reached=$3"
grep -B 1 '/32 host LOCAL' /proc/net/fib_trie | sed -n 's/^ *|-- /address=/p'`

// description is a server's answer to descriptionScript.
type description struct {
	hostname, machineID, claimID string
	// reached is the one of its addresses at which SSH arrives.
	reached   string
	addresses []string
}

func (a *addition) describe(ctx context.Context, target remote.Target) (description, error) {
	ctx, cancel := context.WithTimeout(ctx, loginTimeout)
	defer cancel()
	output, _, _, err := a.pool.Node(target).Exec(ctx, []string{"/bin/sh", "-c", descriptionScript}, nil)
	name, rest, _ := strings.Cut(string(output), "\n")
	found := description{hostname: strings.ToLower(strings.TrimSpace(name))}
	for line := range strings.Lines(rest) {
		switch key, value, _ := strings.Cut(strings.TrimSpace(line), "="); key {
		case "machine-id":
			found.machineID = value
		case "claim":
			found.claimID = value
		case "reached":
			found.reached = value
		case "address":
			found.addresses = append(found.addresses, value)
		}
	}
	return found, err
}

func (d description) runsNodeOf(host hostsv1.Host) bool {
	return host.Spec.Claim != nil && host.Spec.Claim.ID == d.claimID
}

// describes is for a server with the key of a Host. Copies of an image can share the key and the machine ID, but not a claim.
func (d description) describes(host hostsv1.Host) bool {
	return d.runsNodeOf(host) || host.Spec.Claim == nil && d.machineID != "" && d.machineID == host.Status.System.MachineID
}

// lacks is false if the addresses are unknown.
func (d description) lacks(address string) bool {
	return len(d.addresses) > 0 && !slices.Contains(d.addresses, address)
}

func pinnedKey(host *hostsv1.Host) ssh.PublicKey {
	key, _, _, _, _ := ssh.ParseAuthorizedKey([]byte(host.Spec.HostKey)) // the Host's check reports an invalid one
	return key
}

func isPinned(host *hostsv1.Host, key ssh.PublicKey) bool {
	pinned := pinnedKey(host)
	return pinned != nil && key != nil && slices.Equal(pinned.Marshal(), key.Marshal())
}

func (c *candidate) sharesJumpWith(host *hostsv1.Host) bool {
	if c.jump == nil || host.Spec.Jump == nil {
		return c.jump == nil && host.Spec.Jump == nil
	}
	return sameServer(*host.Spec.Jump, c.jump.destination)
}

// recognize finds the Host whose server has moved to the candidate's address. It logs in as the controllers do, to a server that has
// proven that Host's key, so it needs neither a question nor --key.
func (a *addition) recognize(ctx context.Context, c *candidate) error {
	switch {
	case c.existing != nil && isPinned(c.existing, c.shown):
		return nil
	case a.request.Name != "" && c.existing != nil && !sameServer(c.existing.Spec.SSHServer, c.destination) && len(a.request.HostKeys) == 0:
		return fmt.Errorf("Host %s has the address %s and another key; choose another --name. If its server has moved here with new keys, omit --name",
			c.existing.Name, c.existing.Spec.Address)
	case a.request.Name != "":
		return nil
	}
	target := remote.Target{Server: c.remote(), Jump: c.jump.remote()}
	shown, answers := map[string]ssh.PublicKey{c.shown.Type(): c.shown}, map[string]result[description]{}
	for i := range a.all {
		host := &a.all[i]
		pinned := pinnedKey(host)
		if pinned == nil || !c.sharesJumpWith(host) {
			continue
		}
		if _, asked := shown[pinned.Type()]; !asked {
			shown[pinned.Type()], _ = a.pool.HostKey(ctx, target, pinned.Type()) // without it, the server counts as a new one
		}
		if !isPinned(host, shown[pinned.Type()]) {
			continue
		}
		found, err := once(answers, host.Spec.User+" "+host.Spec.KeySecret, func() (description, error) { return a.describeAs(ctx, target, host) })
		if err == nil && found.describes(*host) && (host.Spec.Claim != nil || !a.stillAnswers(ctx, c, host)) {
			c.recognized, c.shown = host.DeepCopy(), pinned
			return nil
		}
	}
	return nil
}

func (a *addition) describeAs(ctx context.Context, target remote.Target, host *hostsv1.Host) (description, error) {
	key, err := a.storedKey(ctx, host.Spec.KeySecret)
	if err != nil {
		return description{}, err
	}
	login := &target.Server
	login.User, login.HostKey, login.PrivateKey, login.Certificate = host.Spec.User, host.Spec.HostKey, string(key.text), string(key.certificate)
	return a.describe(ctx, target)
}

// stillAnswers reports whether a server with the key of a Host is at that Host's address. A stranger there has another key.
func (a *addition) stillAnswers(ctx context.Context, c *candidate, host *hostsv1.Host) bool {
	pinned := pinnedKey(host)
	if pinned == nil || !c.sharesJumpWith(host) {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, formerAddressTimeout)
	defer cancel()
	former := remote.Target{Server: remote.Server{Address: host.Spec.Address, Port: cmp.Or(host.Spec.Port, 22)}, Jump: c.jump.remote()}
	key, _ := a.pool.HostKey(ctx, former, pinned.Type()) // nil without an answer
	return isPinned(host, key)
}

// settleIdentity follows the login. The claim on a server names its Host, also if the server has got new keys with its address.
func (a *addition) settleIdentity(ctx context.Context, c *candidate) error {
	if at := slices.IndexFunc(a.all, c.runsNodeOf); at >= 0 && (c.existing == nil || !c.runsNodeOf(*c.existing)) {
		if owner := &a.all[at]; a.request.Name != "" {
			return fmt.Errorf("it is the server of Host %s, which cannot be renamed; run: %s", owner.Name, hosts.AddCommand(owner, c.address))
		}
		c.existing = a.all[at].DeepCopy()
	}
	host := c.existing
	if host == nil || sameServer(host.Spec.SSHServer, c.destination) {
		return nil
	}
	neverChecked := host.Spec.Claim == nil && host.Status.System.MachineID == ""
	switch isSame := c.runsNodeOf(*host) || isPinned(host, c.shown) && (c.describes(*host) || neverChecked); {
	case !isSame:
		return nameTaken(host)
	case a.request.Name == "" && host.Spec.Claim != nil && a.stillAnswers(ctx, c, host):
		return fmt.Errorf("it runs the node of Host %s, which still answers at %s. If it is a copy of that server, switch it off. "+
			"If it is that server, use this address with: %s", host.Name, host.Spec.Address, hosts.AddCommand(host, c.address))
	}
	c.former = host.DeepCopy()
	return nil
}

func nameTaken(host *hostsv1.Host) error {
	return fmt.Errorf("Host %s has the address %s, and is another server; choose another --name", host.Name, host.Spec.Address)
}
