;; SPDX-License-Identifier: Apache-2.0
;; A contract for tests that have no compiler. payer.wasm.base64 is made by
;;     wat2wasm --debug-names payer.wat --output=- | base64
(module
  (import "creto1" "input" (func $input (param i32 i32) (result i32)))
  (import "creto1" "amount" (func $amount (result i64)))
  (import "creto1" "transfer" (func $transfer (param i32 i64)))
  (import "creto1" "put" (func $put (param i32 i32 i32 i32)))
  (import "creto1" "emit" (func $emit (param i32 i32 i32 i32)))
  (memory 1)
  (data (i32.const 0) "paidnote")
  ;; The input is a receiver and a note. It passes the money on, and keeps the note. The two events make the trace
  ;; longer than a row.
  (func $pay (export "pay")
    (call $put (i32.const 4) (i32.const 4)
      (i32.const 40) (i32.sub (call $input (i32.const 8) (i32.const 8192)) (i32.const 32)))
    (call $transfer (i32.const 8) (call $amount))
    (call $emit (i32.const 0) (i32.const 4) (i32.const 16384) (i32.const 5000))
    (call $emit (i32.const 0) (i32.const 4) (i32.const 16384) (i32.const 5000)))
  (func $crash (export "crash")
    unreachable))
