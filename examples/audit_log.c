/* SPDX-License-Identifier: Apache-2.0 */
/* Writes each line of its input as a record, with shared signatures (docs/guides/audit-log.md).
 *
 * cc audit_log.c -o audit_log $(pkg-config --cflags --libs creto-client)
 * ./audit_log URL,URL,... client.key audit/c/ < events.txt */
#include <creto/client.h>
#include <stdio.h>
#include <string.h>

enum { WINDOW = 1024, LINE_BYTES = 8192 };

static struct cr_call *calls[WINDOW]; /* by the number of the line; NULL: it was refused */
static unsigned long failures;

static void begin_entry(struct cr_client *client, struct cr_shared_writer *writer,
                        const char *prefix, unsigned long number, const char *line)
{
    char name[300];
    (void)snprintf(name, sizeof name, "%s%08lu", prefix, number);
    struct cr_call **call = &calls[number % WINDOW];
    if (cr_shared_writer_put(writer, name, strlen(name), line, strlen(line), call) == CR_OK) return;
    (void)fprintf(stderr, "%lu: %s\n", number, cr_client_error(client));
    failures++;
}

static void end_entry(unsigned long number)
{
    struct cr_call *call = calls[number % WINDOW];
    struct cr_write_result result;
    if (!call) return;
    const char *remark = cr_call_wait(call) == CR_OK ? cr_call_warning(call) : cr_call_error(call);
    if (remark[0]) (void)fprintf(stderr, "%lu: %s\n", number, remark);
    if (cr_call_write_outcome(call, &result) != CR_OUTCOME_FINAL) failures++;
    printf("%lu %s %s %u\n", number, result.result, result.id, result.operation);
    cr_call_free(call);
}

/* Of a line that is too long it keeps one byte too many, so that the writer refuses it. */
static bool read_line(char line[LINE_BYTES + 2])
{
    size_t count = 0;
    int c;
    while ((c = getchar()) != EOF && c != '\n')
        if (count <= LINE_BYTES) line[count++] = (char)c;
    line[count] = 0;
    return c != EOF || count > 0;
}

int main(int argc, char **argv)
{
    char why[CR_WHY_BYTES], line[LINE_BYTES + 2];
    struct cr_client_options options;
    struct cr_client *client;
    struct cr_client_key *key;
    struct cr_shared_writer *writer;
    unsigned long begun = 0, ended = 0;
    if (argc != 4) return puts("usage: audit_log URLS KEY PREFIX < FILE"), 2;
    cr_client_defaults(&options);
    options.nodes = argv[1];
    if (cr_client_open(&options, &client, why) || cr_client_key_load(argv[2], &key, why) ||
        cr_shared_writer_open(client, key, NULL, &writer, why))
        return puts(why), 1;
    while (read_line(line)) {
        if (begun - ended == WINDOW) end_entry(ended++);
        begin_entry(client, writer, argv[3], begun++, line);
    }
    while (ended < begun)
        end_entry(ended++);
    cr_shared_writer_close(writer);
    cr_client_key_free(key);
    cr_client_close(client);
    return failures > 0 || ferror(stdin);
}
