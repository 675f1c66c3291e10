# SPDX-License-Identifier: Apache-2.0
#
# How a contract in Rust is built. config.toml has the options.

CARGO ?= cargo
RUSTC ?= rustc

RUST_KIT    := $(dir $(lastword $(MAKEFILE_LIST)))
RUST_CONFIG := $(firstword $(wildcard $(RUST_KIT)config.toml) .cargo/config.toml)
STAMP       := sh $(firstword $(wildcard $(RUST_KIT)stamp.sh) $(RUST_KIT)../stamp.sh)

# These would replace the options of config.toml.
unexport RUSTFLAGS CARGO_ENCODED_RUSTFLAGS

# With PROTOCOL=4 a module uses the host functions of that protocol, and older chains refuse it.
RUST_OPTIONS = --target wasm32-unknown-unknown $(if $(filter-out 3,$(PROTOCOL)),--features creto/protocol-$(PROTOCOL))

# A panic names its source file. The paths of this folder, of crates and of Rust's library are replaced, so that
# everybody builds the same bytes.
RUST_COMMIT = $$($(RUSTC) -vV | sed -n 's/^commit-hash: //p')
BUILD_RUST  = $(CARGO) build $(RUST_OPTIONS) --config "target.wasm32-unknown-unknown.rustflags = [ \
    \"--remap-path-prefix=$$(pwd -P)=.\", \
    \"--remap-path-prefix=$${CARGO_HOME:-$$HOME/.cargo}=cargo\", \
    \"--remap-path-prefix=$$($(RUSTC) --print sysroot)/lib/rustlib/src/rust=/rustc/$(RUST_COMMIT)\"]"

# $(call FINISH_RUST,BUILT,MODULE,INTERFACE) copies what cargo has built, and stamps the copy.
FINISH_RUST = @cp $1 $2 && $(STAMP) $2 "$$($(RUSTC) --version | cut -d ' ' -f 1,2)" \
    "$$(sed -n '/^ *[]["a-z]/p' $(RUST_CONFIG)) $(RUST_OPTIONS)" "$(strip $3)"

.PHONY: rust-toolchain
rust-toolchain:
	@command -v $(CARGO) >/dev/null && \
	    test -d "$$($(RUSTC) --target wasm32-unknown-unknown --print target-libdir 2>/dev/null)" || { \
	    echo 'A contract in Rust needs Rust 1.82 or later, with the target wasm32-unknown-unknown.'; \
	    echo '  rustup:       rustup target add wasm32-unknown-unknown'; \
	    echo '  Debian 13:    sudo apt-get install cargo libstd-rust-dev-wasm32 lld'; \
	    echo '  conda-forge:  micromamba install -c conda-forge rust rust-std-wasm32-unknown-unknown'; \
	    exit 1; } >&2
