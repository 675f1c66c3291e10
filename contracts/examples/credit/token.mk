# SPDX-License-Identifier: Apache-2.0
#
# The script needs the example token, which is written in C.

test: token.wasm

token.wasm:
	mkdir -p target
	test -d target/token || $(CRETO) contract new target/token --protocol $(PROTOCOL) >/dev/null
	$(MAKE) -C target/token PROTOCOL=$(PROTOCOL)
	cp target/token/token.wasm $@
