// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"fmt"
	"strings"
)

// Step is one action in the node: WriteFile, Command, CreateUser, Setup, KubeletArgument, KubeletRestart, KeepNodeName or Skipped.
type Step interface {
	// Title describes the step in a few words, without secrets.
	Title() string
	step()
}

// WriteFile is an item of write_files.
type WriteFile struct {
	Path    string // absolute
	Owner   string // "user" or "user:group"; default root
	Mode    uint32
	Content []byte // decoded
	Append  bool
	// KubeadmScript and KubeadmConfig mark these files of Ignition data. In a cloud-config their paths have no meaning.
	KubeadmScript, KubeadmConfig bool
}

// Command is an item of bootcmd or runcmd with either Shell or Argv.
type Command struct {
	Origin string   // section and index, such as "runcmd[2]"
	Shell  string   // a shell command
	Argv   []string // a program and its arguments
}

// CreateUser is an item of users. For existing users, only PasswordHash, LockPassword, Sudo and AuthorizedKeys are set.
type CreateUser struct {
	Name, Gecos, Home, Shell, PrimaryGroup string
	Groups                                 []string
	ExpireDate                             string // disables the account from this date on
	InactiveDays                           string // from the password's expiration until the account is disabled
	// Passwords are secret, and in the format of crypt(3). The initial one is for new users only.
	InitialPasswordHash, PasswordHash string
	LockPassword                      bool
	Sudo                              []string
	AuthorizedKeys                    []string
}

// Setup is Slipway's own shell code, such as that for a part of Ignition data. It ends at the first failure.
type Setup struct {
	What, Script string
	Starts       bool // it may start the kubelet
}

// KubeletArgument appends an argument to KUBELET_EXTRA_ARGS in /etc/default/kubelet unless it is there.
type KubeletArgument struct {
	Name, Value string // such as "provider-id" and "docker:////x"; without blanks and quotes
}

// Skipped is an unsupported part of the user data.
type Skipped struct {
	What string // such as "disk_setup"
	Why  string
}

// Title implements Step.
func (s WriteFile) Title() string {
	verb := "write"
	if s.Append {
		verb = "append to"
	}
	return verb + " " + s.Path
}

// Title implements Step.
func (s Command) Title() string {
	line := s.Shell
	if line == "" {
		line = strings.Join(s.Argv, " ")
	}
	line, _, more := strings.Cut(strings.TrimSpace(Redact(line)), "\n")
	const longest = 100
	if runes := []rune(line); len(runes) > longest {
		line, more = string(runes[:longest]), true
	}
	if more {
		line += " ..."
	}
	return s.Origin + ": " + line
}

// Title implements Step.
func (s CreateUser) Title() string { return "create user " + s.Name }

// Title implements Step.
func (s Setup) Title() string { return s.What }

// Title implements Step.
func (s KubeletArgument) Title() string {
	return fmt.Sprintf("add kubelet argument --%s=%s", s.Name, s.Value)
}

// Title implements Step.
func (s Skipped) Title() string { return fmt.Sprintf("skipped %s: %s", s.What, s.Why) }

func (WriteFile) step()       {}
func (Command) step()         {}
func (CreateUser) step()      {}
func (KubeletArgument) step() {}
func (Setup) step()           {}
func (Skipped) step()         {}

// WithProviderID returns a copy of the steps in which the kubelet registers its Node with this provider ID.
func WithProviderID(steps []Step, providerID string) []Step {
	return WithKubeletArgument(steps, KubeletArgument{Name: "provider-id", Value: providerID})
}

// WithKubeletArgument returns a copy of the steps with one more. It follows the files, which may replace /etc/default/kubelet, and
// precedes the first runcmd, which may start the kubelet.
func WithKubeletArgument(steps []Step, argument KubeletArgument) []Step {
	return insertBeforeRun(steps, argument)
}

func insertBeforeRun(steps []Step, added Step) []Step {
	at := len(steps)
	for i, step := range steps {
		setup, _ := step.(Setup)
		if command, _ := step.(Command); setup.Starts || strings.HasPrefix(command.Origin, sectionRun) {
			at = i
			break
		}
	}
	result := make([]Step, 0, len(steps)+1)
	result = append(result, steps[:at]...)
	result = append(result, added)
	return append(result, steps[at:]...)
}
