// SPDX-License-Identifier: Apache-2.0

package protocol

const (
	// HostAgent has installed the host.
	HostAgent = "/opt/slipway-host/" + Name
	// InstalledFolder is the record of the files and settings that Slipway has written on a host (docs/adr/0123-installed-files.md). Each
	// has a file *.entry with one line: its kind, its value and its path.
	InstalledFolder = "/var/lib/slipway/host/installed"
	// InstalledSettled exists from the end of the bootstrap on. Without it, nothing is checked.
	InstalledSettled = InstalledFolder + "/settled"
	// ReplacedFolder has the changed files that a repair has replaced, at their paths.
	ReplacedFolder = InstalledFolder + "/replaced"
	// SpareFolder has the files of a bundle for a repair. SpareComplete exists when they are on the disk.
	SpareFolder   = InstalledFolder + "/spare"
	SpareComplete = SpareFolder + "/complete"
	// UpdateDirty exists while an update in place has changed the node, and may still undo that.
	UpdateDirty = "/var/lib/slipway/host/update/old/dirty"
)

// Damage has the paths that differ from the record, sorted.
type Damage struct {
	// Broken are programs and links. Edited are configuration files and sysctls, which an administrator may have changed on purpose.
	Missing, Broken, Edited []string
}

// InstalledScript prints "recorded=" on a host with a record, and a line for each path of Damage. It needs no agent, which may be the
// missing file, and hashes no program. A writer removes an entry before it changes the file, so the second look at the record rules out
// a change in progress. Tests set $root.
const InstalledScript = `entries() { [ -e "$root` + UpdateDirty + `" ] || cat "$root` + InstalledFolder + `"/*.entry; }
if [ -e "$root` + InstalledSettled + `" ]; then
  echo recorded=
  record=$(entries)
  programs=$(cd "$root/" && stat -c '<%a.%s.%Y /%n>' $(echo "$record" | sed -n 's|^program [^ ]* /||p'))
  echo "$record" | while read -r kind value path; do
    file=$root$path key=broken
    case $kind in
      text) key=edited; [ -f "$file" ] && [ "$(sha256sum < "$file")" = "$value  -" ] ;;
      adopted | module) [ -e "$file" ] ;;
      program) case $programs in *"<$value $path>"*) ;; *) false ;; esac ;;
      link) [ "$(readlink "$file")" = "$value" ] || [ "$file" -ef "${file%/*}/$value" ] ;;
      shared) { [ -x "$file" ] && [ -s "$file" ]; } || [ "$(readlink "$file")" = "$value" ] ;;
      sysctl) key=edited; [ ! -e "$file" ] || [ "$(cat "$file")" -ge "$value" ] ||
        if [ "${path##*/}" = ip_forward ]; then [ "$(cat "${file%/*}/conf/lo/forwarding")" = 1 ]; else
          grep -Eqs "^[^#;]*${path##*/}[[:blank:]]*=[[:blank:]]*$(cat "$file")[[:blank:]]*\$" \
            "$root/etc/sysctl.conf" "$root"/etc/sysctl.d/*.conf "$root"/usr/lib/sysctl.d/*.conf
        fi ;;
    esac && continue
    [ -e "$file" ] || [ -L "$file" ] || key=lost
    case $(entries) in *"$kind $value $path"*) echo "installed-$key=$path" ;; esac
  done
fi
`

// NoteScript defines the function "installed" for the scripts that write files on a node. Its arguments are "forget" or "note", and paths.
const NoteScript = `installed() {
  [ ! -e ` + InstalledFolder + `/complete ] || ` + HostAgent + ` installed "$@" 2>/dev/null || ` + Program + ` installed "$@"
}
`
