# SPDX-License-Identifier: Apache-2.0
# "make" prints the targets, and CONTRIBUTING.md explains their variables. They write to bin/, .cache/, $SLIPWAY_HOME (default
# ~/.slipway), $SLIPWAY_CACHE (default ~/.cache/slipway) and ~/.cache/slipway-tests.

SHELL := bash
.SHELLFLAGS := -euo pipefail -c
.ONESHELL:
.DEFAULT_GOAL := help
.NOTPARALLEL:
MAKEFLAGS += --no-print-directory
.PHONY: $(shell sed -n 's/^\([a-z0-9-]*\):.*/\1/p' Makefile)

# All builds use the flags of internal/nodeimage/gobuild/toolchain.go, so that they share Go's build cache with that of Kubernetes. Git refuses
# to run in a checkout of another user; go build would then fail without -buildvcs=false.
export CGO_ENABLED := 0
SHARED_FLAGS := -trimpath -gcflags=all=-dwarf=false
export GOFLAGS := $(SHARED_FLAGS) $(filter-out $(SHARED_FLAGS),$(shell go env GOFLAGS 2>/dev/null)) \
	$(shell git describe --always >/dev/null 2>&1 || echo -buildvcs=false)
# Less garbage collection saves about a fifth of the compiler's time, and helps the API servers of tests. It is not exported, because benchmarks measure memory.
LESS_GC := GOGC=$${GOGC:-400}
FAST_GO := $(LESS_GC) GOMEMLIMIT=$${GOMEMLIMIT:-2GiB} go

# Tests upgrade FROM the minor version before the newest. Only the command line changes VERSION, because many environments set it.
KUBERNETES := $(shell sed -n 's/^\tk8s\.io\/kubernetes \(v[0-9.]*\)$$/\1/p' internal/nodeimage/v1.*/go.mod | sort -V)
VERSION := $(lastword $(KUBERNETES))
FROM := $(lastword $(filter-out $(lastword $(KUBERNETES)),$(KUBERNETES)))
ARCH := amd64,arm64
CLIENTS = $(if $(filter amd64 arm64,$(ARCH)),,darwin/amd64 darwin/arm64 windows/amd64)
IMAGE := SLIPWAY_SOURCE=$$PWD bin/slipway image
WITH_PROGRAMS = SLIPWAY_TEST_BINARIES=$$($(IMAGE) binaries --kubernetes-version $(VERSION)); export SLIPWAY_TEST_BINARIES SLIPWAY_TEST_PROGRAM=$$PWD/bin/slipway
HOME_DIR = $${SLIPWAY_HOME:-$$HOME/.slipway}
CACHE_DIR = $${SLIPWAY_CACHE:-$${XDG_CACHE_HOME:-$$HOME/.cache}/slipway}

help: ## print the targets
	@sed -n 's/^\([a-z0-9-]*\):.*## \(.*\)/\1|\2/p' Makefile | while IFS='|' read -r target text; do printf 'make %-18s %s\n' "$$target" "$$text"; done

# These checks run before anything that takes minutes. (Recipes do not call make: with .ONESHELL, make -n would run such a recipe.)
go:
	@hack/prerequisites go
prerequisites: go
	@hack/prerequisites images && hack/prerequisites engine

BUILD = $(FAST_GO) build -ldflags "-s -w -X main.version=$$(git describe --tags --always --dirty 2>/dev/null || echo dev)" -o bin/slipway ./cmd/slipway
build: go ## build bin/slipway
	@$(BUILD)

