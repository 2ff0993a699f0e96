// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slipway-project/slipway/deploy"
)

// parseLine does everything that precedes the work of a command.
func parseLine(words ...string) (*cobra.Command, error) {
	root := Commands(Wiring{Version: "test"})
	command, rest, err := root.Find(Respell(root, words))
	if err != nil {
		return command, err
	}
	command.InitDefaultHelpFlag()
	if err := command.ParseFlags(rest); err != nil || command.Flags().Changed("help") {
		return command, err
	}
	return command, command.ValidateArgs(command.Flags().Args())
}

// meaning runs a line with commands that only print their input.
func meaning(line string) string {
	tool, _, _ := newTool()
	root := tool.plainCommands()
	var seen []string
	forEachCommand(root, func(command *cobra.Command) {
		command.PreRunE, command.RunE = nil, func(command *cobra.Command, arguments []string) error {
			seen = append(pathOf(command), fmt.Sprint(arguments))
			command.Flags().Visit(func(flag *pflag.Flag) {
				if !flag.Hidden {
					seen = append(seen, flag.Name+"="+flag.Value.String())
				}
			})
			return nil
		}
	})
	acceptAllForms(root).SetArgs(Respell(root, strings.Fields(line)))
	if err := root.Execute(); err != nil {
		return "error: " + err.Error()
	}
	return strings.Join(seen, " ")
}

func TestRulesOfAllCommands(t *testing.T) {
	types := map[string]string{}
	forEachCommand(Commands(Wiring{}), func(command *cobra.Command) {
		t.Run(command.CommandPath(), func(t *testing.T) {
			checkObjectForms(t, command)
			checkFlags(t, command, types)
			for line := range strings.Lines(strings.ReplaceAll(command.Example, "\\\n", " ")) {
				if !strings.HasPrefix(strings.TrimSpace(line), "#") {
					checkCommandsParse(t, line)
				}
			}
		})
	})
}

func checkObjectForms(t *testing.T, command *cobra.Command) {
	path := strings.Join(pathOf(command), " ")
	kind, inPath := kindOfArguments(command)
	word, _ := placeholder(command)
	if word == anyObject {
		for _, object := range []string{"md/a", "md a", "machinedeployment.cluster.x-k8s.io/a", "MachineDeployments a"} {
			if got := meaning(path + " " + object); strings.Replace(got, "/", " ", 1) != path+" [machinedeployment a]" {
				t.Errorf("%s: %s", object, got)
			}
		}
		return
	}
	if kind == nil {
		ofUserOrProvider := strings.HasPrefix(path, "access ") || strings.HasPrefix(path, "provider ")
		if regexp.MustCompile("NAME|CLUSTER|MACHINE|KIND").MatchString(word) && !ofUserOrProvider {
			t.Errorf("the usage line %q names no kind; write CLUSTER, MACHINE, HOST or %s", command.Use, anyObject)
		}
		return
	}
	more := map[string]string{"addons disable": " metrics"}[path]
	for _, spelling := range append([]string{strings.TrimSuffix(kind.words[0]+"."+kind.group, ".")}, kind.words...) {
		forms := []string{path + " "}
		if kind != classArgument || strings.Contains(spelling, ".") {
			forms = append(forms, path+" "+spelling+"/")
		}
		if parent := strings.TrimSuffix(path, command.Name()); kindOfWord(command.Name()) == kind {
			forms = append(forms, parent+spelling+" ", parent+spelling+"/")
		} else if !inPath {
			forms = append(forms, path+" "+spelling+" ")
		}
		for _, form := range forms {
			name := kind.words[1] // the hardest name is that of the kind
			if got, want := meaning(form+name+more), path+" ["+name+more+"]"; got != want {
				t.Errorf("%s: got %s, want %s", form+name+more, got, want)
			}
		}
	}
}

// flagsWithSeveralTypes differ between commands, and must stay compatible.
var flagsWithSeveralTypes = []string{"from", "network", "workers", "output"}

func checkFlags(t *testing.T, command *cobra.Command, types map[string]string) {
	command.Flags().VisitAll(func(flag *pflag.Flag) {
		if want := shorthands[flag.Name]; flag.Shorthand != want {
			t.Errorf("--%s has the shorthand %q, but the table shorthands has %q", flag.Name, flag.Shorthand, want)
		}
		own := strings.TrimRight(flag.Value.Type(), "0123456789")
		if types[flag.Name] = cmp.Or(types[flag.Name], own); types[flag.Name] != own && !slices.Contains(flagsWithSeveralTypes, flag.Name) {
			t.Errorf("--%s takes a %s, but a %s in another command", flag.Name, own, types[flag.Name])
		}
	})
	if flag := command.Flags().Lookup("dry-run"); flag != nil {
		for mode, want := range map[string]string{"": "true", "=client": "true", "=server": "true", "=none": "false", "=true": "true", "=false": "false"} {
			if err := command.ParseFlags([]string{"--dry-run" + mode}); err != nil || flag.Value.String() != want {
				t.Errorf("--dry-run%s: got %s, %v", mode, flag.Value, err)
			}
		}
	}
}

var (
	commandInShell = regexp.MustCompile(`(?:^|[ (])slipway ([^|>;)#&\n]+)`)
	quotedInShell  = regexp.MustCompile(`'[^']*'|"[^"]*"|\$\([^)]*\)`)
)

