/* SPDX-License-Identifier: Apache-2.0 */
/* creto localnet up|down|status|kill|pause|resume|restart */
#include "cli/localnet/localnet.h"
#include "cli/assignments.h"
#include "cli/context/chosen.h"

#include <errno.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "api/tokens.h"
#include "cli/localnet/process.h"
#include "client/ask.h"
#include "client/deliver.h"
#include "config/genesis/genesis_file.h"
#include "os/clock.h"
#include "os/protocol.h"

enum { STOP_GRACE_MS = 3000, KILL_GRACE_MS = 5000, POLL_MS = 10, READY_PRESET_S = 30 };

static void sleep_ms(uint32_t ms)
{
    const struct timespec pause = cr_timespec_of_us(UINT64_C(1000) * ms);
    (void)nanosleep(&pause, NULL); /* after an early wake-up it only polls sooner */
}

static struct cr_process process_of(const struct cr_localnet *net, uint32_t node)
{
    char folder[CR_PATH_BYTES_MAX];
    cr_localnet_folder(net, node, folder);
    return cr_process_find(folder);
}

/* Whether the node answers with 200. `json` may be NULL; else the caller frees what it gets. */
static bool request_path(const struct cr_localnet *net, uint32_t node, const char *path,
                         json_t **json)
{
    const struct cr_question question = {.request = {.method = "GET", .path = path},
                                         .timeout_ms = 500};
    char url[64], folder[CR_PATH_BYTES_MAX], why[CR_WHY_BYTES];
    struct cr_client_options options;
    struct cr_client *client;
    (void)snprintf(url, sizeof url, "http://127.0.0.1:%u", net->api_port + node);
    cr_client_defaults(&options);
    options.nodes = url;
    options.keeps_warm = false;
    if (cr_client_open(&options, &client, why) != CR_OK) return false;
    cr_localnet_folder(net, node, folder);
    (void)cr_token_of_home(folder, client->pool.nodes[0]->token);
    struct cr_call *call = cr_ask(client, &question);
    const int status = call != NULL && cr_call_wait(call) == CR_OK ? cr_call_status(call) : 0;
    if (status != 0 && json != NULL) *json = cr_call_parse(&call->reply);
    cr_call_free(call);
    cr_client_close(client);
    return status == 200;
}

/* A node without votes is never ready for clients. It is ready here when it has sent READY, or
 * when the epoch has no use for that. */
static bool is_standing_by(const struct cr_localnet *net, uint32_t node)
{
    char name[32];
    json_t *answer = NULL;
    bool stands_by = false;
    (void)snprintf(name, sizeof name, "node%u", node);
    (void)request_path(net, node, "/v1/validators", &answer); /* an error has no list */
    const json_t *list = json_object_get(answer, "validators");
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
        if (strcmp(cr_client_text(item, "name"), name) != 0 || cr_client_number(item, "stake") > 0)
            continue;
        stands_by = json_is_true(json_object_get(item, "ready")) ||
                    cr_client_number(answer, "replace_ms") == 0;
    }
    json_decref(answer);
    return stands_by;
}

static bool is_ready(const struct cr_localnet *net, uint32_t node)
{
    return request_path(net, node, "/readyz", NULL) ||
           (net->standbys > 0 && is_standing_by(net, node));
}

/* ---- up, restart ---- */

static bool port_is_free(int type, uint32_t port)
{
    const int fd = socket(AF_INET, type | SOCK_CLOEXEC, 0);
    if (fd < 0) return true; /* the node will report the failure */
    const int yes = 1;
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons((uint16_t)port),
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    /* Accepts a port in TIME_WAIT, like the node itself. */
    if (type == SOCK_STREAM) (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    const bool is_free =
        bind(fd, (struct sockaddr *)&address, sizeof address) == 0 || errno != EADDRINUSE;
    (void)close(fd); /* this was only a test */
    return is_free;
}

static int check_ports(const struct cr_localnet *net, uint32_t node)
{
    const bool tls_is_taken = net->tls_port > 0 && !port_is_free(SOCK_STREAM, net->tls_port + node);
    const uint32_t api = (tls_is_taken ? net->tls_port : net->api_port) + node,
                   p2p = net->p2p_port + node;
    const bool api_is_free = port_is_free(SOCK_STREAM, api);
    if (api_is_free && port_is_free(SOCK_DGRAM, p2p)) return CR_EXIT_OK;
    return cr_cli_fail(
        CR_EXIT_CONFLICT,
        "%s port 127.0.0.1:%u of node%u is in use by another program; stop that program, or create "
        "a network elsewhere with --home DIR --api-port P --p2p-port P",
        api_is_free ? "UDP" : "TCP", api_is_free ? p2p : api, node);
}

static int start_node(const struct cr_localnet *net, uint32_t node)
{
    char folder[CR_PATH_BYTES_MAX];
    cr_localnet_folder(net, node, folder);
    if (cr_process_start(folder) == CR_OK) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_FAILED, "cannot start node%u in %s: %s", node, folder,
                       strerror(errno));
}

