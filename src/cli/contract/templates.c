/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/contract/templates.h"

#include <stddef.h>

#define EMBED(name, file)                                                                         \
    __asm__(".pushsection .rodata\ncr_" #name ":\n.incbin \"" CR_CONTRACTS_FOLDER "/" file "\"\n" \
            ".byte 0\n.popsection");                                                              \
    __attribute__((visibility("hidden"))) extern const char cr_##name[]

EMBED(bindings_ts, "templates/bindings.ts");
EMBED(bindings_py, "templates/bindings.py");
const char *const cr_typescript_prelude = cr_bindings_ts, *const cr_python_prelude = cr_bindings_py;

EMBED(template_readme, "templates/readme.txt");
EMBED(template_gitignore, "templates/gitignore.txt");
EMBED(template_c_make, "templates/c.mk");
EMBED(template_rust_make, "templates/rust.mk");
EMBED(template_stamp, "kits/stamp.sh");
EMBED(template_cargo, "templates/contract.toml");

EMBED(kit_c_creto_h, "kits/c/creto.h");
EMBED(kit_c_host_h, "kits/c/host.h");
EMBED(kit_c_creto_c, "kits/c/creto.c");
EMBED(kit_c_json_c, "kits/c/json.c");
EMBED(kit_c_map_c, "kits/c/map.c");
EMBED(kit_c_guards_c, "kits/c/guards.c");
EMBED(kit_c_string_c, "kits/c/string.c");
EMBED(kit_c_wide_c, "kits/c/wide.c");
EMBED(kit_c_string_h, "kits/c/libc/string.h");
EMBED(kit_c_kit_mk, "kits/c/kit.mk");

EMBED(kit_rust_cargo_toml, "kits/rust/Cargo.toml");
EMBED(kit_rust_config_toml, "kits/rust/config.toml");
EMBED(kit_rust_kit_mk, "kits/rust/kit.mk");
EMBED(kit_rust_lib_rs, "kits/rust/src/lib.rs");
EMBED(kit_rust_amount_rs, "kits/rust/src/amount.rs");
EMBED(kit_rust_host_rs, "kits/rust/src/host.rs");
EMBED(kit_rust_id_rs, "kits/rust/src/id.rs");
EMBED(kit_rust_json_rs, "kits/rust/src/json.rs");
EMBED(kit_rust_ledger_rs, "kits/rust/src/ledger.rs");
EMBED(kit_rust_map_rs, "kits/rust/src/map.rs");
EMBED(kit_rust_runtime_rs, "kits/rust/src/runtime.rs");
EMBED(kit_rust_binary_rs, "kits/rust/src/binary.rs");
EMBED(kit_rust_control_rs, "kits/rust/src/control.rs");
EMBED(kit_rust_heap_rs, "kits/rust/src/heap.rs");
EMBED(kit_rust_ordered_rs, "kits/rust/src/ordered.rs");
EMBED(kit_rust_testing_rs, "kits/rust/src/testing.rs");
EMBED(kit_rust_testing_host_rs, "kits/rust/src/testing_host.rs");
EMBED(kit_rust_tree_rs, "kits/rust/src/tree.rs");

EMBED(example_counter_c, "examples/counter/counter.c");
EMBED(example_counter_interface, "examples/counter/counter.interface.json");
EMBED(example_counter_rs, "examples/counter/counter.rs");
EMBED(example_counter_test, "examples/counter/counter.test");
EMBED(example_escrow_rs, "examples/escrow/escrow.rs");
EMBED(example_escrow_test, "examples/escrow/escrow.test");
EMBED(example_escrow_interface, "examples/escrow/escrow.interface.json");
EMBED(example_credit_rs, "examples/credit/credit.rs");
EMBED(example_credit_test, "examples/credit/credit.test");
EMBED(example_credit_flags, "examples/credit/credit.flags");
EMBED(example_credit_interface, "examples/credit/credit.interface.json");
EMBED(example_credit_patch, "examples/credit/faulty.patch");
EMBED(example_credit_token, "examples/credit/token.mk");
EMBED(example_token_c, "examples/token/token.c");
EMBED(example_token_flags, "examples/token/token.flags");
EMBED(example_token_interface, "examples/token/token.interface.json");
EMBED(example_token_test, "examples/token/token.test");
EMBED(example_registry_c, "examples/registry/registry.c");
EMBED(example_registry_interface, "examples/registry/registry.interface.json");
EMBED(example_registry_test, "examples/registry/registry.test");
EMBED(example_swap_c, "examples/swap/swap.c");
EMBED(example_swap_interface, "examples/swap/swap.interface.json");
EMBED(example_swap_test, "examples/swap/swap.test");

