/* SPDX-License-Identifier: Apache-2.0 */
/* wasm_bench [FILE.wasm...]: the engine of contracts. Times are those of the processor, and the
 * best of several trials.
 *
 * The ordinary programs are those of kernels.c, and the files: each must export only the function
 * `run`, with one i32 as its result, and import nothing. They also run in wasm-interp of wabt,
 * without fuel, if that is installed. The slowest of them is the measure for patterns.c. */
#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "os/clock.h"
#include "patterns.h"

enum { TRIALS = 5, WABT_TRIALS = 3, FUEL = 10 * 1000 * 1000 };

static const struct cr_wasm_environment environment = {.limits = &cr_wasm_contract_limits};
static struct cr_wasm_machine *machine;
static struct wasm_builder builder;
static void *memory;

static double now_ns(void)
{
    return 1e3 * (double)cr_clock_us(CLOCK_THREAD_CPUTIME_ID);
}

static double least(double a, double b)
{
    return a < b ? a : b;
}

static const struct cr_wasm_module *load(const char *name, struct wasm_bytes code, uint32_t *run)
{
    struct cr_wasm_refusal refusal;
    struct cr_wasm_export export = {0};
    const struct cr_wasm_module *module = wasm_load(&environment, code, &memory, &refusal);
    if (!module || (run && !cr_wasm_find_export(module, (const uint8_t *)"run", 3, &export))) {
        (void)fprintf(stderr, "wasm_bench: %s: %s\n", name, module ? "no `run`" : refusal.reason);
        exit(EXIT_FAILURE);
    }
    if (run) *run = export.function;
    return module;
}

static void time_load(const char *name, struct wasm_bytes code)
{
    struct cr_wasm_refusal refusal;
    const uint32_t repeats = (uint32_t)(1 + 200000 / code.count);
    double best = 1e18;
    load(name, code, NULL);
    for (uint32_t trial = 0; trial < TRIALS; trial++) {
        const double begin = now_ns();
        for (uint32_t i = 0; i < repeats; i++)
            CR_ASSERT(cr_wasm_load(&environment, code.bytes, code.count, memory, &refusal));
        best = least(best, (now_ns() - begin) / repeats);
    }
    printf("{\"bench\": \"wasm_load\", \"module\": \"%s\", \"bytes\": %zu, \"us\": %.1f, "
           "\"ns_per_byte\": %.1f}\n",
           name, code.count, best / 1e3, best / (double)code.count);
}

static enum cr_wasm_trap call(const struct cr_wasm_module *module, uint32_t run, uint64_t *result)
{
    enum cr_wasm_trap trap = cr_wasm_enter(machine, module, NULL);
    if (trap == CR_WASM_OK) trap = cr_wasm_invoke(machine, run, result);
    cr_wasm_leave(machine);
    return trap;
}

/* With `expected`, it runs the module and must print that. 0: wasm-interp is not installed. */
static double time_wabt(const char *path, const char *expected)
{
    char program[] = "wasm-interp", option[] = "--run-all-exports", file[4096], output[256] = {0};
    char *const words[] = {program, file, expected ? option : NULL, NULL};
    (void)snprintf(file, sizeof file, "%s", path);
    double best = 1e18;
    for (uint32_t trial = 0; trial < WABT_TRIALS; trial++) {
        posix_spawn_file_actions_t actions;
        struct rusage usage;
        int ends[2], status;
        pid_t child;
        CR_ASSERT(pipe2(ends, O_CLOEXEC) == 0 && posix_spawn_file_actions_init(&actions) == 0);
        CR_ASSERT(posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO) == 0);
        const bool runs = posix_spawnp(&child, program, &actions, NULL, words, environ) == 0;
        posix_spawn_file_actions_destroy(&actions);
        close(ends[1]);
        CR_ASSERT(read(ends[0], output, sizeof output - 1) >= 0);
        close(ends[0]);
        if (!runs) return 0;
        CR_ASSERT(wait4(child, &status, 0, &usage) == child && status == 0);
        CR_ASSERT(!expected || strstr(output, expected));
        best = least(best, 1e9 * (double)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
                               1e3 * (double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec));
    }
    return best;
}

