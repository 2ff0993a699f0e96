// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/operations"
)

// argumentKind is a kind that commands know without a management cluster.
type argumentKind struct {
	// group is empty if the API has no such kind.
	group string
	// words start with the singular of the API.
	words []string
}

var (
	clusterArgument = &argumentKind{clusterv1.GroupVersion.Group, []string{"cluster", "clusters", "cl"}}
	classArgument   = &argumentKind{clusterv1.GroupVersion.Group, []string{"clusterclass", "clusterclasses", "cc", "class", "classes"}}
	chartArgument   = &argumentKind{helmv1.GroupVersion.Group, []string{"helmchartproxy", "helmchartproxies", "hcp", "chart", "charts"}}

	argumentKinds = []*argumentKind{
		clusterArgument, classArgument, chartArgument,
		{clusterv1.GroupVersion.Group, []string{"machine", "machines", "ma"}},
		{clusterv1.GroupVersion.Group, []string{"machineset", "machinesets", "ms"}},
		{clusterv1.GroupVersion.Group, []string{"machinedeployment", "machinedeployments", "md"}},
		{clusterv1.GroupVersion.Group, []string{"machinepool", "machinepools", "mp"}},
		{controlplanev1.GroupVersion.Group, []string{"kubeadmcontrolplane", "kubeadmcontrolplanes", "kcp"}},
		{hostsv1.GroupVersion.Group, []string{"host", "hosts"}},
		{"", []string{"snapshot", "snapshots"}},
	}
)

var leadingAPIVersion = regexp.MustCompile(`^v[0-9]+((alpha|beta)[0-9]+)?\.`)

// kindOfWord reads KIND[[.VERSION].GROUP] as kubectl does; nil for other words.
func kindOfWord(text string) *argumentKind {
	word, group, qualified := strings.Cut(strings.ToLower(text), ".")
	for _, kind := range argumentKinds {
		if !slices.Contains(kind.words, word) {
			continue
		}
		sameGroup := group != "" && leadingAPIVersion.ReplaceAllString(group, "") == kind.group
		if !qualified || sameGroup {
			return kind
		}
	}
	return nil
}

// plainName removes "KIND/". It leaves other text to the command, which reports an invalid name.
func (k *argumentKind) plainName(text string) (string, error) {
	word, name, found := strings.Cut(text, "/")
	switch given := kindOfWord(word); {
	case !found || given == nil:
		return text, nil
	case k == classArgument && !strings.Contains(word, "."): // NAMESPACE/NAME; a namespace has no dots
		return text, nil
	case given != k:
		return "", operations.UsageErrorf("%q is a %s, not a %s", text, given.words[0], k.words[0])
	case name == "":
		return "", operations.UsageErrorf("%q has no name after the slash", text)
	}
	return name, nil
}

// anyObject is the placeholder of commands for several kinds.
const anyObject = "KIND/NAME"

// placeholder returns the first argument in the usage line, such as CLUSTER, and whether it can be repeated.
func placeholder(command *cobra.Command) (word string, repeated bool) {
	words := strings.Fields(command.Use)
	if len(words) < 2 || strings.HasPrefix(strings.TrimLeft(words[1], "[("), "-") {
		return "", false
	}
	return strings.Trim(words[1], "[]()."), strings.Contains(words[1], "...")
}

// kindOfArguments returns the kind of a command's first argument. inPath is true if the user has typed it already, as in "delete cluster".
func kindOfArguments(command *cobra.Command) (kind *argumentKind, inPath bool) {
	word, _ := placeholder(command)
	kind = kindOfWord(word)
	for ; command != nil; command = command.Parent() {
		if named := kindOfWord(command.Name()); named != nil && (named == kind || word == "NAME") {
			return named, true
		}
	}
	return kind, false
}

// acceptKinds makes a command take KIND NAME and KIND/NAME, as far as its usage line names a kind. Its own functions get plain names.
func acceptKinds(command *cobra.Command) {
	kind, inPath := kindOfArguments(command)
	word, repeated := placeholder(command)
	if word == anyObject {
		convertArguments(command, withSingularKind)
	}
	if kind == nil {
		return
	}
	validate, fromFlags := command.Args, addNameFlags(command, kind)
	convertArguments(command, func(arguments []string) (_ []string, err error) {
		// A line that is valid as it is keeps its meaning: "addons enable cluster metrics" is for a cluster with the name "cluster".
		startsWithKind := !inPath && len(arguments) > 1 && kindOfWord(arguments[0]) == kind
		if startsWithKind && (repeated || validate(command, arguments) != nil) {
			arguments = arguments[1:]
		}
		arguments = slices.Concat(fromFlags(), arguments)
		for i := 0; i < len(arguments) && (i == 0 || repeated) && err == nil; i++ {
			arguments[i], err = kind.plainName(arguments[i])
		}
		return arguments, err
	})
	if complete := command.ValidArgsFunction; complete != nil && !inPath {
		command.ValidArgsFunction = func(command *cobra.Command, arguments []string, begun string) ([]cobra.Completion, cobra.ShellCompDirective) {
			if len(arguments) > 0 && kindOfWord(arguments[0]) == kind {
				arguments = arguments[1:]
			}
			return complete(command, arguments, begun)
		}
	}
}

func withSingularKind(arguments []string) ([]string, error) {
	if len(arguments) == 0 {
		return nil, nil
	}
	word, _, hasName := strings.Cut(arguments[0], "/")
	if kind := kindOfWord(word); kind != nil && kind.group != "" && (hasName || len(arguments) > 1) {
		return append([]string{kind.words[0] + arguments[0][len(word):]}, arguments[1:]...), nil
	}
	return arguments, nil
}

// addNameFlags accepts the cluster in --cluster, as other commands do, and in --name, as kind does. The result returns their values.
func addNameFlags(command *cobra.Command, kind *argumentKind) func() []string {
	var added []*pflag.Flag
	for _, name := range []string{"cluster", "name"} {
		// In "snapshot create", --name would read as the name of the snapshot.
		fits := name == "cluster" || kindOfWord(command.Name()) == kind || command.Name() == "kubeconfig"
		if flags := command.Flags(); kind == clusterArgument && fits && flags.Lookup(name) == nil {
			flags.String(name, "", "name of the cluster, in place of the argument")
			flags.Lookup(name).Hidden = true
			added = append(added, flags.Lookup(name))
		}
	}
	return func() (names []string) {
		for _, flag := range added {
			if flag.Changed {
				names = append(names, flag.Value.String())
			}
		}
		return names
	}
}

type commandFunc = func(*cobra.Command, []string) error

func convertArguments(command *cobra.Command, convert func([]string) ([]string, error)) {
	wrap := func(inner commandFunc) commandFunc {
		if inner == nil {
			return nil
		}
		return func(command *cobra.Command, arguments []string) error {
			arguments, err := convert(arguments)
			if err != nil {
				return err
			}
			return inner(command, arguments)
		}
	}
	command.Args, command.PreRunE, command.RunE = wrap(command.Args), wrap(command.PreRunE), wrap(command.RunE)
}
