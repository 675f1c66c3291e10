# SPDX-License-Identifier: Apache-2.0
#
# Builds the examples, and the probes of tests/contracts, into build/contracts (docs/reference/kits.md).
#
#     make                   all of them
#     make c                 those in one language; also rust and assemblyscript
#     make bridges           the contracts that Creto ships: link, attestors, and the example judge
#     make lint              rustfmt and clippy

OUT  ?= ../build/contracts
DEPS := $(abspath ../.deps)

# `tools/deps --contracts` puts Rust and AssemblyScript there.
export PATH := $(DEPS)/rust/bin:$(DEPS)/assemblyscript/node_modules/.bin:$(PATH)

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
    $(addprefix ../src/,wire/link_format.h ledger/entry.c ledger/state_proof.c ledger/summary.c wire/commit.c wire/cursor.c)

$(OUT)/link.wasm: WASM_CFLAGS += -Ilink/libc -I../src
$(OUT)/link.wasm: WASM_LDFLAGS += -Wl,--max-memory=3145728
$(OUT)/link.wasm: $(LINK_FILES) $(C_KIT_FILES) | c-toolchain $(OUT)
	$(BUILD_C)

CARGO_OPTIONS := --config kits/rust/config.toml --target-dir $(OUT)/cargo --release --locked --examples
CARGO_OUT     := $(OUT)/cargo/wasm32-unknown-unknown/release/examples

rust: | rust-toolchain $(OUT)
	@$(BUILD_RUST) $(CARGO_OPTIONS)
	$(call FINISH_RUST,$(CARGO_OUT)/escrow.wasm,$(OUT)/escrow.wasm,examples/escrow/escrow.interface.json)
	$(call FINISH_RUST,$(CARGO_OUT)/counter.wasm,$(OUT)/counter-rust.wasm,examples/counter/counter.interface.json)
	$(call FINISH_RUST,$(CARGO_OUT)/probe.wasm,$(OUT)/probe-rust.wasm)

assemblyscript: $(OUT)/counter-assemblyscript.wasm

$(OUT)/counter-assemblyscript.wasm: examples/counter/counter.ts kits/assemblyscript/asconfig.json | $(OUT)
	@command -v asc >/dev/null || { echo 'AssemblyScript is missing: run tools/deps --contracts' >&2; exit 1; }
	asc $< --config kits/assemblyscript/asconfig.json --outFile $@

lint: | rust-toolchain
	$(CARGO) fmt --all --check
	$(CARGO) clippy $(CARGO_OPTIONS) -- --deny warnings

$(OUT):
	mkdir -p $@

.PHONY: all c bridges rust assemblyscript lint
