#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Generates deep-copy methods and CustomResourceDefinitions (deploy/crds) from the API types. The go.mod beside this file pins the
# generator.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
tool=$(mktemp -d)
trap 'rm -rf "$tool"' EXIT
cd "$here"
export GOWORK=off # go.work lists the root module and api/ only
# Unlike go build, go run keeps the linked program in the build cache.
CGO_ENABLED=0 go run -trimpath -exec cp sigs.k8s.io/controller-tools/cmd/controller-gen "$tool/controller-gen"
CGO_ENABLED=0 go run -trimpath -exec cp ./bounds "$tool/bounds"
packages='./core/...;./bootstrap/...;./controlplane/...;./addons/...;./ipam/...;./infrastructure/...'
packages="$packages;./hosts/...;./etcd/...;./maintenance/...;./storage/...;./config/...;./runtime/..."
header="$tool/header.txt"
echo '// SPDX-License-Identifier: Apache-2.0' >"$header"
cd "$here/.."
"$tool/controller-gen" object:headerFile="$header" paths="$packages"
if [ "${1:-}" = object ]; then exit 0; fi
"$tool/controller-gen" crd:crdVersions=v1,generateEmbeddedObjectMeta=true,ignoreUnexportedFields=true \
	paths="$packages" \
	output:crd:dir="$here/../../deploy/crds"
"$tool/bounds" "$here/../../deploy/crds"
