#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# shellcheck disable=SC2034,SC2154
# Moves the images of a node image or bundle into the node's containerd. Those have a store with unpacked layers and no archives.
# A second containerd reads that store, and the files of each layer become a snapshot of the same name, which needs no hashing.

staged_store=$new/image/var/lib/containerd
staged_run=$root/run/slipway/update
staged() { ctr --address="$staged_run/containerd.sock" "$@"; }

open_staged_store() {
  for link in "$staged_store"/*.overlayfs/snapshots/*; do
    case $(readlink "$link" || true) in "" | "$new"/*) ;; *) ln -sfn "$new/image$(readlink "$link")" "$link" ;; esac
  done
  mkdir -p "$staged_run"
  cat >"$staged_run/config.toml" <<CONFIG
version = 2
imports = ["$staged_run/none/*.toml"]
disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.cri.v1.images", "io.containerd.cri.v1.runtime",
  "io.containerd.internal.v1.opt", "io.containerd.nri.v1.nri"]
CONFIG
  PATH=$new/image/opt/slipway-host/bin:$new/image/usr/local/bin:$PATH timeout 300 containerd --config="$staged_run/config.toml" \
    --root="$staged_store" --state="$staged_run/state" --address="$staged_run/containerd.sock" >"$new/containerd.log" 2>&1 9>&- &
  reader=$!
  trap 'kill $reader 2>/dev/null || true; wait; rm -rf "$staged_run"' EXIT
  until [ -S "$staged_run/containerd.sock" ]; do
    kill -0 $reader 2>/dev/null || fail "the new containerd cannot read its images: $(tail -n 1 "$new/containerd.log")"
    sleep 0.05
  done
}

# top_folder reads mounts as JSON, and prints the folder of their highest layer.
top_folder() { sed -n -E 's/.*"(upperdir=|lowerdir=|Source": ")(\/[^":]*).*/\2/p' | head -n 1; }

# copy_layer has the arguments name and parent.
copy_layer() {
  staged snapshots remove slipway-update 2>/dev/null || true
  ctr snapshots remove slipway-update 2>/dev/null || true
  from=$(staged snapshots view --mounts slipway-update "$1" | top_folder)
  to=$(ctr snapshots prepare --mounts slipway-update "$2" | top_folder)
  if [ ! -d "$from" ] || [ ! -d "$to" ]; then fail "containerd names no folder for the layer $1; it must use the snapshotter overlayfs"; fi
  cp -al "$from/." "$to" 2>/dev/null || cp -a --remove-destination "$from/." "$to"
  sync -f "$to"
  ctr snapshots commit "$1" slipway-update
}

copy_layers() {
  staged snapshots list >"$new/layers"
  # containerd may be about to collect the layers of a canceled attempt. ctr gives new snapshots this label by itself.
  while read -r layer _; do
    case $layer in sha256:*) add "$dir/layers" "$layer" ;; *) continue ;; esac
    ctr snapshots label "$layer" containerd.io/gc.root=slipway-update >/dev/null 2>&1 || true
  done <"$new/layers"
  ctr snapshots list >"$new/present"
  copied=true
  while [ -n "$copied" ]; do
    copied=
    while read -r layer parent _; do
      case $layer in sha256:*) ;; *) continue ;; esac
      [ "$parent" != Committed ] || parent=
      if ! grep -q "^$layer" "$new/present" && grep -q "^$parent" "$new/present"; then
        copy_layer "$layer" "$parent"
        echo "$layer" >>"$new/present"
        copied=true
      fi
    done <"$new/layers"
  done
}

# do_layers prints the images with their manifests and configurations, of which the controllers make new/images.tar.
do_layers() {
  open_staged_store
  copy_layers
  staged images list >"$new/listed"
  sed -n -E 's/^([^ @]+\/[^ @]+) +([^ ]+) +(sha256:[0-9a-f]+) .*/\1 \2 \3/p' "$new/listed" >"$new/images"
  if ! grep -q ^sha256: "$new/layers"; then
    fail "the node image has no unpacked images; use one of slipway image build, or replace the machines"
  fi
  sed 's/^/image /' "$new/images"
  for blob in "$staged_store"/*.content/blobs/sha256/*; do
    [ "$(stat -c %s "$blob")" -gt 65536 ] || echo "blob $(base64 -w 0 "$blob")"
  done
}

# import_images keeps an image whose name gets another content under a second name, for a rollback.
import_images() {
  ctr images list >"$new/listed"
  while read -r name _ digest _; do
    if cut -d ' ' -f 1 "$new/images" | grep -qxF "$name" && ! grep -qF "$digest" "$new/images" && ! listed "$old/images" "$name"; then
      ctr images tag --local --force "$name" "$(second_name "$name")"
      add "$old/images" "$name"
    fi
  done <"$new/listed"
  ctr images import --local --label=io.cri-containerd.pinned=pinned --label=io.cri-containerd.image=managed "$new/images.tar"
}

second_name() { echo "slipway.dev/before-update:$(echo "$1" | sha256sum | cut -c 1-16)"; }
restore_image() { ctr images tag --local --force "$(second_name "$1")" "$1"; }
forget_image() { ctr images remove "$(second_name "$1")" >/dev/null || true; }
release_layer() { ctr snapshots label "$1" containerd.io/gc.root= >/dev/null || true; }

# unpin_before allows the kubelet to collect the images of Kubernetes that are older than a version.
unpin_before() {
  for name in $(ctr images list --quiet | grep -E '/kube-(apiserver|controller-manager|scheduler|proxy):v'); do
    printf '%s\n' "$1" "${name##*:}" | sort -C -V || ctr images label "$name" io.cri-containerd.pinned= >/dev/null || true
  done
}
