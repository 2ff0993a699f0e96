// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
)

// exitNotOurs is the exit code of a script that finds another claim, or none.
const exitNotOurs = 70

// prologue precedes each script. Tests set SLIPWAY_ROOT; sudo and sshd pass no such variable on. sync always has an option, because
// that of uutils otherwise flushes all file systems: -d, or -f after a change of mode.
//
//   - releasing looks for a second link to the claim file, so the link of an earlier claim does not count.
//   - store writes with cat, because the printf of some shells hides that the disk is full.
//   - ours ends the script unless the claim file has an id, and its release has not begun.
//   - hold is ours with a shared lock, for which a release waits. So a delayed command starts nothing on a host that is being cleaned.
//   - job runs a job of the agent, or waits for the one that an earlier connection has started, and fails without its marker.
const prologue = `root=${SLIPWAY_ROOT:-}
dir=$root/var/lib/slipway/host agent=$root/opt/slipway-host/slipway-host unit=slipway-host-job.service
umask 077
fail() { echo "$1" >&2; exit "${2:-1}"; }
claimed() { [ -n "$1" ] && [ "$(head -n 1 "$dir/claim" 2>/dev/null)" = "$1" ]; }
releasing() { [ "$dir/releasing" -ef "$dir/claim" ]; }
store() { printf '%s\n' "$2" | cat > "$1" && sync -d "$1"; }
ours() { claimed "$1" && ! releasing || fail "the host is not assigned to this machine" 70; }
hold() { ours "$1"; exec 8<"$dir/claim"; flock -s -w 30 8 || fail "$dir/claim stays locked"; ours "$1"; }
busy() { case $(systemctl is-active $unit 2>/dev/null) in active | activating | deactivating) return 0 ;; esac; return 1; }
job() {
  marker=$dir/done/$1; shift
  while busy; do sleep 0.5; done
  [ ! -e "$marker" ] || return 0
  rm -f "$dir/error"
  output=$(systemd-run --quiet --collect --unit=$unit --service-type=oneshot --property=TimeoutStartSec=8min "$agent" "$@" 2>&1 8<&-)
  [ -e "$marker" ] || fail "$(cat "$dir/error" 2>/dev/null || echo "the agent did not finish; see journalctl -u $unit on the host. $output")"
}
`

// claimScript links a complete file, which fails if one exists. Its arguments are the id and the owner. It waits for a trial
// that began before the claim.
const claimScript = `(umask 022; mkdir -p "$root/var/lib/slipway") && mkdir -p "$dir" || exit
if [ ! -e "$dir/claim" ]; then
  trap 'rm -f "$dir/claim.$$"' EXIT
  store "$dir/claim.$$" "$(printf '%s\n%s' "$1" "$2")" || exit
  output=$(ln "$dir/claim.$$" "$dir/claim" 2>&1) || [ -e "$dir/claim" ] || fail "$output"
fi
claimed "$1" || fail "the host is already assigned to $(sed -n 2p "$dir/claim")" 70
ours "$1"
flock -s -w 20 9 9<"$root/var/lib"
mkdir -p "$dir/incoming" "$dir/done" && sync -d "$dir"`

// uploadScript writes at an offset, so that a delayed connection can only write the same bytes again. Its arguments are the id, the
// file's hash and the offset.
const uploadScript = `ours "$1"
file=$dir/incoming/$2
[ "$(stat -c %s "$file" 2>/dev/null || echo 0)" -ge "$3" ] || fail "the beginning of the upload is gone"
exec dd of="$file" bs=1M seek="$3" oflag=seek_bytes conv=notrunc status=none`

