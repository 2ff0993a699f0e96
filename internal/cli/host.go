// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/hosts/inventory"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

func (t *tool) hostCommand() *cobra.Command {
	return commandGroup("host", "Manage the Linux hosts (bare metal or VMs) on which clusters run",
		`  slipway host add admin@10.0.0.11 admin@10.0.0.12 admin@10.0.0.13 --key ~/.ssh/fleet
  slipway host list`,
		t.hostAddCommand(), t.hostListCommand(), t.hostCheckCommand(), t.hostAllowFilesCommand(), t.hostMaintainCommand(),
		t.hostReleaseCommand(), t.hostRemoveCommand())
}

func (t *tool) hostAddCommand() *cobra.Command {
	var flags targetFlags
	var request inventory.AddRequest
	command := &cobra.Command{
		Use:   "add [USER@]ADDRESS[:PORT]...",
		Short: "Add Linux hosts that you reach by SSH",
		Long: `Test the login and sudo on each host, store its key in a Secret, create its Host, and print the results of
the controllers' checks. Nothing is installed until a cluster uses the Host. The user is root, or may use
sudo without a password. The key is stored without its passphrase.

The command reads ~/.ssh/config through ssh, and known_hosts. It asks before it trusts an unknown or a
changed host key.

Add an address again to update its Host, such as its keys or labels. Settings without a flag stay as they are.

If a server has a new address, add that. Its Host is recognized by its host key and machine ID, and its Node
returns with its data. If several servers of a cluster have moved, add them in one command.`,
		Example: `  slipway host add admin@10.0.0.11 admin@10.0.0.12 --key ~/.ssh/fleet --failure-domain rack-a

  # through a jump host, without questions
  slipway host add root@10.0.0.13 --key ~/.ssh/fleet --jump me@gate.example.com --accept-new-keys`,
		Args: func(_ *cobra.Command, arguments []string) error {
			request.Destinations = arguments
			return request.Validate()
		},
		RunE: func(command *cobra.Command, _ []string) error {
			ctx := command.Context()
			m, v, err := t.openInventory(ctx, flags)
			if err != nil {
				return err
			}
			if err := creation.CheckNamespace(ctx, m.client, v.Namespace); err != nil {
				return err
			}
			added, err := v.Add(ctx, request)
			defer t.noteMissingPackage(m, slices.Clone(added))
			return errors.Join(err, t.printFindings(added), inventory.Unusable(slices.DeleteFunc(added, inventory.AwaitsRecovery)))
		},
		ValidArgsFunction: cobra.NoFileCompletions,
	}
	flags.addFlags(command)
	f := command.Flags()
	f.StringVar(&request.KeyFile, "key", "", "file with the private SSH key (default: IdentityFile of ~/.ssh/config, else the Host's present key)")
	f.StringVar(&request.Name, "name", "", "name of the Host, for one host only (default: its host name, else its address)")
	f.StringVar(&request.Jump, "jump", "", "jump host as [USER@]ADDRESS[:PORT], or none (default: ProxyJump of ~/.ssh/config)")
	f.StringVar(&request.JumpKeyFile, "jump-key", "", "file with the private key for the jump host (default: its IdentityFile, else the host's key)")
	f.StringArrayVar(&request.Labels, "label", nil, "label of the Hosts as KEY=VALUE; repeatable")
	f.StringVar(&request.Site, "site", "", "name of the Hosts' network; needed if Hosts in another network have the same private addresses")
	f.StringVar(&request.FailureDomain, "failure-domain", "", "failure domain of the Hosts, such as a rack")
	f.StringVar(&request.NodeAddress, "node-address", "", "IPv4 address of the host in the cluster (default: that in the endpoint's network, else that of SSH)")
	f.StringSliceVar(&request.IgnoreChecks, "ignore-check", nil, "accept the errors of a check: "+strings.Join(inventory.IgnorableChecks(), ", ")+"; repeatable")
	f.BoolVar(&request.AllowFiles, "allow-files", false, "allow files, sysctls and kernel modules, which makes editors of Clusters root on the Hosts")
	f.BoolVar(&request.AcceptNewKeys, "accept-new-keys", false, "trust unknown host keys without asking, but never changed ones")
	f.StringArrayVar(&request.HostKeys, "host-key", nil, "fingerprint SHA256:... of a host key to trust, also a changed one; repeatable")
	_ = command.RegisterFlagCompletionFunc("ignore-check", cobra.FixedCompletions(inventory.IgnorableChecks(), cobra.ShellCompDirectiveNoFileComp))
	return command
}

func (t *tool) hostCheckCommand() *cobra.Command {
	return t.hostVerbCommand(&cobra.Command{
		Use: "check [NAME...]", Short: "Check Hosts, and print each finding with its remedy", Args: cobra.ArbitraryArgs,
		Long: `Make the controllers inspect the named Hosts now, or all Hosts of the namespace if you name none. The command
fails if a Host has an error, or is neither Available nor Claimed.

It also lists the TCP ports of each Host that answer the controllers, and what each belongs to. The controllers
try only the ports on which the Host listens, or which it forwards to Pods.`,
		Example: "  slipway host check\n  slipway host check node-1",
	}, func(ctx context.Context, m *managementCluster, v inventory.Inventory, names []string) error {
		checked, err := v.CheckWithPorts(ctx, names)
		defer t.noteMissingPackage(m, checked)
		if err == nil && len(checked) == 0 {
			fmt.Fprintln(t.err, noHostsText("namespace "+v.Namespace, v.Namespace))
		}
		err = t.printChecked(checked, err)
		t.printOpenPorts(checked)
		return err
	})
}

