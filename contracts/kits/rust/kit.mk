# SPDX-License-Identifier: Apache-2.0
#
# The check for the toolchain of a contract in Rust. config.toml has the options.

CARGO ?= cargo
RUSTC ?= rustc

.PHONY: rust-toolchain
rust-toolchain:
	@command -v $(CARGO) >/dev/null && \
	    test -d "$$($(RUSTC) --target wasm32-unknown-unknown --print target-libdir 2>/dev/null)" || { \
	    echo 'A contract in Rust needs Rust 1.82 or later, with the target wasm32-unknown-unknown.'; \
	    echo '  rustup:       rustup target add wasm32-unknown-unknown'; \
	    echo '  Debian 13:    sudo apt-get install cargo libstd-rust-dev-wasm32 lld'; \
	    echo '  conda-forge:  micromamba install -c conda-forge rust rust-std-wasm32-unknown-unknown'; \
	    exit 1; } >&2
