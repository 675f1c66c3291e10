# SPDX-License-Identifier: Apache-2.0
#
# How a contract in C is built. A Makefile includes this file, and writes:
#
#     NAME.wasm: NAME.c $(C_KIT_FILES) | c-toolchain
#         $(BUILD_C)

CLANG ?= clang

C_KIT       := $(dir $(lastword $(MAKEFILE_LIST)))
C_KIT_FILES := $(addprefix $(C_KIT),creto.c guards.c json.c map.c string.c wide.c creto.h host.h libc/string.h kit.mk)

# A call pays for each byte of the module, so it is optimised for size and as a whole. The features are named,
# so that every version of clang stays within those that the ledger accepts. With a plain -Os, clang would
# also run any wasm-opt that it finds, which drops the names of the functions.
WASM_CFLAGS := --target=wasm32 -mcpu=mvp -mbulk-memory -msign-ext -mnontrapping-fptoint \
    -std=c17 -ffreestanding -nostdlib -Xclang -Os -flto -Wall -Wextra -Wconversion

# With PROTOCOL=4 a module uses the host functions of that protocol, and older chains refuse it.
WASM_CFLAGS += $(if $(filter-out 3,$(PROTOCOL)),-DCRETO_PROTOCOL=$(PROTOCOL))

# The stack lies first, so that an overflow traps and overwrites nothing. Loads cost a quarter if the memory
# has at most 8 pages. The names of the functions stay, for the messages about traps.
# A file NAME.flags beside NAME.c has more options for that module.
WASM_LDFLAGS = -Wl,--no-entry,--stack-first,-z,stack-size=32768,--max-memory=524288 \
    -Wl,--strip-debug,--compress-relocations $(shell cat $(basename $<).flags 2>/dev/null)

STAMP := sh $(firstword $(wildcard $(C_KIT)stamp.sh) $(C_KIT)../stamp.sh)

# The module does not have the path of its folder, so that everybody builds the same bytes.
# WASM_WARNINGS is for options such as -Werror, which do not change these bytes either.
define BUILD_C
$(CLANG) $(WASM_CFLAGS) $(WASM_WARNINGS) -ffile-prefix-map="$$(pwd -P)"=. -I$(C_KIT) -I$(C_KIT)libc \
    $(WASM_LDFLAGS) -o $@ $(filter %.c,$^)
@$(STAMP) $@ "$$($(CLANG) --version | sed 1q)" "$$(echo $(WASM_CFLAGS) $(WASM_LDFLAGS))" $(basename $<).interface.json
endef

.DELETE_ON_ERROR:

.PHONY: c-toolchain
c-toolchain:
	@command -v $(CLANG) >/dev/null && command -v "$$($(CLANG) -print-prog-name=wasm-ld)" >/dev/null || { \
	    echo 'A contract in C needs clang 14 or later, and its linker wasm-ld.'; \
	    echo '  Debian, Ubuntu:  sudo apt-get install clang lld'; \
	    echo '  Fedora:          sudo dnf install clang lld'; \
	    echo 'If it has another name: make CLANG=clang-19'; \
	    exit 1; } >&2
