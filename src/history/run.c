/* Starts the processes and threads of the workload, and ends them. */
#include "history/run.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/types.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/err.h"
#include "base/os/file.h"
#include "base/scoped.h"
#include "history/own.h"
#include "history/pins.h"
#include "base/os/process.h"

/* ---- standard output ---- */

/* Passes a history on to standard output while it is recorded. The processes of a run append to a
 * file in memory, because long lines would mix in a pipe and a slow reader would delay their calls.
 * Thread: one. */

struct stream {
    int file;
    char path[32]; /* of the file, for record_open() */
    off_t sent;    /* bytes */
    bool broken;
};

/* Errors: QH_ESYSTEM, which is explained on standard error. Owns: close() its file. */
static QH_RESULT stream_open(struct stream *ret_stream)
{
    int file = memfd_create("history", MFD_CLOEXEC);

    if (file < 0) {
        (void)fprintf(stderr, "quadhsm-history: no file in memory: %s\n", strerror(errno));
        return QH_ESYSTEM;
    }
    *ret_stream = (struct stream){.file = file};
    (void)snprintf(ret_stream->path, sizeof ret_stream->path, "/proc/self/fd/%d", file);
    return QH_OK;
}

/* Write the new part of the file, and free its memory. Returns false if any part is lost. */
static bool stream_flush(struct stream *stream)
{
    char bytes[65536];
    ssize_t size;

    while (!stream->broken &&
           (size = pread(stream->file, bytes, sizeof bytes, stream->sent)) != 0) {
        ssize_t written = size > 0 ? write(STDOUT_FILENO, bytes, (size_t)size) : -1;

        if (written < 0) {
            (void)fprintf(stderr, "quadhsm-history: the history cannot be passed on: %s\n",
                          strerror(errno));
            stream->broken = true;
        } else {
            stream->sent += written;
            (void)fallocate(stream->file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0,
                            stream->sent);
        }
    }
    return !stream->broken;
}

/* Has standard input ended? This call does not block. */
static bool stream_input_ended(void)
{
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    char ignored[4096];

    return poll(&input, 1, 0) > 0 && read(STDIN_FILENO, ignored, sizeof ignored) <= 0;
}

/* ---- a run ---- */

struct worker {
    const struct recorder *recorder;
    struct access *access;
    struct work_options work;
    pthread_t thread;
};

struct recorder {
    const struct run_options *options;
    struct record *record;
    struct stream *stream; /* NULL unless the run is attached */
    struct pins_given pins;
    _Atomic bool stopping, failed;
    struct access *accesses[RUN_THREADS_MAX];
    unsigned access_count, worker_count;
    struct worker workers[RUN_THREADS_MAX];
    struct work_news news;
    bool has_pin_thread;
    pthread_t pin_thread;
};

/* ---- PINs ---- */

/* Read the PIN from the first line of the file. */
static QH_RESULT read_pin(const char *path, struct secret **ret_pin)
{
    SECRET_SCOPED struct secret *text = NULL;
    enum qh_err err = secret_new(PIN_SIZE_MAX + 2, &text);
    size_t size = 0;
    size_t length = 0;

    if (err != QH_OK ||
        file_read_into(path, secret_bytes(text), PIN_SIZE_MAX + 2, &size) != QH_OK) {
        (void)fprintf(stderr, "quadhsm-history: %s: %s\n", path,
                      err != QH_OK ? err_message(err) : strerror(errno));
        return QH_EIO;
    }
    while (length < size && secret_view(text)[length] != '\n' &&
           secret_view(text)[length] != '\r') {
        length++;
    }
    if (length == 0 || length > PIN_SIZE_MAX) {
        (void)fprintf(
            stderr, "quadhsm-history: %s: its first line must be a PIN of 4 to 255 bytes\n", path);
        return QH_EPINRANGE;
    }
    return secret_from(secret_view(text), length, ret_pin);
}

static void pins_close(struct pins_given *pins)
{
    secret_cleanup(&pins->co);
    secret_cleanup(&pins->po);
    secret_cleanup(&pins->cu);
}

/* Owns: pins_close(), whatever is returned. */
static QH_RESULT pins_open(const struct run_options *options, struct pins_given *pins)
{
    enum qh_err err = read_pin(options->pin_file, &pins->co);

    if (err == QH_OK && options->po_pin_file != NULL) {
        err = read_pin(options->po_pin_file, &pins->po);
    }
    if (err == QH_OK && options->cu_pin_file != NULL) {
        err = read_pin(options->cu_pin_file, &pins->cu);
    }
    return err;
}

/* Memory locks are not inherited across fork(), so a child copies each secret. */
static QH_RESULT relock(struct secret **secret)
{
    struct secret *copy;
    enum qh_err err;

    if (*secret == NULL) {
        return QH_OK;
    }
    err = secret_from(secret_view(*secret), secret_size(*secret), &copy);
    if (err == QH_OK) {
        secret_free(*secret);
        *secret = copy;
    }
    return err;
}

