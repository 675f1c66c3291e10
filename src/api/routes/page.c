/* SPDX-License-Identifier: Apache-2.0 */
/* page.c: the files of the live page (clients/js/page), and the rounds that it draws. */
#include <stdlib.h>

#include "api/request.h"

/* ---- GET /, GET /page/ ---- */

#ifdef CR_PAGE_FOLDER
#define CONTENTS(file) ".incbin \"" CR_PAGE_FOLDER "/" file "\"\n"
#else
#define CONTENTS(file) ""
#endif
#define EMBED(name, file) \
    __asm__(".pushsection .rodata\n" #name ":\n" CONTENTS(file) ".byte 0\n.popsection")

EMBED(cr_page_html, "index.html");
EMBED(cr_page_script, "page.js");
EMBED(cr_page_style, "page.css");
EMBED(cr_page_icon, "icon.svg");
__attribute__((visibility("hidden"))) extern const char cr_page_html[], cr_page_script[],
    cr_page_style[], cr_page_icon[];

static const struct file {
    const char *path, *type, *text;
} files[] = {{"/", "text/html; charset=utf-8", cr_page_html},
             {"/page/page.js", "text/javascript; charset=utf-8", cr_page_script},
             {"/page/page.css", "text/css; charset=utf-8", cr_page_style},
             {"/page/icon.svg", "image/svg+xml", cr_page_icon}};

/* Trusted types make the browser refuse any text as markup. */
static const char policy[] = "default-src 'self'; base-uri 'none'; form-action 'none'; "
                             "frame-ancestors 'none'; require-trusted-types-for 'script'";

enum cr_served cr_serve_page(struct cr_request *request)
{
    const char *why = !request->api->config.has_page ? "api.page is off"
                      : cr_page_html[0] == 0         ? "this program was built without the page"
                                                     : NULL;
    for (const struct file *f = files; !why && f < files + CR_COUNT_OF(files); f++) {
        if (strlen(f->path) != request->path_count || strcmp(f->path, request->path) != 0) continue;
        const struct cr_answer answer = {.status = CR_HTTP_OK,
                                         .headers = {{"Content-Security-Policy", policy}},
                                         .headers_count = 1,
                                         .body = strdup(f->text),
                                         .body_count = strlen(f->text)};
        return cr_answer_with(request, &answer, f->type);
    }
    return cr_answer_missing(request, "no-such-resource", why ? why : "the page has no such file");
}

/* ---- GET /v1/node/dag ---- */

static char state_of(const struct cr_node_dag *dag, uint32_t number, uint32_t seat)
{
    const struct cr_node_round *round = &dag->rounds[number % CR_ROUNDS_SHOWN];
    if (round->number != number) return ' ';
    if (cr_authors_has(&round->equivocated, seat)) return 'e';
    if (cr_authors_has(&round->committed, seat)) return 'c';
    if (cr_authors_has(&round->proposed, seat)) return number > dag->decided ? 'p' : 's';
    return number > dag->decided ? ' ' : 'm';
}

/* For each round, a hexadecimal number whose bit n says that seat n is a parent. */
static json_t *parents_json(const struct cr_node_activity *a, uint32_t first, uint32_t seat)
{
    json_t *list = json_array();
    for (uint32_t number = first; number < first + CR_ROUNDS_SHOWN; number++) {
        const struct cr_node_round *round = &a->dag.rounds[number % CR_ROUNDS_SHOWN];
        const uint64_t *words = round->parents[seat].words;
        char digits[CR_VALIDATORS_MAX / 4];
        size_t count = 0;
        for (uint32_t i = (a->seats_count + 3) / 4; i-- > 0;) {
            const uint64_t bits = round->number == number ? words[i / 16] >> (i % 16 * 4) : 0;
            digits[count++] = "0123456789abcdef"[bits & 15];
        }
        json_array_append_new(list, json_stringn(digits, count));
    }
    return list;
}

static json_t *seat_json(const struct cr_node_activity *a, uint32_t first, uint32_t seat,
                         bool with_edges)
{
    const char *why = cr_authors_has(&a->absent, seat) ? "absent"
                      : cr_authors_has(&a->bad, seat)  ? "bad"
                                                       : NULL;
    char states[CR_ROUNDS_SHOWN + 1] = "";
    for (uint32_t i = 0; i < CR_ROUNDS_SHOWN; i++)
        states[i] = state_of(&a->dag, first + i, seat);
    return json_pack("{s:s, s:I, s:I, s:I, s:s*, s:s, s:o*}", "name", a->seats[seat].name,
                     "last_round", (json_int_t)a->dag.last_round[seat], "slots_committed",
                     (json_int_t)a->seats[seat].slots_committed, "slots_skipped",
                     (json_int_t)a->seats[seat].slots_skipped, "suspended", why, "rounds", states,
                     "parents", with_edges ? parents_json(a, first, seat) : NULL);
}

enum cr_served cr_serve_dag(struct cr_request *request)
{
    const struct cr_api_backend *backend = &request->api->config.backend;
    const struct cr_pair edges = cr_request_find(request, CR_PARAMETERS, "edges");
    const bool with_edges = edges.value && edges.value_count == 1 && edges.value[0] == '1';
    struct cr_node_activity a = {0};
    uint32_t last = CR_ROUNDS_SHOWN;
    json_t *seats = json_array();
    if (backend->activity) backend->activity(backend->context, &a);
    for (uint32_t seat = 0; seat < a.seats_count; seat++)
        last = cr_max32(last, a.dag.last_round[seat]);
    const uint32_t first = last - CR_ROUNDS_SHOWN + 1;
    for (uint32_t seat = 0; seat < a.seats_count; seat++)
        json_array_append_new(seats, seat_json(&a, first, seat, with_edges));
    return cr_answer_json(request, CR_HTTP_OK,
                          json_pack("{s:I, s:I, s:o, s:I, s:I, s:I}", "epoch", (json_int_t)a.epoch,
                                    "first_round", (json_int_t)first, "validators", seats,
                                    "transactions", (json_int_t)a.transactions, "final_p50_us",
                                    (json_int_t)a.final_p50_us, "final_p99_us",
                                    (json_int_t)a.final_p99_us));
}
