# SPDX-License-Identifier: Apache-2.0
# "make" prints the targets. They write to bin/, .cache/, $SLIPWAY_HOME (default ~/.slipway) and $SLIPWAY_CACHE (default
# ~/.cache/slipway) only.

SHELL := bash
.SHELLFLAGS := -euo pipefail -c
.ONESHELL:
.DEFAULT_GOAL := help
.NOTPARALLEL:
.PHONY: help build controllers-image prerequisites quickstart binaries images gotest test test-servers test-race guard check pins gen e2e e2e-long e2e-hosts e2e-pivot e2e-aws e2e-adopt e2e-vm from-images test-containers test-e2e test-engines test-sharing sim sim-mutants compare-classes dist test-dist test-install bench-quickstart bench-hosts bench-upgrade bench-distance bench-scale bench-move clean clean-images
.PHONY: page check-page test-page screenshots bench-page bench-growth test-monitoring s3-server

# All builds use the flags of internal/nodeimage/toolchain.go, so that they share Go's build cache with that of Kubernetes. Git refuses
# to run in a checkout of another user; go build would then fail without -buildvcs=false.
export CGO_ENABLED := 0
SHARED_FLAGS := -trimpath -gcflags=all=-dwarf=false
export GOFLAGS := $(SHARED_FLAGS) $(filter-out $(SHARED_FLAGS),$(shell go env GOFLAGS 2>/dev/null)) \
	$(shell git describe --always >/dev/null 2>&1 || echo -buildvcs=false)
# Less garbage collection saves about a fifth of the compiler's time. It is not exported, because benchmarks measure memory.
FAST_GO := GOGC=$${GOGC:-400} GOMEMLIMIT=$${GOMEMLIMIT:-2GiB} go

# The newest version, and that of the minor version before, of which e2e-long tests upgrades.
KUBERNETES := $(shell sed -n 's/^\tk8s\.io\/kubernetes \(v[0-9.]*\)$$/\1/p' internal/nodeimage/v1.*/go.mod | sort -V)
# Only the command line changes VERSION (make VERSION=...), because many environments set a variable of this name.
VERSION := $(lastword $(KUBERNETES))
FROM := $(lastword $(filter-out $(lastword $(KUBERNETES)),$(KUBERNETES)))
# Modules with tests outside the root module.
MODULES := api internal/nodeimage/host internal/nodeimage/network internal/nodeimage/runtime
# It runs go test, and lists the skipped tests.
GOTEST := $(CURDIR)/bin/gotest
# Compiler, linker, simulations and API servers make much garbage. Tests on containers keep the settings that users have.
FAST_GOTEST := GOGC=$${GOGC:-400} $(GOTEST)
# Packages whose goroutines share state.
CONCURRENT := ./internal/management/standalone/... ./internal/engine/... ./internal/providers/memory/... ./internal/providers/hosts/remote/...
EXPORT_BINARIES = SLIPWAY_TEST_BINARIES=$$(SLIPWAY_SOURCE=$$PWD bin/slipway image binaries --kubernetes-version $(VERSION)); export SLIPWAY_TEST_BINARIES
# Architectures of packages. Each takes several minutes on two cores the first time.
ARCH := amd64,arm64
HOME_DIR = $${SLIPWAY_HOME:-$$HOME/.slipway}
CACHE_DIR = $${SLIPWAY_CACHE:-$${XDG_CACHE_HOME:-$$HOME/.cache}/slipway}

help: ## print the targets
	@sed -n 's/^\([a-z0-9-]*\):.*## \(.*\)/\1|\2/p' Makefile | while IFS='|' read -r target text; do
		printf 'make %-18s %s\n' "$$target" "$$text"
	done

build: ## build bin/slipway
	@hack/prerequisites go
	version=$$(git describe --tags --always --dirty 2>/dev/null || echo dev)
	$(FAST_GO) build -ldflags "-s -w -X main.version=$$version" -o bin/slipway ./cmd/slipway

# These checks run before anything that takes minutes. (Recipes do not call make: with .ONESHELL, make -n would run such a recipe.)
prerequisites:
	@hack/prerequisites go
	hack/prerequisites images
	hack/prerequisites engine