/* ---- a process ---- */

static void *work(void *data)
{
    const struct worker *worker = data;
    const struct recorder *recorder = worker->recorder;

    work_run(worker->access, recorder->record, recorder->pins.co, &worker->work,
             &recorder->stopping);
    return NULL;
}

static void *work_on_pin(void *data)
{
    struct recorder *recorder = data;
    const struct run_options *options = recorder->options;

    if (pins_run(&options->access, &recorder->pins, options->work.seed, recorder->record,
                 &recorder->stopping) != QH_OK) {
        atomic_store(&recorder->failed, true);
        atomic_store(&recorder->stopping, true);
    }
    return NULL;
}

static enum line_through through_of(const struct access_options *options)
{
    if (options->kmip != NULL || options->transit != NULL) {
        return options->kmip != NULL ? LINE_KMIP : LINE_TRANSIT;
    }
    return options->module != NULL ? LINE_PKCS11 : LINE_LIBRARY;
}

/* Threads share one client library, as in an application. A second library instance reads
 * linearizably. With the PKCS#11 module, each thread has a session, and all sessions count as one
 * client. With gateways, each thread of the process @number has its own connection. */
static QH_RESULT open_accesses(struct recorder *recorder, unsigned number)
{
    const struct run_options *options = recorder->options;
    enum line_through through = through_of(&options->access);
    unsigned count = through != LINE_LIBRARY ? options->threads : options->threads > 1 ? 2 : 1;

    for (unsigned i = 0; i < count; i++) {
        struct access **access = &recorder->accesses[i];
        enum qh_err err;

        if (through >= LINE_KMIP) {
            err = (through == LINE_KMIP ? access_open_kmip : access_open_transit)(
                &options->access, recorder->record, number * options->threads + i, access);
        } else if (through == LINE_PKCS11) {
            err = access_open_module(&options->access, access);
        } else {
            err = access_open_library(&options->access, i > 0, access);
        }
        if (err != QH_OK) {
            return err;
        }
        recorder->access_count++;
        if (through == LINE_PKCS11 && i > 0) {
            (*access)->client = recorder->accesses[0]->client;
        } else if (through < LINE_KMIP) {
            (*access)->client = record_new_tag(recorder->record);
        }
    }
    return QH_OK;
}

/* The last quarter of the threads reads linearizably. */
static struct access *access_of_thread(const struct recorder *recorder, unsigned thread)
{
    unsigned threads = recorder->options->threads;

    if (through_of(&recorder->options->access) != LINE_LIBRARY) {
        return recorder->accesses[thread];
    }
    return recorder->accesses[threads > 1 && thread >= threads - (threads + 3) / 4];
}

static QH_RESULT start_threads(struct recorder *recorder, unsigned number)
{
    const struct run_options *options = recorder->options;

    for (unsigned i = 0; i < options->threads; i++) {
        struct worker *worker = &recorder->workers[i];

        *worker = (struct worker){recorder, access_of_thread(recorder, i), .work = options->work};
        worker->work.seed += (uint64_t)number * RUN_THREADS_MAX + i;
        worker->work.news = through_of(&options->access) >= LINE_KMIP ? &recorder->news : NULL;
        worker->work.probe = &options->access;
        /* One thread only reads and signs. Without a majority, the other threads soon block in a
         * change, which would hide that keys can still be used. */
        worker->work.only_uses = i == 0 && options->threads > 1;
        if (pthread_create(&worker->thread, NULL, work, worker) != 0) {
            return QH_ESYSTEM;
        }
        recorder->worker_count++;
    }
    recorder->has_pin_thread =
        number == 0 && recorder->pins.po != NULL &&
        pthread_create(&recorder->pin_thread, NULL, work_on_pin, recorder) == 0;
    return QH_OK;
}

static void stop_threads(struct recorder *recorder)
{
    atomic_store(&recorder->stopping, true);
    for (unsigned i = 0; i < recorder->worker_count; i++) {
        (void)pthread_join(recorder->workers[i].thread, NULL);
    }
    if (recorder->has_pin_thread) {
        (void)pthread_join(recorder->pin_thread, NULL);
    }
    for (unsigned i = 0; i < recorder->access_count; i++) {
        recorder->accesses[i]->methods->close(recorder->accesses[i]);
    }
}

/* Wait for SIGTERM or SIGINT, which all threads block, for a failure, or until the time is over.
 * With 0 seconds there is no time limit. */
static void wait_for_end(const struct recorder *recorder, const sigset_t *signals)
{
    const struct timespec tick = {.tv_nsec = 200000000};
    uint64_t end_ms = clock_monotonic_ms() + recorder->options->seconds * UINT64_C(1000);

    while (sigtimedwait(signals, NULL, &tick) < 0 && !atomic_load(&recorder->stopping) &&
           !atomic_load(&recorder->record->failed)) {
        if (recorder->options->seconds > 0 && clock_monotonic_ms() >= end_ms) {
            return;
        }
    }
}

