#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# shellcheck disable=SC2034,SC2154
# The work of the unit. Each step can be repeated, and new/done lists the complete ones.

report() { store "$new/detail" "$1"; echo "$1" >&3; }

once() {
  ! listed "$new/done" "$1" || return 0
  "$1"
  add "$new/done" "$1"
}

kubeadm() { KUBEADM_INIT_DRYRUN_DIR=$new/rendered timeout 300 kubeadm "$@" --config="$new/kubeadm.yaml" >/dev/null; }

undo_earlier() { listed "$new/programs" "$1" || restore "$1"; }
install_program() { save "$1"; put "$new/image$1" "$1"; }
save_file() { save "$(resolve "$1")"; }
note_change() { file=$(resolve "$1"); same "$old/tree$file" "$root$file" || { add "$old/changed" "$file"; add "$old/changed" "$1"; }; }
sync_file() { [ ! -f "$root$1" ] || sync "$root$1" "$root${1%/*}/" || true; }

# remove_file returns a path to the state of the image or the host.
remove_file() {
  save_file "$1"
  [ ! -e "$new/originals$1" ] || touch -d @0 "$new/originals$1"
  put "$new/originals$1" "$(resolve "$1")"
}

install_programs() {
  report "installing programs and images"
  check_space
  # A failed attempt may have left files that this one does not have.
  [ ! -e "$new/damaged" ] || each "$old/paths" undo_earlier
  store "$old/dirty" ""
  [ -e "$new/images.tar" ] || each "$old/images" restore_image
  [ ! -e "$new/images.tar" ] || import_images
  each "$new/programs" install_program
}

# configure is one step, because a reboot removes the patches in /run.
configure() {
  report "writing files"
  touch "$old/changed"
  save_file /etc/default/kubelet
  each "$new/written" save_file
  each "$new/removed" remove_file
  sh -e "$new/files.sh"
  for list in written removed; do each "$new/$list" note_change; done
  each "$old/changed" sync_file
  report "running kubeadm"
  mkdir -p "$new/rendered"
  kubeadm init phase kubelet-start --dry-run
  [ -z "$components" ] || kubeadm init phase control-plane all --dry-run
  case $components in *etcd*) kubeadm init phase etcd local --dry-run ;; esac
  for name in config.yaml instance-config.yaml kubeadm-flags.env; do
    save "/var/lib/kubelet/$name"
    [ ! -e "$new/rendered/$name" ] || put "$new/rendered/$name" "/var/lib/kubelet/$name"
  done
  for name in $components; do
    save "$manifests/$name.yaml"
    keep_joined_settings "$name"
    sync "$new/rendered/$name.yaml" "$new/rendered"
    ctr images list --quiet | grep -qF "$(image_of "$name")" || kubeadm config images pull
  done
}

image_of() { sed -n 's/^    image: //p' "$new/rendered/$1.yaml" | head -n 1; }

save_certificates() {
  [ -n "$certificates" ] || return 0
  for file in "$root$certificates"/apiserver* "$root$certificates"/front-proxy-client.* "$root$certificates"/etcd/[hps]* "$root"/etc/kubernetes/[acs]*.conf; do
    [ ! -f "$file" ] || printf '%s\n' "${file#"$root"}"
  done >"$new/certificates"
  each "$new/certificates" save
}

# renew_certificates does as kubeadm upgrade: they would expire on a machine that is never replaced.
renew_certificates() {
  [ -n "$certificates" ] || return 0
  [ "$(get "$new/starts")" = 1 ] || each "$new/certificates" restore_certificate
  kubeadm certs renew all
  each "$new/certificates" sync_file
}

# kubeadm may have been killed between a key and its certificate.
restore_certificate() { listed "$new/owned" "$1" || restore "$1"; }

# choose_restarts includes the clients of a component. They use only the local one, and would hang or exit. Some components read
# their certificates only at the start.
choose_restarts() {
  lost=
  for name in $components; do
    rendered=$new/rendered/$name.yaml
    if [ -n "$lost$certificates" ] || [ -e "$new/images.tar" ] || [ "$(cat "$rendered")" != "$(get "$root$manifests/$name.yaml")" ] ||
      sed -n 's/^      path: //p' "$rendered" | mounts_change; then
      add "$old/restarted" "$name"
      case $name in etcd | kube-apiserver) lost=true ;; esac
    fi
  done
}

copy_etcd() {
  if [ -z "$minor" ] || [ -e "$old/copied" ] || [ ! -e "$(etcd_database)" ]; then return 0; fi
  report "copying the data of etcd"
  copy "$(etcd_database)" "$new/etcd.db"
  mv -f "$new/etcd.db" "$dir/etcd-before-upgrade.db"
  sync "$dir"
  store "$old/copied" ""
}

restart_runtime() {
  systemctl daemon-reload
  if [ -s "$old/changed" ] || grep -qs containerd "$new/programs" || [ -e "$new/damaged" ]; then
    report "restarting containerd"
    systemctl reset-failed containerd.service || true
    timeout 100 systemctl restart containerd.service || blame "containerd does not start" unit_log containerd.service
  fi
}

