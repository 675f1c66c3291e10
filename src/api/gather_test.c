/* SPDX-License-Identifier: Apache-2.0 */
/* Tests that waiting submissions go to the node together. Method: a mock node holds the first
 * request until a second one waits. It finds one of their transactions expired. */
#include "api/testing.h"

struct client {
    uint64_t valid_until;
    char answer[ANSWER_BYTES];
};

static _Atomic bool is_roomy, holds_next;
static _Atomic uint32_t calls;

static bool has_room(void *context, uint64_t bytes)
{
    (void)context, (void)bytes;
    while (holds_next && !cr_work_has_requests(api->lanes[CR_WORK_TRANSACTIONS].work))
        (void)usleep(1000);
    holds_next = false;
    return is_roomy;
}

static void submit(void *context, struct cr_submission *list, uint32_t count)
{
    (void)context;
    calls++;
    for (uint32_t i = 0; i < count; i++) {
        list[i].answer =
            list[i].tx->valid_until_commit == 1 ? CR_SUBMIT_REJECTED : CR_SUBMIT_RECEIVED;
        list[i].result = CR_RESULT_EXPIRED;
    }
}

static void *send_payment(void *context)
{
    static const uint8_t signature[CR_MLDSA44_SIG_BYTES];
    struct client *client = context;
    const struct cr_tx fields = {.valid_until_commit = client->valid_until};
    struct cr_tx_builder builder;
    struct cr_hash id;
    uint8_t body[8192];
    cr_tx_begin(&builder, body + 4, sizeof body - 4, &fields);
    cr_tx_add(&builder, &(struct cr_op){.type = CR_OP_TRANSFER, .amount = 1});
    assert_int_equal(cr_tx_end(&builder, &id), CR_OK);
    const size_t count = cr_tx_sign_with(&builder, CR_ALG_MLDSA44, signature, sizeof signature);
    cr_store_le(body, count, 4);
    request("/v1/transactions", body, 4 + count, client->answer);
    return NULL;
}

/* Each client must get its own answer. Returns how often the node was called. */
static uint32_t send_two(bool with_room)
{
    struct client late = {.valid_until = 1}, good = {.valid_until = 9};
    pthread_t thread;
    start_server((struct cr_api_backend){.submit = submit, .has_room = has_room});
    is_roomy = with_room;
    calls = 0;
    holds_next = true;
    assert_int_equal(pthread_create(&thread, NULL, send_payment, &late), 0);
    send_payment(&good);
    pthread_join(thread, NULL);
    stop_server();
    assert_non_null(strstr(late.answer, "\"result\":\"expired\""));
    assert_non_null(strstr(good.answer, "\"state\":\"received\""));
    return calls;
}

static void waiting_requests_share_a_call(void **state)
{
    (void)state;
    assert_int_equal(send_two(true), 1);
}

static void requests_that_compete_for_room_go_alone(void **state)
{
    (void)state;
    assert_int_equal(send_two(false), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(waiting_requests_share_a_call),
                                       cmocka_unit_test(requests_that_compete_for_room_go_alone)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
