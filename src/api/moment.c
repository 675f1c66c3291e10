/* SPDX-License-Identifier: Apache-2.0 */
#include "api/moment.h"

#include <inttypes.h>

#include "api/request.h"
#include "os/clock.h"

/* Compares with the clock at the arrival of the request, which may have waited since. */
static bool is_present(const struct cr_request *request, uint64_t ms)
{
    const uint64_t arrived_ms = cr_wall_ms() - (cr_now_us() - request->began_us) / 1000;
    return cr_max(ms, arrived_ms) - cr_min(ms, arrived_ms) <= CR_TIME_SKEW_MS_MAX;
}

bool cr_moment_parse(struct cr_request *request, enum cr_reach reach)
{
    struct cr_request_moment *moment = &request->moment;
    *moment = (struct cr_request_moment){.reach = reach, .wall_ms = cr_wall_ms()};
    if (reach == CR_REACH_NONE) return true;
    const struct cr_pair at = cr_request_find(request, CR_PARAMETERS, "at");
    const struct cr_pair time = cr_request_find(request, CR_PARAMETERS, "time");
    uint64_t ms = 0;
    if (at.value && !cr_param_number(at.value, at.value_count, INT64_MAX, &moment->at))
        return false;
    if (time.value && !cr_param_number(time.value, time.value_count, INT64_MAX, &ms)) return false;
    moment->has_at = at.value != NULL;
    if (at.value || time.value) moment->wall_ms = is_present(request, ms) ? ms : 0;
    return true;
}

static enum cr_served refuse_future(struct cr_request *request, uint64_t commit, uint64_t newest)
{
    const struct cr_problem problem = {.status = CR_HTTP_NOT_FOUND,
                                       .label = "no-such-commit",
                                       .title = "Not found",
                                       .outcome = "unknown",
                                       .extra_name = "commit_index",
                                       .extra_number = newest};
    cr_moment_show(request, newest);
    return cr_answer_problem(request, &problem,
                             "commit %" PRIu64 " is not executed here yet, the newest is %" PRIu64
                             "; ask another node, or try again later",
                             commit, newest);
}

bool cr_moment_await(struct cr_request *request, uint64_t commit, enum cr_served *served)
{
    if (commit <= cr_request_span(request).newest) return true;
    cr_request_listen(request, CR_NEWS_EXECUTED);
    const uint64_t newest = cr_request_span(request).newest;
    if (commit <= newest) return true;
    *served = cr_request_await(request, 0) ? CR_SERVED : refuse_future(request, commit, newest);
    return false;
}

void cr_moment_show(struct cr_request *request, uint64_t commit)
{
    request->moment.has_commit = true;
    request->moment.commit = commit;
}

bool cr_moment_enter(struct cr_request *request, struct cr_state_reader *reader)
{
    struct cr_request_moment *moment = &request->moment;
    struct cr_ledger_head head;
    if (moment->reach == CR_REACH_NONE || !cr_state_reader_head(reader, &head)) return true;
    if (!moment->has_commit) cr_moment_show(request, head.index);
    moment->is_too_old =
        !cr_state_reader_go_back(reader, moment->commit) && moment->reach == CR_REACH_RECENT;
    return !moment->is_too_old;
}

enum cr_served cr_moment_refuse_old(struct cr_request *request)
{
    const struct cr_problem problem = {.status = CR_HTTP_GONE,
                                       .label = "pruned",
                                       .title = "Not kept at this node",
                                       .outcome = "unknown",
                                       .extra_name = "first_commit",
                                       .extra_number = cr_request_span(request).oldest};
    return cr_answer_problem(request, &problem,
                             "this node has the state only from commit %" PRIu64
                             " on; ask for a later commit, or without 'at'",
                             problem.extra_number);
}
