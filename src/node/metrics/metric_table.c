/* SPDX-License-Identifier: Apache-2.0 */
#include "node/metrics/metric_table.h"

#include "ledger/staking/invariants.h"

/* ---- labels ---- */

static const char *conflict_name(uint32_t at)
{
    return at == CR_CONFLICT_NONE ? "unknown" : cr_conflict_name((enum cr_conflict)at);
}

static const char *seat_state_name(uint32_t at)
{
    return cr_seat_state_name((enum cr_seat_state)at);
}

static const char *result_name(uint32_t at)
{
    return cr_result_label((enum cr_result)at);
}

static const char *invariant_name(uint32_t at)
{
    return cr_invariant_name((enum cr_invariant)at);
}

static const char *verdict_name(uint32_t at)
{
    return at < CR_VERDICT_KNOWN ? NULL : cr_verdict_text((enum cr_verdict)at);
}

/* The results that protocol 2 adds are many, so each appears when it first occurs. */
static const char *tx_result_name(const struct cr_scrape *s, uint32_t at)
{
    return at < CR_RESULTS_COUNT || s->node.executor.results[at] > 0 ? result_name(at) : NULL;
}

/* Unlike its name, the label of a seat is unique. */
static const char *validator_name(const struct cr_scrape *s, uint32_t at)
{
    const struct cr_meter *meter = &s->node.measures.meter;
    return at < meter->seats_count ? meter->seats[at].label : NULL;
}

/* The state may have seats that the running epoch does not have yet. */
static const char *seat_name(const struct cr_scrape *s, uint32_t at)
{
    return at < s->node.status.validators_count ? validator_name(s, at) : NULL;
}

static const char *peer_name(const struct cr_scrape *s, uint32_t at)
{
    return at != s->node.status.validator_index ? seat_name(s, at) : NULL;
}

static const char *problem_name(const struct cr_scrape *s, uint32_t at)
{
    return s->api.refusals[at].label;
}

static const char *route_name(const struct cr_scrape *s, uint32_t at)
{
    return s->api.routes[at].path;
}

static bool has_index(const struct cr_scrape *s)
{
    return s->has_index;
}

