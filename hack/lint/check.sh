#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Checks format, line length, shell scripts, lint (including go vet), tidiness of all modules, go install, generated files and project rules.
# It changes nothing in the tree. Run it from any folder:
#
#   hack/lint/check.sh              all steps but page: format length shell rules lint clients tidy install generated
#   hack/lint/check.sh lint tidy    only these steps
#
# It requires Go and its module cache, or a network to fill it.
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
root=$PWD
export CGO_ENABLED=0 GOGC=${GOGC:-400} GOMEMLIMIT=${GOMEMLIMIT:-4GiB}
# The flags of the Makefile, to share its build cache.
GOFLAGS="-trimpath -gcflags=all=-dwarf=false $(go env GOFLAGS | sed 's/-trimpath//; s/-gcflags=all=-dwarf=false//')"
export GOFLAGS

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

# sources NAME prints the files of a name, without build output.
sources() { find . -name "$1" -not -path './.git/*' -not -path './.cache/*' -not -path './bin/*'; }

# modules_with_code prints the folders of modules with packages. The others only pin versions. The modules of Kubernetes versions
# have only its entry points, whose types would take as long to load as Kubernetes takes to compile.
modules_with_code() {
	local file
	for file in $(sources go.mod | grep -v '/nodeimage/v1\.'); do
		[ -z "$(cd "$(dirname "$file")" && GOWORK=off go list -e -find -f '{{.Dir}}' ./... 2>/dev/null)" ] || dirname "$file"
	done
}

check_format() {
	local wrong
	wrong=$(sources '*.go' | xargs -d '\n' gofmt -l)
	[ -z "$wrong" ] || { printf 'not formatted (gofmt -w):\n%s\n' "$wrong"; return 1; }
}

# check_length limits the lines that were written after a commit; older ones get shorter when they change. Markers for generators
# cannot be wrapped.
check_length() {
	local since=1f78ea01 long
	git cat-file -e "$since" 2>/dev/null || { echo "the history is incomplete (git fetch --unshallow)"; return 1; }
	long=$(git diff --find-renames --unified=0 --no-color --no-ext-diff --no-prefix "$since" -- '*.go' '*.ts' '*.tsx' '*.sh' ':!*zz_generated*' |
		LC_ALL=C awk '/^\+\+\+ / { file = $2; next }
			/^@@ / { line = $3 + 0; next }
			/^\+/ { gsub(/[\200-\277]/, ""); if (length > 161 && !/\/\/ \+kubebuilder:/) print file ":" line; line++ }') || return 1
	[ -z "$long" ] || { printf 'lines with more than 160 characters:\n%s\n' "$long"; return 1; }
}

check_lint() {
	local module code=0
	# Unlike go build, go run keeps the linked program in the build cache.
	GOWORK=off go run -modfile=hack/lint/go.mod -exec cp github.com/golangci/golangci-lint/v2/cmd/golangci-lint "$scratch/golangci-lint" || return 1
	for module in $(modules_with_code); do
		(cd "$module" && GOWORK=$([ "$module" = . ] || echo off) "$scratch/golangci-lint" run --show-stats=false --config "$root/.golangci.yml" ./...) ||
			{ echo "in module $module"; code=1; }
	done
	return $code
}

# tidy_difference compares the module files in a folder with those of go mod tidy. For the root module it uses api/ as it is here,
# because the required version may not be published.
tidy_difference() {
	local api=github.com/slipway-project/slipway/api arguments=()
	export GOWORK=off
	if [ "$1" = . ]; then
		cp go.mod "$scratch/root.mod"
		grep -v "^$api " go.sum >"$scratch/root.sum"
		go mod edit -replace="$api=./api" "$scratch/root.mod" || return
		arguments=(-modfile="$scratch/root.mod")
	fi
	cd "$1" && go mod tidy -diff ${arguments[@]+"${arguments[@]}"}
}

check_tidy() {
	local file code=0
	for file in $(sources go.mod); do
		(tidy_difference "$(dirname "$file")") >"$scratch/tidy" 2>&1 && continue
		printf 'not tidy: %s (go mod tidy; in the root folder hack/module tidy)\n%s\n' "$file" "$(head -n 20 "$scratch/tidy")"
		code=1
	done
	return $code
}

# check_clients keeps the program compiling for macOS and Windows.
check_clients() { go run ./hack/crosscheck darwin/arm64,windows/amd64 ./cmd/slipway; }

check_install() { hack/module check; }

# check_generated generates files in a copy of the tree and compares them. make test compares those that tests generate.
check_generated() {
	local code=0
	mkdir "$scratch/tree"
	cp -R api deploy "$scratch/tree/"
	"$scratch/tree/api/gen/run.sh" || return 1
	diff -r -u api "$scratch/tree/api" || code=1
	diff -r -u deploy/crds "$scratch/tree/deploy/crds" || code=1
	[ $code = 0 ] || echo "generated files are stale or were edited manually (run make gen)"
	hack/update-versions --check || code=1
	go run ./hack/reference -check || code=1
	go run ./hack/checks table -check || code=1
	return $code
}

check_rules() { go test -vet=off ./test/sourcetree; }

check_shell() {
	hack/prerequisites shellcheck || return 1
	git grep -lIzE '^#!.*[/ ](ba)?sh$|^# shellcheck shell=' -- ':!*.go' ':!*.md' ':!*.yaml' ':!*testdata/*' |
		xargs -0 shellcheck --external-sources --source-path=SCRIPTDIR
}

# check_page needs web/node_modules, which make check-page installs.
check_page() {
	cd web && npx biome ci --error-on-warnings --colors=off && npx tsc && npx vite build --logLevel warn --outDir "$scratch/page" || return 1
	diff -r -q "$scratch/page" ../internal/webui/assets || { echo "internal/webui/assets is outdated; run make page"; return 1; }
}

failed=()
steps=("$@")
[ ${#steps[@]} -gt 0 ] || steps=(format length shell rules lint clients tidy install generated)
for step in "${steps[@]}"; do
	declare -F "check_$step" >/dev/null || { echo "check.sh: unknown step $step; see the head of this file" >&2; exit 2; }
	began=$SECONDS
	if output=$("check_$step" 2>&1); then
		printf 'ok    %-10s %4ds\n' "$step" $((SECONDS - began))
	else
		printf 'FAIL  %-10s %4ds\n%s\n' "$step" $((SECONDS - began)) "$output"
		failed+=("failed: $step" "$(grep -m 6 . <<<"$output")")
	fi
done
# CI shows the end of a failed step, so that repeats the first findings.
[ ${#failed[@]} = 0 ] || { printf '%s\n' "${failed[@]}"; exit 1; }
