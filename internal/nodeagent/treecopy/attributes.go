// SPDX-License-Identifier: Apache-2.0

package treecopy

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// readDetails adds the parts of an entry that its status lacks.
func (p place) readDetails(e *entry) (err error) {
	if e.is(unix.S_IFLNK) {
		if e.Target, err = os.Readlink(p.path()); errors.Is(err, unix.EINVAL) {
			return errVanished
		}
	}
	if err == nil && e.SameAs == "" {
		e.Attributes, err = p.attributes()
	}
	for name := range e.Attributes {
		// Only files and folders have these, so one of them has taken the name since the status was read.
		if strings.HasPrefix(name, "user.") && !e.is(unix.S_IFREG) && !e.is(unix.S_IFDIR) {
			return errVanished
		}
	}
	return err
}

// attributes include ACLs and capabilities. The label of SELinux belongs to the machine, whose runtime sets it for each Pod. XFS shows
// each ACL under a second name.
func (p place) attributes() (map[string]string, error) {
	size, err := unix.Llistxattr(p.path(), nil)
	if size == 0 || errors.Is(err, unix.ENOTSUP) {
		return nil, nil
	}
	buffer, all := make([]byte, 1<<16), map[string]string{}
	if size, err = unix.Llistxattr(p.path(), buffer); err != nil {
		return nil, err
	}
	for name := range strings.SplitSeq(string(buffer[:size]), "\x00") {
		if name == "" || name == "security.selinux" || strings.HasPrefix(name, "trusted.SGI_ACL_") {
			continue
		}
		if size, err := unix.Lgetxattr(p.path(), name, buffer); err == nil {
			all[name] = string(buffer[:size])
		} else if !errors.Is(err, unix.ENODATA) {
			return nil, err
		}
	}
	return all, nil
}

// readFileDetails is readDetails for a regular file that is open. Most have no attributes, and a path through /proc is slow.
func (p place) readFileDetails(file int, e *entry) error {
	if hasNoAttributes(file) {
		return nil
	}
	return p.readDetails(e)
}

func hasNoAttributes(file int) bool {
	size, err := unix.Flistxattr(file, nil)
	return size == 0 && err == nil
}

// writeFileDetails is writeDetails for a regular file that is open.
func (p place) writeFileDetails(file int, e *entry) error {
	if len(e.Attributes) > 0 || !hasNoAttributes(file) {
		return p.writeDetails(e)
	}
	if err := unix.Fchown(file, int(e.UID), int(e.GID)); err != nil {
		return fmt.Errorf("set its owner: %w", err)
	}
	return cmp.Or(unix.Fchmod(file, e.Mode&0o7777), p.writeTime(e))
}

func (p place) writeTime(e *entry) error {
	return unix.UtimesNanoAt(p.dir, p.name, []unix.Timespec{{Nsec: unix.UTIME_OMIT}, e.Modified}, unix.AT_SYMLINK_NOFOLLOW)
}

// writeDetails sets the owner first, because that clears capabilities and the setuid bit.
func (p place) writeDetails(e *entry) error {
	if err := unix.Fchownat(p.dir, p.name, int(e.UID), int(e.GID), unix.AT_SYMLINK_NOFOLLOW); err != nil {
		return fmt.Errorf("set its owner: %w", err)
	}
	present, err := p.attributes()
	for name := range present {
		if _, wanted := e.Attributes[name]; !wanted {
			err = cmp.Or(err, unix.Lremovexattr(p.path(), name))
		}
	}
	for name, value := range e.Attributes {
		err = cmp.Or(err, unix.Lsetxattr(p.path(), name, []byte(value), 0))
	}
	if err != nil {
		return fmt.Errorf("set its extended attributes: %w", err)
	}
	if !e.is(unix.S_IFLNK) {
		err = unix.Fchmodat(p.dir, p.name, e.Mode&0o7777, 0)
	}
	return cmp.Or(err, p.writeTime(e))
}
