/* Runs programs and serves their pipes in one poll loop. See process_run.h. */
#include "base/os/process_run.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/fd.h"
#include "base/os/tail.h"
#include "base/scoped.h"

#define CHUNK_SIZE 65536u
#define END_POLL_MS 50

enum { IN, OUT, ERR, PIPES };

/* A program while it runs. */
struct child {
    struct process_run *run;
    struct process process;
    int fds[PIPES];    /* this side of the pipes; -1: closed */
    unsigned input;    /* the index of the input that is being written */
    size_t input_done; /* the bytes of that input that are written */
    struct tail out, err;
};

/* ---- starting and ending ---- */

static bool open_pipe(int *ret_reader, int *ret_writer)
{
    int fds[2];

    if (pipe2(fds, O_CLOEXEC) != 0) {
        return false;
    }
    *ret_reader = fds[0];
    *ret_writer = fds[1];
    return true;
}

static bool open_pipes(const struct process_run *run, int ours[PIPES], int theirs[PIPES])
{
    if (!run->inherits_input &&
        (!open_pipe(&theirs[IN], &ours[IN]) || fcntl(ours[IN], F_SETFL, O_NONBLOCK) != 0)) {
        return false;
    }
    if (run->errors == PROCESS_ERRORS_APART && !open_pipe(&ours[ERR], &theirs[ERR])) {
        return false;
    }
    return open_pipe(&ours[OUT], &theirs[OUT]);
}

/* Owns: end(), also after an error. */
static QH_RESULT start(struct process_run *run, struct child *child)
{
    size_t out_size_max = run->out_size_max > 0 ? run->out_size_max : PROCESS_OUT_SIZE_DEFAULT;
    int theirs[PIPES] = {-1, -1, -1};
    enum qh_err err = QH_ESYSTEM;

    *child = (struct child){.run = run, .process.status = PROCESS_NOT_STARTED, .fds = {-1, -1, -1}};
    if (tail_init(&child->out, out_size_max) != QH_OK ||
        tail_init(&child->err, PROCESS_ERR_ROOM - 1) != QH_OK) {
        err = QH_ENOMEM;
    } else if (open_pipes(run, child->fds, theirs)) {
        const int fds[PIPES] = {theirs[IN], theirs[OUT],
                                theirs[run->errors == PROCESS_ERRORS_MERGED ? OUT : ERR]};

        err = process_start(run->arguments.list, fds, run->flags, &child->process);
    }
    run->err[0] = '\0';
    if (err != QH_OK) {
        (void)snprintf(run->err, sizeof(run->err), "%s: %s", run->arguments.list[0],
                       strerror(errno));
    }
    for (unsigned i = 0; i < PIPES; i++) {
        fd_reset(&theirs[i]);
    }
    return err;
}

/* Reap the program, and move the results to its run. */
static void end(struct child *child)
{
    struct process_run *run = child->run;

    for (unsigned i = 0; i < PIPES; i++) {
        fd_reset(&child->fds[i]);
    }
    (void)process_wait(&child->process, PROCESS_FOREVER);
    tail_finish(&child->out, true);
    tail_finish(&child->err, false);
    run->status = child->process.status;
    run->out = child->out.text;
    run->out_size = child->out.size;
    if (child->err.size > 0) {
        memcpy(run->err, child->err.text, child->err.size + 1);
    }
    free(child->err.text);
}

/* ---- pipes ---- */

/* Write the next bytes of @input. If a file has shrunk, the input ends early. */
static ssize_t write_input(int fd, const struct process_input *input, size_t done)
{
    char chunk[CHUNK_SIZE];
    size_t left = input->size - done;
    ssize_t count;

    if (input->base != NULL) {
        return write(fd, (const char *)input->base + done, left);
    }
    count = pread(input->fd, chunk, left < sizeof(chunk) ? left : sizeof(chunk), (off_t)done);
    if (count <= 0) {
        errno = EIO;
        return -1;
    }
    return write(fd, chunk, (size_t)count);
}

/* A program may exit without reading all input. Only its exit status decides whether it failed. */
static void feed(struct child *child)
{
    const struct process_run *run = child->run;
    ssize_t count;

    while (child->input < run->input_count && child->input_done == run->inputs[child->input].size) {
        child->input++;
        child->input_done = 0;
    }
    if (child->input == run->input_count) {
        fd_reset(&child->fds[IN]);
        return;
    }
    count = write_input(child->fds[IN], &run->inputs[child->input], child->input_done);
    if (count > 0) {
        child->input_done += (size_t)count;
    } else if (errno != EAGAIN && errno != EINTR) {
        fd_reset(&child->fds[IN]);
    }
}

