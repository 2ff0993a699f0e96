// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"path"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
)

// WaitForBootstrap implements Reader.
func (c *Client) WaitForBootstrap(ctx context.Context, host *hostsv1.Host) error {
	node, err := c.nodeOf(ctx, host)
	if err != nil {
		return err
	}
	return cloudconfig.Wait(ctx, node)
}

func (c *Client) startBootstrap(ctx context.Context, node cloudconfig.Node, operation StartBootstrap) error {
	secret, key := &corev1.Secret{}, client.ObjectKey{Namespace: operation.Ref.Namespace, Name: operation.Secret}
	if err := c.secrets.Get(ctx, key, secret); err != nil {
		return fmt.Errorf("read bootstrap data: %w", err)
	}
	steps, err := cloudconfig.Parse(secret.Data["value"], cloudconfig.Metadata{
		LocalHostname: operation.Hostname, InstanceID: operation.ClaimID, Address: operation.Settings.NodeAddress, Platform: System,
	})
	if err != nil {
		return failure{"InvalidBootstrapData", fmt.Errorf("Secret %s: %w", key, err)}
	}
	existingUsers, err := record(ctx, node, operation.ClaimID, steps)
	if err != nil {
		return err
	}
	return cloudconfig.Start(ctx, heldNode{node, operation.ClaimID}, adapt(steps, operation, existingUsers), operation.Timeout)
}

// record makes the agent remember the state of the files and accounts that the steps change. It returns the accounts that the host had
// before.
func record(ctx context.Context, node cloudconfig.Node, claimID string, steps []cloudconfig.Step) (existingUsers []string, err error) {
	var changes struct {
		Paths []string `json:"paths"`
		Users []string `json:"users"`
	}
	for _, step := range steps {
		switch step := step.(type) {
		case cloudconfig.WriteFile:
			changes.Paths = append(changes.Paths, step.Path)
		case cloudconfig.CreateUser:
			changes.Users = append(changes.Users, step.Name)
			if len(step.Sudo) > 0 {
				changes.Paths = append(changes.Paths, "/etc/sudoers", path.Dir(cloudconfig.SudoersFile), cloudconfig.SudoersFile)
			}
			if path.IsAbs(step.Home) {
				changes.Paths = append(changes.Paths, step.Home)
			}
		}
	}
	request, err := json.Marshal(changes)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	output, err := run(ctx, node, "RecordFailed", recordScript, bytes.NewReader(request), claimID)
	if err != nil {
		return nil, err
	}
	var answer struct {
		ExistingUsers []string `json:"existingUsers"`
	}
	if err := json.Unmarshal([]byte(output), &answer); err != nil {
		return nil, fmt.Errorf("read the agent's answer: %w", err)
	}
	return answer.ExistingUsers, nil
}

// adapt fits the steps to a host. The checks of hosts replace kubeadm's checks for swap, kernel and cgroups.
func adapt(steps []cloudconfig.Step, operation StartBootstrap, existingUsers []string) []cloudconfig.Step {
	if operation.Settings.Container {
		steps = cloudconfig.AdaptToContainers(steps)
	} else {
		steps = cloudconfig.IgnorePreflightErrors(steps, "Swap,SystemVerification")
	}
	if operation.IgnoreSize {
		steps = cloudconfig.IgnorePreflightErrors(steps, "NumCPU,Mem")
	}
	for i, step := range steps {
		switch step := step.(type) {
		case cloudconfig.Skipped:
			steps[i] = cloudconfig.Skipped{What: step.What, Why: "a host is returned as it was, and this could not be undone"}
		case cloudconfig.CreateUser:
			if slices.Contains(existingUsers, step.Name) {
				steps[i] = cloudconfig.Skipped{What: "user " + step.Name, Why: "the host's own accounts stay as they are"}
			}
		}
	}
	return cloudconfig.WithProviderID(cloudconfig.WithNodeAddress(steps, operation.Settings.NodeAddress), operation.ProviderID)
}

// heldNode runs commands only while the host has a claim.
type heldNode struct {
	cloudconfig.Node
	claimID string
}

func (n heldNode) Exec(ctx context.Context, argv []string, stdin io.Reader) (stdout, stderr []byte, exitCode int, err error) {
	return n.Node.Exec(ctx, append([]string{"/bin/sh", "-c", prologue + heldScript, "sh", n.claimID}, argv...), stdin)
}
