SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
.DELETE_ON_ERROR:
MAKEFLAGS += --no-print-directory
.ONESHELL:
# Print the output of commands, but not the commands themselves.
.SILENT:

VENV := .venv
TARGET := .venv-target
BIN := $(VENV)/bin
LAB := $(BIN)/python -m lab
LAB_NAME ?= lab
export LAB_NAME
INVENTORY := build/lab/$(LAB_NAME)/inventory.yml
STANDIN := build/standin/evnode-standin
SEED ?= 0
BLOCK_MS ?= 1000
PYTHON := PYTHONPATH=collections $(BIN)/python
# A target that removes its lab uses another one than `make lab`, unless LAB_NAME is given.
own-lab = $(if $(filter file,$(origin LAB_NAME)),$(1),$(LAB_NAME))
# Passes N as this option, if it is given.
count = $(if $(N),$(1) $(N))
# Use the Go toolchain from PATH, or else the one that requirements/go.txt installs into the virtual environment.
export PATH := $(PATH):$(CURDIR)/$(BIN)

# The same flags everywhere, so that vet, the stand-in and geth share the build cache. Debug information is not needed,
# and GOGC trades memory for compile time.
export CGO_ENABLED := 0
GOFLAGS += -trimpath -buildvcs=false -gcflags=all=-dwarf=false
export GOFLAGS
GO := GOGC=400 go

EVERYDAY := demo test lint unit scenarios test-all docs chain lab-down clean

.PHONY: help
help: ## list these targets
	targets=$$(awk -F ':.*## ' '/^[a-z-]+:.*## / {printf "  %-17s %s\n", $$1, $$2}' $(MAKEFILE_LIST))
	echo "For everyday work:"
	for name in $(EVERYDAY); do grep "^  $$name " <<<"$$targets"; done
	printf '\nOther targets:\n'
	grep --invert-match $(foreach name,$(EVERYDAY),-e '^  $(name) ') <<<"$$targets"

.PHONY: tools
tools: ## install the Debian packages that the lab needs
	.ci/tools

.PHONY: venv
venv: $(VENV)/.release $(TARGET)/.ready ## create the virtual environments: the controller's, and that of the oldest member

# Enough for a lab and a migration in it. `make test` needs `.ready`, and `make lint` also needs `.release`.
$(VENV)/.lab: .python-version requirements.txt requirements/go.txt
	.ci/tools lab
	python=$$(.ci/find-python $(file <.python-version)) || { echo "needs Python $(file <.python-version)" >&2; exit 1; }
	"$$python" -m venv --clear $(VENV)
	$(BIN)/pip install --quiet -r requirements.txt
	command -v go >/dev/null || $(BIN)/pip install --quiet -r requirements/go.txt
	touch $@

$(VENV)/.ready: $(VENV)/.lab requirements/test.txt requirements/lint.txt
	# Most files of these packages are never imported.
	$(BIN)/pip install --quiet --no-compile -r requirements/test.txt -r requirements/lint.txt
	touch $@

$(VENV)/.release: $(VENV)/.ready requirements/release.txt
	$(BIN)/pip install --quiet --no-compile -r requirements/release.txt
	touch $@

# The oldest Python that a member may have, if this machine has it. After the main environment, which installs the
# missing system packages.
$(TARGET)/.ready: requirements/target.txt | $(VENV)/.ready
	if python=$$(.ci/find-python 3.9 3.10); then
	    "$$python" -m venv --clear $(TARGET)
	    $(TARGET)/bin/pip install --quiet -r $<
	else
	    echo "no Python 3.9 or 3.10 here: the tests of host code run with the controller's Python"
	    mkdir -p $(TARGET)
	fi
	touch $@

.PHONY: standin
standin: $(VENV)/.lab ## build the stand-in node
	mkdir -p build/standin
	cd lab/standin
	$(GO) build -o ../../$(STANDIN) .

