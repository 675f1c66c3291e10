;; SPDX-License-Identifier: Apache-2.0
;; A contract that tells its commit and both of its times, for tests that have no compiler. clock.wasm.base64 is made by
;;     wat2wasm --debug-names clock.wat --output=- | base64
(module
  (import "creto1" "context" (func $context (param i32 i32) (result i32)))
  (import "creto1" "output" (func $output (param i32 i32)))
  (memory 1)
  (func $now (export "now")
    (drop (call $context (i32.const 0) (i32.const 216)))
    (call $output (i32.const 192) (i32.const 24))))