/* Prints the last lines of a node's log, which explain why it ended. */
static void show_log(const char *folder)
{
    char path[CR_PATH_BYTES_MAX], text[2048];
    if (!cr_path_join(path, folder, "node.log")) return;
    FILE *stream = fopen(path, "re");
    if (stream == NULL) return;
    if (fseek(stream, -(long)(sizeof text - 1), SEEK_END) != 0) rewind(stream);
    const size_t count = fread(text, 1, sizeof text - 1, stream);
    (void)fclose(stream); /* only read */
    text[count] = 0;
    const char *at = text + count;
    for (uint32_t lines = 0; at > text; at--) {
        if (at[-1] == '\n' && at < text + count && ++lines == 5) break;
    }
    fprintf(stderr, "--- %s ---\n%s", path, at);
}

/* Another command may be restarting the node: it holds the lock while no process is running. */
static bool has_ended(const struct cr_localnet *net, uint32_t node)
{
    if (process_of(net, node).state != CR_PROCESS_NONE) return false;
    const int lock = cr_cli_lock(net->home);
    const bool ended = process_of(net, node).state == CR_PROCESS_NONE;
    (void)close(lock); /* -1 if there is no lock */
    return ended;
}

/* Waits until the nodes [from, until) are ready. */
static int await_ready(const struct cr_localnet *net, uint32_t from, uint32_t until,
                       uint64_t timeout_s)
{
    const uint64_t deadline_us = cr_now_us() + timeout_s * 1000000;
    for (uint32_t node = from; node < until;) {
        cr_progress("waiting until node%u is ready", node);
        if (is_ready(net, node)) {
            node++;
            continue;
        }
        for (uint32_t other = from; other < until; other++) {
            if (!has_ended(net, other)) continue;
            char folder[CR_PATH_BYTES_MAX];
            cr_localnet_folder(net, other, folder);
            show_log(folder);
            return cr_cli_fail(CR_EXIT_FAILED,
                               "node%u ended while it was starting; its log: %s/node.log", other,
                               folder);
        }
        if (cr_now_us() > deadline_us) {
            char command[CR_LOCALNET_COMMAND_BYTES];
            return cr_cli_fail(CR_EXIT_UNKNOWN,
                               "node%u is not ready after %u s; see %s/node%u/node.log, and: %s",
                               node, (unsigned)timeout_s, net->home, node,
                               cr_localnet_command(net, "status", command));
        }
        sleep_ms(POLL_MS);
    }
    return CR_EXIT_OK;
}

static json_t *node_json(const struct cr_localnet *net, uint32_t node)
{
    static const char *const states[] = {NULL, "stopped", "running", "paused"};
    char name[32], api[CR_URL_BYTES_MAX], folder[CR_PATH_BYTES_MAX];
    const struct cr_process process = process_of(net, node);
    const bool ready = process.state == CR_PROCESS_RUNNING && is_ready(net, node);
    (void)snprintf(name, sizeof name, "node%u", node);
    cr_localnet_url(net, node, api);
    cr_localnet_folder(net, node, folder);
    return json_pack("{s:s,s:s,s:s,s:b,s:i,s:s}", "name", name, "api", api, "state",
                     states[process.state], "ready", ready, "pid", (int)process.pid, "folder",
                     folder);
}

