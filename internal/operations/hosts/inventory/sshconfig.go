// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/platform"
)

// destination is [USER@]ADDRESS[:PORT]. Missing parts are zero.
type destination struct {
	user, address string
	port          int32
}

// The forms of a Host's spec. They also keep options and shell text out of the arguments of ssh.
var (
	userForm = regexp.MustCompile(`^[A-Za-z0-9_][-A-Za-z0-9_.@$]{0,255}$`)
	nameForm = regexp.MustCompile(`^[A-Za-z0-9]([-A-Za-z0-9_.]{0,251}[A-Za-z0-9.])?$`)
)

func validAddress(text string) bool {
	address, err := netip.ParseAddr(text)
	return err == nil && address.Zone() == "" || nameForm.MatchString(text)
}

func parseDestination(text string) (destination, error) {
	d := destination{address: strings.TrimPrefix(text, "ssh://")}
	if at := strings.LastIndex(d.address, "@"); at >= 0 {
		d.user, d.address = d.address[:at], d.address[at+1:]
		if !userForm.MatchString(d.user) {
			// USER:PASSWORD is a likely mistake.
			return d, fmt.Errorf("the user before @%s is not the name of an account; write [USER@]ADDRESS[:PORT], without a password", d.address)
		}
	}
	if address, port, err := net.SplitHostPort(d.address); err == nil {
		number, err := strconv.ParseUint(port, 10, 16)
		if err != nil || number == 0 {
			return d, fmt.Errorf("%q has no port from 1 to 65535", text)
		}
		d.address, d.port = address, int32(number)
	} else if inner, ok := strings.CutPrefix(d.address, "["); ok {
		d.address = strings.TrimSuffix(inner, "]")
	}
	if !validAddress(d.address) {
		return d, fmt.Errorf("%q has no IP address or DNS name; write [USER@]ADDRESS[:PORT]", text)
	}
	return d, nil
}

// sshSettings are the user's settings for a destination.
type sshSettings struct {
	destination
	// defaultUser is true if user is only the local account's name.
	defaultUser                                 bool
	identityFiles, certificateFiles, knownHosts []string
	jump, keyAlias                              string
}

// sshConfig reads the user's configuration by "ssh -G", so that patterns, Match and Include mean the same as for ssh.
type sshConfig struct {
	// program is empty if ssh is not installed.
	program string
	// home is $HOME. ssh itself uses accountHome, which can differ.
	home, accountHome, account string
}

func newSSHConfig() sshConfig {
	var c sshConfig
	c.program, _ = exec.LookPath("ssh")
	if account, err := user.Current(); err == nil {
		c.account, c.accountHome = localAccount(account.Username), account.HomeDir
	}
	c.home = cmp.Or(os.Getenv("HOME"), c.accountHome)
	return c
}

// file returns the path of the user's configuration; empty if there is none.
func (c sshConfig) file() string {
	path := filepath.Join(c.home, ".ssh", "config")
	if _, err := os.Stat(path); err != nil {
		return ""
	}
	return path
}

func (c sshConfig) resolve(ctx context.Context, d destination) (sshSettings, error) {
	if c.program == "" {
		return sshSettings{
			destination: destination{cmp.Or(d.user, c.account, "root"), strings.ToLower(d.address), cmp.Or(d.port, 22)}, defaultUser: d.user == "",
			knownHosts: []string{filepath.Join(c.home, ".ssh", "known_hosts"), "/etc/ssh/ssh_known_hosts"},
		}, nil
	}
	// With this IdentityFile, ssh omits its defaults: a personal key is stored only if the user names it.
	arguments := []string{"-G", "-T", "-o", "IdentityFile=none"}
	if c.home != c.accountHome {
		arguments = append(arguments, "-F", cmp.Or(c.file(), os.DevNull))
	}
	if d.user != "" {
		arguments = append(arguments, "-l", d.user)
	}
	if d.port != 0 {
		arguments = append(arguments, "-p", strconv.Itoa(int(d.port)))
	}
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	var complaint bytes.Buffer
	command := exec.CommandContext(ctx, c.program, append(arguments, "--", d.address)...)
	command.Stderr, command.WaitDelay = &complaint, time.Second
	output, err := command.Output()
	if err != nil {
		return sshSettings{}, fmt.Errorf("ssh cannot read its configuration: %.500s; correct it", cmp.Or(phrase.OneLine(complaint.String()), err.Error()))
	}
	return c.parse(d, string(output))
}

