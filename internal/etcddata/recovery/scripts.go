// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"github.com/slipway-project/slipway/internal/model/restore"
	"github.com/slipway-project/slipway/internal/providers/access"
)

// prologue precedes each script. The first argument is the ID of the restore. Tests set SLIPWAY_ROOT.
//
//   - The files current, fenced, installed and restarted have the ID of the last restore that has come so far.
//   - begin waits for other scripts, and refuses a delayed one of an earlier restore.
//   - flag prints a flag of etcd from its manifest.
//   - tasks prints the running containers of a static Pod.
const prologue = `root=${SLIPWAY_ROOT:-} id=$1
dir=$root` + restore.Folder + ` manifests=$root/etc/kubernetes/manifests parked=$root/etc/kubernetes/fenced
components="kube-apiserver kube-controller-manager kube-scheduler etcd"
umask 077
fail() { echo "$1" >&2; exit 1; }
marker() { cat "$dir/$1" 2>/dev/null || echo 0; }
has() { [ "$(marker "$1")" = "$id" ]; }
mark() { echo "$id" | cat > "$dir/next" && sync "$dir/next" && mv "$dir/next" "$dir/$1" && sync "$dir" || exit; }
begin() {
  mkdir -p "$dir" && exec 9>"$dir/lock" && flock -w 60 9 || fail "another command of a restore does not end"
  [ "$(marker current)" -le "$id" ] || fail "a later restore has begun on this machine"
  has current || mark current
}
flag() { cat "$manifests/etcd.yaml" "$parked/etcd.yaml" 2>/dev/null | sed -n "s/^ *- --$1=//p" | tail -n 1; }
tasks() {
  all=$(ctr -n k8s.io containers list -q \
    "labels.\"io.kubernetes.pod.namespace\"==kube-system,labels.\"io.kubernetes.container.name\"==$1,labels.\"io.kubernetes.pod.name\"~=\"^$1-\"") &&
    running=$(ctr -n k8s.io tasks list) || return
  for one in $all; do ! echo "$running" | grep -Eq "^$one .*(RUNNING|PAUS|CREATED)" || echo "$one"; done
}
data=$(flag data-dir)
member=$root${data:-/var/lib/etcd}/member
`

// inspectScript prints one "key=value" in each line. Without containerd's answer, etcd may run.
const inspectScript = `[ ! -s "$member/snap/db" ] || echo data=true
if found=$(tasks etcd 2>/dev/null); then [ -z "$found" ] || echo running=true; else echo running=unknown; fi
if [ ! -e "$manifests/etcd.yaml" ] || [ "$(marker fenced)" = "$(marker installed)" ]; then echo "fenced=$(marker fenced)"; fi
echo "installed=$(marker installed)"
echo "name=$(flag name)"
echo "peer=$(flag initial-advertise-peer-urls)"`

// fenceScript stops the kubelet first, which would start the containers again. etcd writes its database ten times a second, so it has all
// confirmed writes when it is killed after the API server. It would not end gracefully without a quorum. No update in place starts while the
// folder of parked manifests has a file.
const fenceScript = `begin
! has installed || exit 0
mkdir -p "$parked" && : > "$parked/.begun" || exit
update=$root` + access.UpdateScript + `
[ ! -e "$update" ] || sh "$update" abort any || exit
systemctl stop kubelet.service && systemctl start containerd.service || exit
for name in $components; do [ ! -e "$manifests/$name.yaml" ] || mv -f "$manifests/$name.yaml" "$parked/" || exit; done
rm "$parked/.begun" && sync "$manifests" "$parked" || exit
for name in $components; do
  tries=0
  while found=$(tasks "$name") || exit; [ -n "$found" ]; do
    [ $((tries += 1)) -le 100 ] || fail "$name does not end; switch the machine off"
    for one in $found; do ctr -n k8s.io tasks kill --signal SIGKILL "$one" 2>/dev/null; done
    sleep 0.2
  done
done
mark fenced`

// downloadScript prints a database, whose path is the second argument.
const downloadScript = `begin
has fenced && ! has installed || fail "the machine is not fenced"
cat "$member/$2"`

// staging selects the folder for the new data by the second argument. A fenced machine has it in the file system of etcd.
const staging = `if [ "$2" = new ]; then stage=$dir/data/member; else stage=$member/restore; has fenced || fail "the machine is not fenced"; fi
`

// uploadScript has the further arguments path and SHA-256.
const uploadScript = staging + `begin
! has installed || fail "another process has installed the data"
mkdir -p "$stage/snap" "$stage/wal" || exit
trap 'rm -f "$stage/part"' EXIT
cat > "$stage/part" || exit
[ "$(sha256sum < "$stage/part" | cut -c 1-64)" = "$4" ] || fail "the data was damaged on its way, and is sent again"
sync "$stage/part" && mv -f "$stage/part" "$stage/$3"`

// installScript leaves a complete database in place at each moment, because a repetition may read it. The old one stays as db.before-restore.
const installScript = staging + `begin
if ! has installed; then
  [ -s "$stage/snap/db" ] || fail "the uploaded data is gone, and is sent again"
  if [ "$2" != new ]; then
    mkdir -p "$member/snap" || exit
    if [ "$2" != undo ] && ! has saved; then
      [ ! -e "$member/snap/db" ] || ln -f "$member/snap/db" "$member/db.before-restore" || exit
      mark saved
    fi
    rm -rf "$member/wal" "$member"/snap/*.snap* && mv "$stage/wal" "$member/" && mv -f "$stage"/snap/* "$member/snap/" && rm -rf "$stage" || exit
    stage=$member
  fi
  sync "$stage/snap" "$stage/wal" "$stage" || exit
  mark installed
fi
[ "$2" != new ] || exit 0
for name in $components; do [ ! -e "$parked/$name.yaml" ] || mv -f "$parked/$name.yaml" "$manifests/" || exit; done
sync "$manifests" && systemctl start kubelet.service`

const restartScript = `begin
has restarted || { systemctl try-restart kubelet.service && mark restarted; }`
