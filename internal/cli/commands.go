// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-project/slipway/internal/operations"
)

const firstSteps = `  # start a management cluster, and create a cluster; add --provider memory to try it without Docker
  slipway up --detach
  slipway create cluster demo --workers 2 --wait

  # list clusters and machines, and get a kubeconfig for kubectl
  slipway get clusters
  slipway get machines
  slipway get kubeconfig demo --output-file demo.kubeconfig

  # scale
  slipway scale cluster demo --workers 3 --wait

  # the usual way to change a cluster: save it as a file, edit the file, and confirm the plan
  slipway settings convert demo
  slipway get manifest demo --settings > demo.yaml
  slipway apply -f demo.yaml
  slipway rollout status cluster/demo

  # upgrade a cluster that has an older version of Kubernetes
  slipway upgrade cluster demo --to %s --wait

  # diagnose a problem, in the terminal or in the web UI
  slipway describe cluster demo
  slipway why cluster demo
  slipway logs MACHINE
  slipway ui

  # delete
  slipway delete cluster demo --wait`

func (t *tool) rootCommand() *cobra.Command {
	return acceptAllForms(refuseLinuxCommands(t.plainCommands()))
}

// acceptAllForms changes the whole tree, so that no new command can forget a form of arguments or flags.
func acceptAllForms(root *cobra.Command) *cobra.Command {
	forEachCommand(root, acceptFlagForms)
	forEachCommand(root, acceptKinds)
	return root
}

func (t *tool) plainCommands() *cobra.Command {
	root := &cobra.Command{
		Use:   "slipway",
		Short: "Operate Kubernetes clusters with Kubernetes",
		Long: `Slipway creates and operates Kubernetes clusters from declarative objects. A management cluster stores the
objects, and controllers create workload clusters from them.

The usual way to create and change a cluster is a file with a Cluster of a built-in class, such as
slipway-hosts-v2, and its ClusterSettings. slipway apply --help shows such a file. Commands such as create
cluster, scale and upgrade are shortcuts that need no file.

Name an object as for kubectl: cluster demo, or cluster/demo. Commands connect to the management cluster that
--kubeconfig names. Without that flag they use $KUBECONFIG, and without both the one that slipway up has
started.`,
		Example:           fmt.Sprintf(firstSteps, operations.DefaultVersion),
		Args:              noArguments,
		RunE:              func(command *cobra.Command, _ []string) error { return command.Help() },
		SilenceErrors:     true,
		SilenceUsage:      true,
		CompletionOptions: cobra.CompletionOptions{DisableDefaultCmd: true},
	}
	root.SetFlagErrorFunc(flagError)
	root.Version = t.wiring.Version
	root.SetVersionTemplate("{{.Version}}\n")
	group := func(title string, commands ...*cobra.Command) {
		root.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
		for _, command := range commands {
			command.GroupID = title
		}
		root.AddCommand(commands...)
	}
	group("Everyday commands", t.upCommand(), t.createCommand(), t.getCommand(), t.describeCommand(), t.whyCommand(), t.planCommand(), t.applyCommand(),
		t.scaleCommand(), t.upgradeCommand(), t.deleteCommand(), t.uiCommand())
	group("Clusters, hosts and images", t.addonsCommand(), t.classCommand(), t.hostCommand(), t.imageCommand(), t.maintenanceCommand(),
		t.registriesCommand(), t.rolloutCommand(), t.rotateCommand(), t.settingsCommand(), t.tunnelCommand(), t.volumeCommand())
	group("Diagnosis and recovery", t.checkCommand(), t.logsCommand(), t.recoverCommand(), t.repairCommand(), t.snapshotCommand(), t.supportBundleCommand())
	group("Management cluster", t.downCommand(), t.resetCommand(), t.statusCommand(), t.accessCommand(), t.auditCommand(), t.backupCommand(),
		t.restoreCommand(), t.controllersCommand(), t.moveCommand(), t.pivotCommand(), t.adoptCommand(), t.providerCommand(), t.simulateCommand())
	root.AddCommand(t.versionCommand(), t.completionCommand())
	return root
}

func forEachCommand(command *cobra.Command, visit func(*cobra.Command)) {
	visit(command)
	for _, child := range command.Commands() {
		forEachCommand(child, visit)
	}
}

// commandGroup returns a command that only has subcommands.
func commandGroup(name, short, example string, children ...*cobra.Command) *cobra.Command {
	command := &cobra.Command{
		Use: name, Short: short, Example: example, DisableFlagsInUseLine: true,
		Args: func(command *cobra.Command, arguments []string) error {
			if len(arguments) == 0 {
				return nil
			}
			return unknownCommandError(command, arguments...)
		},
		RunE: func(command *cobra.Command, _ []string) error {
			return operations.UsageErrorf("%s needs a subcommand: %s", command.CommandPath(), strings.Join(subcommandNames(command), ", "))
		},
	}
	command.AddCommand(children...)
	return command
}

func subcommandNames(command *cobra.Command) []string {
	var list []string
	for _, child := range command.Commands() {
		if child.IsAvailableCommand() {
			list = append(list, child.Name())
		}
	}
	return list
}

func noArguments(command *cobra.Command, arguments []string) error {
	if len(arguments) == 0 {
		return nil
	}
	if command.HasSubCommands() {
		return unknownCommandError(command, arguments...)
	}
	if command.CommandPath() == "slipway status" {
		return operations.UsageErrorf("slipway status takes no arguments: %q; for the state of one cluster: slipway describe cluster NAME", arguments[0])
	}
	return operations.UsageErrorf("%s takes no arguments: %q", command.CommandPath(), arguments[0])
}

func oneName(kind string) cobra.PositionalArgs {
	return func(command *cobra.Command, arguments []string) error {
		switch {
		case len(arguments) == 0:
			return operations.UsageErrorf("%s needs the name of a %s", command.CommandPath(), kind)
		case len(arguments) > 1:
			return operations.UsageErrorf("%s takes one name of a %s, not %d: %s%s",
				command.CommandPath(), kind, len(arguments), strings.Join(arguments, " "), optionalValueHint(command, arguments))
		}
		return nil
	}
}

// optionalValueHint is for "--wait 5m": the value of a flag that works without one counts as an argument.
func optionalValueHint(command *cobra.Command, arguments []string) string {
	var forms []string
	command.Flags().Visit(func(flag *pflag.Flag) {
		isMode := flag.Name == "dry-run" && slices.ContainsFunc(arguments, func(word string) bool { return dryRunModes[word] != "" })
		if flag.NoOptDefVal != "" && (flag.Value.Type() != "bool" || isMode) && flag.Value.String() == flag.NoOptDefVal {
			forms = append(forms, "--"+flag.Name+"=VALUE")
		}
	})
	if len(forms) == 0 {
		return ""
	}
	return "; an optional value needs an equals sign: " + strings.Join(forms, ", ")
}