/* Prints a table of all nodes. True: all are ready. */
static bool print_nodes(const struct cr_localnet *net, bool json)
{
    bool all_ready = true;
    json_t *nodes = json_array();
    if (!json) printf("%-8s %-24s %-9s %-6s %s\n", "name", "api", "process", "ready", "pid");
    for (uint32_t i = 0; i < net->nodes; i++) {
        json_t *node = node_json(net, i);
        const bool ready = json_is_true(json_object_get(node, "ready"));
        all_ready &= ready;
        if (!json) {
            printf("%-8s %-24s %-9s %-6s %d\n", json_string_value(json_object_get(node, "name")),
                   json_string_value(json_object_get(node, "api")),
                   json_string_value(json_object_get(node, "state")), ready ? "yes" : "no",
                   (int)json_integer_value(json_object_get(node, "pid")));
        }
        json_array_append_new(nodes, node);
    }
    char key[CR_PATH_BYTES_MAX];
    if (json && cr_path_join(key, net->home, "client.key")) {
        cr_cli_print_json(json_pack("{s:s,s:b,s:s,s:O}", "home", net->home, "ready", all_ready,
                                    "client_key", key, "nodes", nodes));
    }
    json_decref(nodes);
    return all_ready;
}

static void print_next(const struct cr_localnet *net)
{
    char home[CR_SHELL_WORD_BYTES + 8] = "", word[CR_SHELL_WORD_BYTES];
    char command[CR_LOCALNET_COMMAND_BYTES], kill[32];
    const char *creto = cr_shell_program();
    /* A context or these variables would send a command without --home to other nodes. */
    if (!net->standard_home || cr_cli_context_word() != NULL || getenv("CRETO_API") != NULL ||
        getenv("CRETO_NODE_HOME") != NULL)
        (void)snprintf(home, sizeof home, " --home %s", cr_shell_word(net->home, word));
    (void)snprintf(kill, sizeof kill, "kill node%u", net->nodes - net->standbys - 1);
    char url[CR_URL_BYTES_MAX];
    cr_localnet_url(net, 0, url);
    printf("\nlive page: %s/\n", url);
    printf("\nnext:\n"
           "  %s put invoice/42 paid%s\n"
           "  %s get invoice/42%s\n"
           "  %s status --watch%s\n",
           creto, home, creto, home, creto, home);
    printf("  %s\n", cr_localnet_command(net, kill, command));
    printf("  %s\n", cr_localnet_command(net, "down", command));
    if (net->tls_port > 0) {
        printf("\nwith curl, which reads the token from a file:\n  cd %s\n"
               "  curl --cacert " CR_LOCALNET_CERTIFICATE
               " -H @node0/client.header https://127.0.0.1:%u/v1/status\n",
               cr_shell_word(net->home, word), net->tls_port);
    }
    printf("\nits keys and data are in %s\n", net->home);
}

struct up_flags {
    const char *home, *protocol;
    uint64_t nodes, standbys, api_port, p2p_port, epoch_rounds, timeout_s; /* 0: not given */
    struct cr_words settings;
    bool json, tls;
};

static int use_network(const struct up_flags *flags, struct cr_localnet *net)
{
    char command[CR_LOCALNET_COMMAND_BYTES], path[CR_PATH_BYTES_MAX];
    const int code = cr_localnet_read(net);
    if (code != CR_EXIT_OK) return code;
    const bool same = (flags->nodes == 0 || flags->nodes == net->nodes - net->standbys) &&
                      (flags->api_port == 0 || flags->api_port == net->api_port) &&
                      (flags->p2p_port == 0 || flags->p2p_port == net->p2p_port);
    if (flags->standbys != 0 && flags->standbys != net->standbys) {
        return cr_cli_fail(
            CR_EXIT_CONFLICT,
            "%s holds a network with --standbys %u; choose another --home, or stop that network "
            "and remove its folder: %s",
            net->home, net->standbys, cr_localnet_command(net, "down", command));
    }
    if (flags->tls && net->tls_port == 0) {
        return cr_cli_fail(
            CR_EXIT_CONFLICT,
            "%s holds a network without TLS; choose another --home, or stop that network and "
            "remove its folder: %s",
            net->home, cr_localnet_command(net, "down", command));
    }
    if (!same) {
        return cr_cli_fail(
            CR_EXIT_CONFLICT,
            "%s holds a network of %u with API ports from %u and P2P ports from %u; choose another "
            "--home, or stop that network and remove its folder: %s",
            net->home, net->nodes - net->standbys, net->api_port, net->p2p_port,
            cr_localnet_command(net, "down", command));
    }
    if (cr_path_join(path, net->home, "genesis.json") && access(path, F_OK) == 0)
        return cr_localnet_check_rules(net, path);
    if (!cr_path_join(path, net->home, "node0/data") || access(path, F_OK) != 0)
        return cr_localnet_make(net); /* an earlier command was interrupted */
    return cr_cli_fail(
        CR_EXIT_CONFLICT,
        "%s/genesis.json is gone, and the data of this network is of no use without it; put it "
        "back, or stop the network and remove its folder: %s",
        net->home, cr_localnet_command(net, "down", command));
}