func checkCommandsParse(t *testing.T, text string) {
	t.Helper()
	for _, match := range commandInShell.FindAllStringSubmatch(quotedInShell.ReplaceAllString(text, "a=b"), -1) {
		if _, err := parseLine(strings.Fields(match[1])...); err != nil {
			t.Errorf("slipway %s: %v", match[1], err)
		}
	}
}

func TestSpellingsOfOtherPrograms(t *testing.T) {
	for line, want := range map[string]string{
		"move --to-kubeconfig b --to-kubeconfig-context c --kubeconfig-context d": "move [] context=d to=b to-context=c",
		"create cluster a --workers 02 --control-planes 3": "create cluster [a] " +
			"control-plane-machine-count=3 worker-machine-count=2 workers=[]",

		"create cluster a --workers b=2":             "create cluster [a] workers=[b=2]",
		"create cluster --name a":                    "create cluster [a]",
		"get kubeconfig --name a":                    "get kubeconfig [a]",
		"volume list --cluster a":                    "volume list [a]",
		"image load a/b --name cluster/c":            "image load [a/b] cluster=c",
		"class list -A":                              "get classes [] all-namespaces=true",
		"hosts ls":                                   "host list []",
		"get -A cl":                                  "get clusters [] all-namespaces=true",
		"-n cluster describe cluster/a -w":           "describe cluster [a] namespace=cluster watch=true",
		"move cluster demo":                          "move [demo]",
		"move cluster":                               "move [cluster]",
		"move clusters.v1beta2.cluster.x-k8s.io/a":   "move [a]",
		"move cluster.example.com/a":                 "move [cluster.example.com/a]",
		"delete cluster/--wait":                      "delete cluster [--wait]",
		"addons enable cluster metrics":              "addons enable [cluster metrics]",
		"addons enable cluster a metrics":            "addons enable [a metrics]",
		"host remove host host/a":                    "host remove [host a]",
		"describe class cc/small":                    "describe class [cc/small]",
		"backup key/a":                               "backup [key/a]",
		"delete cluster a --timeout 5m --wait":       "delete cluster [a] timeout=5m0s wait=5m0s",
		"delete cluster a --timeout 5m --wait=false": "delete cluster [a] timeout=5m0s wait=0s",
		"delete cluster a --wait=true":               "delete cluster [a] wait=10m0s",
		"upgrade cluster a --version v1":             "upgrade cluster [a] to=v1",
		"reset -y":                                   "reset [] yes=true",
	} {
		if got := meaning(line); got != want {
			t.Errorf("%s: got %s, want %s", line, got, want)
		}
	}
	for synonym, path := range commandSynonyms {
		if command, _ := parseLine(strings.Fields(synonym)...); command.CommandPath() != "slipway "+path {
			t.Errorf("%s leads to %s", synonym, command.CommandPath())
		}
	}
}

func TestArgumentKindsMatchTheAPI(t *testing.T) {
	definitions, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	for _, definition := range definitions {
		names := definition.Spec.Names
		for _, word := range append([]string{names.Kind, definition.Name}, names.ShortNames...) {
			if got, want := kindOfWord(word), kindOfWord(names.Singular); got != want {
				t.Errorf("%s: got %v, want %v", word, got, want)
			}
		}
	}
}

// Respell may move flags, but a lost --dry-run or a new --yes would be dangerous.
func FuzzRespell(f *testing.F) {
	for _, line := range []string{"-n a delete --dry-run cluster/b", "delete cluster/--yes", "__complete get -", "help class list", "get -- -A", "-é"} {
		f.Add(line)
	}
	root := Commands(Wiring{})
	flags := func(words []string) []string {
		return slices.DeleteFunc(words, func(word string) bool { return len(word) < 2 || word[0] != '-' || strings.HasPrefix(word, "--wait") })
	}
	f.Fuzz(func(t *testing.T, line string) {
		if got, want := flags(Respell(root, strings.Split(line, " "))), flags(strings.Split(line, " ")); !slices.Equal(got, want) {
			t.Errorf("%q: got the flags %q", line, got)
		}
	})
}

func TestRootHelpHasSearchedWords(t *testing.T) {
	tool, out, _ := newTool()
	tool.run(t.Context(), []string{"--help"})
	for _, word := range []string{"web UI", "RBAC", "(CA)", "binaries", "air gap", "bare metal", "kubeconfig", "diagnose"} {
		if !strings.Contains(out.String(), word) {
			t.Errorf("slipway --help lacks %q", word)
		}
	}
}

func TestRootHelpStartsWithEverydayCommands(t *testing.T) {
	help := Commands(Wiring{}).UsageString()
	for _, name := range []string{"up", "create", "get", "why"} {
		if at := strings.Index(help, "\n  "+name+" "); at < 0 || at > strings.Index(help, "\n  addons ") {
			t.Errorf("%s is not before addons:\n%s", name, help)
		}
	}
}

func TestTunnelSuggestsDashes(t *testing.T) {
	for line, want := range map[string]bool{
		"a kubectl get pods -A": true, "a kubectl --watch": true, "a kubectl get pods -n b": true, "a --outptu-file b": false, "a -- kubectl -A": false,
	} {
		if got := meaning("tunnel " + line); strings.Contains(got, "Put -- before") != want {
			t.Errorf("slipway tunnel %s: %s", line, got)
		}
	}
}