# The image is for this machine's architecture and others in ARCHITECTURES. docs/scaling.md describes its use.
controllers-image: build ## write the image of the controllers for other Kubernetes clusters to bin/
	@programs=(bin/slipway)
	for architecture in $(filter-out $(shell go env GOARCH),$(ARCHITECTURES)); do
		program=bin/linux-$$architecture/slipway
		GOOS=linux GOARCH=$$architecture go build -ldflags "-s -w -X main.version=$$(bin/slipway version | cut -d" " -f2)" -o "$$program" ./cmd/slipway
		programs+=("$$program")
	done
	go run ./deploy/release/run -dir bin "$${programs[@]}"

quickstart: prerequisites build ## start a management cluster and create the cluster "quickstart" with three nodes
	@unset KUBECONFIG
	bin/slipway up --detach >/dev/null
	bin/slipway create cluster quickstart --kubernetes-version $(VERSION) --worker-machine-count 2 --wait >/dev/null
	ln -sfn "$$(bin/slipway image binaries --kubernetes-version $(VERSION))/kubectl" bin/kubectl
	(umask 077 && bin/slipway get kubeconfig quickstart >bin/quickstart.kubeconfig)
	printf '\n'
	bin/kubectl --kubeconfig bin/quickstart.kubeconfig get nodes
	printf '%s\n' '' \
		"Kubeconfig of the cluster: $$PWD/bin/quickstart.kubeconfig" \
		"Try next:" \
		"  export PATH=$$PWD/bin:\$$PATH KUBECONFIG=$(HOME_DIR)/kubeconfig" \
		"  slipway describe cluster quickstart                               # its objects and their state" \
		"  kubectl scale machinedeployment quickstart-workers --replicas=3   # add a worker" \
		"  kubectl --kubeconfig bin/quickstart.kubeconfig get nodes --watch  # end it with Ctrl-C" \
		"  slipway delete cluster quickstart --wait" \
		"make clean removes the clusters and their data."

binaries: build ## build the Kubernetes binaries of VERSION (default: the newest)
	@SLIPWAY_SOURCE=$$PWD bin/slipway image binaries --kubernetes-version $(VERSION)

images: prerequisites build ## build the node image of VERSION and the load balancer's
	@SLIPWAY_SOURCE=$$PWD bin/slipway image build --kubernetes-version $(VERSION)

dist: ## build the packages of a release in bin/dist: .deb, .tar.gz and bills of materials (ARCH=amd64 for one architecture)
	@hack/prerequisites go
	$(FAST_GO) run ./hack/dist -arch $(ARCH)

# The copy contains the last commit, so this fails with uncommitted changes. GOCACHE=FOLDER compiles everything again.
test-dist: dist ## build the packages of ARCH again in another folder, and compare them
	@copy=$$(mktemp -d)
	trap 'rm -rf "$$copy"' EXIT
	git clone --quiet . "$$copy/slipway"
	(cd "$$copy/slipway" && go run ./hack/dist -arch $(ARCH))
	diff bin/dist/SHA256SUMS "$$copy/slipway/bin/dist/SHA256SUMS"
	echo "Both builds have the same checksums."