// parse reads the output of "ssh -G".
func (c sshConfig) parse(d destination, output string) (sshSettings, error) {
	values := map[string]string{}
	lists := map[string][]string{}
	for line := range strings.Lines(output) {
		key, value, _ := strings.Cut(strings.TrimRight(line, "\r\n"), " ")
		if value == "none" && key != "user" && key != "hostname" {
			continue
		}
		values[key], lists[key] = value, append(lists[key], value)
	}
	port, _ := strconv.ParseUint(values["port"], 10, 16)
	s := sshSettings{destination: destination{values["user"], values["hostname"], int32(port)}, jump: values["proxyjump"], keyAlias: values["hostkeyalias"]}
	if d.user == "" && localAccount(s.user) == c.account {
		s.user = c.account
	}
	s.defaultUser = d.user == "" && s.user == c.account
	switch {
	case values["proxycommand"] != "":
		return s, errors.New("the SSH configuration has a ProxyCommand for it, which the controllers cannot run; replace that with ProxyJump, or pass its IP address")
	case !validAddress(s.address) || !userForm.MatchString(s.user) || s.port == 0:
		return s, fmt.Errorf("the SSH configuration has the user %q and the address %q for it, which a Host cannot have; correct them", s.user, s.address)
	}
	s.identityFiles, s.certificateFiles = c.expand(lists["identityfile"], d, s), c.expand(lists["certificatefile"], d, s)
	// ssh joins the paths with spaces, which a path can contain too.
	for _, key := range []string{"userknownhostsfile", "globalknownhostsfile"} {
		for path := range strings.SplitSeq(nextPath.ReplaceAllString(values[key], "\n$1"), "\n") {
			if path != "" {
				s.knownHosts = append(s.knownHosts, c.inHome(path))
			}
		}
	}
	return s, nil
}

// localAccount removes the domain from the name of an account of Windows, and writes it in lower case as ssh does there.
func localAccount(name string) string {
	if platform.System != "windows" {
		return name
	}
	return strings.ToLower(name[strings.LastIndexByte(name, '\\')+1:])
}

// programData is the placeholder of Windows' own ssh for the folder with the system's settings.
const programData = "__PROGRAMDATA__"

var (
	nextPath = regexp.MustCompile(` (/|~[/\\]|[A-Za-z]:[/\\]|\\\\|` + programData + `)`)
	// gitDrive is a drive in the paths of the ssh of Git for Windows.
	gitDrive = regexp.MustCompile(`^/([a-z])/`)
)

var variableForm = regexp.MustCompile(`\$\{\w+\}`)

// expand replaces the tokens and variables that "ssh -G" leaves in the paths of keys.
func (c sshConfig) expand(paths []string, d destination, s sshSettings) (expanded []string) {
	local, _ := os.Hostname()
	short, _, _ := strings.Cut(local, ".")
	tokens := strings.NewReplacer("%%", "%", "%d", c.home, "%h", s.address, "%n", d.address, "%p", strconv.Itoa(int(s.port)), "%r", s.user, "%u", c.account,
		"%i", strconv.Itoa(os.Getuid()), "%k", cmp.Or(s.keyAlias, d.address), "%l", local, "%L", short)
	for _, path := range paths {
		expanded = append(expanded, c.inHome(variableForm.ReplaceAllStringFunc(tokens.Replace(path), os.ExpandEnv)))
	}
	return expanded
}

// inHome makes the paths in the user's home follow $HOME.
func (c sshConfig) inHome(path string) string {
	if platform.System == "windows" {
		path = strings.ReplaceAll(strings.Replace(path, programData, os.Getenv("ProgramData"), 1), `\`, "/")
		path = gitDrive.ReplaceAllString(path, "$1:/")
	}
	if rest, ok := strings.CutPrefix(path, "~/"); ok {
		return filepath.Join(c.home, rest)
	}
	if rest, ok := strings.CutPrefix(path, filepath.Join(c.accountHome, ".ssh")+"/"); ok {
		return filepath.Join(c.home, ".ssh", rest)
	}
	return path
}