/* clang-format off */
#define LIST(count, ...) count, .values = (const char *const[count]){__VA_ARGS__}
static const struct cr_label
    validator = {"validator", CR_VALIDATORS_MAX, .value_in = validator_name},
    seat = {"validator", CR_VALIDATORS_MAX, .value_in = seat_name},
    peer = {"validator", CR_VALIDATORS_MAX, .value_in = peer_name},
    problem = {"reason", CR_API_PROBLEMS_MAX, .value_in = problem_name},
    route = {"route", CR_API_ROUTES_MAX, .value_in = route_name},
    tx_result = {"result", CR_RESULTS_END, .value_in = tx_result_name},
    path = {"path", 1, .text_offset = offsetof(struct cr_scrape, path)},
    protocol = {"protocol", 1, .text_offset = offsetof(struct cr_scrape, next_protocol)},
    impl = {"impl", 1, .text_offset = offsetof(struct cr_scrape, impl)},
    version = {"version", 1, .text_offset = offsetof(struct cr_scrape, version)},
    verdict = {"verdict", CR_VERDICTS_COUNT, .value = verdict_name},
    blame = {"reason", CR_BLAMES_COUNT, .value = cr_host_reason_text},
    decision = {"outcome", LIST(3, "direct", "indirect", "skipped")},
    refusal = {"why", LIST(CR_CERTIFY_REFUSALS, "malformed", "forged", "unasked", "too-many")},
    stage = {"stage", LIST(2, "proposed", "final")},
    suspension = {"why", LIST(2, "absent", "bad")},
    attested = {"about", LIST(CR_ATTESTED_COUNT + 1, "commit", "effects", "state-root", "epoch")},
    class = {"class", LIST(CR_NET_CLASSES, "consensus", "fetch", "sync")},
    request = {"class", CR_REQUEST_CLASSES, .value = cr_request_class_name},
    request_end = {"result", LIST(CR_REQUEST_ENDS, "answered", "refused", "timed-out", "lost")},
    cause = {"cause", CR_CAUSES, .value = cr_cause_name},
    in_out = {"direction", LIST(2, "in", "out")},
    drop = {"reason", LIST(2, "full", "down")},
    validity = {"result", LIST(2, "valid", "invalid")},
    lookup = {"outcome", LIST(2, "hit", "miss")},
    batch = {"of", LIST(3, "vertices", "clients", "submitted")},
    tier = {"about", LIST(CR_BATCH_TIERS, "10", "100", "1000")},
    listener = {"protocol", LIST(3, "plain", "tls", "quic")},
    encrypted = {"protocol", LIST(2, "tls", "quic")},
    handshake = {"result", LIST(3, "full", "resumed", "refused")},
    code = {"code", LIST(4, "2xx", "3xx", "4xx", "5xx")},
    violation = {"kind", CR_VIOLATIONS, .value = cr_violation_name},
    conflict = {"kind", CR_VIOLATIONS, .value = conflict_name},
    seat_state = {"state", CR_SEAT_STATES, .value = seat_state_name},
    result = {"result", CR_RESULTS_END, .value = result_name},
    invariant = {"invariant", CR_INVARIANTS, .value = invariant_name},
    outcome = {"outcome", LIST(CR_SLOT_OUTCOMES, "committed", "skipped")},
    money_state = {"state",
                   LIST(CR_MONEY_STATES, "liquid", "bonded", "unbonding", "pending", "treasury")},
    operation = {"kind",
                 LIST(CR_STAKE_OPS, "bond", "unbond", "withdraw", "register", "exit", "unjail")},
    direction = {"direction", LIST(CR_STAKE_QUEUES, "join", "leave")},
    fate = {"result", LIST(CR_EVIDENCE_FATES, "accepted", "duplicate", "expired", "invalid")},
    component = {"component",
                 LIST(CR_REWARD_COMPONENTS, "reputation", "stake", "bonus", "treasury")},
    reason = {"reason", LIST(CR_BURNS, "fees", "slashes")};

/* ---- the table ---- */

/* NOLINTBEGIN(bugprone-macro-parentheses): the arguments are names of members */
#define MEMBER(member) (((struct cr_scrape *)NULL)->member)
#define AXIS(label, array) {&label, CR_COUNT_OF(MEMBER(array)), sizeof MEMBER(array[0])}
#define METER node.measures.meter

/* Where the values of a row are in struct cr_scrape. Labels are indices:
 *   ONE      member             TAGGED  member, with a label that has one value
 *   EACH     array[a]           MATRIX  array[a][b]
 *   EACH_OF  array[a].member    GRID    array[a].member[b] */
#define ONE(member)                                                                                \
    .offset = offsetof(struct cr_scrape, member),                                                  \
    .source = _Generic(MEMBER(member), bool: CR_METRIC_BOOL, uint32_t: CR_METRIC_U32,              \
                       uint64_t: CR_METRIC_U64, int64_t: CR_METRIC_I64,                            \
                       struct cr_series: CR_METRIC_SERIES, struct cr_histogram: CR_METRIC_HISTOGRAM)
#define TAGGED(a, member)         ONE(member), .axes = {{&a, 1, 0}}
#define EACH(a, array)            ONE(array[0]), .axes = {AXIS(a, array)}
#define EACH_OF(a, array, member) ONE(array[0].member), .axes = {AXIS(a, array)}
#define MATRIX(a, b, array)       ONE(array[0][0]), .axes = {AXIS(a, array), AXIS(b, array[0])}
#define GRID(a, b, array, member)                                                                  \
    ONE(array[0].member[0]), .axes = {AXIS(a, array), AXIS(b, array[0].member)}
/* NOLINTEND(bugprone-macro-parentheses) */

