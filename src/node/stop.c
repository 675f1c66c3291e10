/* SPDX-License-Identifier: Apache-2.0 */
/* stop.c: why the node ends, or does not start. */
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "node/node_internal.h"
#include "node/start_check.h"

void cr_node_read_signals(struct cr_node *node)
{
    struct signalfd_siginfo info;
    if (read(node->signal_fd, &info, sizeof info) != (ssize_t)sizeof info) return;
    if (info.ssi_signo == SIGHUP) {
        if (node->access) cr_access_reload(node->access);
        return;
    }
    cr_report(CR_LOG_LEVEL_INFO, "node", "stopping", "signal=%u", info.ssi_signo);
    node->signalled = true;
    node->stopping = true;
}

int cr_node_refuse(int code, const char *what, const char *text)
{
    char quoted[900];
    cr_report(CR_LOG_LEVEL_ERROR, "node", "failed", "what=%s text=%s", what,
              cr_report_quote(text, quoted, sizeof quoted));
    return code;
}

/* After code 5 the service file starts the node again. */
int cr_node_refuse_address(const char *what, enum cr_err err, const char *text)
{
    const bool passes = err == CR_ERR_BUSY || err == CR_ERR_UNAVAILABLE;
    if (err == CR_ERR_FULL) return cr_node_refuse(CR_EXIT_FAILED, what, text);
    return cr_node_refuse(passes ? CR_EXIT_UNKNOWN : CR_EXIT_USAGE, what, text);
}

int cr_node_refuse_store(const struct cr_store_failure *failure)
{
    const char *what = failure->err == CR_ERR_PROTOCOL    ? "protocol"
                       : failure->err == CR_ERR_UNTRUSTED ? "trusted-epoch"
                                                          : "storage";
    return cr_node_refuse((int)cr_start_exit_of(failure->err), what, failure->text);
}

static void describe_untrusted(const struct cr_node *node, const struct cr_host_failure *failure,
                               struct cr_store_failure *out)
{
    const struct cr_trusted_epoch *trusted = &node->config->trusted_epoch;
    char ours[2 * CR_HASH_BYTES + 1], theirs[2 * CR_HASH_BYTES + 1];
    cr_hex_encode(failure->origin.bytes, CR_HASH_BYTES, ours);
    cr_hex_encode(trusted->origin.bytes, CR_HASH_BYTES, theirs);
    (void)snprintf(out->text, sizeof out->text,
                   "epoch %" PRIu64 " began here from %s, and node.trusted_epoch says %s: correct "
                   "it, or run 'creto repair --set-aside data' and join the right validators",
                   trusted->number, ours, theirs);
}

int cr_node_refuse_host(struct cr_node *node, const struct cr_host_failure *failure)
{
    struct cr_store_failure out = {.err = failure->err};
    char what[300];
    switch (failure->problem) {
    case CR_HOST_MEMORY:
        return cr_node_refuse(CR_EXIT_FAILED, "memory",
                              "out of memory, or of random numbers, for the next epoch");
    case CR_HOST_OUTSIDE: return cr_node_refuse_store(&node->failure);
    case CR_HOST_LOG_DAMAGED:
        (void)snprintf(what, sizeof what, "the log is damaged at its record %" PRIu64 ": %s (%s)",
                       failure->sequence, failure->what, cr_err_text(failure->err));
        if (failure->err == CR_ERR_IO) {
            (void)snprintf(
                what, sizeof what,
                "record %" PRIu64
                " of the log cannot be read: check the mount, the permissions of its files and "
                "'ulimit -n'. Continue only if the disk is bad",
                failure->sequence);
        }
        (void)cr_log_refuse(node->log, what, &out);
        break;
    case CR_HOST_STATE_AHEAD: /* open_state.c has undone all others */
        (void)cr_log_refuse(node->log, "the last commit of the state is damaged in the log", &out);
        break;
    case CR_HOST_STATE_DAMAGED: /* these entries are there whenever an epoch begins */
        if (failure->err == CR_ERR_FULL)
            return cr_node_refuse(CR_EXIT_FAILED, "memory", "out of memory to read the state");
        cr_state_db_condemn(node->db);
        (void)snprintf(out.text, sizeof out.text,
                       "the state is damaged; start again: the node then rebuilds it from the log");
        break;
    case CR_HOST_TRUSTED_UNKNOWN:
        if (cr_log_floor(node->log).commit > 0) {
            return cr_node_refuse(
                CR_EXIT_USAGE, "trusted-epoch",
                "the log does not reach back to node.trusted_epoch: name a newer epoch");
        }
        (void)snprintf(what, sizeof what,
                       "the log does not tell how epoch %" PRIu64 " of node.trusted_epoch began",
                       node->config->trusted_epoch.number);
        (void)cr_log_refuse(node->log, what, &out);
        break;
    case CR_HOST_UNTRUSTED: describe_untrusted(node, failure, &out); break;
    }
    return cr_node_refuse_store(&out);
}
