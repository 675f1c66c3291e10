/* SPDX-License-Identifier: Apache-2.0 */
#include "node/upkeep/recorder.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "os/report.h"

enum { BUFFER_BYTES = 64 * 1024 };

struct cr_recorder {
    int fd;
    uint64_t bytes;
    struct cr_recording recording;
    /* A write for each event would delay each step: it may wait for the syncs of the log. */
    uint64_t buffer_at; /* in the file */
    size_t buffered;
    uint8_t buffer[BUFFER_BYTES];
};

static void warn(const char *what, const char *text)
{
    char quoted[200];
    cr_report(CR_LOG_LEVEL_WARN, "recorder", "off", "what=%s text=%s", what,
              cr_report_quote(text, quoted, sizeof quoted));
}

/* pwrite instead of a memory map: so a failing disk causes an error, not a signal. */
static bool write_all(int fd, uint64_t at, const uint8_t *from, size_t count)
{
    while (count > 0) {
        const ssize_t written = pwrite(fd, from, count, (off_t)at);
        if (written < 0 && errno == EINTR) continue;
        if (written <= 0) return false;
        from += written;
        at += (uint64_t)written;
        count -= (size_t)written;
    }
    return true;
}

static bool write_or_warn(struct cr_recorder *recorder, uint64_t at, const void *bytes,
                          size_t count)
{
    if (write_all(recorder->fd, at, bytes, count)) return true;
    warn("write", strerror(errno));
    recorder->recording.on = false;
    return false;
}

static bool flush(struct cr_recorder *recorder)
{
    const bool done =
        write_or_warn(recorder, recorder->buffer_at, recorder->buffer, recorder->buffered);
    recorder->buffered = 0;
    return done;
}

/* The file gets all bytes in the order of these calls. */
static bool write_at(void *context, uint64_t at, const void *bytes, size_t count)
{
    struct cr_recorder *recorder = context;
    const bool continues = at == recorder->buffer_at + recorder->buffered;
    if ((!continues || count > BUFFER_BYTES - recorder->buffered) && !flush(recorder)) return false;
    if (count > BUFFER_BYTES) return write_or_warn(recorder, at, bytes, count);
    if (recorder->buffered == 0) recorder->buffer_at = at;
    memcpy(recorder->buffer + recorder->buffered, bytes, count);
    recorder->buffered += count;
    return true;
}

void cr_recorder_flush(struct cr_recorder *recorder)
{
    if (recorder) (void)flush(recorder); /* it has warned */
}

void cr_recorder_flush_in_crash(const struct cr_recorder *recorder)
{
    if (!recorder || recorder->buffered > BUFFER_BYTES) return;
    (void)write_all(recorder->fd, recorder->buffer_at, recorder->buffer, recorder->buffered);
}

/* Replaces a file of another size: the configuration has changed. */
static int prepare(int fd, uint64_t bytes)
{
    struct stat stat;
    if (fstat(fd, &stat) < 0) return errno;
    if ((uint64_t)stat.st_size != bytes && ftruncate(fd, 0) < 0) return errno;
    return posix_fallocate(fd, 0, (off_t)bytes);
}

/* Replaces a file that cannot be read. */
static void find_end(struct cr_recorder *recorder)
{
    struct cr_recording *recording = &recorder->recording;
    void *file = mmap(NULL, recorder->bytes, PROT_READ, MAP_SHARED, recorder->fd, 0);
    if (file == MAP_FAILED) return;
    cr_recording_end(file, recorder->bytes, &recording->number, &recording->events);
    munmap(file, recorder->bytes);
}

struct cr_recorder *cr_recorder_open(const char *path, uint64_t bytes)
{
    if (bytes == 0) return NULL;
    struct cr_recorder *recorder = calloc(1, sizeof *recorder);
    if (!recorder) return NULL;
    recorder->bytes = bytes;
    recorder->fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    const int error = recorder->fd < 0 ? errno : prepare(recorder->fd, bytes);
    if (error != 0) {
        warn("file", strerror(error));
        cr_recorder_close(recorder);
        return NULL;
    }
    recorder->recording.write = write_at;
    recorder->recording.context = recorder;
    find_end(recorder);
    return recorder;
}

void cr_recorder_begin(struct cr_recorder *recorder, const struct cr_core *core,
                       const struct cr_core_config *config)
{
    if (!recorder) return;
    const uint64_t least = cr_recording_bytes_min(core);
    recorder->recording.on = false;
    if (recorder->bytes >= least) {
        cr_recording_begin(&recorder->recording, recorder->bytes, core, config);
    } else {
        cr_report(
            CR_LOG_LEVEL_WARN, "recorder", "off",
            "what=size text=\"recorder.bytes is too small for this committee\" least=%" PRIu64,
            least);
    }
}

void cr_recorder_close(struct cr_recorder *recorder)
{
    if (!recorder) return;
    cr_recorder_flush(recorder);
    if (recorder->fd >= 0) close(recorder->fd);
    free(recorder);
}

void cr_recorder_add(struct cr_recorder *recorder, const struct cr_event *event)
{
    if (recorder) cr_recording_add(&recorder->recording, event);
}