static void serve(struct child *child, const struct pollfd polled[PIPES])
{
    if (polled[IN].revents != 0) {
        feed(child);
    }
    for (unsigned i = OUT; i <= ERR; i++) {
        if (polled[i].revents != 0) {
            ssize_t count = tail_read(i == OUT ? &child->out : &child->err, child->fds[i]);

            if (count == 0 || (count < 0 && errno != EINTR)) {
                fd_reset(&child->fds[i]);
            }
        }
    }
}

/* Fill in the pipes of all programs. Returns false if all have closed their outputs. */
static bool watch(const struct child *children, unsigned count, struct pollfd *polled)
{
    bool open = false;

    for (unsigned i = 0; i < count; i++) {
        for (unsigned k = 0; k < PIPES; k++) {
            /* poll() ignores negative descriptors. */
            *polled++ =
                (struct pollfd){.fd = children[i].fds[k], .events = k == IN ? POLLOUT : POLLIN};
        }
        open = open || children[i].fds[OUT] >= 0 || children[i].fds[ERR] >= 0;
    }
    return open;
}

/* ---- one program ---- */

static unsigned left_ms(uint64_t end_ms)
{
    uint64_t now_ms = clock_monotonic_ms();

    return now_ms < end_ms ? (unsigned)(end_ms - now_ms) : 0;
}

/* The run ends with the program, although a daemon that it has started may keep the pipes open. */
static QH_RESULT serve_one(struct child *child, unsigned timeout_ms)
{
    uint64_t end_ms = clock_monotonic_ms() + timeout_ms;
    struct pollfd polled[PIPES];

    while (watch(child, 1, polled)) {
        bool ended = process_wait(&child->process, 0);
        int count = poll(polled, PIPES, ended ? 0 : END_POLL_MS);

        if (count < 0 && errno != EINTR) {
            return QH_ESYSTEM;
        }
        if (count == 0 && ended) {
            return QH_OK;
        }
        if (left_ms(end_ms) == 0) {
            return QH_ETIMEOUT;
        }
        serve(child, polled);
    }
    fd_reset(&child->fds[IN]);
    return process_wait(&child->process, left_ms(end_ms)) ? QH_OK : QH_ETIMEOUT;
}

QH_RESULT process_run(struct process_run *run, unsigned timeout_ms)
{
    struct child child;
    enum qh_err err = start(run, &child);

    if (err == QH_OK) {
        err = serve_one(&child, timeout_ms);
    }
    if (process_signal(&child.process, SIGKILL) && (run->flags & PROCESS_NEW_GROUP) != 0) {
        (void)kill(-child.process.pid, SIGKILL);
    }
    end(&child);
    return err;
}

/* ---- several programs ---- */

static QH_RESULT serve_all(struct child *children, unsigned count, struct pollfd *polled)
{
    enum qh_err err = QH_OK;

    while (err == QH_OK && watch(children, count, polled)) {
        if (poll(polled, (nfds_t)PIPES * count, -1) < 0 && errno != EINTR) {
            err = QH_ESYSTEM;
        }
        for (unsigned i = 0; i < count; i++) {
            serve(&children[i], &polled[(size_t)PIPES * i]);
        }
    }
    return err;
}

QH_RESULT process_run_all(struct process_run *runs, unsigned count)
{
    MEMORY_SCOPED struct child *children = calloc(count, sizeof(*children));
    MEMORY_SCOPED struct pollfd *polled = calloc((size_t)PIPES * count, sizeof(*polled));
    enum qh_err err = children != NULL && polled != NULL ? QH_OK : QH_ENOMEM;
    unsigned started = 0;

    for (; err == QH_OK && started < count; started++) {
        err = start(&runs[started], &children[started]);
        err = err == QH_ENOTFOUND || err == QH_EPERM ? QH_OK : err;
    }
    if (err == QH_OK) {
        err = serve_all(children, count, polled);
    }
    for (unsigned i = 0; i < started; i++) {
        if (err != QH_OK) {
            (void)process_signal(&children[i].process, SIGTERM);
        }
        end(&children[i]);
    }
    return err;
}

void process_run_close(struct process_run *run)
{
    if (run->out != NULL) {
        explicit_bzero(run->out, run->out_size);
        free(run->out);
    }
    run->out = NULL;
    run->out_size = 0;
}
