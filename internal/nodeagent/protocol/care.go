// SPDX-License-Identifier: Apache-2.0

package protocol

import "errors"

const (
	// PatchFolder has a folder for each patch command.
	PatchFolder = "/var/lib/slipway/host/patch"
	// PatchUnit and RebootUnit are transient.
	PatchUnit  = "slipway-patch.service"
	RebootUnit = "slipway-reboot.service"
)

// Care is the answer to "care report".
type Care struct {
	BootID         string
	RebootRequired bool
	// Starting names the first service of the node that does not answer; empty if all do.
	Starting string
	// Busy names a package manager or another program that a reboot must wait for; empty for none.
	Busy string
	// Patch is empty, Running, Succeeded or Failed. Problem explains the last, without any output of the command.
	Patch, Problem string
}

// BootScript prints "boot=ID". A container shares the kernel's ID, so the start of its first process is a part of it. It is a script
// because the controllers also run it on hosts without an agent. Tests set $root.
const BootScript = `started=$(sed 's/.*) //' "$root/proc/1/stat" 2>/dev/null | cut -d ' ' -f 20)
[ -z "$started" ] || sed "s/.*/boot=&.$started/" "$root/proc/sys/kernel/random/boot_id"
`

// RebootRequiredScript is BootScript, and prints "reboot-required=" if the host asks for one. Red Hat's needs-restarting compares the same
// times, but is often missing, takes seconds and writes logs.
const RebootRequiredScript = BootScript + `if [ -e "$root/run/reboot-required" ]; then
  echo reboot-required=
elif command -v rpm >/dev/null; then
  booted=$(($(sed -n 's/^btime //p' "$root/proc/stat") + ${started:-0} / 100))
  for installed in $(timeout 5 rpm --query --queryformat '%{INSTALLTIME}\n' kernel kernel-core kernel-rt kernel-uek glibc linux-firmware systemd \
    dbus dbus-broker dbus-daemon microcode_ctl | grep -x '[0-9]*'); do
    [ "$installed" -le "$booted" ] || [ "$installed" -gt "$(date +%s)" ] || echo reboot-required=
  done
fi
`

// ErrBusy refuses a reboot while there is a Care.Busy. The agent then ends with ExitBusy.
var ErrBusy = errors.New("the reboot has to wait")

// ExitBusy is the exit code for ErrBusy.
const ExitBusy = 75