.PHONY: geth
geth: $(VENV)/.ready ## build the execution client for LAB_EXECUTION=geth
	mkdir -p build/geth
	cd lab/geth
	$(GO) build -ldflags='-s -w' -o ../../build/geth/geth github.com/ethereum/go-ethereum/cmd/geth

.PHONY: lab
lab: $(VENV)/.lab ## boot five lab hosts without a chain
	$(LAB) up

.PHONY: image
image: $(VENV)/.lab
	$(LAB) image >/dev/null

.PHONY: lab-down
lab-down: $(VENV)/.lab ## remove the lab hosts
	$(LAB) down

.PHONY: chain
chain: standin ## boot five lab hosts and start a single sequencer on the first
	$(LAB) chain-up

.PHONY: demo
demo: export LAB_HOSTS := 3
demo: $(VENV)/.lab ## boot three hosts, start a chain and migrate it; the lab stays up
	$(MAKE) --jobs=2 standin image
	$(LAB) down
	$(LAB) chain-up
	$(BIN)/ansible-playbook evnode.sequencer_ha.migrate -i $(INVENTORY)
	$(BIN)/ansible-playbook evnode.sequencer_ha.status -i $(INVENTORY)
	echo
	echo "The report:                         $$(ls -t reports/*.html | head -n 1)"
	echo "The lab is still up. Look inside:   $(LAB) shell node-1"
	echo "Members and heights:                $(BIN)/ansible-playbook evnode.sequencer_ha.status -i $(INVENTORY)"
	echo "Cut the power of a member:          $(LAB) power-cut node-1"
	echo "Take it all down:                   make lab-down"

# Run two independent targets at a time, and keep the output of each together. One failure does not hide the others.
TOGETHER := --keep-going --jobs=2 --output-sync=target
QUICK_LINTERS := lint-types lint-style lint-shell
SLOW_LINTERS := sanity lint-ansible lint-galaxy lint-go lint-alerts
LINTERS := $(SLOW_LINTERS) $(QUICK_LINTERS)

.PHONY: lint
lint: $(VENV)/.release ## run all linters
	.ci/tools lint
	$(NICE) $(MAKE) $(TOGETHER) $(LINTERS)

.PHONY: lint-style
lint-style:
	status=0
	$(BIN)/ruff check . || status=1
	$(BIN)/ruff format --check . || status=1
	$(BIN)/yamllint --strict . || status=1
	$(BIN)/antsibull-changelog lint || status=1
	$(PYTHON) -m lab.docs --check || status=1
	exit $$status

.PHONY: docs
docs: $(VENV)/.lab ## regenerate the tables in docs/reference/
	$(PYTHON) -m lab.docs

.PHONY: zipapps
zipapps: $(VENV)/.lab ## regenerate the list of modules in each zipapp, after a change to the imports of host code
	$(BIN)/python -m lab.zipapps

.PHONY: lint-types
lint-types:
	$(BIN)/mypy -p lab -p ansible_collections.evnode.sequencer_ha.plugins

.PHONY: lint-ansible
lint-ansible:
	PATH="$(CURDIR)/$(BIN):$$PATH" $(BIN)/ansible-lint --strict