const struct cr_metric cr_metrics[] = {
    {.help = "Consensus"},
    {"creto_round", "Round of the newest own vertex that is durable.", ONE(node.core.round)},
    {"creto_commit_index", "Last commit that is ordered here.", ONE(node.core.commit_index)},
    {"creto_executed_index", "Last commit that is executed and visible to reads.",
     ONE(node.status.executed_index)},
    {"creto_commit_index_quorum", "Highest commit that validators with more than F stake report.",
     ONE(node.core.commit_index_quorum)},
    {"creto_leader_slots_total", "Decided leader slots.", EACH(decision, slots)},
    {"creto_leader_slots_fast_total", "Direct slots that were committed after two message delays.",
     ONE(node.core.slots_fast)},
    {"creto_commit_seconds", "Time from the proposal of an own vertex to its commit.",
     ONE(node.measures.commit_us), .first_bucket_us = 4096},
    {"creto_signer_seconds",
     "Time that a signer takes for a vertex: quantiles 0.5 and 0.99 since the start.",
     ONE(node.measures.signer_us), .hides_zero = true},
    {"creto_round_delay_seconds", "The setting round_delay_us of the running epoch.",
     ONE(node.measures.round_delay_us), .decimals = 6},
    {"creto_round_timeouts_total", "Rounds that did not wait for all leaders.",
     ONE(node.core.timeouts_total)},
    {"creto_stalled", "1 while there has been no commit for too long.", ONE(node.core.stalled)},
    {"creto_vertices_accepted_total", "Vertices accepted into the DAG.",
     ONE(node.core.accepted_total)},
    {"creto_vertices_proposed_total", "Own vertices.", ONE(node.core.proposed_total)},
    {"creto_vertices_dropped_total", "Dropped vertices, by reason.",
     EACH(verdict, node.core.verdicts)},
    {"creto_vertices_suspended", "Vertices that wait for an ancestor.", ONE(node.core.suspended)},
    {"creto_vertices_missing", "Missing ancestors.", ONE(node.core.missing)},
    {"creto_vertices_refused_total",
     "Waiting vertices dropped because their share of memory was full; they are fetched later.",
     ONE(node.core.stripped_total)},
    {"creto_equivocations_total", "Second vertices of one author for one round.",
     ONE(node.core.equivocations_total)},
    {"creto_barred_validators", "Equivocators of this epoch whose vertices need a list.",
     ONE(barred_count)},
    {"creto_contradictions_total", "Attestations that differ from this node's digests.",
     ONE(node.core.differences_total)},
    {"creto_probing",
     "1 while the node does not sign yet, because it recovers what its key has signed.",
     ONE(is_probing)},

    {.help = "Synchronisation"},
    {"creto_syncing", "1 while the node fetches old commits.", ONE(node.core.syncing)},
    {"creto_sync_lanes", "Ranges of old commits that are requested at present.",
     ONE(node.core.sync_lanes)},
    {"creto_fetches_total", "Requests for missing vertices.", ONE(node.core.fetches_total)},
    {"creto_syncs_total", "Requests for ranges of old commits.", ONE(node.core.syncs_total)},
    {"creto_ranges_served_total", "Ranges of old commits served to peers.",
     ONE(node.counters.ranges_served)},
    {"creto_sync_handovers_total", "Ranges that were requested again from another peer.",
     ONE(node.core.sync_handovers_total)},
    {"creto_sync_forged_total",
     "Ranges proven wrong; each is a fault of a peer, with the reason forged-range.",
     ONE(node.core.sync_forged_total)},

    {.help = "Epochs and protocol"},
    {"creto_epoch_certified", "This node has the certificates of all epochs up to this one, "
    "except those that no member has.", ONE(node.certify.certified)},
    {"creto_epochs_skipped_total", "Epochs before that one whose certificate no member has.",
     ONE(node.certify.skipped)},
    {"creto_proofs_failing", "1 if the last epoch vote or write of a certificate has failed.",
     ONE(node.counters.proofs_failing)},
    {"creto_lacks_certificates", "1 while old certificates are missing that a member may have.",
     ONE(node.status.lacks_certificates)},
    {"creto_lacks_cosigner_keys", "1 until this node has fetched the cosigner keys of a quorum.",
     ONE(node.status.lacks_cosigner_keys)},
    {"creto_epoch_conflicts_total", "Validators that signed two ends of one epoch.",
     ONE(node.certify.conflicts)},
    {"creto_epoch_refused_total",
     "Refused votes on ends of epochs, certificates, and requests for them.",
     EACH(refusal, node.certify.refused)},
    {"creto_protocol", "Protocol number of the running epoch.", ONE(node.outlook.running)},
    {"creto_protocol_signal_stake", "Stake that is ready for the next protocol.",
     TAGGED(protocol, node.outlook.signals.stake)},
    {"creto_protocol_too_old",
     "1 when more than a third of the stake is ready for a protocol unknown to this program.",
     ONE(node.outlook.too_old)},
    {"creto_proposals_open", "Proposals that are neither executed nor expired.",
     ONE(node.measures.proposals_open)},

    {.help = "Ledger and storage"},
    {"creto_transactions_total", "Ordered transactions by result.",
     EACH(tx_result, node.executor.results)},
    {"creto_operations_total", "Operations in ordered transactions.",
     ONE(node.executor.operations)},
    {"creto_mempool_transactions", "Transactions without a result, except calls.",
     ONE(node.status.mempool_txs)},
    {"creto_mempool_bytes", "Bytes of the transactions without a result.",
     ONE(node.status.mempool_bytes)},
    {"creto_mempool_calls", "Transactions of contracts without a result. They may wait for fuel.",
     ONE(node.calls)},
    {"creto_fuel_used_total", "Fuel that contracts have used.", ONE(node.executor.fuel_used)},
    {"creto_fuel_available",
     "Fuel that this validator may spend, with the pool. At 0 or below, its calls wait.",
     ONE(node.executor.fuel_available)},
    {"creto_final_seconds",
     "Time from a transaction's arrival here until a vertex takes it, and until it has a result.",
     EACH(stage, stages_us), .first_bucket_us = 4096, .hides_zero = true},
    {"creto_execution_seconds", "Time to execute and store the commits that are ready together.",
     ONE(node.executor.commit_us), .first_bucket_us = 256},
    {"creto_first_commit", "Oldest commit that the log contains.", ONE(first_commit)},
    {"creto_history_first_commit", "Oldest commit that queries can reach.",
     ONE(history_first_commit)},
    {"creto_history_last_commit", "Newest commit that is in a piece of the history.",
     ONE(history.newest)},
    {"creto_history_bytes", "Bytes that the history takes on the disk.", ONE(history.bytes)},
    {"creto_history_damaged_pieces", "Pieces of the history that wait for their repair.",
     ONE(history.damaged)},
    {"creto_history_missing_commits",
     "Commits in the newest gap of the history that no peer can fill.",
     ONE(history_missing)},
    {"creto_pruning_stalled", "1 if the log cannot be pruned, or the history cannot be written.",
     ONE(is_pruning_stalled)},
    {"creto_searchable_index",
     "Last commit that history and lists contain; only with storage.index.",
     ONE(index.newest), .exists = has_index},
    {"creto_checkpoint_index", "Last checkpoint of the state.", ONE(node.status.checkpoint_index)},
    {"creto_checkpoint_seconds", "Time to hash the state for the last checkpoint.",
     ONE(node.executor.checkpoint_us), .decimals = 6},
    {"creto_state_bytes", "Bytes that the state takes on the disk.",
     ONE(node.counters.state_bytes)},
    {"creto_state_bytes_max", "Bytes of the state plus the free space of its disk.",
     ONE(node.counters.state_bytes_max)},
    {"creto_disk_free_bytes", "Free space on the disk of storage.path; of several, the fullest.",
     TAGGED(path, node.counters.disk_free_bytes)},
    {"creto_disk_used_ratio", "Used share of the disk of storage.path, 0 to 1.",
     TAGGED(path, disk_used_bps), .decimals = 4},
    {"creto_disk_shortage_ratio", "Used share of the inodes of a disk, or of the disk of the keys, "
    "if that is nearly full; else 0.", TAGGED(path, node.counters.shortage_bps), .decimals = 4},
    {"creto_disk_full_seconds", "Time until the disk is full; at most 100 years.",
     ONE(node.counters.forecast.disk_full_s)},
    {"creto_disk_growth_bytes", "What the node keeps in a day, by the last week.",
     ONE(node.counters.forecast.disk_per_day)},
    {"creto_memory_full_seconds", "The same for the memory.",
     ONE(node.counters.forecast.memory_full_s)},
    {"creto_memory_growth_bytes", "Memory that the state gains in a day, on average.",
     ONE(node.counters.forecast.memory_per_day)},
    {"creto_disk_level", "0 ample, 1 low, 2 short, 3 clients are refused. The next save "
    "counts as used.", TAGGED(path, node.counters.disk_level)},
    {"creto_state_entries", "Entries of the state.",
     ONE(node.counters.state.entries)},
    {"creto_state_pages_loaded_bytes", "Memory of the loaded pages of the state.",
     ONE(node.counters.state.loaded_bytes)},
    {"creto_state_pages_budget_bytes", "The budget for them, by storage.memory_bytes.",
     ONE(node.counters.state.budget_bytes)},
    {"creto_state_pages_read_bytes_total", "Pages that were read from their files.",
     ONE(node.counters.state.read_bytes)},
    {"creto_state_pages_written_bytes_total", "Pages that were written, also by saves.",
     ONE(node.counters.state.written_bytes)},
    {"creto_state_saves_failed_total", "Saves and snapshots of the state that have failed.",
     ONE(node.counters.saves_failed)},
    {"creto_scrubs_total", "Times that the scrubber has read all files.",
     ONE(node.counters.scrubs)},
    {"creto_scrub_damage_total", "Times that the scrubber or a read of the state has found damage.",
     ONE(node.counters.damage_found)},
    {"creto_log_bytes_total", "Bytes appended to the segment log.", ONE(log.bytes)},
    {"creto_log_unreadable_total",
     "Reads of log records that are damaged or unreadable. The node cannot serve these.",
     ONE(log.unreadable)},
    {"creto_log_repaired_total", "Damaged records of the log that the node has replaced.",
     ONE(node.counters.records_repaired)},
    {"creto_log_lost_records", "Damaged records of the log of which no peer has a copy.",
     ONE(node.counters.records_lost)},
    {"creto_log_sync_seconds",
     "Time to make a group of log records durable: quantiles 0.5 and 0.99 since the start.",
     ONE(disk.sync_us)},
    {"creto_sync_seconds", "Time to make a group of log records durable, in buckets.",
     ONE(disk.sync_us), .first_bucket_us = 256},
    {"creto_vertex_memory_bytes", "Memory that vertices use.", ONE(node.body_bytes)},
    {"creto_vertex_memory_bytes_max", "Memory that vertices may use.", ONE(node.body_bytes_max)},
    {"creto_vertices_read_total", "Vertices read back from the log.", ONE(node.bodies_read)},

    {.help = "Validators and peers"},
    {"creto_peer_up", "1 while connected.", EACH_OF(peer, node.connections, up)},
    {"creto_peer_state", "0 unknown, 1 alive, 2 suspected, 3 down.",
     EACH_OF(peer, node.status.peers, state)},
    {"creto_peer_suspicions_total", "Times that the failure detector has suspected it.",
     EACH_OF(peer, node.peers, suspicions), .hides_zero = true},
    {"creto_peer_breakers_open", "Classes of requests whose circuit breaker is open.",
     EACH_OF(peer, node.peers, breakers_open), .hides_zero = true},
    {"creto_requests_total", "Timed requests to peers: one at a time for each peer and class.",
     MATRIX(request, request_end, node.requests), .hides_zero = true},
    {"creto_request_timeout_seconds", "Timeout of a request: the median of the peers.",
     EACH(request, node.timeouts_us), .decimals = 6},
    {"creto_peer_rtt_seconds", "Smoothed round-trip time.",
     EACH_OF(peer, node.connections, rtt_us), .decimals = 6},
    {"creto_peer_faults_total",
     "Invalid or untimely messages of the peer; only reasons that have occurred.",
     GRID(seat, blame, node.peers, score.counts), .hides_zero = true},
    {"creto_validator_last_round", "Highest accepted round of the validator.",
     EACH(seat, node.core.last_round)},
    {"creto_validator_suspended", "1 while it may not lead, because it is absent (or late) or bad.",
     GRID(seat, suspension, seats, suspended)},
    {"creto_validator_clock_ahead_seconds",
     "How far its clock is ahead of the median clock; negative when it is behind.",
     EACH(seat, node.ahead_ms), .decimals = 3},
    {"creto_validator_offence", "1 when an offence of it is recorded on the chain.",
     EACH_OF(seat, seats, has_offence)},
    {"creto_validator_contradicts", "1 when its newest attestation differs from this node's value.",
     GRID(seat, attested, seats, contradicts)},
    {"creto_net_bytes_total", "Bytes of frames from and to peers, by stream.",
     GRID(class, in_out, classes, bytes), .hides_zero = true},
    {"creto_net_dropped_total",
     "Frames that were not sent: the queue of the peer was full, or its connection down.",
     GRID(class, drop, classes, dropped), .hides_zero = true},
    {"creto_handshakes_bad_total",
     "Refused connections: wrong key, wrong genesis, not a validator.",
     ONE(node.net.handshakes_bad)},
    {"creto_datagrams_bad_total", "Datagrams that belong to no connection or do not decrypt.",
     ONE(node.net.datagrams_bad)},

    {.help = "Signatures and workers"},
    {"creto_signature_verifications_total", "Verified signatures of clients.",
     GRID(impl, validity, verifications, results)},
    {"creto_signatures_repeated_total",
     "Valid signatures of clients that arrived again and were not verified again.",
     ONE(keys.repeated)},
    {"creto_verifier_alarm",
     "1 when the kernels for this processor failed their self-test, and slow ones are in use.",
     TAGGED(impl, verifier.fell_back)},
    {"creto_cross_checks_total", "Signatures that OpenSSL verified too (node.cross_check).",
     ONE(verifier.cross_checks)},
    {"creto_cross_check_mismatches_total", "Cross-checks in which OpenSSL had a different verdict.",
     ONE(verifier.mismatches)},
    {"creto_sign_failures_total",
     "Own signatures that were wrong and were not sent: memory or processor may be faulty.",
     ONE(sign_failures)},
    {"creto_client_key_lookups_total", "Look-ups of prepared keys of clients.",
     EACH(lookup, lookups)},
    {"creto_client_keys", "Prepared keys of clients in the cache.", ONE(keys.size)},
    {"creto_client_key_evictions_total", "Prepared keys that were evicted.", ONE(keys.evictions)},
    {"creto_client_keys_passed_total",
     "Keys prepared for one use: not registered yet, or their set in the cache was all in use.",
     ONE(keys.passed)},
    {"creto_verify_batches_total", "Batches to verify, by their content and their intended size.",
     GRID(batch, tier, batches, batches)},
    {"creto_verify_items_total", "Items in the batches to verify.",
     GRID(batch, tier, batches, items)},
    {"creto_verify_item_seconds", "Recent cost of verifying one item.",
     EACH_OF(batch, batches, item_ns), .decimals = 9},
    {"creto_verify_waiting", "Signatures of clients that wait for verification.",
     ONE(verify.clients_waiting)},
    {"creto_worker_tasks_total", "Tasks of the workers.", ONE(verify.workers.tasks)},
    {"creto_worker_steals_total", "Tasks stolen from another worker.", ONE(verify.workers.steals)},
    {"creto_execution_shareable_seconds_total",
     "CPU time of the executor that more workers could have shared.",
     ONE(verify.workers.kept_us), .decimals = 6},
    {"creto_worker_parks_total", "Times that a worker became idle.", ONE(verify.workers.parks)},

    {.help = "Process"},
    {"creto_ready", "1 when /readyz answers 200.", ONE(node.status.ready)},
    {"creto_following", "1 when this node has no votes, but is caught up.",
     ONE(node.status.following)},
    {"creto_degraded_level", "0 normal, 1 strained, 2 impaired, 3 read-only, 4 halted.",
     ONE(node.status.degraded.level)},
    {"creto_degraded_cause", "1 while this cause of a degraded level holds; others are left out.",
     EACH_OF(cause, node.status.degraded.causes, active), .hides_zero = true},
    {"creto_admission_window_bytes",
     "Bytes of transactions that may wait while finality is slow; 0 at other times.",
     ONE(node.inflow.window_bytes)},
    {"creto_admission_refused_total", "Transactions that did not fit into that window.",
     ONE(node.inflow.refused_total)},
    {"creto_api_connections", "Open connections of clients.", EACH(listener, api.connections)},
    {"creto_api_handshakes_total", "Handshakes of clients; those that fail count as refused.",
     MATRIX(encrypted, handshake, api.handshakes)},
    {"creto_api_certificate_expiry_seconds", "Time until api.certificate expires; 0: none.",
     ONE(api.access.expiry_s)},
    {"creto_api_reload_failed", "1 if a file was wrong at the last reload: the old ones apply.",
     ONE(api.access.has_failed)},
    {"creto_api_requests_total", "Answered HTTP requests.", EACH(code, api.requests)},
    {"creto_api_request_seconds", "Time until a request has its answer, waiting included.",
     EACH_OF(route, api.routes, us), .first_bucket_us = 1024, .hides_zero = true},
    {"creto_api_streams", "Clients that follow events.", ONE(api.streams)},
    {"creto_tlog_size", "Leaves of the transparency log.", ONE(tlog_size)},
    {"creto_tlog_signed_size", "Those that a quorum has cosigned, so that they have receipts.",
     ONE(tlog_signed_size)},
    {"creto_api_refused_total", "Answers that are problems, by the last part of their type.",
     EACH_OF(problem, api.refusals, count)},
    {"creto_quota_refused_total",
     "Transactions of clients that this node has refused as over-quota.",
     ONE(quota_refused)},
    {"creto_log_lines_dropped_total",
     "Log lines that were dropped because their reader was too slow.",
     ONE(lines_dropped)},
    {"creto_loop_wakeups_total", "Iterations of the main loop.", ONE(node.counters.wakeups)},
    {"creto_build_info", "Always 1; the label names the running program.",
     TAGGED(version, is_running)},

    {.help = "Reputation"},
    {"creto_reputation_ratio", "Reputation R, 0 to 1.",
     EACH_OF(validator, METER.seats, reputation)},
    {"creto_reputation_performance_ratio", "Decayed performance p.",
     EACH_OF(validator, METER.seats, performance)},
    {"creto_reputation_penalty_ratio", "Decayed penalty q.",
     EACH_OF(validator, METER.seats, penalty)},
    {"creto_reputation_window_score_ratio", "Score of the last scored window.",
     EACH_OF(validator, METER.seats, score)},
    {"creto_reputation_timely_support_ratio", "Quorum-capped support in the last window.",
     EACH_OF(validator, METER.seats, timely)},
    {"creto_reputation_vote_ratio", "Committed leaders voted for in the last window.",
     EACH_OF(validator, METER.seats, voted)},
    {"creto_reputation_uptime_ratio", "Rounds of this epoch with a committed vertex.",
     EACH_OF(validator, METER.seats, uptime)},
    {"creto_reputation_leader_bad", "1 while it may not lead because it is bad.",
     EACH_OF(validator, METER.seats, bad)},
    {"creto_reputation_leader_slots_total", "Leader slots, committed or skipped.",
     GRID(validator, outcome, METER.seats, slots)},
    {"creto_reputation_penalties_total", "Penalties by kind of violation.",
     GRID(validator, violation, METER.seats, penalties)},
    {"creto_reputation_windows_total", "Windows scored.", ONE(METER.windows)},
    {"creto_reputation_schedule_changes_total", "Windows that changed the bad set.",
     ONE(METER.schedule_changes)},
    {"creto_reputation_bad_stake_ratio", "Stake share of the bad set.", ONE(METER.bad_stake)},
    {"creto_reputation_median_ratio", "Stake-weighted median window score.", ONE(METER.median)},
    {"creto_reputation_update_seconds", "Time of a step of the core that scores a window.",
     ONE(METER.scoring_us), .first_bucket_us = 16},

    {.help = "Stake"},
    {"creto_stake_bonded_tokens", "Bonded stake; the votes while the economy is off.",
     EACH_OF(validator, METER.seats, bonded)},
    {"creto_stake_unbonding_tokens", "Stake that may be withdrawn later.",
     EACH_OF(validator, METER.seats, unbonding)},
    {"creto_stake_power_ratio", "Share of the votes of this epoch.",
     EACH_OF(validator, METER.seats, power)},
    {"creto_stake_total_tokens", "All money but the pool, by where it is.",
     EACH(money_state, METER.money)},
    {"creto_stake_quorum_tokens", "Quorum Q.", ONE(METER.quorum)},
    {"creto_stake_validators", "Validators by state.", EACH(seat_state, METER.validators)},
    {"creto_standby", "1 for a validator that waits for votes.",
     EACH_OF(validator, METER.seats, standby)},
    {"creto_standby_ready", "Standbys that are ready to replace a silent member in this epoch.",
     ONE(METER.standbys_ready)},
    {"creto_stake_epoch", "Running epoch.", ONE(METER.epoch)},
    {"creto_stake_operations_total", "Executed operations on stake.",
     MATRIX(operation, result, METER.operations)},
    {"creto_stake_queue_tokens", "Stake that waits to get or to lose its votes.",
     EACH(direction, METER.queue)},
    {"creto_stake_slashed_tokens_total", "Tokens slashed.",
     GRID(validator, violation, METER.seats, slashed)},
    {"creto_stake_slashes_total", "Offences recorded, whatever they cost.",
     EACH(conflict, METER.slashes)},
    {"creto_stake_evidence_total", "Executed EVIDENCE operations.",
     MATRIX(conflict, fate, METER.evidence)},
    {"creto_stake_invariant_failures_total",
     "Epochs that ended with an invariant broken. Must stay 0.",
     EACH(invariant, METER.failures)},

    {.help = "Rewards"},
    {"creto_rewards_distributed_tokens_total", "Reward credited, commission included.",
     EACH_OF(validator, METER.seats, distributed)},
    {"creto_rewards_component_tokens_total", "Rewards by component.",
     EACH(component, METER.components)},
    {"creto_rewards_pending_tokens", "Unclaimed rewards, commission included.",
     EACH_OF(validator, METER.seats, pending)},
    {"creto_rewards_claimed_tokens_total", "Rewards claimed.",
     EACH_OF(validator, METER.seats, claimed)},
    {"creto_rewards_claims_total", "Executed CLAIM operations.", EACH(result, METER.claims)},
    {"creto_rewards_share_ratio", "Share of the pool of the last epoch.",
     EACH_OF(validator, METER.seats, share)},
    {"creto_rewards_pool_tokens", "Pool of the running epoch.", ONE(METER.pool)},
    {"creto_rewards_fees_tokens_total", "Fees collected, the burned part included.",
     ONE(METER.fees)},
    {"creto_rewards_emission_tokens_total", "Tokens emitted.", ONE(METER.emission)},
    {"creto_rewards_burned_tokens_total", "Tokens burned.", EACH(reason, METER.burned)},
    {"creto_rewards_eligible_validators", "Validators that were eligible in the last epoch.",
     ONE(METER.eligible)},
    {"creto_rewards_bonus_validators", "Validators that earned the uptime bonus in the last epoch.",
     ONE(METER.bonus)},
    {"creto_rewards_commission_tokens_total", "Commission credited.",
     EACH_OF(validator, METER.seats, commission)},
    {"creto_rewards_distribution_seconds",
     "Time of a commit that ends an epoch and distributes its rewards.",
     ONE(METER.distribution_us), .first_bucket_us = 16},
};
/* clang-format on */

const uint32_t cr_metrics_count = CR_COUNT_OF(cr_metrics);
