/* SPDX-License-Identifier: Apache-2.0 */
/* routes.h: what a client knows about each route and each result. `make golden` writes the tables
 * from docs/openapi.json (docs/internals/routes.md). Each table ends with a row of zeros. */
#ifndef CR_CLIENT_ROUTES_H
#define CR_CLIENT_ROUTES_H

#include "client/shape.h"

enum cr_route_kind {
    CR_ROUTE_SINGLE,   /* it has signatures or proofs, which its caller verifies */
    CR_ROUTE_LOCAL,    /* it is about the node, not about the ledger */
    CR_ROUTE_OUTCOMES, /* of a submission; deliver.h judges each of them */
    CR_ROUTE_COMPARED, /* nodes with the same commits give the same answer */
    CR_ROUTE_RECEIPT,
    CR_ROUTE_MODULE,
};

struct cr_route {
    const char *start, *end; /* of the path, around the name. After a last slash, `end` goes on */
    enum { CR_NAMED_NONE, CR_NAMED_KEY, CR_NAMED_ID, CR_NAMED_WORD } name;
    enum cr_route_kind kind;
    const struct cr_shape_member *shape; /* of a success; NULL: it is not JSON */
    const char *names;                   /* the member that repeats the name, or NULL */
    const char *own; /* the members that are not compared, with blanks between them */
};
extern const struct cr_route cr_routes[];
/* Such lists of the members that a node may have pruned, that speak of the node, and that are dates
 * by its clock. */
extern const char cr_prunable_members[], cr_unsure_members[], cr_estimated_members[];
/* Of one transaction in the answer to a submission, and of a page of events. */
extern const struct cr_shape_member cr_outcome_shape[], cr_events_shape[];

enum cr_result_class {
    CR_CLASS_OTHER,   /* it has no row; a commit makes it an outcome */
    CR_CLASS_REFUSED, /* it is not stored for the id, and lasts until somebody acts */
    CR_CLASS_PASSING, /* it is not stored for the id, and passes by waiting */
    CR_CLASS_INVALID, /* no node of this chain will ever execute the transaction */
    CR_CLASS_DENIED,  /* the node refuses the token */
};

struct cr_classed_result {
    const char *label;
    enum cr_result_class is;
};
extern const struct cr_classed_result cr_classed_results[];

/* A route or "route?parameter" that older nodes lack (older.h). */
struct cr_addition {
    const char *name;
    const char *last_without; /* the version of that release */
};
extern const struct cr_addition cr_additions[];

#endif
