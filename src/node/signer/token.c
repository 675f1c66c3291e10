/* SPDX-License-Identifier: Apache-2.0 */
#include "node/signer/token.h"

#include <poll.h>
#include <sys/socket.h>

#include "crypto/hash.h"
#include "os/clock.h"

enum {
    SIGNING_US = 700 * 1000,      /* a node waits 1 s for the signer */
    MAKING_US = 50 * 1000 * 1000, /* and a command 60 s */
    PAUSE_US = 1000 * 1000,       /* after a failure, for that key */
};

/* Takes the reply to the running request. It waits only until that request is late. */
static void collect_reply(struct cr_token *token)
{
    struct cr_token_reply reply;
    if (token->running.use == 0) return;
    const uint64_t late_us = token->running.late_us;
    const int wait_ms = (int)((late_us - cr_min(late_us, cr_now_us())) / 1000);
    if (poll(&(struct pollfd){.fd = token->worker, .events = POLLIN}, 1, wait_ms) != 1 ||
        recv(token->worker, &reply, sizeof reply, 0) != sizeof reply)
        return;
    if (reply.failure.err == CR_OK) {
        token->results[token->running.use].request = token->running.request;
        token->results[token->running.use].answer = reply.answer;
        if (cr_hash_equal(&token->failed.account, &token->running.account))
            token->failed.why.err = CR_OK;
    } else {
        token->failed.why = reply.failure;
        token->failed.account = token->running.account;
        token->failed.retry_us = cr_now_us() + PAUSE_US;
    }
    token->running.use = 0;
    explicit_bzero(&reply, sizeof reply); /* it can have a seed */
}

static bool take_result(struct cr_token_result *result, const struct cr_hash *request,
                        union cr_key_answer *out)
{
    if (!cr_hash_equal(&result->request, request)) return false;
    *out = result->answer;
    explicit_bzero(result, sizeof *result);
    return true;
}

static bool has_failed(const struct cr_token *token, const struct cr_hash *account)
{
    return token->failed.why.err != CR_OK && cr_hash_equal(&token->failed.account, account);
}

enum cr_err cr_token_ask(struct cr_token *token, const uint8_t *bytes, size_t count,
                         union cr_key_answer *out, struct cr_store_failure *failure)
{
    CR_ASSERT(count >= CR_KEY_HEAD_BYTES && bytes[0] < CR_KEY_USES_END);
    const enum cr_key_use use = bytes[0];
    const struct cr_hash request = cr_hash_of(bytes, count);
    const bool makes = use == CR_KEY_MAKE;
    struct cr_hash account;
    memcpy(&account, bytes + 1 + CR_HASH_BYTES, sizeof account);

    collect_reply(token);
    if (take_result(&token->results[use], &request, out)) return CR_OK;
    if (makes && token->makes_count == CR_TOKEN_MAKES_MAX) {
        return cr_store_fail(failure, CR_ERR_FULL,
                             "it was asked for %d keys since its start; if that was you, restart "
                             "it, and else look for an intruder",
                             CR_TOKEN_MAKES_MAX);
    }
    const bool pauses =
        !makes && has_failed(token, &account) && cr_now_us() < token->failed.retry_us;
    if (token->running.use == 0 && !pauses && send(token->worker, bytes, count, MSG_NOSIGNAL) > 0) {
        token->makes_count += makes;
        token->running.use = use;
        token->running.request = request;
        token->running.account = account;
        token->running.late_us = cr_now_us() + (makes ? MAKING_US : SIGNING_US);
        collect_reply(token);
        if (take_result(&token->results[use], &request, out)) return CR_OK;
    }
    if (!has_failed(token, &account))
        return cr_store_fail(failure, CR_ERR_BUSY, "the hardware module does not answer");
    return cr_store_fail(failure, makes ? CR_ERR_CRYPTO : CR_ERR_BUSY, "%s",
                         token->failed.why.text);
}