static int run_process(struct recorder *recorder, unsigned number, const sigset_t *signals)
{
    enum qh_err err = QH_ESYSTEM;

    record_enter_process(recorder->record, number);
    recorder->news = (struct work_news){.lock = PTHREAD_MUTEX_INITIALIZER};
    if (relock(&recorder->pins.co) == QH_OK && relock(&recorder->pins.po) == QH_OK &&
        relock(&recorder->pins.cu) == QH_OK) {
        err = open_accesses(recorder, number);
    }
    if (err == QH_OK) {
        err = start_threads(recorder, number);
    }
    if (err == QH_OK) {
        wait_for_end(recorder, signals);
    }
    stop_threads(recorder);
    pins_close(&recorder->pins);
    return err == QH_OK && !atomic_load(&recorder->failed) &&
                   !atomic_load(&recorder->record->failed)
               ? EXIT_SUCCESS
               : EXIT_FAILURE;
}

/* ---- all processes ---- */

static void end_children(struct process *children, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        (void)process_signal(&children[i], SIGTERM);
    }
}

/* Return when all children have exited. The children are stopped on SIGTERM or SIGINT, when one
 * child fails, or when @stream ends. @stream may be NULL. */
static int wait_for_children(struct process *children, unsigned count, const sigset_t *signals,
                             struct stream *stream)
{
    int status = EXIT_SUCCESS;
    unsigned running = count;

    while (running > 0) {
        const struct timespec tick = {.tv_nsec = 200000000};

        if (sigtimedwait(signals, NULL, &tick) > 0 ||
            (stream != NULL && (!stream_flush(stream) || stream_input_ended()))) {
            end_children(children, count);
        }
        for (unsigned i = 0; i < count; i++) {
            if (children[i].state != PROCESS_DOWN && process_wait(&children[i], 0)) {
                running--;
                if (children[i].status != 0) {
                    status = EXIT_FAILURE;
                    end_children(children, count);
                }
            }
        }
    }
    return status;
}

static int run_processes(struct recorder *recorder)
{
    struct process children[RUN_PROCESSES_MAX];
    unsigned count = 0;
    sigset_t signals;

    (void)sigemptyset(&signals);
    (void)sigaddset(&signals, SIGTERM);
    (void)sigaddset(&signals, SIGINT);
    (void)sigprocmask(SIG_BLOCK, &signals, NULL);
    while (count < recorder->options->processes) {
        if (process_fork(SIGTERM, &children[count]) != QH_OK) {
            (void)fprintf(stderr, "quadhsm-history: starting a process: %s\n", strerror(errno));
            break;
        }
        if (children[count].pid == 0) {
            _exit(run_process(recorder, count, &signals));
        }
        count++;
    }
    return wait_for_children(children, count, &signals, recorder->stream) == EXIT_SUCCESS &&
                   count == recorder->options->processes
               ? EXIT_SUCCESS
               : EXIT_FAILURE;
}

static int record_to(const struct run_options *options, const char *path, struct stream *stream)
{
    struct record record;
    struct recorder recorder = {.options = options, .record = &record, .stream = stream};
    struct line_run run = {.through = through_of(&options->access)};
    int status = EXIT_FAILURE;

    if (pins_open(options, &recorder.pins) == QH_OK &&
        own_check(&options->access, recorder.pins.co, run.partition) == QH_OK &&
        (recorder.pins.po == NULL || pins_check(&options->access) == QH_OK) &&
        record_open(path, &run, &record) == QH_OK) {
        if (run.through < LINE_KMIP ||
            own_mark(&options->access, recorder.pins.co, record_marker(&record)) == QH_OK) {
            status = run_processes(&recorder);
        }
        record_close(&record);
    }
    pins_close(&recorder.pins);
    return status;
}

int run_record(const struct run_options *options)
{
    struct stream stream;
    int status;

    if (!options->attached) {
        return record_to(options, options->out, NULL);
    }
    if (stream_open(&stream) != QH_OK) {
        return EXIT_FAILURE;
    }
    status = record_to(options, stream.path, &stream);
    if (!stream_flush(&stream)) {
        status = EXIT_FAILURE;
    }
    (void)close(stream.file);
    return status;
}

int run_clean(const struct run_options *options)
{
    SCOPED(pins_close) struct pins_given pins = {0};
    unsigned count = 0;

    if (pins_open(options, &pins) != QH_OK ||
        own_clean(&options->access, pins.co, &count) != QH_OK) {
        return EXIT_FAILURE;
    }
    (void)printf("%u keys destroyed\n", count);
    return pins.po == NULL || pins_restore(&options->access, &pins) == QH_OK ? EXIT_SUCCESS
                                                                             : EXIT_FAILURE;
}
