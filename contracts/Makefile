# SPDX-License-Identifier: Apache-2.0
#
# Builds the examples, and the probes of tests/contracts, into build/contracts (contracts/kits/README.md).
#
#     make                   all of them
#     make c                 those in one language; also rust and assemblyscript
#     make bridges           the contracts that Creto ships: link, attestors, and the example judge
#     make lint              rustfmt and clippy
#     make test-kit          the unit tests of the kit for Rust

OUT  ?= ../build/contracts
DEPS := $(abspath ../.deps)

# `tools/deps --contracts` puts Rust and AssemblyScript there.
export PATH := $(DEPS)/rust/bin:$(DEPS)/assemblyscript/node_modules/.bin:$(PATH)

WASM_WARNINGS := $(if $(filter ON,$(CR_WERROR)),-Werror)

all: c rust assemblyscript bridges

include kits/c/kit.mk kits/rust/kit.mk

c: $(patsubst %,$(OUT)/%.wasm,counter token registry swap probe extras)

vpath %.c $(wildcard examples/*) attestors ../tests/contracts

$(OUT)/%.wasm: %.c $(C_KIT_FILES) $(wildcard examples/*/*.interface.json) | c-toolchain $(OUT)
	$(BUILD_C)

$(OUT)/token.wasm: examples/token/token.flags

bridges: $(patsubst %,$(OUT)/%.wasm,link attestors judge)

# The link checks proofs with the code of the node. A table of 128 validators alone has 8 pages.
LINK_FILES := $(wildcard link/*.[ch] link/libc/*) \
    $(addprefix ../src/,wire/link_format.h ledger/authorship.c ledger/entry.c ledger/named_entry.c \
        ledger/state_proof.c ledger/summary.c wire/commit.c wire/cursor.c wire/features.c)

$(OUT)/link.wasm: WASM_CFLAGS += -Ilink/libc -I../src
$(OUT)/link.wasm: WASM_LDFLAGS += -Wl,--max-memory=3145728
$(OUT)/link.wasm: $(LINK_FILES) $(C_KIT_FILES) | c-toolchain $(OUT)
	$(BUILD_C)

CARGO_OPTIONS := --config kits/rust/config.toml --target-dir $(OUT)/cargo --release --locked
CARGO_OUT     := $(OUT)/cargo/wasm32-unknown-unknown/release/examples

rust: credit | rust-toolchain $(OUT)
	@$(BUILD_RUST) $(CARGO_OPTIONS) --example escrow --example counter --example probe
	$(call FINISH_RUST,$(CARGO_OUT)/escrow.wasm,$(OUT)/escrow.wasm,examples/escrow/escrow.interface.json)
	$(call FINISH_RUST,$(CARGO_OUT)/counter.wasm,$(OUT)/counter-rust.wasm,examples/counter/counter.interface.json)
	$(call FINISH_RUST,$(CARGO_OUT)/probe.wasm,$(OUT)/probe-rust.wasm)

# The flags come last once more, since the last --config wins.
CREDIT_FLAGS := $(shell cat examples/credit/credit.flags)
credit: RUST_OPTIONS += $(CREDIT_FLAGS)
credit: | rust-toolchain $(OUT)
	@$(BUILD_RUST) $(CARGO_OPTIONS) $(CREDIT_FLAGS) --example credit
	$(call FINISH_RUST,$(CARGO_OUT)/credit.wasm,$(OUT)/credit.wasm,examples/credit/credit.interface.json)

assemblyscript: $(OUT)/counter-assemblyscript.wasm

$(OUT)/counter-assemblyscript.wasm: examples/counter/counter.ts kits/assemblyscript/asconfig.json | $(OUT)
	@command -v asc >/dev/null || { echo 'AssemblyScript is missing: run tools/deps --contracts' >&2; exit 1; }
	asc $< --config kits/assemblyscript/asconfig.json --outFile $@

lint: | rust-toolchain
	$(CARGO) fmt --all --check
	$(CARGO) clippy $(RUST_OPTIONS) $(CARGO_OPTIONS) --examples -- --deny warnings

test-kit: | rust-toolchain
	$(CARGO) test --target-dir $(OUT)/cargo --locked --package creto --test kit

$(OUT):
	mkdir -p $@

.PHONY: all c bridges rust credit assemblyscript lint test-kit
