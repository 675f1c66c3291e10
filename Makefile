# SPDX-License-Identifier: Apache-2.0
#
# The front door. Everything real happens in CMake and tools/; this is what a person types.

PRESET   ?= release
PREFIX   ?= /usr/local
SCENARIO ?= swarm
SEED     ?=
T        ?= 60
N        ?= 1000000
.DEFAULT_GOAL := help

quote = '$(subst ','\'',$1)'

help: ## show this list
	@awk -F ':.*## ' '/^[a-z-]+:.*## / {printf "  make %-17s %s\n", $$1, $$2}' Makefile

deps: ## install or fetch what the build needs (does nothing when all is there)
	@tools/deps

build: ## compile; programs appear in build/bin (PRESET=release|debug|clang|asan|tsan|fuzz)
	@tools/build $(PRESET)

# Dependencies come first: after new ones, a test that installs would link again the programs that others run.
test: ## run the quick tests (PRESET=...; ARGS="-R name" chooses among all tests)
	@tools/deps --test
	@tools/build $(PRESET)
	@tools/run-tests $(PRESET) $(or $(ARGS),-LE 'long|exhaustive')

test-long: ## run the slow tests: crash points, long end-to-end tests, the libraries, released versions
	@tools/deps --check
	@tools/build $(PRESET)
	@tools/run-tests $(PRESET) -L 'long$(if $(filter 1,$(CR_EXHAUSTIVE)),|exhaustive)' $(ARGS)

test-all: ## all tests and checks, with every seed and variant of which continuous integration takes a sample
	@CR_EXHAUSTIVE=1 .ci/run

test-last-release: ## run the last release's tests of commands and libraries on this build (ARGS="-R name")
	@tools/deps --check
	@tools/python
	@tools/build release
	@$(MAKE) -s -C contracts bridges
	@tests/last_release/run $(ARGS)

test-ops: ## packages, image, deployments, alerts, upgrades; slow, and needs root
	@tools/ops

check: ## all that continuous integration checks on top: format, lint, layers, purity, sanitizers
	@tools/check $(STEPS)

install: ## build and install the command, manual pages, completions and library below PREFIX=/usr/local
	@tools/docs --tools || echo 'install: going on without the site of the manual'
	@tools/install $(call quote,$(PREFIX)) $(PRESET)

docs: ## build the manual as a site with search, in build/site/html
	@tools/docs

dist: deps ## build the downloads of a release with their checksums, in build/dist
	@tools/dist

deb: ## build Debian packages, in build/deb
	@tools/deps --scripts
	@tools/deb

image: ## build the container image
	@tools/deps --scripts
	@tools/image

uninstall: ## remove what make install has put below PREFIX
	@tools/install --remove $(call quote,$(PREFIX))

localnet: deps ## compile only build/bin/creto, and start four validators that stay (docs/start.md)
	@echo 'localnet: building build/bin/creto; the first time this takes about a minute'
	@tools/build release creto
	@build/bin/creto localnet up $(ARGS)

demo: ## four nodes on this machine, load, a crash, a recovery; ends by itself
	@tools/deps --demo
	@echo 'demo: building build/bin/creto; the first time this takes about a minute'
	@tools/build release creto
	@tools/demo $(ARGS)

demo-faults: ## validators are stalled, slowed, partitioned and killed under load; ends by itself
	@tools/deps --demo
	@echo 'demo: building build/bin/creto; the first time this takes about a minute'
	@tools/build release creto inject
	@tools/demo-faults

demo-economy: deps ## members vote; a standby, slashing, rewards; installs Prometheus into the system; ends by itself
	@command -v prometheus >/dev/null || echo 'demo: installing the package prometheus; its service is not started'
	@tools/deps --prometheus
	@echo 'demo: building build/bin/creto and creto-byz; the first time this takes about a minute'
	@tools/build release creto creto-byz
	@tools/demo-economy $(ARGS)

demo-contracts: ## a token in C is deployed, called and proven by a receipt; needs clang and lld; ends by itself
	@tools/deps --demo --package=clang --package=lld
	@echo 'demo: building build/bin/creto; the first time this takes about a minute'
	@tools/build release creto
	@tools/demo-contracts

demo-bridges: deps ## a link between two networks, and an escrow on anvil; installs clang and npm packages; ends by itself
	@echo 'demo: building build/bin/creto and creto-evm; the first time this takes some minutes'
	@tools/build release creto
	@tools/deps --test
	@tools/evm --no-hardhat
	@$(MAKE) -s -C contracts bridges
	@tools/demo-bridges

sim: build ## all scenarios and crash points, some minutes; one run: make sim SEED=42
	@$(if $(SEED),build/$(PRESET)/bin/creto-sim --scenario $(SCENARIO) --seed $(SEED) $(ARGS),tools/sim $(PRESET))

golden: build ## rewrite expected texts, reference pages, tables of the libraries, dashboards; then read the difference
	@tools/deps --scripts
	@CR_GOLDEN_REWRITE=1 CRETO_ROOT="$$PWD" tools/run-tests $(PRESET) -R golden
	@ops/grafana/dashboards.py ops/grafana
	@git --no-pager diff --stat -- tests/golden docs/reference clients ops/grafana

report: ## measure all promises beside etcd and Redis, into one page; about an hour (FULL=1: hours)
	@tools/deps --scripts
	@tools/report $(ARGS) || [ $$? = 3 ]

bench: build ## measure single parts; one line of JSON per result
	@tools/deps --scripts
	@tools/bench $(PRESET) $(ARGS)

fuzz: ## search for inputs that break a decoder, T seconds for each (T=60)
	@tools/fuzz $(T) $(ARGS)

fuzz-crypto: build ## a million mutated signatures: OpenSSL, the reference and every back end agree (N=1000000)
	@CR_MUTATIONS=$(N) build/$(PRESET)/tests/verify_test

mutants: ## are seeded bugs still found? four of them, others after each commit (ARGS=--all)
	@tools/deps --scripts
	@tools/mutants $(ARGS)

models: ## check the models of docs/models with spin: the right ones hold, the wrong ones fail
	@tools/deps --check
	@tools/models

etcd: build ## random conditional writes succeed and fail as in etcd; needs etcd-server (ARGS="500 1": count, seed)
	@tools/deps --scripts
	@CRETO_BIN_DIR="$$PWD"/build/$(PRESET)/bin tests/etcd/compare.sh $(ARGS)

fmt: ## lay out every C file
	@tools/format --fix

clean: ## remove build/ (.deps/ stays)
	@rm -rf build

.PHONY: help deps build install docs dist deb image uninstall test test-long test-all test-last-release test-ops check localnet demo demo-faults demo-economy demo-contracts demo-bridges sim golden report bench fuzz fuzz-crypto mutants models etcd fmt clean
