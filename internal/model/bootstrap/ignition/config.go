// SPDX-License-Identifier: Apache-2.0

package ignition

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	v2 "github.com/flatcar/ignition/config/v2_3/types"
)

// The versions of the specification, as a KubeadmConfig names them.
const (
	Version2 = "2.3"
	Version3 = "3.3"
)

// Config is the part of specification 3.3 that 2.3 can express. It uses the types of 2.3 where their JSON is the same.
type Config struct {
	Ignition struct {
		Version string `json:"version"`
		Config  struct {
			Merge   []v2.ConfigReference `json:"merge,omitempty"`
			Replace *v2.ConfigReference  `json:"replace,omitempty"`
		} `json:"config,omitzero"`
		Security v2.Security `json:"security,omitzero"`
		Timeouts v2.Timeouts `json:"timeouts,omitzero"`
	} `json:"ignition"`
	Passwd  v2.Passwd  `json:"passwd,omitzero"`
	Storage Storage    `json:"storage,omitzero"`
	Systemd v2.Systemd `json:"systemd,omitzero"`
}

// Storage has each path and each device once.
type Storage struct {
	Disks       []v2.Disk  `json:"disks,omitempty"`
	Raid        []v2.Raid  `json:"raid,omitempty"`
	Filesystems []v2.Mount `json:"filesystems,omitempty"`
	Directories []Node     `json:"directories,omitempty"`
	Files       []Node     `json:"files,omitempty"`
	Links       []Node     `json:"links,omitempty"`
}

// Node is a directory, a file or a link.
type Node struct {
	Path      string            `json:"path"`
	Overwrite bool              `json:"overwrite,omitempty"`
	User      v2.NodeUser       `json:"user,omitzero"`
	Group     v2.NodeGroup      `json:"group,omitzero"`
	Mode      *int              `json:"mode,omitempty"`
	Contents  v2.FileContents   `json:"contents,omitzero"`
	Append    []v2.FileContents `json:"append,omitempty"`
	Target    string            `json:"target,omitempty"`
	Hard      bool              `json:"hard,omitempty"`
}

// Parts returns the pieces of a file's content, in order.
func (n Node) Parts() []v2.FileContents {
	if n.Contents.Source == "" {
		return n.Append
	}
	return append([]v2.FileContents{n.Contents}, n.Append...)
}

// Encode returns user data. It fails for parts that the version cannot express.
func Encode(config v2.Config, version string) ([]byte, error) {
	if version != Version3 {
		config.Ignition.Version = Version2 + ".0"
		return json.Marshal(config)
	}
	converted, lost := convert(config)
	lost = append(lost, converted.conflicts()...)
	if len(lost) > 0 {
		return nil, fmt.Errorf("%s cannot be written in version %s; change that, or use version %s", lost[0], Version3, Version2)
	}
	return json.Marshal(converted)
}

// Matches reports whether user data is JSON, which no format of cloud-init is.
func Matches(data []byte) bool { return bytes.HasPrefix(bytes.TrimSpace(data), []byte("{")) }

// Decode reads user data of the versions 2 and 3. lost names the parts that Config lacks.
func Decode(data []byte) (config Config, lost []string, err error) {
	var outline struct {
		Ignition        struct{ Version string }
		KernelArguments map[string]any
		Storage         struct{ Luks []any }
	}
	var old v2.Config
	err = json.Unmarshal(data, &outline)
	switch major, _, _ := strings.Cut(outline.Ignition.Version, "."); {
	case err == nil && major == "2" && json.Unmarshal(data, &old) == nil:
		config, lost = convert(old)
	case err == nil && major == "3" && json.Unmarshal(data, &config) == nil:
		if len(outline.KernelArguments)+len(outline.Storage.Luks) > 0 {
			lost = []string{"kernelArguments and storage.luks"}
		}
	default:
		return Config{}, nil, errors.New("bootstrap data is not valid Ignition of version 2 or 3")
	}
	return config, lost, nil
}
