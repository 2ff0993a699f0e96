// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

// The supported sections.
const (
	sectionBoot  = "bootcmd"
	sectionFiles = "write_files"
	sectionUsers = "users"
	sectionRun   = "runcmd"
)

// sectionOrder is cloud-init's order of these sections.
var sectionOrder = []string{sectionBoot, sectionFiles, "disk_setup", "fs_setup", "mounts", sectionUsers, "ntp", sectionRun}

// unsupportedSections maps sections that cannot run in a container to the reason.
var unsupportedSections = map[string]string{
	"disk_setup":      "a container has no disks of its own; put data under /var, which is a volume",
	"fs_setup":        "a container has no disks of its own; put data under /var, which is a volume",
	"mounts":          "a container cannot mount the host's devices; use spec.extraMounts of the DockerMachine",
	"swap":            "a container uses the host's swap",
	"ntp":             "a container uses the host's clock",
	"timezone":        "a container keeps the time zone of its image",
	"packages":        "a node image has no package sources; build an image with the packages",
	"package_update":  "a node image has no package sources",
	"package_upgrade": "a node image has no package sources",
	"growpart":        "a container has no partitions",
	"resize_rootfs":   "a container has no partitions",
	"hostname":        "the container's name is the node's host name",
	"fqdn":            "the container's name is the node's host name",
	"power_state":     "the node's container is started and stopped from outside",
	"final_message":   "there is no console to write it to",
}

const (
	// maxContent limits the total size of all files in bytes. Compression and YAML aliases can expand small input.
	maxContent = 16 << 20
	// maxItems limits the items of one section.
	maxItems = 10_000
)

// Parse converts a cloud-config into steps in cloud-init's order: bootcmd, write_files, users, files with "defer",
// runcmd. Steps of its own precede bootcmd, which runs at each start of the node. Errors contain the section, item, cause and next step, but no content.
func Parse(data []byte, metadata Metadata) ([]Step, error) {
	text, err := renderJinja(string(data), metadata)
	if err != nil {
		return nil, err
	}
	if err := checkHeader(text); err != nil {
		return nil, err
	}
	var document yaml.Node
	if err := yaml.Unmarshal([]byte(text), &document); err != nil {
		return nil, fmt.Errorf("cloud-config is not valid YAML: %s", foreign.YAMLWithoutValues(err))
	}
	if len(document.Content) == 0 {
		return nil, nil
	}
	root := document.Content[0]
	if root.Kind != yaml.MappingNode {
		return nil, fmt.Errorf("cloud-config line %d: the document is not a mapping of sections", root.Line)
	}
	sections := map[string]*yaml.Node{}
	var names []string
	for i := 0; i+1 < len(root.Content); i += 2 {
		name := root.Content[i].Value
		if sections[name] != nil {
			return nil, fmt.Errorf("cloud-config line %d: duplicate section %s: merge the two sections", root.Content[i].Line, name)
		}
		sections[name] = root.Content[i+1]
		names = append(names, name)
	}
	// Unknown sections come first, so that they are reported before any step runs.
	slices.SortStableFunc(names, func(a, b string) int { return slices.Index(sectionOrder, a) - slices.Index(sectionOrder, b) })
	var steps, deferred []Step
	for _, name := range names {
		if name == sectionRun {
			steps = append(steps, deferred...)
			deferred = nil
		}
		done, later, err := parseSection(name, sections[name])
		if err != nil {
			return nil, err
		}
		steps = append(steps, done...)
		deferred = append(deferred, later...)
	}
	return addBootSteps(append(steps, deferred...), metadata.InstanceID), nil
}

// checkHeader returns an error if cloud-init would not recognize a cloud-config.
func checkHeader(text string) error {
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		switch {
		case line == "" || strings.HasPrefix(line, jinjaHeader):
			continue
		case strings.HasPrefix(line, "#cloud-config"):
			return nil
		case strings.HasPrefix(line, "{") && strings.Contains(line, "ignition"):
			return errors.New("bootstrap data is Ignition, which prepares a machine at its first boot only: set format: cloud-config in the KubeadmConfig")
		}
		return errors.New("bootstrap data is not a cloud-config: its first line is not #cloud-config")
	}
	return errors.New("bootstrap data is empty")
}

func parseSection(name string, node *yaml.Node) (now, later []Step, err error) {
	if node.Kind == yaml.ScalarNode && node.Tag == "!!null" {
		return nil, nil, nil
	}
	switch name {
	case sectionBoot, sectionRun:
		now, err = parseCommands(name, node)
		return now, nil, err
	case sectionFiles:
		return parseFiles(node)
	case sectionUsers:
		now, err = parseUsers(node)
		return now, nil, err
	}
	why := unsupportedSections[name]
	if why == "" {
		why = "slipway does not know this section"
	}
	return []Step{Skipped{What: name, Why: why}}, nil, nil
}

func listItems(name string, node *yaml.Node) ([]*yaml.Node, error) {
	if node.Kind == yaml.AliasNode {
		node = node.Alias
	}
	if node.Kind != yaml.SequenceNode {
		return nil, fmt.Errorf("cloud-config line %d: %s is not a list", node.Line, name)
	}
	if len(node.Content) > maxItems {
		return nil, fmt.Errorf("cloud-config line %d: %s has %d items, the maximum is %d", node.Line, name, len(node.Content), maxItems)
	}
	return node.Content, nil
}

// parseCommands parses bootcmd and runcmd. A string is a shell command, a list is a program with its arguments.
func parseCommands(name string, node *yaml.Node) ([]Step, error) {
	list, err := listItems(name, node)
	if err != nil {
		return nil, err
	}
	var steps []Step
	for i, item := range list {
		origin := fmt.Sprintf("%s[%d]", name, i)
		switch {
		case item.Kind == yaml.ScalarNode && item.Tag == "!!null":
			continue
		case item.Kind == yaml.ScalarNode:
			steps = append(steps, Command{Origin: origin, Shell: item.Value})
		case item.Kind == yaml.SequenceNode:
			argv, err := scalarValues(origin, item)
			if err != nil {
				return nil, err
			}
			if len(argv) == 0 {
				return nil, fmt.Errorf("cloud-config line %d: %s is an empty list: name a program", item.Line, origin)
			}
			steps = append(steps, Command{Origin: origin, Argv: argv})
		default:
			return nil, fmt.Errorf("cloud-config line %d: %s is neither a string nor a list of strings (a string with \": \" in it needs quotes)", item.Line, origin)
		}
	}
	return steps, nil
}

// scalarValues returns a list of scalars as written, so that 0640 stays 0640.
func scalarValues(name string, node *yaml.Node) ([]string, error) {
	var values []string
	for _, item := range node.Content {
		if item.Kind != yaml.ScalarNode {
			return nil, fmt.Errorf("cloud-config line %d: %s contains a value that is not a scalar", item.Line, name)
		}
		values = append(values, item.Value)
	}
	return values, nil
}

// unknownFields returns the keys of a mapping that are not in known.
func unknownFields(node *yaml.Node, known []string) []string {
	var unknown []string
	if node.Kind == yaml.MappingNode {
		for i := 0; i < len(node.Content); i += 2 {
			if !slices.Contains(known, node.Content[i].Value) {
				unknown = append(unknown, node.Content[i].Value)
			}
		}
	}
	return unknown
}
