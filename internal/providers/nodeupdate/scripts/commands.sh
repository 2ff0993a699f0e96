#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# shellcheck disable=SC2034,SC2154
# The commands of the controllers. The arguments of this script are a command, the ID of an attempt, and the command's own.

ours() { [ "$(get "$new/id")" = "$id" ]; }

# check_space leaves room for the copy of etcd, and for two copies of the programs.
check_space() {
  size=0
  if [ -n "$minor" ] && [ -e "$(etcd_database)" ]; then size=$(($(stat -c %s "$(etcd_database)") / 1048576)); fi
  need_space "$dir" $((size + 64))
  if [ -s "$new/programs" ]; then
    need_space "$dir" $((size + 512))
    if [ -x "$agent" ]; then need_space "${agent%/*}" 512; else need_space "$root/usr/bin" 512; fi
  fi
}

remove_unit() {
  [ -e "$units/$unit" ] || return 0
  systemctl stop "$unit" || true
  rm -f "$units/multi-user.target.wants/$unit" "$units/$unit"
}

remove_old() {
  rm -f "$old/dirty"
  each "$old/images" forget_image
  rm -rf "$old"
}

# do_begin has the arguments MiB, and a hash of the spec that the Machine has. It prints facts as "key=value".
do_begin() {
  if ! ours; then
    ! runs || fail "another update still runs on the machine; see journalctl -u $unit there"
    remove_unit
    rm -f "$new/id"
    rm -rf "$new"
    if [ ! -e "$old/dirty" ] || [ "$(get "$old/base")" != "$2" ]; then remove_old; fi
    need_space "$dir" "$1"
    mkdir -p "$new" "$old"
    # With this space, a failure can be recorded and undone on a full disk.
    head -c 4194304 /dev/urandom >"$new/reserve"
    [ ! -e "$old/dirty" ] || store "$new/damaged" ""
    store "$old/base" "$2"
    store "$new/id" "$id"
  fi
  echo "state=$(state)"
  sed -n 's/^ *kubeadm.kubernetes.io\/kube-apiserver.advertise-address.endpoint: */endpoint=/p' "$root$manifests/kube-apiserver.yaml" 2>/dev/null || true
  # The last answer serves while the API is down.
  if answer=$(kube get --raw /api/v1/namespaces/kube-system/configmaps/kubelet-config); then store "$dir/kubelet-config.json" "$answer"; fi
  echo "shared=$(get "$dir/kubelet-config.json" | base64 -w 0)"
  echo "local=$(get "$root/var/lib/kubelet/config.yaml" | base64 -w 0)"
}

# do_finish reads lines with the name of a file and its content in base64. Its argument is their SHA-256.
do_finish() {
  cat >"$new/input"
  [ "$(sha256sum <"$new/input" | cut -c 1-64)" = "$1" ] || fail "the files were cut off on their way to the machine"
  cut -d ' ' -f 1 "$new/input" | while read -r name; do
    sed -n "s/^$name //p" "$new/input" | base64 -d >"$new/$name"
  done
  # shellcheck disable=SC1091
  . "$new/settings"
  if [ -e "$new/images.tar" ]; then list_programs "" >"$new/programs"; fi
  check_space
  each "$new/programs" save
  sync -f "$new"
  store "$new/state" Prepared
}

# start_unit returns when the unit has left the present state. The unit changes it, so no state Running exists without a unit.
# A command may be on its way when a restore fences the machine, and must not bring the old etcd back.
start_unit() {
  [ -z "$(ls -A "$root/etc/kubernetes/fenced" 2>/dev/null)" ] || fail "a restore of etcd has fenced the machine: /etc/kubernetes/fenced is not empty"
  before=$(state)
  put "$new/$unit" "${units#"$root"}/$unit"
  mkdir -p "$units/multi-user.target.wants"
  ln -sfn "../$unit" "$units/multi-user.target.wants/$unit"
  sync "$units/multi-user.target.wants"
  systemctl daemon-reload
  systemctl "$1" "$unit" 9>&-
  for _ in $(seq 200); do
    [ "$(state)" = "$before" ] || return 0
    sleep 0.05
  done
  fail "the unit does not start; see journalctl -u $unit on the machine"
}

do_start() {
  if ! ours || [ -z "$(state)" ]; then fail "the update is not prepared on the machine"; fi
  [ "$(state)" = Prepared ] || return 0
  [ "$1" != true ] || : >"$new/irreversible"
  start_unit start
}

do_rollback() {
  ours || fail "the machine does not have the files of this update"
  case $(state) in
  "") if [ -e "$old/dirty" ]; then set_state Failed; else set_state RolledBack; fi ;;
  Prepared | Running | Succeeded) : >"$new/cancel"; start_unit restart ;;
  RollingBack) systemctl start "$unit" ;;
  esac
}

# do_abort is for a restore of etcd, which stops the control plane itself.
do_abort() {
  runs || return 0
  systemctl stop "$unit"
  end_handover
  store "$new/backward" "a restore of etcd has stopped the update"
  set_state Failed
}

# do_cleanup keeps the old files of a damaged machine for the next attempt.
do_cleanup() {
  ours || [ ! -e "$new/id" ] || return 0
  ! runs || fail "the update still runs on the machine; see journalctl -u $unit there"
  remove_unit
  if [ "$(state)" = Succeeded ] || [ ! -e "$old/dirty" ]; then remove_old; fi
  # shellcheck disable=SC1091
  if [ "$(state)" = Succeeded ] && [ -e "$new/images.tar" ]; then . "$new/settings"; unpin_before "$previous"; fi
  each "$dir/layers" release_layer
  rm -f "$new/id" "$dir/layers"
  rm -rf "$new"
}

# do_progress waits some seconds for the end of a run. Frequent commands and reports would slow the node and the controllers down.
do_progress() {
  ours || return 0
  for _ in $(seq 16); do
    if [ -e "$new/state" ] && read -r now <"$new/state" && [ "$now" = Running ]; then sleep 0.25; fi
  done
  echo "state=$(state)"
  echo "detail=$(get "$new/detail")"
  for name in forward backward; do [ ! -e "$new/$name" ] || echo "$name=$(base64 -w 0 "$new/$name")"; done
}

verb=$1 id=${2:-}
case $verb in
unit) run_unit; exit ;;
progress) do_progress; exit ;;
esac
set -e
shift 2
(umask 077; mkdir -p "$dir")
exec 9<"$dir"
flock -w 120 9 || fail "another command of an update does not end"
case $verb in layers | finish) if ! ours || [ -n "$(state)" ]; then fail "another process has prepared an update meanwhile"; fi ;; esac
"do_$verb" "$@"