# Skips what other linters cover: ansible-lint, and parsing the documentation of every plugin.
.PHONY: lint-galaxy
lint-galaxy: export GALAXY_IMPORTER_RUN_ANSIBLE_LINT := false
lint-galaxy: export GALAXY_IMPORTER_RUN_ANSIBLE_DOC := false
lint-galaxy: $(VENV)/.release
	rm -rf build/galaxy
	$(BIN)/ansible-galaxy collection build --output-path build/galaxy >/dev/null
	cd build/galaxy
	PATH="$(CURDIR)/$(BIN):$$PATH" "$(CURDIR)/$(BIN)/python" -m galaxy_importer.main ./*.tar.gz >log 2>&1 || { cat log; exit 1; }
	tail -n 1 log
	cd "$(CURDIR)"
	$(BIN)/ansible-builder create --file awx/execution-environment.yml --context build/image
	PATH="$(CURDIR)/$(BIN):$$PATH" $(BIN)/antsibull-docs lint-collection-docs --plugin-docs .

.PHONY: lint-shell
lint-shell:
	git ls-files -z --cached --others --exclude-standard -- .ci 'lab/*.sh' | xargs -0 shellcheck

.PHONY: lint-alerts
lint-alerts:
	promtool check rules monitoring/alerts.yml
	promtool test rules monitoring/alerts_test.yml

.PHONY: lint-go
lint-go:
	unformatted=$$("$$(go env GOROOT)/bin/gofmt" -l lab/standin lab/geth lab/celestia)
	if [ -n "$$unformatted" ]; then echo "not gofmt'ed: $$unformatted" >&2; exit 1; fi
	for module in lab/standin lab/geth/kzg; do $(GO) -C "$$module" vet ./...; done

.PHONY: sanity
sanity: $(VENV)/.ready ## run ansible-test sanity on a copy of the tree
	.ci/sanity $(CURDIR)/$(BIN)/python

# The longest target and the one that waits the most start first.
UNITS := unit-ansible unit-systemd unit-target unit-controller model unit-integration unit-standin
PYTEST := -m pytest -q -p no:cacheprovider --continue-on-collection-errors
# These tests boot containers and mostly wait, which leaves the CPU to other targets.
IN_SYSTEMD := $(wildcard tests/unit/plugins/module_utils/*/*_in_systemd.py)

UNIT_VENVS := $(VENV)/.ready $(TARGET)/.ready

.PHONY: unit
unit: $(UNIT_VENVS) ## run all unit tests, and the model check
	# Lower the priority once only, or the tests that boot containers starve.
	$(NICE) $(MAKE) NICE= $(TOGETHER) $(UNITS)

# These take the longest, so they have a process of their own.
ANSIBLE_TESTS := $(addprefix tests/unit/,plugins/action plugins/modules plugins/plugin_utils roles)

.PHONY: unit-ansible
unit-ansible:
	$(BIN)/python $(PYTEST) $(ANSIBLE_TESTS)

.PHONY: unit-controller
unit-controller:
	echo "--- $$($(BIN)/python --version), ansible-core $$($(BIN)/python -c 'import ansible.release as r; print(r.__version__)')"
	# Other targets run these.
	others=($(addprefix --ignore=,$(IN_SYSTEMD) $(ANSIBLE_TESTS)))
	if [ -x $(TARGET)/bin/python ]; then others+=(--ignore=tests/unit/plugins/module_utils); fi
	$(BIN)/python $(PYTEST) "$${others[@]}"

.PHONY: unit-systemd
unit-systemd:
	python=$(TARGET)/bin/python
	if [ ! -x "$$python" ]; then python=$(BIN)/python; fi
	$(NICE) $$python $(PYTEST) $(IN_SYSTEMD)

# With the main Python only. In two processes, or a core is idle once the migration of `make test` has ended.
UNITS_FAST := unit-fast-members unit-fast-controller
PART_members := tests/unit/plugins/module_utils
PART_controller := --ignore=$(PART_members)

.PHONY: unit-fast $(UNITS_FAST)
unit-fast: $(UNITS_FAST)
$(UNITS_FAST): unit-fast-%:
	$(NICE) $(BIN)/python $(PYTEST) -rfE $(PART_$*) $$(sed -n 's|^[a-z].*|--ignore=tests/unit/&|p' tests/unit/slow.txt)

.PHONY: unit-target
unit-target:
	if [ -x $(TARGET)/bin/python ]; then
	    echo "--- $$($(TARGET)/bin/python --version), what runs on members"
	    $(TARGET)/bin/python $(PYTEST) tests/unit/plugins/module_utils $(addprefix --ignore=,$(IN_SYSTEMD))
	fi

.PHONY: unit-standin
unit-standin:
	$(GO) -C lab/standin test -timeout 2m ./...

.PHONY: unit-integration
unit-integration:
	$(BIN)/python $(PYTEST) tests/integration

.PHONY: model
model: $(VENV)/.ready model-recovery ## model-check the cutover and the rollback with five members and two faults, and the advice
	$(PYTHON) -m lab.model