QUICKSTART_KUBECONFIG := bin/quickstart.kubeconfig
# The modules arrive and the standard library compiles while packages are installed. The build repeats both, and reports their errors.
# The image comes before the management cluster, because it obtains Kubernetes and the other programs at once.
# A second run leaves the cluster as its user has changed it. Earlier versions made it without a class, and create cluster completes such a one.
quickstart: go ## start a management cluster and apply examples/quickstart.yaml, a cluster with three nodes
	@unset KUBECONFIG
	trap 'jobs -p | xargs -r kill 2>/dev/null || true' EXIT
	go list -deps ./cmd/slipway >/dev/null 2>&1 &
	$(FAST_GO) build net/http text/template >/dev/null 2>&1 &
	hack/prerequisites images
	hack/prerequisites engine
	wait
	$(BUILD)
	bin/slipway image build --kubernetes-version $(VERSION) >/dev/null
	bin/slipway up --detach >/dev/null
	ln -sfn "$$(bin/slipway image binaries --kubernetes-version $(VERSION))/kubectl" bin/kubectl
	version=v$(patsubst v%,%,$(VERSION))
	present=$$(bin/kubectl --kubeconfig "$(HOME_DIR)/kubeconfig" get clusters.cluster.x-k8s.io quickstart --ignore-not-found \
		-o 'jsonpath={.metadata.name}:{.spec.topology.version}')
	case $$present in
	'') sed "s/^\( *version:\).*/\1 $$version/" examples/quickstart.yaml | bin/slipway apply -f - --yes --wait >/dev/null ;;
	quickstart:) bin/slipway create cluster quickstart --kubernetes-version $(VERSION) --worker-machine-count 2 --wait >/dev/null ;;
	quickstart:$$version) bin/slipway rollout status cluster/quickstart --timeout 10m >/dev/null ;;
	*) echo "The cluster quickstart exists with Kubernetes $${present#*:}; pass that as VERSION, or upgrade or delete the cluster." >&2; exit 1 ;;
	esac
	(umask 077 && bin/slipway get kubeconfig quickstart >$(QUICKSTART_KUBECONFIG))
	printf '\n'
	bin/kubectl --kubeconfig $(QUICKSTART_KUBECONFIG) get nodes
	printf '%s\n' '' \
		"Kubeconfig of the cluster: $$PWD/$(QUICKSTART_KUBECONFIG)" \
		"Try next, with the kubeconfig of the management cluster:" \
		"  export PATH=$$PWD/bin:\$$PATH KUBECONFIG=$(HOME_DIR)/kubeconfig" \
		"  slipway describe cluster quickstart                               # its objects and their state" \
		"  slipway check cluster quickstart                                  # test its network, DNS and volumes" \
		"  slipway scale cluster quickstart --workers 3                      # add a worker" \
		"  kubectl --kubeconfig $(QUICKSTART_KUBECONFIG) get nodes --watch  # end it with Ctrl-C" \
		"  slipway delete cluster quickstart --wait" \
		"make clean removes the management cluster, its clusters and their data."

binaries: build ## build the Kubernetes binaries of VERSION (default: the newest)
	@$(IMAGE) binaries --kubernetes-version $(VERSION)
images: prerequisites build ## build the node image of VERSION and the load balancer's
	@$(IMAGE) build --kubernetes-version $(VERSION)
from-images: prerequisites build
	@$(IMAGE) build --kubernetes-version $(FROM)
from-version:
	@echo $(FROM)

# The image is for this machine's architecture and others in ARCHITECTURES. docs/guides/on-kubernetes.md describes its use.
controllers-image: build ## write the image of the controllers for other Kubernetes clusters to bin/
	@programs=(bin/slipway)
	for architecture in $(filter-out $(shell go env GOARCH),$(ARCHITECTURES)); do
		program=bin/linux-$$architecture/slipway
		GOOS=linux GOARCH=$$architecture go build -ldflags "-s -w -X main.version=$$(bin/slipway version | cut -d" " -f2)" -o "$$program" ./cmd/slipway
		programs+=("$$program")
	done
	go run ./deploy/release/run -dir bin "$${programs[@]}"

dist: go ## build the packages of a release in bin/dist (ARCH=amd64 for one architecture of Linux, and no CLIENTS)
	@$(FAST_GO) run ./hack/dist -arch $(ARCH) -clients '$(CLIENTS)'

check: checks ## run linters, and check generated files, modules and the rules of the source tree
	@hack/lint/check.sh
gen: go ## generate CRDs, RBAC rules, the embedded sources, and the references, versions and test results in the manual
	@api/gen/run.sh
	go test ./cmd/slipway ./internal/nodeimage/sources ./internal/webui -update
	hack/update-versions
	go run ./hack/checks table
	go run ./hack/reference
pins: ## report pinned versions that have been outdated for more than 60 days
	@go run ./hack/pins

checks: go
	@go build -o bin/checks ./hack/checks

TEST = @VERSION=$(VERSION) hack/test
TEST_NEEDS = checks $(if $(filter-out short,$(WITH)),$(if $(findstring containers,$(WITH))$(filter all,$(WITH)),images,build))
TEST_ARGUMENTS = $(PACKAGES) $(if $(UPDATE),-update)
test: $(TEST_NEEDS) ## run short tests of each layer, which need only Go; with PACKAGES or WITH it is test-all
	$(TEST) '$(or $(WITH),$(if $(PACKAGES),,short))' $(TEST_ARGUMENTS)
test-all: $(TEST_NEEDS) ## run all tests that need only Go, those of PACKAGES, or also those on servers and containers (WITH=all; see hack/test)
	$(TEST) '$(WITH)' $(TEST_ARGUMENTS)
