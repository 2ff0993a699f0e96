// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"errors"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// flagSynonyms are the names that kubectl, clusterctl, kind, helm and Slipway's other commands have for a flag. An empty command means all.
var flagSynonyms = []struct{ command, synonym, flag string }{
	{"", "kubeconfig-context", "context"},
	{"", "kube-context", "context"},
	{"", "file", "filename"},
	{"", "labels", "label"},
	{"", "control-planes", "control-plane-machine-count"},
	{"", "control-plane-machine-count", "control-planes"},
	{"", "version", "kubernetes-version"},
	{"create cluster", "target-namespace", "namespace"},
	{"create cluster", "infrastructure", "provider"},
	{"scale cluster", "worker-machine-count", "workers"},
	{"upgrade cluster", "kubernetes-version", "to"},
	{"upgrade cluster", "version", "to"},
	{"move", "to-kubeconfig", "to"},
	{"move", "to-kubeconfig-context", "to-context"},
	{"image load", "name", "cluster"},
}

// shorthands are the same in all commands that have the flag.
var shorthands = map[string]string{
	"namespace": "n", "all-namespaces": "A", "output": "o", "filename": "f", "follow": "f", "selector": "l", "watch": "w",
	"kustomize": "k", "recursive": "R",
	"interactive": "i", "yes": "y", "verbose": "v",
}

// acceptFlagForms makes the flags of a command take the forms that users know from other programs.
func acceptFlagForms(command *cobra.Command) {
	var all []*pflag.Flag
	command.Flags().VisitAll(func(flag *pflag.Flag) { all = append(all, flag) })
	// pflag registers a shorthand only when a flag is added. The set is emptied in place, because commands keep pointers to it.
	empty := pflag.NewFlagSet(command.Name(), pflag.ContinueOnError)
	empty.SetOutput(command.Flags().Output())
	*command.Flags() = *empty
	for _, flag := range all {
		flag.Shorthand = cmp.Or(flag.Shorthand, shorthands[flag.Name])
		switch kind := kindOfWord(flag.Name); {
		case flag.Name == "dry-run":
			flag.Value = &dryRunValue{Value: flag.Value}
		case integerFlagType.MatchString(flag.Value.Type()):
			flag.Value = decimalValue{flag.Value}
		case kind != nil && flag.Value.Type() == "string":
			flag.Value = nameValue{flag.Value, kind}
		}
		command.Flags().AddFlag(flag)
	}
	acceptWaitFlags(command)
	flags, path, names := command.Flags(), strings.Join(pathOf(command), " "), map[string]string{}
	for _, row := range flagSynonyms {
		if (row.command == "" || row.command == path) && flags.Lookup(row.synonym) == nil && flags.Lookup(row.flag) != nil {
			names[row.synonym] = row.flag
		}
	}
	flags.SetNormalizeFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		return pflag.NormalizedName(cmp.Or(names[name], name))
	})
}

// nameValue makes flags such as --cluster take KIND/NAME.
type nameValue struct {
	pflag.Value
	kind *argumentKind
}

func (v nameValue) Set(text string) error {
	name, err := v.kind.plainName(text)
	if err != nil {
		return err
	}
	return v.Value.Set(name)
}

// dryRunValue adds kubectl's values to a boolean flag.
type dryRunValue struct {
	pflag.Value
	onServer bool
}

var dryRunModes = map[string]string{"client": "true", "server": "true", "none": "false"}

func (v *dryRunValue) Set(text string) error {
	v.onServer = text == "server"
	if v.Value.Set(cmp.Or(dryRunModes[text], text)) != nil {
		return errors.New("use client, server or none")
	}
	return nil
}

// isServerDryRun is for commands whose plain dry run does not ask the management cluster.
func isServerDryRun(command *cobra.Command) bool {
	value, ok := command.Flags().Lookup("dry-run").Value.(*dryRunValue)
	return ok && value.onServer
}