.PHONY: model-recovery
model-recovery: $(VENV)/.ready ## check the decisions and the advice in every state after two faults; S='--members 5' takes options
	$(PYTHON) -m lab.model.recovery $(S)

# These need the test packages, not only those of a lab.
conformance scenarios bench bench-recovery bench-clients chaos preflight-matrix: $(VENV)/.ready

.PHONY: conformance
conformance: standin ## test the behaviour of the stand-in node, or of EVNODE_BINARY
	$(BIN)/python $(PYTEST) lab/conformance --durations=10

.PHONY: scenarios
scenarios: standin ## run the Molecule scenarios of CI, or those in S="NAME ..."
	.ci/tools
	$(BIN)/python -m lab.scenarios $(S)

# Tests with real clocks mostly wait, and the others run under nice to leave them the CPU.
SUITE := NICE='nice -n 10' $(BIN)/python -m lab.suite

.PHONY: test
test: $(VENV)/.ready ## run the fast unit tests and, as root, one migration with its rollback
	.ci/tools lab
	$(SUITE) --if-lab migration $(UNITS_FAST)

.PHONY: migration
migration: standin
	PYTEST_ADDOPTS='-m quick' $(BIN)/python -m lab.scenarios migrate

.PHONY: test-all
test-all: ## run what CI runs: linters, unit tests, model check, conformance, scenarios; skips what has passed
	.ci/tools
	$(MAKE) --jobs=3 --output-sync=target $(VENV)/.release standin image
	$(SUITE) --first quick-linters slow-linters unit-tests conformance-and-scenarios

# Runs a target, unless it has passed with the same inputs.
resume-%:
	$(BIN)/python -m lab.resume $*

# The parts of test-all. They run the same targets as `make lint` and `make unit`.
.PHONY: quick-linters slow-linters unit-tests conformance-and-scenarios
quick-linters:
	$(MAKE) $(TOGETHER) $(addprefix resume-,$(QUICK_LINTERS))

slow-linters:
	$(NICE) $(MAKE) $(TOGETHER) $(addprefix resume-,$(SLOW_LINTERS))

unit-tests: $(UNIT_VENVS)
	$(NICE) $(MAKE) NICE= $(TOGETHER) $(addprefix resume-,$(UNITS))

conformance-and-scenarios:
	status=0
	$(MAKE) resume-conformance || status=1
	$(MAKE) scenarios S=--resume || status=1
	exit $$status

.PHONY: test-extended
test-extended: ## run every scenario and case that has not passed with this code yet; S="NAME ..." selects some
	$(MAKE) geth
	$(MAKE) scenarios S="--extended $(S)"

