# SPDX-License-Identifier: Apache-2.0
#
# `make` builds a module from each C file, and `make test` runs the scripts *.test.

# The oldest protocol on which the modules run. After a change, run `make clean`.
PROTOCOL = @PROTOCOL@

CRETO   ?= creto
MODULES := $(patsubst %.c,%.wasm,$(wildcard *.c))

all: $(MODULES)

include kit/kit.mk

%.wasm: %.c $(wildcard *.h *.flags *.interface.json) $(C_KIT_FILES) | c-toolchain
	$(BUILD_C)

test: all
	$(CRETO) contract test $(wildcard *.test)

clean:
	rm -f $(MODULES)

.PHONY: all test clean
.SUFFIXES:
