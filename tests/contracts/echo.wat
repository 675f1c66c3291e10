;; SPDX-License-Identifier: Apache-2.0
;; A contract that repeats its input, for tests that have no compiler. echo.wasm.base64 is made by
;;     wat2wasm --debug-names echo.wat --output=- | base64
(module
  (import "creto1" "input" (func $input (param i32 i32) (result i32)))
  (import "creto1" "output" (func $output (param i32 i32)))
  (import "creto1" "log" (func $log (param i32 i32)))
  (import "creto1" "fail" (func $fail (param i32 i32)))
  (import "creto1" "emit" (func $emit (param i32 i32 i32 i32)))
  (import "creto1" "put" (func $put (param i32 i32 i32 i32)))
  (memory 1)
  (data (i32.const 0) "k")
  ;; The address and the length of the input.
  (func $take (export "take") (result i32 i32)
    (i32.const 1) (call $input (i32.const 1) (i32.const 8192)))
  (func $echo (export "echo")
    (call $output (call $take))
    (call $log (call $take))
    (call $emit (i32.const 0) (i32.const 1) (call $take))
    (call $put (i32.const 0) (i32.const 1) (call $take)))
  (func $refuse (export "refuse")
    (call $fail (call $take)))
  (func $crash (export "crash")
    unreachable))