# stop_components stops the kubelet first, which would start them again. An API server ends its requests at once, and then waits for
# watches, which clients reopen anyway. The argument is a command that uses this time.
stop_components() {
  [ -e "$old/restarted" ] || return 0
  report "stopping the control plane"
  systemctl stop kubelet.service
  stop 10 kube-controller-manager kube-scheduler
  hand_over
  "$1" &
  trap wait EXIT
  stop 3 kube-apiserver
  stop 20 etcd
  wait $!
}

# put_manifests has a folder as its argument.
put_manifests() {
  for name in $components; do ! listed "$old/restarted" "$name" || put "$1/$name.yaml" "$manifests/$name.yaml"; done
}

switch() {
  store "$old/disturbed" ""
  restart_runtime
  choose_restarts
  stop_components renew_certificates
  copy_etcd
  if [ -e "$new/irreversible" ]; then
    if listed "$old/restarted" etcd; then store "$old/crossing" "$(image_of etcd)"; else store "$old/crossed" ""; fi
  fi
  put_manifests "$new/rendered"
  restart_static_pods
}

# start_and_check has the kubelet's check as its argument.
start_and_check() {
  report "restarting the kubelet"
  deadline=$(($(clock) + 240))
  ctr containers list --quiet >"$new/containers"
  restart_kubelet
  for component in $components; do
    await_component "$component"
    # By now the kubelet asks its API server only after pauses of up to 20 seconds.
    if [ "$component" = kube-apiserver ] && listed "$old/restarted" kube-apiserver; then restart_kubelet; fi
  done
  report "waiting for the kubelet"
  await_kubelet "$1"
}

forward() {
  for step in install_programs configure save_certificates switch; do once $step; done
  start_and_check renews_lease
}

# refuse_after_new_etcd looks while the kubelet is stopped. A kubelet that has never run has not started etcd either.
refuse_after_new_etcd() {
  if [ -e "$old/crossing" ] && [ ! -e "$old/crossed" ]; then
    systemctl stop kubelet.service
    started=$(ctr containers list --quiet "image==\"$(get "$old/crossing")\"") || started=unknown
    [ -z "$started" ] || store "$old/crossed" ""
  fi
  [ ! -e "$old/crossed" ] || blame "the new etcd has started, and the old one cannot read its data" true
  if [ -e "$old/crossing" ]; then put_manifests "$old/tree$manifests"; rm "$old/crossing"; fi
}

switch_back() {
  restart_runtime
  each "$old/images" restore_image
  stop_components true
  put_manifests "$old/tree$manifests"
  restart_static_pods
}

backward() {
  [ -e "$old/dirty" ] || return 0
  refuse_after_new_etcd
  report "restoring the old files"
  each "$old/paths" restore
  # After a reboot, the services run with the files of that moment.
  if [ -e "$old/disturbed" ] || [ "$(get "$new/starts")" != 1 ]; then
    once switch_back
    # A worker is as before also if the API is down.
    start_and_check true
  else
    each "$old/images" restore_image
  fi
  rm "$old/dirty"
}

# try runs forward or backward, and records a failure under that name. After a kill, systemd starts the unit again.
try() {
  rm -f "$new/blamed" "$new/output"
  (
    set -e
    end_handover
    [ "$starts" -le "$2" ] || blame "it was interrupted $2 times while $(get "$new/detail")" true
    "$1"
  ) 3>&1 >/dev/null 2>"$new/log"
  code=$?
  [ $code -le 128 ] || exit 1
  [ $code != 0 ] || return 0
  free=$(($(stat -f -c '%a * %S' "$new") / 1048576))
  rm -f "$new/reserve"
  if [ ! -e "$new/blamed" ]; then
    tail -n 3 "$new/log" >"$new/output"
    [ $code != 124 ] || echo "error: a command did not end in time" >>"$new/output"
    [ $free != 0 ] || echo "error: the disk is full; free some space on the machine" >>"$new/output"
    store "$new/blamed" "$(get "$new/detail") failed"
  fi
  store "$new/$1" "$(cat "$new/blamed" "$new/output")"
}

set_state() { store "$new/state" "$1" || { rm -f "$new/reserve"; store "$new/state" "$1"; } || exit 1; }

run_unit() {
  # shellcheck disable=SC1091
  . "$new/settings"
  began=$(date +%s) starts=$(($(get "$new/starts") + 1))
  case $(state) in Prepared | Running | Succeeded) [ ! -e "$new/cancel" ] || set_state RollingBack ;; esac
  [ "$(state)" != Prepared ] || set_state Running
  runs || return 0
  store "$new/starts" $starts
  if [ "$(state)" = Running ]; then
    try forward 20
    if [ $code = 0 ]; then set_state Succeeded; return; fi
    set_state RollingBack
  fi
  try backward 40
  if [ $code = 0 ]; then set_state RolledBack; return; fi
  end_handover
  systemctl start --no-block kubelet.service
  set_state Failed
}
