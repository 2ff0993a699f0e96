// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

var accountName = regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9_.-]*\$?$`)

// accountBackups are left by useradd and userdel.
var accountBackups = []string{"/etc/passwd-", "/etc/shadow-", "/etc/group-", "/etc/gshadow-", "/etc/subuid-", "/etc/subgid-"}

// accounts returns the fields of the lines of /etc/passwd or /etc/group, by name.
func (h *Host) accounts(path string) map[string][]string {
	all := map[string][]string{}
	for line := range strings.Lines(h.tree.Text(path)) {
		if fields := strings.Split(strings.TrimSpace(line), ":"); len(fields) >= 4 {
			all[fields[0]] = fields
		}
	}
	return all
}

// recordUsers returns the names that existed before their first record.
func (h *Host) recordUsers(r *record, names []string) ([]string, error) {
	existing, local := []string{}, h.accounts("/etc/passwd")
	if len(names) > 0 && len(local) == 0 {
		return nil, fmt.Errorf("cannot read the accounts in /etc/passwd")
	}
	if len(r.Users) == 0 {
		r.Groups = slices.Sorted(maps.Keys(h.accounts("/etc/group")))
	}
	for _, name := range names {
		if !accountName.MatchString(name) {
			return nil, fmt.Errorf("%q is not the name of an account", name)
		}
		if _, known := r.Users[name]; !known {
			r.Users[name] = local[name] != nil || h.system.run(nil, "id", "-u", name) == nil // id also knows directories such as LDAP
		}
		if r.Users[name] {
			existing = append(existing, name)
			continue
		}
		// userdel --remove would also delete a home folder that existed before, and mounts in it.
		paths := append([]string{"/home/" + name, "/var/mail/" + name, "/var/spool/mail/" + name}, accountBackups...)
		if err := r.Files.Add(h.tree, undo.Written, slices.DeleteFunc(paths, h.isShared)...); err != nil {
			return nil, err
		}
	}
	return existing, nil
}

// removeUsers deletes the accounts that the bootstrap has created, and new groups that only they use.
func (h *Host) removeUsers(r *record) error {
	for _, name := range slices.Sorted(maps.Keys(r.Users)) {
		account := h.accounts("/etc/passwd")[name]
		if r.Users[name] || account == nil {
			continue
		}
		uid, gid := account[2], account[3]
		if err := h.killAll(func(p process) bool { return uid != "0" && p.status("Uid") == uid }); err != nil {
			return err
		}
		var groups []string
		for group, fields := range h.accounts("/etc/group") {
			if !slices.Contains(r.Groups, group) && (fields[3] == name || fields[3] == "" && fields[2] == gid) {
				groups = append(groups, group)
			}
		}
		if err := h.system.run(nil, "userdel", name); err != nil {
			return err
		}
		for _, group := range groups {
			_ = h.system.run(nil, "groupdel", group) // userdel may have deleted it, or it is another account's primary group
		}
	}
	return nil
}