func (t *tool) printOpenPorts(checked []hostsv1.Host) {
	for i := range checked {
		prefix := "\n" + checked[i].Name + ": "
		for line := range strings.Lines(hosts.OpenPorts(&checked[i])) {
			fmt.Fprintln(t.out, prefix+terminal.EscapeLine(strings.TrimSuffix(line, "\n")))
			prefix = "  "
		}
	}
}

func (t *tool) hostReleaseCommand() *cobra.Command {
	var force, yes bool
	command := t.hostVerbCommand(&cobra.Command{
		Use: "release NAME...", Short: "Clean quarantined Hosts, so that machines can use them", Args: someHosts,
		Long: `Make the controllers remove the former node from each host, and wait for the result. A Host is quarantined if
it could not be cleaned when its machine was deleted.

A Foreign Host is assigned to a machine that this management cluster does not know, for example one of another
management cluster. Releasing it needs --force, which destroys the node on it. The same applies to a
quarantined Host whose HostMachine is missing.`,
		Example: "  slipway host release node-1",
	}, func(ctx context.Context, _ *managementCluster, v inventory.Inventory, names []string) error {
		if yes {
			v.Confirm = func(question string) (bool, error) {
				warning, _, _ := strings.Cut(question, "\n")
				t.warnf("%s", warning)
				return true, nil
			}
		}
		released, err := v.Release(ctx, names, force)
		return errors.Join(err, t.printFindings(released))
	})
	command.Flags().BoolVar(&force, "force", false, "also release Foreign Hosts, which destroys their nodes")
	command.Flags().BoolVar(&yes, "yes", false, "with --force, do not ask for confirmation")
	return command
}

func (t *tool) hostRemoveCommand() *cobra.Command {
	var force bool
	command := t.hostVerbCommand(&cobra.Command{
		Use: "remove NAME...", Short: "Remove Hosts that are not assigned to a Machine", Args: someHosts,
		Long:    "Delete the Hosts, and the Secrets of keys that no other Host uses. Nothing changes on the hosts.",
		Example: "  slipway host remove node-1",
	}, func(ctx context.Context, _ *managementCluster, v inventory.Inventory, names []string) error {
		return v.Remove(ctx, names, force)
	})
	command.Flags().BoolVar(&force, "force", false, "also remove quarantined Hosts, which may still run their nodes")
	return command
}

// hostVerbCommand completes a command whose arguments are names of Hosts.
func (t *tool) hostVerbCommand(command *cobra.Command, run func(context.Context, *managementCluster, inventory.Inventory, []string) error) *cobra.Command {
	var flags targetFlags
	flags.addFlags(command)
	command.RunE = func(command *cobra.Command, names []string) error {
		m, v, err := t.openInventory(command.Context(), flags)
		if err != nil {
			return err
		}
		return run(command.Context(), m, v, names)
	}
	command.ValidArgsFunction = func(command *cobra.Command, given []string, begun string) ([]cobra.Completion, cobra.ShellCompDirective) {
		names, directive := t.completeNames(&flags, clustertree.HostKind)(command, nil, begun)
		return slices.DeleteFunc(names, func(name string) bool { return slices.Contains(given, name) }), directive
	}
	return command
}

func someHosts(command *cobra.Command, names []string) error {
	if len(names) == 0 {
		return operations.UsageErrorf("%s needs the name of a Host", command.CommandPath())
	}
	return nil
}

func (t *tool) openInventory(ctx context.Context, flags targetFlags) (*managementCluster, inventory.Inventory, error) {
	m, err := t.connect(ctx, flags)
	if err == nil {
		err = m.checkInstalled()
	}
	if err == nil {
		err = m.checkEnabled(ctx, flags, PartHosts)
	}
	if err != nil {
		return nil, inventory.Inventory{}, err
	}
	v := inventory.Inventory{Client: m.client, Namespace: m.namespace, Report: func(format string, values ...any) {
		fmt.Fprintln(t.err, terminal.EscapeLine(fmt.Sprintf(format, values...)))
	}}
	if user := t.newPrompt(ctx); user != nil {
		v.Confirm, v.Passphrase = user.confirm, user.passphrase
	}
	return m, v, nil
}

// printChecked prints the results of a check, and adds the Hosts with problems to its error.
func (t *tool) printChecked(checked []hostsv1.Host, err error) error {
	return errors.Join(err, t.printFindings(checked), inventory.Unusable(checked))
}

// printFindings prints the Hosts, and then each finding once, with the names of all Hosts that have it.
func (t *tool) printFindings(list []hostsv1.Host) error {
	if len(list) == 0 {
		return nil
	}
	if err := writeTable(t.out, hostRows(list, false, false)); err != nil {
		return err
	}
	type finding struct{ label, message, remedy string }
	var order []finding
	names := map[finding][]string{}
	for i := range list {
		host := &list[i]
		add := func(f finding) {
			if names[f] == nil {
				order = append(order, f)
			}
			names[f] = append(names[f], host.Name)
		}
		for _, f := range host.Status.Findings {
			if strings.Contains(f.Remedy, "spec.ignoreChecks") {
				f.Remedy += fmt.Sprintf(" (run slipway host add again with --ignore-check %s)", f.Check)
			}
			add(finding{fmt.Sprintf("%s (%s)", f.Severity, f.Check), f.Message, f.Remedy})
		}
		if inventory.Quarantined(host) {
			add(finding{string(hostsv1.HostQuarantined), inventory.Problem(host), inventory.Command("release", host)})
		}
	}
	for _, f := range order {
		fmt.Fprintf(t.out, "\n%s\n  Remedy: %s\n", terminal.EscapeLine(strings.Join(names[f], ", ")+": "+f.label+": "+f.message), terminal.EscapeLine(f.remedy))
	}
	return nil
}