static int plan_network(const struct up_flags *flags, struct cr_localnet *net)
{
    char command[CR_LOCALNET_COMMAND_BYTES], path[CR_PATH_BYTES_MAX];
    net->nodes = flags->nodes > 0 ? (uint32_t)flags->nodes : 4;
    net->standbys = (uint32_t)flags->standbys;
    if (net->standbys > 0 &&
        (net->nodes < 4 || !cr_protocol_has(net->protocol, CR_FEATURE_REPLACEMENT)))
        return cr_cli_fail(CR_EXIT_USAGE, "--standbys needs protocol 2 and four members or more");
    net->nodes += net->standbys;
    if (net->nodes > CR_VALIDATORS_MAX)
        return cr_cli_fail(CR_EXIT_USAGE, "--standbys: more than %d seats", CR_VALIDATORS_MAX);
    net->api_port = flags->api_port > 0 ? (uint32_t)flags->api_port : 7080;
    net->p2p_port = flags->p2p_port > 0 ? (uint32_t)flags->p2p_port : 7000;
    net->tls_port = flags->tls ? net->api_port + (7443 - 7080) : 0;
    if (cr_max32(net->api_port, net->tls_port) + net->nodes > 65536 ||
        net->p2p_port + net->nodes > 65536) {
        return cr_cli_fail(CR_EXIT_USAGE, "there are not %u ports from there on", net->nodes);
    }
    static const char *const others[] = {"genesis.json",    "node0",   "keys",
                                         "creto.conf",      "tls.key", CR_LOCALNET_CERTIFICATE,
                                         CR_LOCALNET_TOKENS};
    for (uint32_t i = 0; i < CR_COUNT_OF(others); i++) {
        if (!cr_path_join(path, net->home, others[i]) || access(path, F_OK) != 0) continue;
        return cr_cli_fail(
            CR_EXIT_CONFLICT,
            "%s exists already, and does not contain a local network; choose another --home", path);
    }
    if (cr_process_signal_below(net->home, 0) > 0) {
        return cr_cli_fail(
            CR_EXIT_CONFLICT,
            "the network's folder was removed, but its validators still run; to stop them, run: %s",
            cr_localnet_command(net, "down", command));
    }
    for (uint32_t i = 0; i < net->nodes; i++) {
        const int code = check_ports(net, i);
        if (code != CR_EXIT_OK) return code;
    }
    return cr_localnet_make(net);
}

static int start_absent(const struct cr_localnet *net)
{
    bool absent[CR_VALIDATORS_MAX] = {0};
    for (uint32_t i = 0; i < net->nodes; i++) {
        const enum cr_process_state state = process_of(net, i).state;
        if (state == CR_PROCESS_STOPPED) {
            char command[CR_LOCALNET_COMMAND_BYTES], resume[32];
            (void)snprintf(resume, sizeof resume, "resume node%u", i);
            return cr_cli_fail(CR_EXIT_CONFLICT, "node%u is paused; first: %s", i,
                               cr_localnet_command(net, resume, command));
        }
        absent[i] = state == CR_PROCESS_NONE;
        const int code = absent[i] ? check_ports(net, i) : CR_EXIT_OK;
        if (code != CR_EXIT_OK) return code;
    }
    for (uint32_t i = 0; i < net->nodes; i++) {
        const int code = absent[i] ? start_node(net, i) : CR_EXIT_OK;
        if (code != CR_EXIT_OK) return code;
    }
    return CR_EXIT_OK;
}

/* Makes the network if it does not exist, and starts the nodes that are not running. Other commands
 * for the same folder wait meanwhile. */
