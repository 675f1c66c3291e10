/* SPDX-License-Identifier: Apache-2.0 */
/* templates.h: the files of the folder contracts/ that `creto contract new` writes. */
#ifndef CR_CLI_CONTRACT_TEMPLATES_H
#define CR_CLI_CONTRACT_TEMPLATES_H

/* In paths and texts, @NAME@, @EXAMPLE@ and @SOURCE@ are to be replaced. */
struct cr_template_file {
    const char *path; /* NULL: the end */
    const char *text;
};

struct cr_template {
    const char *example; /* NULL: the end */
    const char *language;
    const char *source_path, *source;
    const char *script;                    /* it deploys EXAMPLE.wasm */
    const struct cr_template_file *kit;    /* what all examples of the language have */
    const struct cr_template_file *others; /* contracts that it calls; may be NULL */
};

/* The first of a language is its default. */
extern const struct cr_template cr_templates[];

/* The beginning of what `creto contract bindings` prints. */
extern const char *const cr_typescript_prelude, *const cr_python_prelude;

#endif
