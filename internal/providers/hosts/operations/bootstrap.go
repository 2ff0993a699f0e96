// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/safety/nodefiles"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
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
	// The data may be older than the KubeadmConfig that the plan has seen.
	if !operation.AllowFiles && cloudconfig.Writes(steps, nodefiles.Marker) {
		return filesRefused(key.Namespace, operation.Host)
	}
	existingUsers, err := record(ctx, node, operation.ClaimID, changesOf(steps, false))
	if err != nil {
		return err
	}
	// Which files change is known only now: existing accounts stay as they are.
	steps = adapt(steps, operation, existingUsers)
	if _, err := record(ctx, node, operation.ClaimID, changesOf(steps, true)); err != nil {
		return err
	}
	target, err := c.target(ctx, operation.Ref.Namespace, operation.On)
	if err == nil {
		err = c.Agent.SendFor(ctx, c.through(target, operation.ClaimID, installedScript), steps)
	}
	if err != nil {
		return err
	}
	return cloudconfig.Start(ctx, heldNode{node, operation.ClaimID}, steps, operation.Timeout)
}

func filesRefused(namespace, host string) error {
	return failure{hostsv1.FilesNotAllowedReason, errors.New(hosts.FilesRefusal(namespace, []string{host}))}
}

// changes are the accounts and files that a bootstrap changes. Appended has the added text of the files that are not replaced.
type changes struct {
	Users    []string          `json:"users,omitempty"`
	Paths    []string          `json:"paths,omitempty"`
	Appended map[string][]byte `json:"appended,omitempty"`
}

// changesOf leaves out /etc/sudoers, whose old copy could lock the administrator out. At most it gets an includedir.
func changesOf(steps []cloudconfig.Step, withFiles bool) changes {
	all, replaced := changes{Appended: map[string][]byte{}}, map[string]bool{}
	for _, step := range steps {
		switch step := step.(type) {
		case cloudconfig.WriteFile:
			all.Paths = append(all.Paths, step.Path)
			replaced[step.Path] = replaced[step.Path] || !step.Append
			if replaced[step.Path] {
				delete(all.Appended, step.Path)
			} else {
				all.Appended[step.Path] = append(all.Appended[step.Path], step.Content...)
			}
		case cloudconfig.CreateUser:
			all.Users = append(all.Users, step.Name)
			if len(step.Sudo) > 0 {
				all.Paths = append(all.Paths, path.Dir(cloudconfig.SudoersFile), cloudconfig.SudoersFile)
			}
			if path.IsAbs(step.Home) {
				all.Paths = append(all.Paths, step.Home)
			}
		}
	}
	if !withFiles {
		return changes{Users: all.Users}
	}
	return all
}

// record makes the agent remember the state of accounts and files. It returns the accounts that the host had before.
func record(ctx context.Context, node cloudconfig.Node, claimID string, changes changes) (existingUsers []string, err error) {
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
	steps = cloudconfig.WithFilesInEffect(steps)
	if operation.Settings.Container {
		steps = cloudconfig.AdaptToContainers(steps)
	} else {
		steps = cloudconfig.IgnorePreflightErrors(steps, "Swap,SystemVerification")
	}
	// kubeadm demands these up to v1.32, although only kube-proxy needs them, which has its own.
	steps = cloudconfig.IgnorePreflightErrors(steps, "FileExisting-iptables,FileExisting-conntrack")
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
	steps = append(cloudconfig.WithMirrorPodCheck(cloudconfig.WithKubeletRestart(steps)), settle, cloudconfig.KeepNodeName{})
	steps = cloudconfig.WithQuickStaticPods(cloudconfig.WithNodeAddress(steps, operation.Settings.NodeAddress))
	return cloudconfig.WithProviderID(steps, operation.ProviderID)
}

// settle follows the user's commands, so that their changes of Slipway's files stay. The agent of an older bundle has no record.
var settle = cloudconfig.Setup{
	What: "record the installed files", Script: "[ ! -e " + protocol.InstalledFolder + "/complete ] || " + protocol.HostAgent + " installed settle || true",
}

// heldNode runs commands only while the host has a claim.
type heldNode struct {
	cloudconfig.Node
	claimID string
}

func (n heldNode) Exec(ctx context.Context, argv []string, stdin io.Reader) (stdout, stderr []byte, exitCode int, err error) {
	return n.Node.Exec(ctx, append([]string{"/bin/sh", "-c", prologue + heldScript, "sh", n.claimID}, argv...), stdin)
}