test-servers: checks build ## add the tests on real API servers
	$(TEST) servers $(PACKAGES)
test-race: checks build ## add the race detector too
	$(TEST) servers,race
test-monitoring: checks build ## test the alert rules and queries with Prometheus
	$(TEST) servers,prometheus ./test/monitoring
guard: ## compare the requests and allocations for one cluster with the committed numbers (UPDATE=1 records new ones)
	@go test -count=1 -v -run '^TestGuard$$' ./internal/forecast $(if $(UPDATE),-update)
fuzz:
	@cd $(DIR) && GOWORK=$$([ "$$(GOWORK=off go env GOMOD)" = $(CURDIR)/go.mod ] || echo off) $(FAST_GO) test -run '^$$' -fuzz '^$(RUN)$$' -fuzztime $(or $(TIME),1m)

# docs/development/simulation.md describes KIND, SEED, SEEDS, SHRINK, TRIES and ONLY.
SIM_FLAGS = -kind=$(KIND) -seeds=$(SEEDS) $(if $(SEED),-seed=$(SEED)) $(if $(SHRINK),-shrink)
sim: ## run the controllers in seeded simulations with faults (KIND=moves, SEEDS=1-300, or SEED=42 for one with its log)
	@go run ./test/simulation/run $(SIM_FLAGS)
sim-mutants: ## add known defects to the controllers, which the simulations must detect
	@go run ./test/mutants $(SIM_FLAGS) -only=$(ONLY) $(if $(TRIES),-tries=$(TRIES))
compare-classes: checks build ## compare generated ClusterClasses with Cluster API's core manager (SEEDS=500, or SEED=42 with its inputs)
	@$(WITH_PROGRAMS)
	test/upstream/classes/run $(if $(SEED),-run TestClasses -seed $(SEED),-seeds $(or $(SEEDS),500))