static int start_network(const struct up_flags *flags, struct cr_localnet *net)
{
    char path[CR_PATH_BYTES_MAX];
    if (!cr_path_join(path, net->home, "localnet.json"))
        return cr_cli_fail(CR_EXIT_USAGE, "--home: the path is too long");
    const enum cr_err err = cr_cli_make_folder(net->home);
    if (err != CR_OK)
        return cr_cli_fail(cr_cli_exit_of(err), "cannot make %s: %s", net->home,
                           cr_cli_reason(err));
    const int lock = cr_cli_lock(net->home);
    int code = access(path, F_OK) == 0 ? use_network(flags, net) : plan_network(flags, net);
    if (code == CR_EXIT_OK) code = start_absent(net);
    (void)close(lock); /* -1 if there is no lock */
    return code;
}

static int bring_up(const struct up_flags *flags, struct cr_localnet *net)
{
    const uint64_t begin_us = cr_now_us();
    int code = start_network(flags, net);
    if (code == CR_EXIT_OK) code = await_ready(net, 0, net->nodes, flags->timeout_s);
    if (code != CR_EXIT_OK) return code;
    const uint64_t took_ms = (cr_now_us() - begin_us) / 1000;
    const int lock = cr_cli_lock(net->home);
    cr_localnet_write_network(net);
    (void)close(lock);
    if (!flags->json) {
        printf("%u validator%s ready in %u.%u s\n\n", net->nodes, net->nodes == 1 ? "" : "s",
               (unsigned)(took_ms / 1000), (unsigned)(took_ms % 1000 / 100));
    }
    (void)print_nodes(net, flags->json); /* all were ready just before */
    if (!flags->json) print_next(net);
    return CR_EXIT_OK;
}

static int run_localnet_up(const struct cr_command *command, int words, char **word)
{
    struct up_flags flags = {.timeout_s = READY_PRESET_S};
    const struct cr_option list[] = {
        CR_OPT_NUMBER("nodes", "N", &flags.nodes, 1, CR_VALIDATORS_MAX,
                      "how many validators; default 4", .letter = 'n'),
        CR_OPT_NUMBER("standbys", "N", &flags.standbys, 0, CR_VALIDATORS_MAX,
                      "extra nodes, each ready to replace a validator that fails; default 0"),
        CR_OPT_TEXT("home", "DIR", &flags.home,
                    "the network's folder; default: under ~/.local/share/creto"),
        CR_OPT_NUMBER("api-port", "P", &flags.api_port, 1, 65535,
                      "HTTP port of node 0; default 7080"),
        CR_OPT_NUMBER("p2p-port", "P", &flags.p2p_port, 1, 65535,
                      "UDP port of node 0; default 7000"),
        CR_OPT_NUMBER("epoch-rounds", "N", &flags.epoch_rounds, 1, 1u << 30,
                      "rounds per epoch, for a new network; default 20000"),
        CR_OPT_TEXT("protocol", "1|2|3|4", &flags.protocol,
                    "protocol version, for a new network; default 4"),
        CR_OPT_SWITCH("tls", &flags.tls,
                      "enable TLS and API tokens in a new network; TLS port = HTTP port + 363"),
        cr_assignments_option(&flags.settings),
        CR_OPT_SECONDS("timeout", &flags.timeout_s, 1, 3600,
                       "how long to wait until all nodes are ready; default 30s"),
        CR_OPT_JSON(&flags.json),
    };
    int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), NULL);
    if (code >= 0) return code;
    struct cr_localnet net = {.standard_home = flags.home == NULL,
                              .settings = &flags.settings,
                              .epoch_rounds = (uint32_t)flags.epoch_rounds};
    net.protocol_name = flags.protocol;
    if (!cr_genesis_protocol(net.protocol_name, &net.protocol))
        return cr_cli_fail(CR_EXIT_USAGE, "--protocol: '%s' is not a number from 1 to %u",
                           net.protocol_name, cr_newest_protocol());
    if (!cr_cli_localnet_home(flags.home, net.home)) {
        return cr_cli_fail(CR_EXIT_USAGE, "--home: the path is too long");
    }
    return bring_up(&flags, &net);
}

/* ---- the other commands ---- */

/* Reads --home, --json and, if wanted, the number of a node as text. -1: go on; else the exit
 * code. */
static int read_flags(const struct cr_command *command, int words, char **word, bool *json,
                      struct cr_localnet *net, const char **node)
{
    const char *home = NULL;
    static struct cr_words numbers;
    const struct cr_option list[] = {
        CR_OPT_TEXT("home", "DIR", &home,
                    "the network's folder; default: under ~/.local/share/creto"),
        CR_OPT_JSON(json),
    };
    const int code = cr_options_read(command, words, word, list, CR_COUNT_OF(list), &numbers);
    if (code >= 0) return code;
    *net = (struct cr_localnet){.standard_home = home == NULL};
    if (!cr_cli_localnet_home(home, net->home)) {
        return cr_cli_fail(CR_EXIT_USAGE, "--home: the path is too long");
    }
    if (node != NULL) *node = numbers.list[0];
    return -1;
}

