# SPDX-License-Identifier: Apache-2.0
#
# `make` builds @NAME@.wasm, and `make test` runs the scripts *.test.
# A file @NAME@.flags has further options for cargo.

# The oldest protocol on which the modules run. After a change, run `make clean`.
PROTOCOL = @PROTOCOL@

CRETO ?= creto

all: | rust-toolchain
	@$(BUILD_RUST) --release --target-dir target
	$(call FINISH_RUST,target/wasm32-unknown-unknown/release/contract.wasm,@NAME@.wasm,@NAME@.interface.json)

include kit/kit.mk $(wildcard *.mk)

RUST_OPTIONS += $(shell cat @NAME@.flags 2>/dev/null)

test: all
	$(CRETO) contract test $(wildcard *.test)

clean:
	rm -rf target @NAME@.wasm

.PHONY: all test clean
