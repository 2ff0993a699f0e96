#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# shellcheck disable=SC2034,SC2154
# Stops and checks the kubelet and the static Pods.

# Deadlines use the time since the boot, which does not jump.
clock() { read -r up _ <"$root/proc/uptime"; echo "${up%.*}"; }
expired() { [ "$(clock)" -ge "$deadline" ]; }

containers() {
  ctr containers list --quiet \
    "labels.\"io.kubernetes.pod.namespace\"==kube-system,labels.\"io.kubernetes.container.name\"==$1,labels.\"io.kubernetes.pod.name\"~=\"^$1-\""
}

# alive prints those of its arguments that run.
alive() {
  tasks=$(ctr tasks list) || return
  for one; do ! echo "$tasks" | grep -Eq "^$one .*(RUNNING|PAUS|CREATED)" || echo "$one"; done
}

# terminate has the arguments seconds and containers. A second SIGTERM would end an API server at once.
terminate() {
  grace=$(($(clock) + $1))
  shift
  left=$(alive "$@")
  for one in $left; do ctr tasks kill --signal=SIGTERM "$one" || true; done
  while [ -n "$left" ]; do
    [ "$(clock)" -le $((grace + 30)) ] || fail "a container does not end; reboot the machine"
    [ "$(clock)" -lt $grace ] || for one in $left; do ctr tasks kill --signal=SIGKILL "$one" || true; done
    sleep 0.2
    left=$(alive "$@")
  done
}

# stop has the arguments seconds and components.
stop() {
  seconds=$1 found=
  shift
  for name; do ! listed "$old/restarted" "$name" || found="$found $(containers "$name")"; done
  # shellcheck disable=SC2086
  [ -z "$found" ] || terminate "$seconds" $found
}

# The agent's handover is meant to be permanent, so end_handover makes the host a candidate for the virtual IP again.
hand_over() {
  if [ ! -x "$agent" ] || ! listed "$old/restarted" kube-apiserver; then return 0; fi
  store "$old/handover" ""
  timeout 60 "$agent" handover
  end_handover
}

end_handover() {
  [ -e "$old/handover" ] || return 0
  ended=$root/etc/kubernetes/kube-apiserver.yaml.ended
  [ ! -e "$ended" ] || mv -f "$ended" "$root$manifests/kube-apiserver.yaml"
  rm -f "$host/retired" "$host/done/handover"
  [ ! -e "$units/slipway-endpoint.service" ] || systemctl start slipway-endpoint.service
  rm "$old/handover"
}

# mounts_change reads folders and files, and reports whether one contains a changed file.
mounts_change() {
  while IFS= read -r mounted; do
    while IFS= read -r changed; do
      case $changed in "$mounted" | "${mounted%/}"/*) return 0 ;; esac
    done <"$old/changed"
  done
  return 1
}

# restart_static_pods restarts the user's static Pods that mount a changed file. Their UIDs have no dashes.
restart_static_pods() {
  [ -s "$old/changed" ] || return 0
  own=$(for name in $components; do containers "$name"; done)
  for static in $(ctr containers list --quiet 'labels."io.kubernetes.pod.uid"~="^[0-9a-f]+$",labels."io.cri-containerd.kind"==container'); do
    case $own in *"$static"*) continue ;; esac
    if ctr containers info --spec "$static" | sed -n 's/^ *"source": "\(\/.*\)",*$/\1/p' | mounts_change; then terminate 30 "$static"; fi
  done
}

# blame has the arguments problem and a command that prints a log.
blame() {
  problem=$1
  shift
  rm -f "$new/reserve"
  "$@" | grep -av '^[IW][0-9]\{4\} ' | tail -n 400 | cut -c 1-1000 >"$new/output" || true
  store "$new/blamed" "$problem"
  exit 1
}

unit_log() { journalctl --quiet --no-pager --output=cat --lines=2000 --since="@$began" _SYSTEMD_UNIT="$1"; }

pod_log() {
  # shellcheck disable=SC2012
  ls -tr "$root/var/log/pods/kube-system_$1"-*/"$1"/*.log | tail -n 2 | while read -r log; do tail -n 2000 "$log" | cut -d ' ' -f 4-; done
}

kubelet_exits() { systemctl show --property=NRestarts --value kubelet.service; }

restart_kubelet() {
  systemctl stop kubelet.service
  kubelet_began=$(date +%s%N)
  systemctl start kubelet.service || blame "the kubelet does not start" unit_log kubelet.service
  exits_before=$(kubelet_exits)
}

check_kubelet() { [ "$(kubelet_exits)" -lt $((exits_before + 3)) ] || blame "the kubelet keeps exiting" unit_log kubelet.service; }

renews_lease() {
  renewed=$(kube get --raw "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/$node" | sed -n 's/.*"renewTime": *"\([^"]*\)".*/\1/p')
  [ -n "$renewed" ] && [ "$(date -d "$renewed" +%s%N)" -gt "$kubelet_began" ]
}

# await_kubelet waits until a command succeeds, and the kubelet survives the start of its managers, which follows its first request.
await_kubelet() {
  while :; do
    sleep 0.5
    check_kubelet
    process=$(systemctl show --property=MainPID --value kubelet.service)
    if [ "$process" != 0 ] && "$1" && sleep 1.5 && [ "$(systemctl show --property=MainPID --value kubelet.service)" = "$process" ]; then return; fi
    ! expired || blame "the kubelet does not reach the API server" unit_log kubelet.service
  done
}

probe_field() { sed -n "/^    ${probe}Probe:/,/^    [a-z]/s/^ *$1: //p" "$manifest" | tr -d "\"'" | head -n 1; }

# is_healthy sends the request of a component's probe, which the kubelet may do only after 20 seconds.
is_healthy() {
  manifest=$root$manifests/$1.yaml probe=readiness
  [ -n "$(probe_field path)" ] || probe=liveness
  port=$(probe_field port) address=$(probe_field host)
  # shellcheck disable=SC2046
  if [ -z "$(probe_field path)" ]; then [ -n "$(alive $(containers "$1"))" ]; return; fi
  case $port in *[!0-9]*) port=$(sed -n 's/^ *- containerPort: //p' "$manifest" | head -n 1) ;; esac
  case $address in *:*) address="[$address]" ;; esac
  grep -qs ":$(printf %04X "$port") [0:]* 0A " "$root/proc/net/tcp" "$root/proc/net/tcp6" || return 1
  scheme=$(probe_field scheme | tr HTPS htps)
  kube --server="${scheme:-http}://${address:-127.0.0.1}:$port" --insecure-skip-tls-verify get --raw "$(probe_field path)" >/dev/null
}

await_component() {
  listed "$old/restarted" "$1" || return 0
  report "waiting for $1"
  seen="" round=0
  until is_healthy "$1"; do
    sleep 0.7
    [ $(((round += 1) % 3)) = 0 ] || continue
    check_kubelet
    seen=$({ echo "$seen"; containers "$1" || true; } | grep -vxFf "$new/containers" | sort -u)
    [ "$(echo "$seen" | wc -w)" -lt 3 ] || blame "$1 keeps exiting" pod_log "$1"
    if expired; then
      [ -n "$seen" ] || blame "the kubelet does not start $1" unit_log kubelet.service
      blame "$1 does not become ready" pod_log "$1"
    fi
  done
}