/* Returns the time for a unit of fuel. */
static double time_program(const char *path)
{
    static struct wasm_buffer code;
    const char *name = strrchr(path, '/') ? strrchr(path, '/') + 1 : path;
    FILE *file = fopen(path, "rb");
    if (!file) {
        (void)fprintf(stderr, "wasm_bench: skipped %s; kernels need clang and lld\n", path);
        return 0;
    }
    code.count = fread(code.bytes, 1, sizeof code.bytes, file);
    (void)fclose(file);
    time_load(name, wasm_view(&code));

    uint32_t run;
    uint64_t results[32] = {0};
    double best = 1e18;
    const struct cr_wasm_module *module = load(name, wasm_view(&code), &run);
    for (uint32_t trial = 0; trial < TRIALS; trial++) {
        cr_wasm_set_fuel(machine, UINT64_MAX);
        const double begin = now_ns();
        CR_ASSERT(call(module, run, results) == CR_WASM_OK);
        best = least(best, now_ns() - begin);
    }
    const double fuel = (double)(UINT64_MAX - cr_wasm_fuel(machine));
    char expected[32];
    (void)snprintf(expected, sizeof expected, "i32:%u\n", (uint32_t)results[0]);
    const double wabt = time_wabt(path, expected) - time_wabt(path, NULL);
    printf("{\"bench\": \"wasm_program\", \"module\": \"%s\", \"fuel\": %.0f, \"ms\": %.1f, "
           "\"ns_per_fuel\": %.2f",
           name, fuel, best / 1e6, best / fuel);
    if (wabt > 0) printf(", \"wabt_ms\": %.1f, \"times_wabt\": %.1f", wabt / 1e6, wabt / best);
    printf("}\n");
    return best / fuel;
}

static void time_instance(uint32_t pages)
{
    enum { CALLS = 2000 };
    static const uint8_t data[256];
    uint32_t run;
    wasm_begin(&builder);
    wasm_memory(&builder, pages, 8);
    wasm_global(&builder, 1024);
    wasm_segment(&builder, WASM_DATA, 1024, (struct wasm_bytes){data, sizeof data});
    wasm_export(&builder, "run", wasm_function(&builder, ":", 4, WASM(OP_NOP)));
    const struct cr_wasm_module *module = load("instance", wasm_finish(&builder), &run);
    double best = 1e18;
    cr_wasm_set_fuel(machine, UINT64_MAX);
    for (uint32_t trial = 0; trial < TRIALS; trial++) {
        const double begin = now_ns();
        for (uint32_t i = 0; i < CALLS; i++)
            CR_ASSERT(call(module, run, NULL) == CR_WASM_OK);
        best = least(best, (now_ns() - begin) / CALLS);
    }
    printf("{\"bench\": \"wasm_instance\", \"pages\": %u, \"us\": %.2f}\n", pages, best / 1e3);
}

static struct wasm_bytes build(const struct pattern *pattern)
{
    wasm_begin(&builder);
    pattern->build(&builder, pattern->variant);
    return wasm_finish(&builder);
}

/* A pattern that returns is about new instances, so it also pays for its bytes as in the ledger. */
static void time_pattern(const struct pattern *pattern, double ordinary)
{
    uint32_t run;
    const struct wasm_bytes code = build(pattern);
    const struct cr_wasm_module *module = load(pattern->name, code, &run);
    double best = 1e18;
    for (uint32_t trial = 0; trial < TRIALS; trial++) {
        enum cr_wasm_trap trap;
        cr_wasm_set_fuel(machine, FUEL);
        const double begin = now_ns();
        do {
            trap = call(module, run, NULL);
        } while (trap == CR_WASM_OK && cr_wasm_pay(machine, code.count));
        best = least(best, (now_ns() - begin) / FUEL);
        CR_ASSERT(cr_wasm_fuel(machine) == 0);
    }
    printf("{\"bench\": \"wasm_pattern\", \"module\": \"%s\", \"ns_per_fuel\": %.2f", pattern->name,
           best);
    if (ordinary > 0) printf(", \"times_ordinary\": %.1f", best / ordinary);
    printf("}\n");
}

int main(int argc, char **argv)
{
    static const char *const kernels[] = {KERNELS "/hash.wasm", KERNELS "/sort.wasm",
                                          KERNELS "/parse.wasm"};
    const int kernels_count = CR_COUNT_OF(kernels);
    double ordinary = 0;
    machine = wasm_machine(&cr_wasm_contract_limits);
    for (int i = 0; i < kernels_count + argc - 1; i++) {
        const double ns =
            time_program(i < kernels_count ? kernels[i] : argv[i - kernels_count + 1]);
        if (ns > ordinary) ordinary = ns;
    }
    time_instance(1);
    time_instance(2);
    for (const struct pattern *pattern = run_patterns; pattern->name; pattern++)
        time_pattern(pattern, ordinary);
    for (const struct pattern *pattern = load_patterns; pattern->name; pattern++)
        time_load(pattern->name, build(pattern));
    return EXIT_SUCCESS;
}