# The mirror of this test contains the binaries of VERSION that are compiled here. Meanwhile the engine's images of slipway have other names.
test-install: ARCH = $(shell go env GOARCH)
test-install: export SLIPWAY_FROM := source
test-install: dist binaries ## install the .deb in an empty Debian, then use go install there, and measure the times to a first cluster
	@hack/prerequisites engine
	hack/prerequisites tests
	SLIPWAY_TEST_INSTALL=$$(ls $$PWD/bin/dist/*_$(ARCH).deb) SLIPWAY_TEST_INSTALL_BINARIES=$(CACHE_DIR)/binaries \
		go test -count=1 -timeout 40m -v ./test/install

gotest:
	@hack/prerequisites go
	go build -o $(GOTEST) ./hack/gotest

test: gotest ## run the tests that need neither Kubernetes binaries nor a container engine
	@$(FAST_GOTEST) -timeout 30m ./test/simulation ./internal/simulate ./... # the first two take longest
	for module in $(MODULES); do (cd $$module && GOWORK=off $(FAST_GOTEST) ./...); done

# Go's cache has the results of the packages that use no binaries from make test. make test-race runs those of CONCURRENT.
test-servers: build gotest ## run the tests on real API servers, and the comparisons with Cluster API's CRDs and conversions
	@$(EXPORT_BINARIES)
	# The first packages take longest, and mostly wait for their servers.
	others=$$(go list ./... | grep -vxF "$$(go list $(CONCURRENT))")
	$(FAST_GOTEST) -timeout 30m -p $$(($$(nproc) + 1)) ./cmd/slipway ./test/integration $$others
	# -count=1: Go's cache does not notice changes in deploy/, which is outside these modules
	for module in test/upstream test/upstream/helm test/upstream/v1beta1; do (cd $$module && GOWORK=off $(FAST_GOTEST) -count=1 ./...); done

# The race detector requires a C compiler.
test-race: build gotest ## run the tests of the engine, the management cluster and clusters in memory on real API servers, with the race detector
	@$(EXPORT_BINARIES)
	CGO_ENABLED=1 $(FAST_GOTEST) -race -timeout 30m $(CONCURRENT)

# docs/adr/0016-fewer-writes.md describes the numbers. A commit that raises one explains why.
guard: ## compare the writes and allocations for one cluster with the committed numbers (UPDATE=1 records new ones)
	@go test -count=1 -v -run '^TestGuard$$' ./internal/simulate $(if $(UPDATE),-update)

# SEED runs one seed and prints its log, SHRINK=1 with as few steps as violate the same invariant. SEEDS is the number of seeds,
# FROM the first one. The provider for hosts has runs of its own: HOST_SEED is SEED for them, and HOST_SEEDS their number.
# MOVE_SEED and MOVE_SEEDS are the same for moves between two management clusters, RESTORE_SEED and RESTORE_SEEDS for lost quorums,
# UPDATE_SEED and UPDATE_SEEDS for updates in place.
sim: ## run the controllers in seeded simulations with faults, in memory (SEEDS=1000, or SEED=42 for one with its log)
	@go build -o bin/sim ./test/simulation/run
	$(if $(SEED)$(HOST_SEED),exec bin/sim $(if $(SEED),-seed $(SEED),-hosts -seed $(HOST_SEED)) $(if $(SHRINK),-shrink))
	$(if $(EXTENSION_SEED),exec bin/sim -extensions -seed $(EXTENSION_SEED) $(if $(SHRINK),-shrink))
	$(if $(MOVE_SEED),exec bin/sim -moves -seed $(MOVE_SEED) $(if $(SHRINK),-shrink))
	$(if $(RESTORE_SEED),exec bin/sim -restores -seed $(RESTORE_SEED) $(if $(SHRINK),-shrink))
	$(if $(UPDATE_SEED),exec bin/sim -updates -seed $(UPDATE_SEED) $(if $(SHRINK),-shrink))
	from=$(if $(filter command line,$(origin FROM)),$(FROM),1)
	bin/sim -seeds $(or $(SEEDS),1000) -from $$from
	bin/sim -extensions -seeds $(or $(EXTENSION_SEEDS),20) -from $$from
	bin/sim -hosts -seeds $(or $(HOST_SEEDS),$(SEEDS),1000) -from $$from
	bin/sim -moves -seeds $(or $(MOVE_SEEDS),$(SEEDS),1000) -from $$from
	bin/sim -restores -seeds $(or $(RESTORE_SEEDS),$(SEEDS),1000) -from $$from
	bin/sim -updates -seeds $(or $(UPDATE_SEEDS),$(SEEDS),1000) -from $$from

# Each mutant is tried with the first SEEDS seeds, the most promising first, and at most TRIES of them. ONLY names some mutants;
# go run ./test/mutants -list shows all.
sim-mutants: ## run mutation tests: add known defects to the controllers, which simulations must detect
	@go run ./test/mutants -seeds $(or $(SEEDS),1000) $(if $(TRIES),-tries $(TRIES)) $(if $(ONLY),-only $(ONLY))

# test/upstream/classes/doc.go describes the comparison. The first build of Cluster API's manager takes minutes.
compare-classes: build ## compare generated ClusterClasses with Cluster API's core manager (SEEDS=500, or SEED=42 for one with its inputs)
	@export SLIPWAY_TEST_BINARIES=$${SLIPWAY_TEST_BINARIES:-$$(SLIPWAY_SOURCE=$$PWD bin/slipway image binaries --kubernetes-version $(VERSION))}
	test/upstream/classes/run $(if $(SEED),-run TestClasses -seed $(SEED),-seeds $(or $(SEEDS),500))

check: ## run linters, golden tests, and checks of generated files and modules
	@hack/prerequisites go
	hack/lint/check.sh

# The page's targets need Node.js. Its build is committed, so that the program compiles without.
web/node_modules/.package-lock.json: web/package-lock.json
	@hack/prerequisites node
	cd web && npm ci

page: web/node_modules/.package-lock.json ## build the page of slipway ui from web/ into internal/page/assets
	@cd web && npx vite build

check-page: web/node_modules/.package-lock.json ## lint and type-check web/, and compare its build with the committed one
	@cd web
	built=$$(mktemp -d)
	trap 'rm -rf "$$built"' EXIT
	npx biome ci --error-on-warnings --colors=off
	npx tsc
	npx vite build --logLevel warn --outDir "$$built"
	diff -r -q "$$built" ../internal/page/assets || { echo "internal/page/assets is outdated; run make page" >&2; exit 1; }

IN_BROWSER = hack/prerequisites browser; $(EXPORT_BINARIES); cd web; node --import tsx

test-page: build web/node_modules/.package-lock.json ## test the page in Chromium, with clusters in memory
	@$(IN_BROWSER) --test --test-reporter=spec test/page.test.ts

screenshots: build web/node_modules/.package-lock.json ## take the pictures of the page in docs/images
	@$(IN_BROWSER) test/screenshots.ts

bench-page: N := 1000
bench-page: build web/node_modules/.package-lock.json ## measure the page with N clusters in memory; updates docs/performance.md
	@$(IN_BROWSER) test/bench.ts $(N)

test-monitoring: build gotest ## test the alert rules with promtool, and all queries with Prometheus
	@hack/prerequisites prometheus
	$(EXPORT_BINARIES)
	SLIPWAY_TEST_PROMETHEUS=1 SLIPWAY_TEST_PROGRAM=$$PWD/bin/slipway $(GOTEST) -count=1 ./test/monitoring

pins: ## report pinned versions that have been outdated for more than 60 days
	@go run ./hack/pins

gen: ## generate CRDs, RBAC rules, the dependency graph, the sources that the program contains, and the reference and versions in the manual
	@hack/prerequisites go
	api/gen/run.sh
	go test ./cmd/slipway -update
	go test ./internal/nodeimage/sources ./internal/page -update
	hack/update-versions
	go run ./hack/reference

e2e: images test-containers test-e2e ## run the tests on containers (20 minutes)

# FROM is the version that the tests upgrade to VERSION; both are those of examples/talk.
e2e-long: export SLIPWAY_E2E_UPGRADE := 1
e2e-long: s3-server images from-images test-containers test-e2e test-engines e2e-hosts e2e-pivot e2e-aws e2e-adopt ## add upgrades, faults, clusterctl, hosts, pivots, AWS and adopt

e2e-hosts: prerequisites build gotest ## create, upgrade, repair and delete a cluster on six empty hosts, give a host faults, and lose a quorum (40 minutes)
	@hack/prerequisites tests
	SLIPWAY_TEST_E2E=1 SLIPWAY_E2E_HOSTS=1 SLIPWAY_E2E_VERSION=$(VERSION) $(GOTEST) -count=1 -timeout 90m -v -run '$(or $(RUN),TestHosts.)' ./test/e2e

e2e-pivot: images from-images gotest ## let a cluster of containers and one on hosts upgrade and repair themselves (40 minutes)
	@hack/prerequisites tests
	SLIPWAY_TEST_E2E=1 SLIPWAY_E2E_PIVOT=1 SLIPWAY_E2E_VERSION=$(VERSION) $(GOTEST) -count=1 -timeout 90m -v -run '$(or $(RUN),TestPivot)' ./test/e2e

e2e-aws: images from-images ## run the AWS provider against a simulated EC2, beside clusters of containers and in memory (10 minutes)
	@test/aws/run $(FROM) $(VERSION)

# The first build of Cluster API's managers takes minutes.
e2e-adopt: build ## take over clusters in memory from Cluster API's managers, and give them back
	@$(EXPORT_BINARIES)
	test/upstream/adopt/run

# RUN selects tests by name. RUN=TestHost needs neither the package nor images.
e2e-vm: ARCH = amd64
e2e-vm: build $(if $(filter TestHost,$(RUN)),,dist images) ## run clusters in an emulated Debian 12, from the .deb and as a Host (see docs/reliability.md)
	@hack/prerequisites vm
	export SLIPWAY_TEST_VM_PROGRAM=$$PWD/bin/slipway SLIPWAY_TEST_VM_VERSION=$(VERSION)
	SLIPWAY_TEST_VM_BINARIES=$$(SLIPWAY_SOURCE=$$PWD bin/slipway image binaries --kubernetes-version $(VERSION)) \
		SLIPWAY_TEST_VM=$$(echo $$PWD/bin/dist/*_amd64.deb) go test -count=1 -timeout 4h -v $(if $(RUN),-run '$(RUN)') ./test/vm

s3-server:
	@if command -v micromamba >/dev/null; then hack/prerequisites s3; fi

from-images: prerequisites build
	@SLIPWAY_SOURCE=$$PWD bin/slipway image build --kubernetes-version $(FROM)

test-containers: build gotest
	@hack/prerequisites tests
	$(EXPORT_BINARIES)
	SLIPWAY_TEST_DOCKER=1 $(GOTEST) -count=1 -timeout 20m ./internal/providers/docker/... ./internal/providers/cloudconfig ./internal/nodeimage
	SLIPWAY_TEST_PYTHON=/usr/bin/python3 $(GOTEST) -count=1 ./internal/model/bootstrap
	if [ "$$(id -u)" = 0 ]; then
		for module in host network; do (cd internal/nodeimage/$$module && GOWORK=off SLIPWAY_TEST_NETNS=1 $(GOTEST) -count=1 ./...); done
		SLIPWAY_TEST_NETNS=1 $(GOTEST) -count=1 -run TestDelayLine ./test/bench
	else
		echo "internal/nodeimage: skipped the tests in network namespaces, which require root"
	fi

# FAULTS is the number of faults. The test prints the seed that selects them; SLIPWAY_TEST_SHARE_SEED repeats a seed.
test-sharing: FAULTS := 15
test-sharing: build binaries ## kill, pause and stop three processes that share the clusters (20 seconds a fault)
	@$(EXPORT_BINARIES)
	SLIPWAY_TEST_SHARE_FAULTS=$(FAULTS) go test -count=1 -timeout 60m -v -run TestProcessesShareClusters ./cmd/slipway

# RUN selects tests by name; test/e2e/doc.go describes SLIPWAY_E2E_KILLS and other variables.
test-e2e: build gotest
	@hack/prerequisites tests
	SLIPWAY_TEST_E2E=1 SLIPWAY_E2E_VERSION=$(VERSION) $(GOTEST) -count=1 -timeout 4h -v $(if $(RUN),-run '$(RUN)') ./test/e2e

# The engines come from dockerd in PATH, which must be version 29 or later for nftables.
test-engines: build ## test Pods on container engines with userns-remap and nftables, as root (5 minutes)
	@if [ "$$(id -u)" != 0 ] || ! command -v dockerd >/dev/null; then
		echo "skipped the tests on other container engines, which require root and dockerd"
		exit
	fi
	export ENGINE_IMAGES="slipway/node:$(VERSION) slipway/haproxy:latest"
	test/engine/run --userns-remap=daemon -- $(MAKE) test-e2e RUN=TestHostUsers
	if dockerd --help | grep -q -- --firewall-backend; then
		test/engine/run --firewall-backend=nftables -- $(MAKE) test-e2e RUN=TestHostUsers
	else
		echo "skipped the test with nftables, which requires Docker Engine 29"
	fi

bench-quickstart: images ## measure cluster creation against plain kubeadm; updates docs/performance.md
	@go run ./test/bench -kubernetes-version $(VERSION) -write docs/performance.md

bench-hosts: prerequisites build ## measure the way from empty hosts to a cluster against a script over ssh; updates docs/performance.md
	@hack/prerequisites tests
	SLIPWAY_SOURCE=$$PWD go run ./test/bench -mode hosts -kubernetes-version $(VERSION) $(if $(RUNS),-runs $(RUNS)) -write docs/performance.md

# RUNS is the number of upgrades from FROM to VERSION.
bench-upgrade: images from-images ## measure scaling, upgrade and repair, and the availability of the API meanwhile; updates docs/performance.md
	@go run ./test/bench -mode upgrade -from-version $(FROM) -kubernetes-version $(VERSION) $(if $(RUNS),-runs $(RUNS)) -write docs/performance.md

# N is the number of clusters. They run in memory, without containers or images. With BASE, that commit and this tree take RUNS turns each.
# UPSTREAM=1 adds Cluster API's managers to that comparison.
bench-scale: N := 50
bench-scale: binaries ## measure a management cluster with N clusters in memory, or beside the commit BASE; updates docs/performance.md
	@mkdir -p .cache
	if [ '$(origin BASE)' = 'command line' ]; then
		commit=$$(git rev-parse --quiet --verify --short=8 '$(BASE)^{commit}') || { echo 'BASE=$(BASE) names no commit of this clone' >&2; exit 2; }
		echo "building $$commit" >&2
		base=.cache/bases/$$commit
		rm -rf "$$base" && mkdir -p "$$base/source"
		git archive "$$commit" | tar -x -C "$$base/source"
		(cd "$$base/source" && $(FAST_GO) build -buildvcs=false -o ../slipway ./cmd/slipway)
		rm -rf "$$base/source"
		SLIPWAY_SOURCE=$$PWD exec go run ./test/bench -mode compare -base "$$base/slipway" -clusters $(N) -runs $(or $(RUNS),3) \
			$(if $(UPSTREAM),-upstream) -kubernetes-version $(VERSION) -write docs/performance.md
	fi
	go run ./test/bench -mode scale -clusters $(N) -kubernetes-version $(VERSION) -json .cache/scale-$(N).json -write docs/performance.md

bench-growth: N := 2000
bench-growth: binaries ## measure the cost of a cluster while a fleet in memory grows to N; updates docs/performance.md
	@go run ./test/bench -mode growth -clusters $(N) -kubernetes-version $(VERSION) -write docs/performance.md

bench-distance: images from-images ## measure a cluster's life with delays and losses on the way to it, as root; updates docs/performance.md
	@go run ./test/bench -mode distance -from-version $(FROM) -kubernetes-version $(VERSION) -runs $(or $(RUNS),1) -write docs/performance.md

bench-move: N := 100
bench-move: binaries ## measure a move of N clusters in memory to a second management cluster; updates docs/performance.md
	go run ./test/bench -mode move -clusters $(N) -kubernetes-version $(VERSION) -write docs/performance.md

# Containers, volumes and networks have the id of the management cluster as a label; settings.json in the data directory contains
# the id. It is removed last, so that an interrupted clean can be repeated. .ci/run keeps its data directory in .cache/home, and the
# ids of its tests' management clusters in .cache/e2e-ids. A moved cluster keeps the id of its creator, and a marker volume names the
# management cluster that has it now; see internal/providers/docker/containers/custody.go.
clean: ## remove the clusters, the management cluster, its data and bin/
	@unset KUBECONFIG
	export SLIPWAY_SOURCE=$$PWD
	id() { bin/slipway status -o json | sed -n 's/.*"managementClusterID": *"\([^"]*\)".*/\1/p' | head -n 1; }
	remove() {
		markers=$$(docker volume ls --filter label=slipway.dev/moved-to \
			--format '{{.Label "slipway.dev/moved-from"}} {{.Label "slipway.dev/moved-cluster"}} {{.Label "slipway.dev/moved-to"}} {{.Name}}')
		kept=
		while read -r creator cluster holder marker; do
			[ "$$creator" = "$$1" ] || [ "$$holder" = "$$1" ] || continue
			filter=label=slipway.dev/management-cluster=$$creator
			of=(--filter "$$filter" --filter "label=slipway.dev/cluster=$$cluster")
			found=$$(docker ps -aq "$${of[@]}" && docker volume ls -q "$${of[@]}")
			if [ "$$holder" != "$$1" ] && [ -n "$$found" ]; then
				echo "Kept the containers of cluster $$cluster, which has moved."
				kept+=$$found$$'\n'
				continue
			fi
			# With a second marker the cluster is moving again.
			if [ "$$holder" = "$$1" ] && [ "$$(grep -cF "$$creator $$cluster " <<<"$$markers")" = 1 ]; then
				docker ps -aq "$${of[@]}" | xargs -r docker rm -fv >/dev/null
				docker volume ls -q "$${of[@]}" | xargs -r docker volume rm >/dev/null
				remove_unused_network "$$filter"
			fi
			docker volume rm "$$marker" >/dev/null
		done <<<"$$markers"
		filter=label=slipway.dev/management-cluster=$$1
		docker ps -aq --filter "$$filter" | except "$$kept" | xargs -r docker rm -fv >/dev/null
		docker volume ls -q --filter "$$filter" | except "$$kept" | xargs -r docker volume rm >/dev/null
		docker volume ls -q --filter "label=slipway.dev/owner-of=$$1" | xargs -r docker volume rm >/dev/null
		remove_unused_network "$$filter"
	}
	except() { grep -vxF -e "$$1" || [ $$? = 1 ]; }
	# The engine would also remove a network whose containers are stopped.
	remove_unused_network() {
		users=$$(docker ps -aq --filter "$$1")
		[ -n "$$users" ] || docker network ls -q --filter "$$1" | xargs -r docker network rm >/dev/null
	}
	for home in "$(HOME_DIR)" "$$PWD/.cache/home"; do
		[ -e "$$home/settings.json" ] || continue
		export SLIPWAY_HOME=$$home
		hack/prerequisites engine
		[ -x bin/slipway ] || go build -o bin/slipway ./cmd/slipway
		mine=$$(id)
		# Older versions did not store the id: start the management cluster once to find it. Without a recorded version it was never used.
		if [ -z "$$mine" ] && grep -q kubernetesVersion "$$home/settings.json"; then
			bin/slipway up --detach >/dev/null
			mine=$$(id)
			[ -n "$$mine" ] || { echo "clean: the management cluster in $$home does not report its id; see: bin/slipway status" >&2; exit 1; }
		fi
		bin/slipway down || { echo "clean: to remove only $$home, without containers: rm -r $$home" >&2; exit 1; }
		(
			record=$$home/container-engine.json # the engine that runs the containers
			[ ! -e "$$record" ] || export DOCKER_HOST=$$(sed -n 's/.*"host": *"\([^"]*\)".*/\1/p' "$$record")
			# A copy of the directory on another host may continue, see docs/adr/0021-data-directory.md.
			owner=$$([ -z "$$mine" ] || docker volume ls --filter "label=slipway.dev/owner-of=$$mine" --format '{{.Label "slipway.dev/claim"}}')
			if [ -n "$$owner" ] && ! grep -qsF "$$owner" "$$home/owner.json"; then
				echo "clean: another copy of $$home owns the containers; to remove only this copy: rm -r $$home" >&2
				exit 1
			fi
			[ -z "$$mine" ] || remove "$$mine"
		)
		# Remove Slipway's files by name, because the folder may contain others. Files that begin with a dot are left over from
		# interrupted writes.
		(
			cd "$$home"
			for name in format state.json kubeconfig encryption.yaml authentication.yaml audit-policy.yaml container-engine.json owner.json \
				backups.json backup-result.json restored.json restore-unfinished.json reconciles settings.json; do
				[ "$$name" = settings.json ] || rm -f "$$name"
				rm -f ".$$name".*
			done
			rm -rf lock pki etcd logs providers .restoring replaced-[0-9]*T[0-9]*Z*
			rm -f settings.json
		)
		rmdir "$$home" 2>/dev/null || echo "Kept $$home, because it contains other files."
	done
	if [ -s .cache/e2e-ids ]; then
		hack/prerequisites engine
		while read -r mine home; do
			[ ! -e "$$home/lock" ] || [ ! -x bin/slipway ] || SLIPWAY_HOME=$$home bin/slipway down </dev/null
			remove "$$mine"
		done <.cache/e2e-ids
	fi
	hack/prerequisites stop-engine
	rm -rf bin .cache web/node_modules
	echo "Kept images and their cache; make clean-images removes them."

clean-images: clean ## run clean, and remove the images, the bundles for hosts and their cache
	@hack/prerequisites engine
	docker images -q --filter reference=slipway/node --filter reference=slipway/haproxy --filter reference=slipway.dev/network \
		--filter reference=slipway/test-host --filter reference=localhost/slipway-controllers | sort -u | xargs -r docker rmi -f >/dev/null
	hack/prerequisites stop-engine
	cache=$(CACHE_DIR)
	# In caches of earlier versions, base belongs to root.
	for part in binaries debian images hosts controllers debs sources build.lock base; do
		[ ! -e "$$cache/$$part" ] || rm -rf "$$cache/$$part" 2>/dev/null || sudo rm -rf "$$cache/$$part"
	done
	rm -rf .cache
	rmdir "$$cache" 2>/dev/null || true