# STORY selects as RUN does, but without the long cases.
e2e: images checks ## run the stories on containers, or any test or step (RUN=TestTalk/pool)
	@hack/prerequisites tests
	$(WITH_PROGRAMS) SLIPWAY_TEST_E2E=1 SLIPWAY_E2E_VERSION=$(VERSION) $(if $(RUN),SLIPWAY_TEST_LONG=1)
	run='$(or $(RUN),$(STORY),.*)' && test=$${run%%/*}
	$(LESS_GC) bin/checks test "-toolexec='$$PWD/hack/link-once'" -count=1 -timeout 4h -parallel 2 -v -run "^($$test)\$$$${run#"$$test"}" ./test/e2e

soak: RUN = TestSoak
soak: export SLIPWAY_E2E_SEED = $(SEED)
soak: export SLIPWAY_E2E_STEPS = $(STEPS)
soak: export SLIPWAY_E2E_CREATE = $(CREATE)
soak: prometheus e2e ## take an application on hosts through operations and faults (SEED=3, or STEPS='worker power@first'; CREATE=flags)
prometheus:
	@hack/prerequisites prometheus

# test/checks.yaml has the full tier and the shards. The targets after e2e-long are names of some.
ci-full release-check e2e-stale: export SLIPWAY_DOCKER_ISOLATED = true
ci-full release-check e2e-stale: export SLIPWAY_FROM ?= source
ci-full: checks ## run the full tier on the last commit; continues after a failure or an interruption
	@bin/checks full
release-check: checks ## run the full tier and the required shards on the last commit; continues in the same way
	@bin/checks release
e2e-stale: checks ## run the shard or step of the full tier that has waited longest, on the last commit
	@bin/checks stale
e2e-long: checks ## run the long tests, or those of SHARD=name; continues after a failure or an interruption
	@bin/checks shards $(SHARD)
e2e-hosts: SHARD = hosts hosts-care hosts-faults
e2e-hosts: $(if $(RUN),from-images e2e,e2e-long) ## the shards on hosts
e2e-pivot: SHARD = pivot pivot-hosts pivot-rotation
e2e-pivot: $(if $(RUN),from-images e2e,e2e-long) ## the shards of clusters that manage themselves
e2e-vm: SHARD = vm vm-host vm-wireguard
e2e-vm: $(if $(RUN),test-vm,e2e-long) ## the shards in an emulated Debian 12
conformance: SHARD = conformance-nodes conformance-rest conformance-serial conformance-policies
conformance: e2e-long ## the shards with Kubernetes' own tests of conformance and of NetworkPolicy

e2e-aws: images from-images ## run the AWS provider against a simulated EC2
	@test/aws/run $(FROM) $(VERSION)
e2e-flux: checks build ## create, change and prune clusters in memory with Flux's library
	@$(WITH_PROGRAMS)
	cd test/upstream/flux && GOWORK=off ../../../bin/checks test -count=1 -timeout 20m -v .
e2e-adopt: build ## take over clusters in memory from Cluster API's managers, and give them back
	@$(WITH_PROGRAMS)
	test/upstream/adopt/run
e2e-upstream: checks $(if $(MEMORY),build,images from-images) ## run Cluster API's own end-to-end specs (RUN=TestMachinePool; MEMORY=1 without containers)
	@$(WITH_PROGRAMS) SLIPWAY_E2E_VERSION=$(VERSION) SLIPWAY_E2E_FROM_VERSION=$(FROM)
	test/upstream/specs/run '$(or $(RUN),.*)' $(if $(MEMORY),-rehearse) $(if $(KEEP),-keep)
test-engines: images checks ## test Pods on container engines with userns-remap and nftables, as root
	@test/engine/all $(VERSION)
test-sharing: checks build ## kill, pause and stop three processes that share the clusters (FAULTS=15, 20 seconds each)
	@$(WITH_PROGRAMS) SLIPWAY_TEST_SHARE_FAULTS=$(or $(FAULTS),15)
	bin/checks test -count=1 -timeout 60m -v -run TestProcessesShareClusters ./cmd/slipway
test-dist: dist ## build the packages of the last commit again in another folder, and compare them
	@copy=$$(mktemp -d) && trap 'rm -rf "$$copy"' EXIT
	git clone --quiet . "$$copy" && go -C "$$copy" run ./hack/dist -arch $(ARCH) -clients '$(CLIENTS)'
	diff bin/dist/SHA256SUMS "$$copy/bin/dist/SHA256SUMS" && echo "Both builds have the same checksums."
test-install: ARCH = $(shell go env GOARCH)
test-install: export SLIPWAY_FROM := source
test-install: dist images checks ## install the .deb in an empty Debian, use go install there, and measure the times to a first cluster
	@hack/prerequisites engine && hack/prerequisites tests
	SLIPWAY_TEST_INSTALL=$$(ls $$PWD/bin/dist/*_$(ARCH).deb) SLIPWAY_TEST_INSTALL_BINARIES=$(CACHE_DIR)/binaries bin/checks test -count=1 -timeout 40m -v ./test/install
test-arm64: checks images ## start the programs of make dist ARCH=arm64 in an emulator, and build a bundle from that package without Go
	@hack/prerequisites arm64
	$(WITH_PROGRAMS) SLIPWAY_TEST_ARM64=$$PWD/bin/dist
	bin/checks test -count=1 -timeout 30m -v ./test/arm64
test-vm: ARCH = amd64
test-vm: checks $(if $(filter TestWireGuard,$(RUN)),,build $(if $(filter TestHost,$(RUN)),,dist images))
	@hack/prerequisites vm
	$(WITH_PROGRAMS) SLIPWAY_TEST_VM_VERSION=$(VERSION) SLIPWAY_TEST_VM=$$(echo $$PWD/bin/dist/*_amd64.deb)
	bin/checks test -count=1 -timeout 2h -v -run '^$(RUN)$$' ./test/vm

# The page's build is committed, so that the program compiles without Node.js.
WEB := web/node_modules/.package-lock.json
IN_BROWSER = hack/prerequisites browser; $(WITH_PROGRAMS); cd web; node
$(WEB): web/package-lock.json
	@hack/prerequisites node && cd web && npm ci
page: $(WEB) ## build the page of slipway ui from web/ into internal/webui/assets
	@cd web && npx vite build
check-page: $(WEB) ## lint and type-check web/, and compare its build with the committed one
	@hack/lint/check.sh page
test-page: build $(WEB) ## test the page in Chromium, with clusters in memory
	@export $(LESS_GC); $(IN_BROWSER) --test --test-reporter=spec test/page.test.ts
screenshots: build $(WEB) ## take the pictures of the page in docs/images
	@$(IN_BROWSER) test/screenshots.ts

site: $(WEB) ## build the manual as a site in bin/site; fails for a dead link
	@cd web && node site/build.ts
serve-site: site ## serve it on this machine, which its search needs
	@cd web && npx vite preview --host 127.0.0.1 --outDir ../bin/site
test-site: site ## test its search, diagrams and menu in Chromium
	@hack/prerequisites browser; cd web; node --test --test-reporter=spec test/site.test.ts

# docs/development/benchmarks.md describes these. N is the number of clusters in memory, and RUNS that of the runs.
BENCH = @test/bench/run $(@:bench-%=%) '$(if $(filter command line,$(origin BASE)),$(BASE))' -from-version $(FROM) -kubernetes-version $(VERSION)
bench-quickstart: images ## measure cluster creation against plain kubeadm
	$(BENCH) -runs $(or $(RUNS),3)
bench-hosts: prerequisites build ## measure the way from empty hosts to a cluster against a script over ssh
	$(BENCH) -runs $(or $(RUNS),3)
bench-upgrade: images from-images ## measure scaling, upgrade and repair, and the availability of the API meanwhile
	$(BENCH) -runs $(or $(RUNS),3) $(if $(ONLY),-only-$(ONLY))
bench-distance: images from-images ## measure a cluster's life with delays and losses on the way to it, as root
	$(BENCH) -runs $(or $(RUNS),1)
bench-scale: binaries ## measure N clusters, or take turns with the commit BASE and, with UPSTREAM=1, Cluster API's managers
	$(BENCH) -runs $(or $(RUNS),3) -clusters $(or $(N),50) -json .cache/scale-$(or $(N),50).json $(if $(UPSTREAM),-upstream) $(if $(ONLY),-only-$(ONLY))
bench-burst: binaries ## measure the time for a new worker while N clusters are created
	$(BENCH) -runs 1 -clusters $(or $(N),50)
bench-growth: binaries ## measure the cost of a cluster while a fleet grows to N
	$(BENCH) -clusters $(or $(N),2000)
bench-move: binaries ## measure a move of N clusters to a second management cluster
	$(BENCH) -clusters $(or $(N),100)
bench-volumes: RUN = TestVolumeSpeed
bench-volumes: e2e ## measure the move of a volume against rsync over SSH
bench-encryption: RUN = TestEncryptionSpeed
bench-encryption: e2e ## measure the encrypted Pod network against a WireGuard link made by hand
bench-freeze: RUN = TestFreezeSpeed
bench-freeze: e2e ## measure the pause of PostgreSQL in a frozen backup
bench-extract: binaries ## measure the return of one namespace from a large etcd snapshot
	SLIPWAY_TEST_LONG=1 $(MAKE) test WITH=servers PACKAGES='./internal/operations/recovery/extract -run TestExtractSpeed -count=1 -v'
bench-page: build $(WEB) ## measure the page with N clusters
	@$(IN_BROWSER) test/bench.ts $(or $(N),1000)

# .cache/homes has the management clusters of CI and of killed tests, whose hosts are containers too. .cache/clone is left by a killed ci-full.
clean: ## remove the clusters, the management cluster, its data and bin/
	@if [ -e .cache/clone.lock ] && command -v flock >/dev/null && ! flock -n .cache/clone.lock true; then
		echo "make ci-full, release-check or e2e-stale is running in this checkout; stop it first." >&2; exit 1
	fi
	reset() {
		[ -e "$$1/settings.json" ] || return 0
		if [ -e "$$1/container-engine.json" ] || [ $$# = 2 ]; then hack/prerequisites engine; fi
		bin/slipway reset --help 2>/dev/null | grep -- --orphan >/dev/null || $(FAST_GO) build -o bin/slipway ./cmd/slipway
		bin/slipway reset --yes --home "$$@"
	}
	reset "$(HOME_DIR)"
	for home in .cache/{,clone/.cache/}homes/*; do reset "$$home" --orphan; done
	[ ! -x .cache/clone/hack/prerequisites ] || .cache/clone/hack/prerequisites stop-engine
	hack/prerequisites stop-engine
	rm -rf bin .cache web/node_modules
	echo "Kept images and their cache; make clean-images removes them."

clean-images: clean ## run clean, and remove the images, the bundles for hosts, their cache and the programs of tests
	@hack/prerequisites engine
	docker images -q --filter=label=slipway-test-replaces | xargs -r docker rmi -f >/dev/null
	docker images -q --filter=reference={slipway/{node,haproxy,'test-*'},slipway.dev/network,localhost/slipway-controllers} | sort -u | xargs -r docker rmi -f >/dev/null
	hack/prerequisites stop-engine
	# In caches of earlier versions, base belongs to root.
	for part in "$(CACHE_DIR)"/{binaries,debian,images,hosts,packages,controllers,debs,sources,build.lock,base}; do rm -rf "$$part" 2>/dev/null || sudo rm -rf "$$part"; done
	rm -rf .cache "$${XDG_CACHE_HOME:-$$HOME/.cache}/slipway-tests/programs"
	rmdir "$(CACHE_DIR)" 2>/dev/null || true