static const struct cr_template_file c_kit[] = {
    {"README.md", cr_template_readme},
    {".gitignore", cr_template_gitignore},
    {"Makefile", cr_template_c_make},
    {"kit/creto.h", cr_kit_c_creto_h},
    {"kit/host.h", cr_kit_c_host_h},
    {"kit/creto.c", cr_kit_c_creto_c},
    {"kit/json.c", cr_kit_c_json_c},
    {"kit/map.c", cr_kit_c_map_c},
    {"kit/guards.c", cr_kit_c_guards_c},
    {"kit/string.c", cr_kit_c_string_c},
    {"kit/wide.c", cr_kit_c_wide_c},
    {"kit/libc/string.h", cr_kit_c_string_h},
    {"kit/kit.mk", cr_kit_c_kit_mk},
    {"kit/stamp.sh", cr_template_stamp},
    {0},
};

static const struct cr_template_file rust_kit[] = {
    {"kit/stamp.sh", cr_template_stamp},
    {"README.md", cr_template_readme},
    {".gitignore", cr_template_gitignore},
    {"Makefile", cr_template_rust_make},
    {"Cargo.toml", cr_template_cargo},
    {"kit/Cargo.toml", cr_kit_rust_cargo_toml},
    {".cargo/config.toml", cr_kit_rust_config_toml},
    {"kit/kit.mk", cr_kit_rust_kit_mk},
    {"kit/src/lib.rs", cr_kit_rust_lib_rs},
    {"kit/src/amount.rs", cr_kit_rust_amount_rs},
    {"kit/src/host.rs", cr_kit_rust_host_rs},
    {"kit/src/id.rs", cr_kit_rust_id_rs},
    {"kit/src/json.rs", cr_kit_rust_json_rs},
    {"kit/src/ledger.rs", cr_kit_rust_ledger_rs},
    {"kit/src/map.rs", cr_kit_rust_map_rs},
    {"kit/src/runtime.rs", cr_kit_rust_runtime_rs},
    {"kit/src/binary.rs", cr_kit_rust_binary_rs},
    {"kit/src/control.rs", cr_kit_rust_control_rs},
    {"kit/src/heap.rs", cr_kit_rust_heap_rs},
    {"kit/src/ordered.rs", cr_kit_rust_ordered_rs},
    {"kit/src/testing.rs", cr_kit_rust_testing_rs},
    {"kit/src/testing_host.rs", cr_kit_rust_testing_host_rs},
    {"kit/src/tree.rs", cr_kit_rust_tree_rs},
    {0},
};

static const struct cr_template_file token_others[] = {
    {"@NAME@.flags", cr_example_token_flags},
    {"@NAME@.interface.json", cr_example_token_interface},
    {0}};

static const struct cr_template_file registry_others[] = {
    {"@NAME@.interface.json", cr_example_registry_interface}, {0}};

static const struct cr_template_file swap_others[] = {
    {"@NAME@.interface.json", cr_example_swap_interface},
    {"token.c", cr_example_token_c},
    {"token.flags", cr_example_token_flags},
    {"token.interface.json", cr_example_token_interface},
    {"registry.c", cr_example_registry_c},
    {"registry.interface.json", cr_example_registry_interface},
    {0},
};

static const struct cr_template_file counter_others[] = {
    {"@NAME@.interface.json", cr_example_counter_interface}, {0}};

static const struct cr_template_file escrow_others[] = {
    {"@NAME@.interface.json", cr_example_escrow_interface}, {0}};

static const struct cr_template_file credit_others[] = {
    {"@NAME@.interface.json", cr_example_credit_interface},
    {"@NAME@.flags", cr_example_credit_flags},
    {"faulty.patch", cr_example_credit_patch},
    {"token.mk", cr_example_credit_token},
    {0},
};

const struct cr_template cr_templates[] = {
    {"counter", "c", "@NAME@.c", cr_example_counter_c, cr_example_counter_test, c_kit,
     counter_others},
    {"counter", "rust", "src/lib.rs", cr_example_counter_rs, cr_example_counter_test, rust_kit,
     counter_others},
    {"escrow", "rust", "src/lib.rs", cr_example_escrow_rs, cr_example_escrow_test, rust_kit,
     escrow_others},
    {"credit", "rust", "src/lib.rs", cr_example_credit_rs, cr_example_credit_test, rust_kit,
     credit_others},
    {"token", "c", "@NAME@.c", cr_example_token_c, cr_example_token_test, c_kit, token_others},
    {"registry", "c", "@NAME@.c", cr_example_registry_c, cr_example_registry_test, c_kit,
     registry_others},
    {"swap", "c", "@NAME@.c", cr_example_swap_c, cr_example_swap_test, c_kit, swap_others},
    {0},
};
