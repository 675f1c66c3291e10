# SPDX-License-Identifier: Apache-2.0
creto contract new counter --language c --protocol 4 && make -s -C counter && cp counter/counter.wasm . || return
{ cat counter.wasm && printf '\0\3\2v2'; } >v2.wasm # with one more custom section
board=(--threshold 2 --member a.json --member b.json)
found && register a b && creto group id "${board[@]}" --json >board.json && creto group new "${board[@]}" --key a.key
