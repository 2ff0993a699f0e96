// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"fmt"
	"strings"

	"github.com/slipway-project/slipway/internal/system/shell"
)

// SudoersFile is cloud-init's file for the rules of all users.
const SudoersFile = "/etc/sudoers.d/90-cloud-init-users"

// createUserScript follows cloud-init: most fields apply to new users only, and groups are created in its order, so that
// users and groups have the same numbers.
func createUserScript(s CreateUser) string {
	var out strings.Builder
	name := shell.Literal(s.Name)
	fmt.Fprintf(&out, "if id -u %s >/dev/null 2>&1; then\necho %s\nelse\n", name,
		shell.Literal("slipway: user "+s.Name+" exists; its groups, home, shell and expiration are not changed"))
	groups := s.Groups
	if s.PrimaryGroup != "" {
		groups = append(groups[:len(groups):len(groups)], s.PrimaryGroup)
	}
	for _, group := range groups {
		fmt.Fprintf(&out, "getent group %[1]s >/dev/null || groupadd %[1]s\n", shell.Literal(group))
	}
	options := []string{"-m"}
	for _, option := range []struct{ flag, value string }{
		{"-c", s.Gecos}, {"-d", s.Home}, {"-s", s.Shell}, {"-g", s.PrimaryGroup}, {"-G", strings.Join(s.Groups, ",")},
		{"-e", s.ExpireDate}, {"-f", s.InactiveDays},
	} {
		if option.value != "" {
			options = append(options, option.flag, shell.Literal(option.value))
		}
	}
	fmt.Fprintf(&out, "useradd %s %s\n%sfi\n", strings.Join(options, " "), name, passwordScript(s.Name, s.InitialPasswordHash))
	return out.String() + loginScript(s)
}

// loginScript sets the password, rights and keys of a user that exists.
func loginScript(s CreateUser) string {
	var out strings.Builder
	name := shell.Literal(s.Name)
	out.WriteString(passwordScript(s.Name, s.PasswordHash))
	if s.LockPassword {
		fmt.Fprintf(&out, "passwd -l %s >/dev/null\n", name)
	}
	if len(s.Sudo) > 0 {
		out.WriteString(sudoScript(s))
	}
	if len(s.AuthorizedKeys) > 0 {
		fmt.Fprintf(&out, "home=\"$(getent passwd %s | cut -d: -f6)\"\nmkdir -p -m 0700 \"$home/.ssh\"\n", name)
		for _, key := range s.AuthorizedKeys {
			fmt.Fprintf(&out, "grep -qxF -- %[1]s \"$home/.ssh/authorized_keys\" 2>/dev/null || printf '%%s\\n' %[1]s >> \"$home/.ssh/authorized_keys\"\n", shell.Literal(key))
		}
		fmt.Fprintf(&out, "chmod 0600 \"$home/.ssh/authorized_keys\"\nchown -R %s: \"$home/.ssh\"\n", name)
	}
	return out.String()
}

// passwordScript uses standard input, because every process of the node can read arguments.
func passwordScript(name, hash string) string {
	if hash == "" {
		return ""
	}
	return fmt.Sprintf("chpasswd -e <<'PASSWORD'\n%s:%s\nPASSWORD\n", name, hash)
}

func sudoScript(s CreateUser) string {
	var out strings.Builder
	fmt.Fprintf(&out, `mkdir -p /etc/sudoers.d
chmod 0750 /etc/sudoers.d
if ! grep -Eqs '^[#@]includedir[[:space:]]+/etc/sudoers\.d/?[[:space:]]*$' /etc/sudoers; then
(umask 0337; echo '#includedir /etc/sudoers.d' >> /etc/sudoers)
fi
(umask 0337; printf '%%s\n' '' %s >> %s)
`, shell.Literal("# User rules for "+s.Name), SudoersFile)
	for _, rule := range s.Sudo {
		fmt.Fprintf(&out, "printf '%%s\\n' %s >> %s\n", shell.Literal(s.Name+" "+rule), SudoersFile)
	}
	return out.String()
}
