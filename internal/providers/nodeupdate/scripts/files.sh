#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# shellcheck disable=SC2034,SC2154
# Saves, replaces and restores files. old/paths lists each path before it changes; a path without a copy in old/tree did not exist.

same() {
  if [ -L "$1" ] || [ -L "$2" ]; then [ "$(readlink "$1")" = "$(readlink "$2")" ]; return; fi
  if [ ! -e "$1" ] || [ ! -e "$2" ]; then [ ! -e "$1" ] && [ ! -e "$2" ]; return; fi
  [ "$(stat -c '%s %a %u %g' "$1")" = "$(stat -c '%s %a %u %g' "$2")" ] || return 1
  if command -v cmp >/dev/null; then cmp -s "$1" "$2"; else [ "$(sha256sum <"$1")" = "$(sha256sum <"$2")" ]; fi
}

# copy_program writes in parts, because etcd would wait for its log behind a whole program in the disk's queue.
copy_program() { (umask 077; dd if="$1" of="$2" bs=4M oflag=dsync status=none) && cp -a --attributes-only "$1" "$2"; }

# copy links large programs where it can. Nothing writes into those.
copy() {
  mkdir -p "${2%/*}/"
  rm -f "$2"
  if [ -x "$1" ] && [ "$(stat -c %s "$1")" -gt 1000000 ]; then ln "$1" "$2" 2>/dev/null || copy_program "$1" "$2"; else cp -a "$1" "$2"; fi
  [ -L "$2" ] || sync "$2"
}

# put makes a path equal to a file, which may be missing. The kubelet ignores manifests whose names begin with a dot.
put() {
  target=$root$2
  next=${target%/*}/.slipway-next
  rm -f "$next"
  ! same "$1" "$target" || return 0
  if exists "$1"; then
    copy "$1" "$next"
    # A container's /etc/hosts is a mount point.
    mv -fT "$next" "$target" 2>/dev/null || { cp -p "$next" "$target"; rm -f "$next"; }
    relabel "$target"
  else
    rm -f "$target"
  fi
  sync "${target%/*}/"
}

save() {
  ! listed "$old/paths" "$1" || return 0
  [ ! -d "$root$1" ] || fail "$1 is a directory; correct the path of that file"
  if exists "$root$1"; then copy "$root$1" "$old/tree$1"; sync "$old/tree${1%/*}"; fi
  add "$old/paths" "$1"
}

# resolve follows a link, as the writer of the user's files does.
resolve() {
  if [ -L "$root$1" ]; then resolved=$(readlink -m "$root$1"); printf '%s\n' "${resolved#"$root"}"; else printf '%s\n' "$1"; fi
}

# The manifests of the control plane change only while its components are stopped.
is_component() {
  case ${1#"$manifests"/} in etcd.yaml | kube-apiserver.yaml | kube-controller-manager.yaml | kube-scheduler.yaml) ;; *) return 1 ;; esac
}

restore() {
  rm -f "$root$1.slipway-next"
  is_component "$1" || put "$old/tree$1" "$1"
}

modified() { stat -c %.9Y "$1" | tr -d .,; }

# list_programs prints the paths below a folder of the image that differ on the node. Configuration that has changed since the
# bootstrap began is the user's.
list_programs() {
  for entry in "$new/image$1"/*; do
    path=${entry#"$new/image"}
    if [ -d "$entry" ] && [ ! -L "$entry" ]; then
      case $path in /var | */snapshots) ;; *) list_programs "$path" ;; esac
    elif exists "$entry" && ! listed "$new/owned" "$path" && ! is_edited "$path"; then
      if listed "$old/paths" "$path" || ! same "$entry" "$root$path"; then
        touch -h -d @0 "$entry"
        printf '%s\n' "$path"
      fi
    fi
  done
}

is_edited() {
  case $1 in /etc/*) ;; *) return 1 ;; esac
  [ -e "$root$1" ] && [ "$(modified "$root$1")" -ge "$(modified "$root/var/lib/slipway/bootstrap/started")" ]
}

# keep_joined_settings keeps two settings of a manifest that only the join of this machine could compute.
keep_joined_settings() {
  before=$old/tree$manifests/$1.yaml after=$new/rendered/$1.yaml
  if grep -q -e '--cluster-signing-cert-file=.*/ca-signer\.crt$' "$before"; then
    sed -i '/--cluster-signing-cert-file=/s|/ca\.crt|/ca-signer.crt|' "$after"
  fi
  if grep -E '^ *- --initial-cluster(-state)?=' "$before" >"$new/members"; then
    sed -i -E -e "/^ *- --initial-cluster=/r $new/members" -e '/^ *- --initial-cluster(-state)?=/d' "$after"
  fi
}
