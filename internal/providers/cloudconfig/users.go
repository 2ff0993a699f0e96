// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

// userItem is an item of users. Fields of varying type are nodes.
type userItem struct {
	Name           string    `yaml:"name"`
	Gecos          string    `yaml:"gecos"`
	Home           string    `yaml:"homedir"`
	Shell          string    `yaml:"shell"`
	PrimaryGroup   string    `yaml:"primary_group"`
	Groups         yaml.Node `yaml:"groups"`
	Password       string    `yaml:"passwd"`
	HashedPassword string    `yaml:"hashed_passwd"`
	LockPassword   *bool     `yaml:"lock_passwd"`
	ExpireDate     string    `yaml:"expiredate"`
	Inactive       yaml.Node `yaml:"inactive"`
	Sudo           yaml.Node `yaml:"sudo"`
	AuthorizedKeys []string  `yaml:"ssh_authorized_keys"`
}

var (
	userFields = []string{"name", "gecos", "homedir", "shell", "primary_group", "groups", "passwd", "hashed_passwd", "lock_passwd", "expiredate", "inactive", "sudo", "ssh_authorized_keys"}
	// accountName is slightly stricter than Debian's useradd, because the name becomes part of file names.
	accountName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_.-]*\$?$`)
	// publicKey matches the options, type, key and comment of a line of authorized_keys.
	publicKey = regexp.MustCompile(`(?s)^(?:((?:[^\s"]|"(?:[^"\\]|\\.)*")+)\s+)?(dsa|rsa|ecdsa|ed25519|(?:sk-)?(?:ssh|ecdsa)-[a-z0-9-]+(?:@openssh\.com)?)\s+(\S+)(?:\s+(.*))?$`)
)

func parseUsers(node *yaml.Node) ([]Step, error) {
	list, err := listItems(sectionUsers, node)
	if err != nil {
		return nil, err
	}
	var steps []Step
	for i, item := range list {
		origin := fmt.Sprintf("%s[%d]", sectionUsers, i)
		if item.Kind == yaml.ScalarNode {
			if item.Value == "default" {
				steps = append(steps, Skipped{What: origin, Why: "a node image has no default user"})
				continue
			}
			return nil, fmt.Errorf("cloud-config line %d: %s is not a mapping: give at least a name", item.Line, origin)
		}
		for _, field := range unknownFields(item, userFields) {
			steps = append(steps, Skipped{What: origin + "." + field, Why: "slipway does not know this field of a user"})
		}
		var user userItem
		if err := item.Decode(&user); err != nil {
			return nil, fmt.Errorf("cloud-config line %d: %s: %s", item.Line, origin, foreign.YAMLWithoutValues(err))
		}
		step, err := user.step()
		if err != nil {
			return nil, fmt.Errorf("cloud-config line %d: %s: %w", item.Line, origin, err)
		}
		if user.Inactive.Tag == "!!bool" && strings.EqualFold(user.Inactive.Value, "true") && step.ExpireDate == "" {
			steps = append(steps, Skipped{What: origin + ".inactive", Why: "it has no effect in cloud-init unless it is a number of days in quotes; set expiredate"})
		}
		for i, key := range user.AuthorizedKeys {
			if parts := publicKey.FindStringSubmatch(strings.TrimSpace(key)); parts != nil {
				parts = slices.DeleteFunc(parts[1:], func(part string) bool { return part == "" })
				step.AuthorizedKeys = append(step.AuthorizedKeys, strings.Join(parts, " "))
				continue
			}
			steps = append(steps, Skipped{What: fmt.Sprintf("%s.ssh_authorized_keys[%d]", origin, i), Why: "it is not a public key of OpenSSH"})
		}
		steps = append(steps, step)
	}
	return steps, nil
}

// step returns the step without keys.
func (u userItem) step() (CreateUser, error) {
	step := CreateUser{
		Name: u.Name, Gecos: u.Gecos, Home: u.Home, Shell: u.Shell, PrimaryGroup: u.PrimaryGroup, ExpireDate: u.ExpireDate,
		InitialPasswordHash: u.Password, PasswordHash: u.HashedPassword, LockPassword: u.LockPassword == nil || *u.LockPassword,
	}
	if u.Inactive.Tag == "!!str" {
		step.InactiveDays = u.Inactive.Value
	}
	var err error
	if step.Groups, err = stringOrList("groups", u.Groups, ","); err != nil {
		return CreateUser{}, err
	}
	if step.Sudo, err = stringOrList("sudo", u.Sudo, ""); err != nil {
		return CreateUser{}, err
	}
	for _, name := range append([]string{u.Name, u.PrimaryGroup}, step.Groups...) {
		if name != "" && !accountName.MatchString(name) {
			return CreateUser{}, fmt.Errorf("%q is not a valid name of a user or group", name)
		}
	}
	if step.Name == "" {
		return CreateUser{}, fmt.Errorf("it has no name")
	}
	for _, text := range append([]string{u.Gecos, u.Home, u.Shell, u.ExpireDate, step.InactiveDays, u.Password, u.HashedPassword}, step.Sudo...) {
		if strings.ContainsAny(text, "\n\x00") {
			return CreateUser{}, fmt.Errorf("a value of user %s has more than one line", u.Name)
		}
	}
	return step, nil
}

// stringOrList parses a field that is a string (split at separator, if set), a list, or false for none.
func stringOrList(name string, node yaml.Node, separator string) ([]string, error) {
	switch {
	case node.Kind == 0 || node.Tag == "!!null" || node.Tag == "!!bool":
		return nil, nil
	case node.Kind == yaml.SequenceNode:
		return scalarValues(name, &node)
	case node.Kind == yaml.ScalarNode && separator == "":
		if node.Value == "" {
			return nil, nil
		}
		return []string{node.Value}, nil
	case node.Kind == yaml.ScalarNode:
		var values []string
		for value := range strings.SplitSeq(node.Value, separator) {
			value = strings.TrimSpace(value)
			if value != "" {
				values = append(values, value)
			}
		}
		return values, nil
	}
	return nil, fmt.Errorf("%s is neither a string nor a list", name)
}
