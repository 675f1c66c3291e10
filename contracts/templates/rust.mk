# SPDX-License-Identifier: Apache-2.0
#
# `make` builds @NAME@.wasm, and `make test` runs the scripts *.test.

CRETO ?= creto

all: | rust-toolchain
	$(CARGO) build --release --target-dir target
	cp target/wasm32-unknown-unknown/release/contract.wasm @NAME@.wasm

include kit/kit.mk

test: all
	$(CRETO) contract test $(wildcard *.test)

clean:
	rm -rf target @NAME@.wasm

.PHONY: all test clean