# A JSON list, for the matrix of the nightly workflow.
.PHONY: list-scenarios
list-scenarios:
	names=$$(printf '"%s",' $(patsubst molecule/%/molecule.yml,%,$(wildcard molecule/*/molecule.yml)))
	echo "[$${names%,}]"

.PHONY: defects
defects: $(VENV)/.ready ## mutation-test the code that prevents double-signing; N=200 SEED=0
	$(PYTHON) -m lab.defects $(call count,--defects) --seed $(SEED)

.PHONY: bench
bench: export LAB_HOSTS := $(or $(LAB_HOSTS),3)
bench: standin ## measure run times and downtime; N=5 AGAINST=COMMIT S='--only lead' [EVNODE_BINARY=… DA_COMMAND=…]
	LAB_NAME=$(call own-lab,bench) $(PYTHON) -m lab.bench $(call count,--runs) --against "$(AGAINST)" $(S)
	$(MAKE) bench-recovery bench-clients

.PHONY: bench-members
bench-members: $(VENV)/.ready ## measure the controller's decisions for 3 to 15 simulated members
	$(PYTHON) -m lab.bench_members

.PHONY: bench-recovery
bench-recovery: export LAB_HOSTS := 3
bench-recovery: standin ## only the second part of bench: status and repair on a stopped chain; N=5 AGAINST=COMMIT
	LAB_NAME=$(call own-lab,bench) $(PYTHON) -m lab.bench_recovery $(call count,--runs) --against "$(AGAINST)"

.PHONY: bench-clients
bench-clients: export LAB_HOSTS := $(if $(LAB_EXECUTION),5,3)
bench-clients: standin ## only the third part of bench: what clients of the proxy see; N=5 [LAB_EXECUTION="geth on node-1"]
	LAB_NAME=$(call own-lab,bench) $(PYTHON) -m lab.bench_clients $(call count,--runs)

CHAOS_runs = $(PYTHON) -m lab.chaos $(call count,--cases)
CHAOS_trips = $(PYTHON) -m lab.chaos.trips --block-ms $(BLOCK_MS) $(call count,--trips)
CHAOS_changes = $(PYTHON) -m lab.chaos.changes $(call count,--changes)
CHAOS_stalls = $(THREE_HOSTS) $(PYTHON) -m lab.chaos.stalls
CHAOS_leaders = $(THREE_HOSTS) $(PYTHON) -m lab.chaos.leaders --block-ms $(BLOCK_MS) $(call count,--kills)
CHAOS_snapshots = $(THREE_HOSTS) $(PYTHON) -m lab.chaos.snapshots --block-ms $(BLOCK_MS) $(call count,--elections)
CHAOS_power = $(THREE_HOSTS) $(PYTHON) -m lab.chaos.power --block-ms $(BLOCK_MS) $(call count,--losses)
CHAOS_lost = $(THREE_HOSTS) $(PYTHON) -m lab.chaos.lost $(call count,--losses)
THREE_HOSTS := LAB_HOSTS=$(or $(LAB_HOSTS),3)
OTHER_KINDS := trips changes stalls leaders snapshots power lost
KIND ?= runs

.PHONY: chaos $(OTHER_KINDS)
chaos: standin ## inject faults; KIND=runs|trips|changes|stalls|leaders|snapshots|power|lost N=… [EVNODE_BINARY=… DA_COMMAND=…]
	$(if $(CHAOS_$(KIND)),,$(error KIND=$(KIND) is not one of: runs $(OTHER_KINDS)))
	LAB_NAME=$(call own-lab,$(KIND)) $(CHAOS_$(KIND)) $(S)

$(OTHER_KINDS):
	$(MAKE) chaos KIND=$@ LAB_NAME=$(call own-lab,$@)

.PHONY: soak
soak: BLOCK_MS = 250
soak: $(VENV)/.ready ## inject faults into a busy chain; MINUTES=60 EVNODE_BINARY=… DA_COMMAND=… [RETH_BINARY=…]
	LAB_NAME=$(call own-lab,soak) $(PYTHON) -m lab.soak --minutes $(or $(MINUTES),60) --block-ms $(BLOCK_MS) --seed $(SEED) $(S)

.PHONY: preflight-matrix
preflight-matrix: standin ## plant one fault at a time and check what preflight reports; S="WORDS ..." selects some
	LAB_NAME=$(call own-lab,matrix) $(BIN)/python -m lab.matrix $(S)

# Not in CI: the first build takes a quarter of an hour.
.PHONY: celestia
celestia: export LAB_NAME := $(call own-lab,celestia)
celestia: export LAB_HOSTS := 3
celestia: export LAB_VOLATILE := 1
celestia: $(VENV)/.ready ## test against a private Celestia network; S="PYTEST ARGUMENTS" [EVNODE_BINARY=…]
	$(GO) -C lab/celestia build -ldflags='-s -w' -o ../../build/celestia/ github.com/celestiaorg/celestia-node/cmd/celestia ./validator
	trap '$(LAB) down' EXIT
	$(BIN)/python $(PYTEST) -rP lab/celestia $(S)

.PHONY: clean
clean: ## remove build output and the lab; cached host images are kept
	if [ -x $(BIN)/python ]; then $(LAB) down; fi
	rm -rf build $(VENV) $(TARGET)