/* Reads the flags, the network and, if wanted, the number of a node. -1: go on; else the exit
 * code. */
static int open_network(const struct cr_command *command, int words, char **word, bool *json,
                        struct cr_localnet *net, uint32_t *node)
{
    const char *text = NULL;
    int code = read_flags(command, words, word, json, net, node != NULL ? &text : NULL);
    if (code >= 0) return code;
    code = cr_localnet_read(net);
    if (code != CR_EXIT_OK) return code;
    if (node == NULL || text == NULL) return -1;
    char *end = NULL;
    const char *digits = strncmp(text, "node", 4) == 0 ? text + 4 : text;
    const unsigned long number = strtoul(digits, &end, 10);
    if (digits[0] < '0' || digits[0] > '9' || *end != 0 || number >= net->nodes) {
        return cr_cli_fail(CR_EXIT_USAGE, "'%s' is not a node: there are node0 to node%u", text,
                           net->nodes - 1);
    }
    *node = (uint32_t)number;
    return -1;
}

/* Waits until nodes [from, until) have ended and released their ports and locks. */
static void await_end(const struct cr_localnet *net, uint32_t from, uint32_t until, uint32_t ms)
{
    const uint64_t deadline_us = cr_now_us() + UINT64_C(1000) * ms;
    for (;;) {
        uint32_t alive = 0;
        for (uint32_t i = from; i < until; i++)
            alive += process_of(net, i).state != CR_PROCESS_NONE;
        cr_progress("waiting until %u nodes have ended", alive);
        if (alive == 0 || cr_now_us() >= deadline_us) return;
        sleep_ms(POLL_MS);
    }
}

/* Ends nodes [from, until) with SIGTERM, and with SIGKILL those that are still running after
 * STOP_GRACE_MS. */
static uint32_t end_nodes(const struct cr_localnet *net, uint32_t from, uint32_t until)
{
    uint32_t ended = 0;
    char folder[CR_PATH_BYTES_MAX];
    for (uint32_t i = from; i < until; i++) {
        cr_localnet_folder(net, i, folder);
        if (!cr_process_signal(folder, SIGTERM)) continue;
        (void)cr_process_signal(folder, SIGCONT); /* a paused process ends only after SIGCONT */
        ended++;
    }
    await_end(net, from, until, STOP_GRACE_MS);
    for (uint32_t i = from; i < until; i++) {
        cr_localnet_folder(net, i, folder);
        if (cr_process_signal(folder, SIGKILL)) {
            fprintf(stderr, "creto: node%u did not end within %d s and was killed\n", i,
                    STOP_GRACE_MS / 1000);
        }
    }
    await_end(net, from, until, KILL_GRACE_MS);
    for (uint32_t i = from; i < until; i++) {
        cr_localnet_folder(net, i, folder);
        cr_process_forget(folder);
    }
    return ended;
}

static int say(const char *what, uint32_t count, bool json)
{
    if (json)
        cr_cli_print_json(json_pack("{s:i}", what, (int)count));
    else
        printf("%s: %u\n", what, count);
    return CR_EXIT_OK;
}

/* Ends validators whose folder was removed while they were running. */
static uint32_t end_orphans(const struct cr_localnet *net)
{
    const uint32_t count = cr_process_signal_below(net->home, SIGTERM);
    const uint64_t deadline_us = cr_now_us() + UINT64_C(1000) * STOP_GRACE_MS;
    while (cr_process_signal_below(net->home, 0) > 0 && cr_now_us() < deadline_us)
        sleep_ms(POLL_MS);
    (void)cr_process_signal_below(net->home, SIGKILL); /* those that are still running */
    return count;
}

