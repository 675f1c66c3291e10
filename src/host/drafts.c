/* SPDX-License-Identifier: Apache-2.0 */
/* drafts.c: our vertex on its way through a signer process (docs/spec/signing.md, "With a signer").
 * A signer signs only one vertex for a round. So that vertex is durable before the signer sees it,
 * and after a crash the node asks for the same one again. */
#include "base/cover.h"
#include "host/host_internal.h"

static void keep(struct cr_host_draft *draft, const struct cr_event_vertex *vertex)
{
    CR_ASSERT(draft->state == CR_DRAFT_NONE);
    cr_header_copy(&draft->header, vertex->header);
    draft->vertex = (struct cr_event_vertex){&draft->header, vertex->digest, vertex->body};
    draft->state = CR_DRAFT_STORING;
}

void cr_host_on_drafted(struct cr_host *host, const struct cr_event_vertex *vertex)
{
    keep(&host->draft, vertex);
    cr_host_step(host, &(struct cr_event){.kind = CR_EVENT_DRAFTED, .vertex = host->draft.vertex});
    host->draft.sequence = host->stored;
}

bool cr_host_has_draft(const struct cr_host *host)
{
    return host->draft.state != CR_DRAFT_NONE;
}

void cr_drafts_restore(struct cr_host *host, const struct cr_event_vertex *vertex)
{
    keep(&host->draft, vertex);
}

bool cr_drafts_resume(struct cr_host *host, uint32_t signed_round)
{
    struct cr_host_draft *draft = &host->draft;
    if (draft->state == CR_DRAFT_NONE) return false;
    if (draft->header.round == signed_round && !host->is_observer) {
        CR_COVER(draft_resumed);
        host->signing = host->view.spoken = true;
        return true;
    }
    draft->state = CR_DRAFT_NONE;
    host->io.release(host->io.context, draft->vertex.body, CR_VERDICT_RELEASED);
    return false;
}

void cr_drafts_sign_if_durable(struct cr_host *host)
{
    struct cr_host_draft *draft = &host->draft;
    if (draft->state != CR_DRAFT_STORING || host->durable_told < draft->sequence) return;
    draft->state = CR_DRAFT_SIGNING;
    host->io.sign_draft(host->io.context, &draft->vertex);
}

void cr_host_on_draft_signed(struct cr_host *host)
{
    CR_ASSERT(host->draft.state == CR_DRAFT_SIGNING);
    host->draft.state = CR_DRAFT_NONE;
    cr_host_on_signed(host, &host->draft.vertex);
}

/* The closed core drops the vertex without a look at its signature. */
void cr_drafts_withdraw(struct cr_host *host)
{
    if (host->draft.state != CR_DRAFT_SIGNING) return;
    CR_COVER(draft_withdrawn);
    host->io.withdraw_draft(host->io.context);
    cr_host_on_draft_signed(host);
}
