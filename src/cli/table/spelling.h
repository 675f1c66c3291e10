/* SPDX-License-Identifier: Apache-2.0 */
/* spelling.h: how spreadsheets write numbers, truth values and dates. */
#ifndef CR_CLI_TABLE_SPELLING_H
#define CR_CLI_TABLE_SPELLING_H

#include "base/base.h"

enum cr_spelling {
    CR_SPELLING_EDITED,
    CR_SPELLING_UNCLEAR,  /* it has another shape, but is probably edited */
    CR_SPELLING_DOUBTFUL, /* a spreadsheet was at work, and the meaning may have changed */
    CR_SPELLING_SAME,
    CR_SPELLING_SAME_IF_DAY_FIRST, /* 2026-03-04 has become 04/03/26 */
    CR_SPELLING_SAME_IF_MONTH_FIRST,
    CR_SPELLINGS
};
/* Judges a cell whose text has changed. */
enum cr_spelling cr_spelling_compare(const char *old, const char *now);
/* The refusal of such a cell. Formatting it as text afterwards would not bring its text back. */
#define CR_SPELLING_ADVICE                                                                        \
    ", which a spreadsheet may have done by itself. Open the original table with all columns as " \
    "text. If you have checked the file, --reformatted writes all its cells as they are"
void cr_spelling_explain(const char *column, const char *old, const char *now, char *out,
                         size_t out_bytes);
/* Whether both are dates, in different forms. */
bool cr_spelling_is_other_date_form(const char *old, const char *now);

/* "true", "false", or NULL. */
const char *cr_spelling_truth(const char *text);
/* A number as JSON. False: it is none, or has two meanings, as 1,100 has. */
enum { CR_SPELLING_BYTES = 128 };
bool cr_spelling_number(const char *text, char out[CR_SPELLING_BYTES]);

/* The length of JSON; for a number, without the zeros that end its fraction. */
size_t cr_spelling_unpadded(const char *json);

#endif
