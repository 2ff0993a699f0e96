// SPDX-License-Identifier: Apache-2.0

package update

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
)

// refuseCopies ignores a copy that the update itself removes.
func (u *update) refuseCopies() {
	for _, name := range u.Components {
		for _, path := range without(u.Copies(name), append(u.leftovers(), u.Removed...)) {
			u.blame(fmt.Sprintf("%s also defines the Pod %s, and the kubelet may run that copy; move it out of the folder", path, name), "")
		}
	}
}

// runsAs reports whether a running container has the arguments and the environment of its manifest. The kubelet expands texts with a $.
func (u *update) runsAs(want node.Container) bool {
	asked, argv := u.Aside(), slices.Concat(want.Command, want.Args)
	return slices.ContainsFunc(asked.Containers(want.Name), func(container string) bool {
		got := u.specOf(container).Process
		for _, variable := range want.Env {
			last := variable.Value
			for _, other := range want.Env {
				if other.Name == variable.Name {
					last = other.Value
				}
			}
			if last != "" && !strings.Contains(last, "$") && !slices.Contains(got.Env, variable.Name+"="+last) {
				return false
			}
		}
		args := got.Args[max(0, len(got.Args)-len(argv)):] // an entrypoint may precede them
		return slices.EqualFunc(argv, args, func(a, b string) bool { return a == b || strings.Contains(a, "$") }) && len(asked.Tasks(container)) > 0
	})
}

// flagValues returns the last value of each flag. The kubelet merges repeated maps, so their entries count singly, as "flag key".
func flagValues(argv []string) map[string]string {
	values := map[string]string{}
	for i, word := range argv {
		name, value, joined := strings.Cut(word, "=")
		if !strings.HasPrefix(name, "-") {
			continue
		}
		if !joined && i+1 < len(argv) && argv[i+1] != "" && argv[i+1][0] != '-' {
			value = argv[i+1]
		} else if !joined {
			value = "true"
		}
		name = strings.ReplaceAll(strings.TrimLeft(name, "-"), "_", "-")
		if !strings.ContainsAny(value, "=<") {
			values[name] = value
			continue
		}
		for entry := range strings.SplitSeq(value, ",") {
			values[name+" "+entry[:max(0, strings.IndexAny(entry, "=<"))]] = entry
		}
	}
	return values
}

func kubeadmFlags(text string) map[string]string {
	variables := map[string]string{}
	readVariables(variables, text)
	return flagValues(splitWords(variables["KUBELET_KUBEADM_ARGS"]))
}

// configValues returns the plain fields of a kubelet's configuration. kubeadm writes the others with defaults that depend on its version.
func configValues(text string) map[string]string {
	var fields map[string]yaml.Node
	_ = yaml.Unmarshal([]byte(text), &fields) // the kubelet reports it
	values := map[string]string{}
	for name, field := range fields {
		if field.Value != "" && field.Value != "0s" {
			values[name] = field.Value
		}
	}
	return values
}

// refuseOverrides fails if a setting that this update changes has no effect on a kubelet with these arguments. on has the new files.
func (u *update) refuseOverrides(on *node.Node, argv []string) {
	refuse := func(setting, file string) {
		u.blame(fmt.Sprintf("the kubelet does not get the new %s, because %s overrides it; remove the setting there", setting, file), "")
	}
	got, before, want := flagValues(argv), kubeadmFlags(u.before(kubeletFlags)), kubeadmFlags(on.Get(kubeletFlags))
	for _, key := range slices.Sorted(maps.Keys(want)) {
		// Two flags matter only when the Node registers.
		if flag, _, _ := strings.Cut(key, " "); want[key] != before[key] && want[key] != got[key] && flag != "provider-id" && flag != "register-with-taints" {
			refuse("--"+flag, readService(on).origin(on, "-"+flag))
		}
	}
	earlier, fields := configValues(u.before(kubeletConfig)), configValues(on.Get(kubeletConfig))
	// Only patches are meant for this machine. It may differ from the cluster's configuration, which is the last document.
	shared := configValues(u.Kubeadm[strings.LastIndex(u.Kubeadm, "\n---\n")+1:])
	for _, field := range slices.Sorted(maps.Keys(fields)) {
		if fields[field] == earlier[field] || sameValue(fields[field], shared[field]) {
			continue
		}
		if got["config"] != kubeletConfig && want["config"] == "" {
			refuse(field, readService(on).origin(on, "--config"))
		}
		for flag, value := range got {
			if strings.EqualFold(strings.ReplaceAll(flag, "-", ""), field) && !sameValue(value, fields[field]) && value != want[flag] {
				refuse(field, readService(on).origin(on, "-"+flag))
			}
		}
		for _, path := range on.Tree.Glob(cmp.Or(got["config-dir"], os.DevNull) + "/*.conf") {
			if value, set := configValues(on.Tree.Text(path))[field]; set && !sameValue(value, fields[field]) && u.isEdited(path) {
				refuse(field, path)
			}
		}
	}
}

func sameValue(a, b string) bool {
	first, errA := time.ParseDuration(a)
	second, errB := time.ParseDuration(b)
	return a == b || errA == nil && errB == nil && first == second
}