static int run_localnet_down(const struct cr_command *command, int words, char **word)
{
    bool json = false;
    struct cr_localnet net;
    int code = read_flags(command, words, word, &json, &net, NULL);
    if (code >= 0) return code;
    char path[CR_PATH_BYTES_MAX];
    uint32_t ended = 0;
    if (cr_path_join(path, net.home, "localnet.json") && access(path, F_OK) != 0)
        ended = end_orphans(&net);
    if (ended > 0) return say("ended", ended, json);
    code = cr_localnet_read(&net);
    if (code != CR_EXIT_OK) return code;
    const int lock = cr_cli_lock(net.home);
    ended = end_nodes(&net, 0, net.nodes);
    (void)close(lock); /* -1 if there is no lock */
    return say("ended", ended, json);
}

static int run_localnet_status(const struct cr_command *command, int words, char **word)
{
    bool json = false;
    struct cr_localnet net;
    const int code = open_network(command, words, word, &json, &net, NULL);
    if (code >= 0) return code;
    return print_nodes(&net, json) ? CR_EXIT_OK : CR_EXIT_FAILED;
}

static int signal_node(const struct cr_command *command, int words, char **word, int signal,
                       const char *done)
{
    bool json = false;
    uint32_t node = 0;
    struct cr_localnet net;
    const int code = open_network(command, words, word, &json, &net, &node);
    if (code >= 0) return code;
    char folder[CR_PATH_BYTES_MAX];
    cr_localnet_folder(&net, node, folder);
    if (!cr_process_signal(folder, signal)) {
        char full[CR_LOCALNET_COMMAND_BYTES], restart[32];
        (void)snprintf(restart, sizeof restart, "restart node%u", node);
        return cr_cli_fail(CR_EXIT_NOT_FOUND, "node%u does not run; to start it, run: %s", node,
                           cr_localnet_command(&net, restart, full));
    }
    if (signal == SIGKILL) await_end(&net, node, node + 1, KILL_GRACE_MS);
    if (json)
        cr_cli_print_json(json_pack("{s:i}", done, (int)node));
    else
        printf("node%u %s\n", node, done);
    return CR_EXIT_OK;
}

static int run_localnet_kill(const struct cr_command *command, int words, char **word)
{
    return signal_node(command, words, word, SIGKILL, "killed");
}

static int run_localnet_pause(const struct cr_command *command, int words, char **word)
{
    return signal_node(command, words, word, SIGSTOP, "paused");
}

static int run_localnet_resume(const struct cr_command *command, int words, char **word)
{
    return signal_node(command, words, word, SIGCONT, "resumed");
}

static int run_localnet_restart(const struct cr_command *command, int words, char **word)
{
    bool json = false;
    uint32_t node = 0;
    struct cr_localnet net;
    int code = open_network(command, words, word, &json, &net, &node);
    if (code >= 0) return code;
    const int lock = cr_cli_lock(net.home);
    (void)end_nodes(&net, node, node + 1); /* it need not be running */
    code = check_ports(&net, node);
    if (code == CR_EXIT_OK) code = start_node(&net, node);
    (void)close(lock); /* -1 if there is no lock */
    if (code == CR_EXIT_OK) code = await_ready(&net, node, node + 1, READY_PRESET_S);
    if (code != CR_EXIT_OK) return code;
    if (json)
        cr_cli_print_json(json_pack("{s:i}", "restarted", (int)node));
    else
        printf("node%u ready\n", node);
    return CR_EXIT_OK;
}

const struct cr_command cr_localnet_commands[] = {
    {"localnet up", "", run_localnet_up, "Create and start a network of validators on this machine",
     "  $ creto localnet up -n 4\n\n"
     "If the network exists, the command restarts it, and refuses options that conflict with it.\n",
     NULL},
    {"localnet down", "", run_localnet_down, "Stop the local network, and keep its data",
     "  $ creto localnet down\n", NULL},
    {"localnet status", "", run_localnet_status,
     "Show which validators of the local network are running and ready",
     "  $ creto localnet status\n", NULL},
    {"localnet kill", "NODE", run_localnet_kill, "Kill a validator as a crash would (SIGKILL)",
     "  $ creto localnet kill node2\n", NULL},
    {"localnet pause", "NODE", run_localnet_pause, "Freeze a validator (SIGSTOP)",
     "  $ creto localnet pause node2\n", NULL},
    {"localnet resume", "NODE", run_localnet_resume, "Resume a frozen validator (SIGCONT)",
     "  $ creto localnet resume node2\n", NULL},
    {"localnet restart", "NODE", run_localnet_restart,
     "Restart a validator, stopping it first if it is running",
     "  $ creto localnet restart node2\n", NULL},
    {0},
};
