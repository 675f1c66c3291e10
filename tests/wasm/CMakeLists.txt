# SPDX-License-Identifier: Apache-2.0
#
# The engine beside the conformance tests of WebAssembly, and beside node.js. tools/neon runs both for AArch64.
cr_program(wasm_driver SOURCES driver.c USES wasm)
set_target_properties(wasm_driver PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
cr_test(unit.wasm.spec COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/spec.py $<TARGET_FILE:wasm_driver>)
cr_test(unit.wasm.node COMMAND sh -c
    "command -v node >/dev/null && exec \"$@\" || echo 'skipped: Node.js is missing' && exit 77" sh
    ${CMAKE_CURRENT_SOURCE_DIR}/compare.js 1 300 $<TARGET_FILE:wasm_driver>)