// installScript has the arguments id, the agent's hash, and the settings. The settings come after the agent: where they are, a release
// needs it. The agent is created with its mode, because sync -f would wait until the archive is on the disk too.
const installScript = `hold "$1"
if [ ! -e "$dir/done/install" ] && ! busy; then
  file=$dir/incoming/$2
  if [ "$(sha256sum < "$file" | cut -c 1-64)" != "$2" ]; then rm -f "$file"; fail "the agent was damaged on its way, and is sent again"; fi
  chmod 0755 "$file" && rm -f "$agent.next" && (umask 022; mkdir -p "${agent%/*}" && cp "$file" "$agent.next") || exit
  sync -d "$agent.next" "$root/opt" && mv "$agent.next" "$agent" || exit
  ! command -v restorecon >/dev/null || restorecon -R "${agent%/*}"
  store "$dir/settings.next" "$3" && sync -d "${agent%/*}" && mv "$dir/settings.next" "$dir/settings.json" || exit
fi
job install install
rm -f "$dir/incoming/$2"`

// keepScript has the arguments id, the file's hash, its place, and for an image the name of its import. The file gets its place last,
// because that marks the end of both. The controllers do not run as root.
const keepScript = `hold "$1"
file=$dir/incoming/$2 next=$dir/keeping.$2 place=$dir/cache/$3
if [ "$(sha256sum < "$file" | cut -c 1-64)" != "$2" ]; then rm -f "$file"; fail "a file was damaged on its way, and is sent again"; fi
(umask 022; mkdir -p "${place%/*}") && chmod 0644 "$file" && sync -f "$file" && rm -f "$next" && ln "$file" "$next" || exit
[ -z "$4" ] || job "images-$4" import "$2" "$4"
rm -f "$file" && mv "$next" "$place" && sync -d "${place%/*}"`

// jobScript has the arguments id, marker, and the agent's arguments.
const jobScript = `hold "$1"; shift; job "$@"`

// restartScript needs neither the agent nor space on the disk. Containers survive it, and a host that has the virtual IP keeps it.
const restartScript = `hold "$1"
systemctl start --no-block slipway-endpoint.service 2>/dev/null
systemctl restart --no-block containerd.service kubelet.service`

// recordScript passes standard input to the agent.
const recordScript = `hold "$1"; "$agent" record`

// heldScript runs its other arguments.
const heldScript = `hold "$1"; shift; "$@" 8<&-`

// releaseScript runs the job stop or clean, its second argument, after it has ended all work of the machine. After clean it removes
// the rest, in an order that is safe to interrupt. It keeps the lock, because the release of a lost connection may still run.
const releaseScript = `claimed "$1" || exit 0
exec 8<"$dir/claim"
if ! releasing; then
  # A link needs no space on a full disk.
  ln -f "$dir/claim" "$dir/releasing" || exit
  systemctl stop $unit 2>/dev/null
fi
flock -w 500 8 || fail "a command of the machine does not end; reboot the host"
claimed "$1" || exit 0
[ ! -e "$dir/update" ] || systemctl stop ` + access.UpdateUnit + ` 2>/dev/null
[ ! -e "$root/etc/systemd/system/` + protocol.FailoverUnit + `" ] || systemctl stop ` + protocol.FailoverUnit + ` 2>/dev/null
[ ! -e "$dir/patch" ] || systemctl stop ` + protocol.PatchUnit + ` 2>/dev/null
if [ -e "$dir/settings.json" ]; then
  [ -x "$agent" ] || [ -e "$dir/done/$2" ] || fail "$agent is missing, which has to undo the installation; install the host's system again"
  rm -f "$dir"/incoming/*
  # The cluster's sysctls have followed the installation, so they are undone before it.
  if [ "$2" = clean ] && [ -e "$root` + protocol.KernelRecord + `" ]; then job stop stop; "$root` + protocol.Program + `" kernel remove || exit; fi
  job "$2" "$2"
fi
if [ "$2" = stop ]; then mkdir -p "$dir/done" && : > "$dir/done/stop"; exit; fi
[ ! -e "$dir/firewall" ] || "$root` + protocol.Program + `" firewall remove || exit
[ ! -e "$dir/address" ] || "$root` + protocol.Program + `" address remove || exit
[ ! -e "$dir/api" ] || "$root` + protocol.Program + `" api remove || exit
rm -f "$dir/settings.json" && rm -rf --one-file-system "${agent%/*}" \
  "$root` + cloudconfig.StateDirectory + `" "$root` + cloudconfig.BootScriptPath + `" || exit
for entry in "$dir"/*; do
  case ${entry##*/} in claim | releasing) ;; *) rm -rf --one-file-system "$entry" || exit ;; esac
done
sync -f "$dir" && rm "$dir/claim" "$dir/releasing" && sync -d "$dir" || exit
rmdir "$dir" "$root/var/lib/slipway" 2>/dev/null
exit 0`

// progressScript prints one "key=value" in each line.
const progressScript = `echo "claim=$(head -n 1 "$dir/claim" 2>/dev/null)"
for marker in "$dir"/done/*; do echo "done=${marker##*/}"; done
for file in "$dir"/incoming/*; do [ ! -f "$file" ] || echo "received=${file##*/} $(stat -c %s "$file")"; done
for file in "$dir"/cache/*/*/* "$dir"/cache/binaries/restic-for-*; do
  case $file in *.json | */restic-for-*) sum=$(sha256sum < "$file" | cut -c 1-64) ;; *) sum=${file##*/} ;; esac
  [ ! -f "$file" ] || echo "kept=$sum ${file#"$dir"/cache/}"
done
[ ! -e "$root` + protocol.APIApplied + `" ] || echo api=
[ ! -e "$dir/settings.json" ] || printf 'settings=%s\n' "$(cat "$dir/settings.json")"
` + protocol.BootScript + `echo end=`

// inspectScript prints one "key=value" in each line. It leaves nothing behind, and reads /proc where a tool may be missing.
// lines ends with a line break, which the last line of a file may lack. The lock keeps it from seeing the files and ports of other trials.
const inspectScript = `exec 2>/dev/null
show() { [ ! -r "$root$2" ] || { value=; read -r value < "$root$2"; printf '%s=%s\n' "$1" "$value"; }; }
lines() { key=$1; shift; "$@" | sed "s/^/$key=/"; echo; }
command exec 9<"$root/var/lib" && flock -w 20 9
echo "time=$(date +%s)"
echo "connection=$SSH_CONNECTION"
lines claim head -n 2 "$dir/claim"
[ ! -e "$dir/claim" ] || [ -s "$dir/claim" ] || echo claim=
lines installed-address sed -n 's/.*"nodeAddress":"\([^"]*\)".*/\1/p' "$dir/settings.json"
[ ! -e "$dir/address" ] || echo moving=
lines virtual-ip sed -n 's/.*"endpoint":{"address":"\([^"]*\)".*/\1/p' "$dir/settings.json"
for marker in install stop handover; do [ ! -e "$dir/done/$marker" ] || echo "done=$marker"; done
[ ! -e "$root/var/lib/kubelet/config.yaml" ] || echo configured=
lines kubelet-certificate sed -n '/BEGIN CERTIFICATE/,/END CERTIFICATE/p' "$root/var/lib/kubelet/pki/kubelet-client-current.pem"
! grep -qr hostname-override "$root/var/lib/kubelet/kubeadm-flags.env" "$root/etc/default/kubelet" "$root/etc/systemd/system/kubelet.service.d" || echo pinned=
show forwarding /proc/sys/net/ipv4/ip_forward
show link-forwarding /proc/sys/net/ipv4/conf/lo/forwarding
if grep -q '"endpoint"' "$dir/settings.json"; then
  echo endpoint=
  journalctl --quiet --unit=slipway-endpoint --lines=1 --output=cat | sed -n 's/.*the machine with the MAC address \([0-9a-f:]*\) uses .*/endpoint-user=\1/p'
fi
show hostname /proc/sys/kernel/hostname
show kernel /proc/sys/kernel/osrelease
show machine-id /etc/machine-id
show product-uuid /sys/class/dmi/id/product_uuid
for field in sys_vendor product_name bios_version chassis_asset_tag; do show firmware /sys/class/dmi/id/$field; done
show selinux /sys/fs/selinux/enforce
lines system sed -n 's/^PRETTY_NAME=//p' "$root/etc/os-release"
echo "architecture=$(uname -m)"
echo "cpus=$(nproc)"
sed -n 's/^MemTotal: */memory=/p' "$root/proc/meminfo"
lines swap sed 1d "$root/proc/swaps"
[ ! -d "$root/run/systemd/system" ] || echo systemd=
case $(systemctl show --property=LoadState dbus.service systemd-logind.service) in *=masked* | *=not-found*) echo no-logind= ;; esac
! systemd-detect-virt --quiet --container || echo container=
show cgroup2 /sys/fs/cgroup/cgroup.controllers
lines cgroup1-off sed -n 's/[[:space:]].*[[:space:]]0$//p' "$root/proc/cgroups"
for program in cp dd flock losetup mount sha256sum stat sync systemctl systemd-run; do command -v $program >/dev/null || echo "missing=$program"; done
stat -f -c 'space=%S %b %a' "$root/var/lib" "$root/opt"
for disk in "$root"/sys/block/*; do [ ! -e "$disk/device" ] || show "disk ${disk##*/}" "${disk#"$root"}/size"; done
for file in /run/systemd/resolve/resolv.conf /etc/resolv.conf; do
  [ ! -e "$root$file" ] || { echo "resolver=$file"; lines nameserver sed -n 's/^nameserver[[:space:]]*//p' "$root$file"; break; }
done
lines route sed 1d "$root/proc/net/route"
grep -B 1 '/32 host LOCAL' "$root/proc/net/fib_trie" | sed -n 's/^ *|-- /address=/p'
while read -r name _; do
  [ "$name" = "${last:-}" ] || { show "mac $name" "/sys/class/net/$name/address"; show "mtu $name" "/sys/class/net/$name/mtu"; }
  last=$name
done < "$root/proc/net/route"
sed -n 's/^ *[0-9]*: [0-9A-F]*:\([0-9A-F]*\) [0-9A-F:]* 0A .*/port=\1/p' "$root/proc/net/tcp" "$root/proc/net/tcp6"
` + folderTrial + `exec 9<&-
set -- firewalld NetworkManager containerd kubelet slipway-endpoint ` + protocol.RebootUnit + ` ` + protocol.FirewallUnit + ` ` + protocol.APIUnit + `
for state in $(systemctl is-active "$@"); do echo "unit $1=$state"; shift; done
! grep -q '^ENABLED=yes' "$root/etc/ufw/ufw.conf" || echo firewall=ufw
! grep -q '^DEFAULT_OUTPUT_POLICY=.*\(DROP\|REJECT\)' "$root/etc/default/ufw" || echo ufw-output=
lines admitted cat "$root` + protocol.FirewallApplied + `"
show api ` + protocol.APIApplied + `
for program in containerd dockerd crio cri-dockerd; do ! command -v $program >/dev/null || echo "runtime=$program"; done
[ ! -e "$root/snap/bin/docker" ] || echo runtime=docker
for path in /etc/kubernetes/kubelet.conf /etc/kubernetes/pki \
  /var/lib/kubelet/config.yaml /var/lib/kubelet/pki /usr/bin/kubelet /usr/local/bin/kubelet /var/lib/rancher/k3s /var/lib/rancher/rke2 /var/lib/k0s \
  /var/snap/microk8s ` + cloudconfig.StateDirectory + `; do
  [ ! -e "$root$path" ] || echo "leftover=$path"
done
for path in "$root"/etc/kubernetes/manifests/* "$root"/etc/cni/net.d/* "$root"/var/lib/containerd/* "$root"/var/lib/etcd/*; do
  [ ! -e "$path" ] || [ "${path##*/}" = lost+found ] || echo "leftover=${path#"$root"}"
done
` + protocol.InstalledScript + diskScript + moduleTrial + lastRules + protocol.RebootRequiredScript + `echo end=`
