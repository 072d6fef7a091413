/* Runs programs in parallel. See parallel.h. */
#include "cli/process/parallel.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define CHUNK_SIZE 65536u
#define VISITORS_MAX 16u

extern char **environ;

/* The parent's ends of a job's pipes; -1 when closed. */
struct stage {
    struct deploy_job *job;
    pid_t pid;
    int in, out, err;
    unsigned input;    /* the part of standard input that is being written */
    size_t input_done; /* bytes of that part that are written */
    size_t out_room;
    size_t err_size;
};

static void close_end(int *fd)
{
    if (*fd >= 0) {
        (void)close(*fd);
        *fd = -1;
    }
}

/* ---- starting ---- */

/* The child gets the signals as they were before this command ignored SIGPIPE. */
static int spawn(const char *const *arguments, const int ends[3], pid_t *ret_pid)
{
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    sigset_t pipe_signal;
    int error = posix_spawn_file_actions_init(&actions);

    if (error != 0) {
        return error;
    }
    error = posix_spawnattr_init(&attributes);
    if (error != 0) {
        (void)posix_spawn_file_actions_destroy(&actions);
        return error;
    }
    (void)sigemptyset(&pipe_signal);
    (void)sigaddset(&pipe_signal, SIGPIPE);
    (void)posix_spawnattr_setsigdefault(&attributes, &pipe_signal);
    (void)posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGDEF);
    for (int i = 0; i < 3 && error == 0; i++) {
        error = posix_spawn_file_actions_adddup2(&actions, ends[i], i);
    }
    if (error == 0) {
        error = posix_spawnp(ret_pid, arguments[0], &actions, &attributes,
                             (char *const *)(uintptr_t)arguments, environ);
    }
    (void)posix_spawnattr_destroy(&attributes);
    (void)posix_spawn_file_actions_destroy(&actions);
    return error;
}

static QH_RESULT start(struct deploy_job *job, struct stage *stage)
{
    int in[2] = {-1, -1};
    int out[2] = {-1, -1};
    int err[2] = {-1, -1};
    int error = ESRCH;

    if (pipe2(in, O_CLOEXEC) == 0 && pipe2(out, O_CLOEXEC) == 0 && pipe2(err, O_CLOEXEC) == 0 &&
        fcntl(in[1], F_SETFL, O_NONBLOCK) == 0) {
        error = spawn(job->arguments, (const int[3]){in[0], out[1], err[1]}, &stage->pid);
    }
    close_end(&in[0]);
    close_end(&out[1]);
    close_end(&err[1]);
    stage->in = in[1];
    stage->out = out[0];
    stage->err = err[0];
    if (error == 0) {
        return QH_OK;
    }
    close_end(&stage->in);
    close_end(&stage->out);
    close_end(&stage->err);
    stage->pid = 0;
    job->status = 127;
    (void)snprintf(job->err, sizeof(job->err), "%s: %s", job->arguments[0], strerror(error));
    return error == ENOENT || error == EACCES ? QH_OK : QH_ESYSTEM;
}

/* ---- standard input ---- */

/* Send the next bytes of a file. If the file has shrunk, the receiver fails. */
static ssize_t write_file(int fd, const struct deploy_input *input, size_t done)
{
    char chunk[CHUNK_SIZE];
    size_t left = input->size - done;
    ssize_t count =
        pread(input->fd, chunk, left < sizeof(chunk) ? left : sizeof(chunk), (off_t)done);

    if (count <= 0) {
        errno = EIO;
        return -1;
    }
    return write(fd, chunk, (size_t)count);
}

/* A program may exit without reading all input. Only its exit status decides whether it failed. */
static void feed(struct stage *stage)
{
    struct deploy_job *job = stage->job;
    const struct deploy_input *input;
    ssize_t count;

    while (stage->input < job->input_count && stage->input_done == job->inputs[stage->input].size) {
        stage->input++;
        stage->input_done = 0;
    }
    if (stage->input == job->input_count) {
        close_end(&stage->in);
        return;
    }
    input = &job->inputs[stage->input];
    count = input->base != NULL ? write(stage->in, (const char *)input->base + stage->input_done,
                                        input->size - stage->input_done)
                                : write_file(stage->in, input, stage->input_done);
    if (count > 0) {
        stage->input_done += (size_t)count;
    } else if (errno != EAGAIN && errno != EINTR) {
        close_end(&stage->in);
    }
}

/* ---- output ---- */

static void wipe_out(struct deploy_job *job)
{
    if (job->out != NULL) {
        explicit_bzero(job->out, job->out_size);
        free(job->out);
    }
}

/* realloc() would leave a copy behind. */
static bool make_room(struct stage *stage, size_t more)
{
    struct deploy_job *job = stage->job;
    size_t room = 2 * (job->out_size + more) + 1;
    char *longer;

    if (job->out_size + more < stage->out_room) {
        return true;
    }
    longer = malloc(room);
    if (longer == NULL) {
        return false;
    }
    if (job->out_size > 0) {
        memcpy(longer, job->out, job->out_size);
    }
    wipe_out(job);
    job->out = longer;
    stage->out_room = room;
    return true;
}

static QH_RESULT take_out(struct stage *stage)
{
    struct deploy_job *job = stage->job;
    char chunk[16384];
    ssize_t count = read(stage->out, chunk, sizeof(chunk));
    bool taken = true;

    if (count == 0 || (count < 0 && errno != EINTR)) {
        close_end(&stage->out);
    }
    if (count > 0 && job->out_size + (size_t)count <= DEPLOY_OUT_SIZE_MAX) {
        taken = make_room(stage, (size_t)count);
        if (taken) {
            memcpy(job->out + job->out_size, chunk, (size_t)count);
            job->out_size += (size_t)count;
            job->out[job->out_size] = '\0';
        }
    }
    explicit_bzero(chunk, sizeof(chunk));
    return taken ? QH_OK : QH_ENOMEM;
}

/* Only the end is kept, because it says why a program failed. */
static void take_err(struct stage *stage)
{
    char *text = stage->job->err;
    char chunk[1024];
    ssize_t count = read(stage->err, chunk, sizeof(chunk));
    size_t excess;

    if (count == 0 || (count < 0 && errno != EINTR)) {
        close_end(&stage->err);
    }
    if (count <= 0) {
        return;
    }
    if (stage->err_size + (size_t)count >= DEPLOY_ERR_ROOM) {
        excess = stage->err_size + (size_t)count - DEPLOY_ERR_ROOM + 1;
        memmove(text, text + excess, stage->err_size - excess);
        stage->err_size -= excess;
    }
    memcpy(text + stage->err_size, chunk, (size_t)count);
    stage->err_size += (size_t)count;
    text[stage->err_size] = '\0';
}

/* ---- the loop ---- */

#define ENDS 3u

static QH_RESULT serve(struct stage *stage, const struct pollfd polled[ENDS])
{
    enum qh_err err = QH_OK;

    if (polled[0].revents != 0) {
        feed(stage);
    }
    if (polled[1].revents != 0) {
        err = take_out(stage);
    }
    if (polled[2].revents != 0) {
        take_err(stage);
    }
    return err;
}

/* Start a program for one connection. The program exits when the connection closes, and only
 * reap_visitors() waits for it. */
static void admit(const struct deploy_door *door, pid_t visitors[VISITORS_MAX], unsigned *count)
{
    int connection = accept4(door->fd, NULL, NULL, SOCK_CLOEXEC);

    if (connection >= 0 && *count < VISITORS_MAX &&
        spawn(door->arguments, (const int[3]){connection, connection, STDERR_FILENO},
              &visitors[*count]) == 0) {
        *count += 1;
    }
    close_end(&connection);
}

static void reap_visitors(const pid_t *visitors, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        while (waitpid(visitors[i], NULL, 0) < 0 && errno == EINTR) {
        }
    }
}

/* Serve the jobs until all have closed their outputs. */
static QH_RESULT serve_all(struct stage *stages, unsigned count, struct pollfd *polled,
                           const struct deploy_door *door)
{
    pid_t visitors[VISITORS_MAX];
    unsigned visitor_count = 0;
    enum qh_err err = QH_OK;
    bool open = true;

    while (open && err == QH_OK) {
        open = false;
        for (unsigned i = 0; i < count; i++) {
            /* poll() ignores negative descriptors. */
            polled[ENDS * i] = (struct pollfd){.fd = stages[i].in, .events = POLLOUT};
            polled[ENDS * i + 1] = (struct pollfd){.fd = stages[i].out, .events = POLLIN};
            polled[ENDS * i + 2] = (struct pollfd){.fd = stages[i].err, .events = POLLIN};
            open = open || stages[i].out >= 0 || stages[i].err >= 0;
        }
        polled[ENDS * count] =
            (struct pollfd){.fd = door != NULL ? door->fd : -1, .events = POLLIN};
        if (open && poll(polled, ENDS * count + 1, -1) < 0 && errno != EINTR) {
            err = QH_ESYSTEM;
        }
        if (polled[ENDS * count].revents != 0) {
            admit(door, visitors, &visitor_count);
        }
        for (unsigned i = 0; open && err == QH_OK && i < count; i++) {
            err = serve(&stages[i], &polled[ENDS * i]);
        }
    }
    reap_visitors(visitors, visitor_count);
    return err;
}

static void end_job(struct stage *stage, bool kill_it)
{
    int status = 0;

    close_end(&stage->in);
    close_end(&stage->out);
    close_end(&stage->err);
    if (stage->pid == 0) {
        return;
    }
    if (kill_it) {
        (void)kill(stage->pid, SIGTERM);
    }
    while (waitpid(stage->pid, &status, 0) < 0 && errno == EINTR) {
    }
    stage->job->status = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

QH_RESULT deploy_run(struct deploy_job *jobs, unsigned count, const struct deploy_door *door)
{
    struct stage *stages = calloc(count, sizeof(*stages));
    struct pollfd *polled = calloc((size_t)ENDS * count + 1, sizeof(*polled));
    enum qh_err err = stages != NULL && polled != NULL ? QH_OK : QH_ENOMEM;
    unsigned started = 0;

    while (err == QH_OK && started < count) {
        jobs[started].out = NULL;
        jobs[started].out_size = 0;
        jobs[started].err[0] = '\0';
        stages[started].job = &jobs[started];
        err = start(&jobs[started], &stages[started]);
        started++;
    }
    if (err == QH_OK) {
        err = serve_all(stages, count, polled, door);
    }
    for (unsigned i = 0; i < started; i++) {
        end_job(&stages[i], err != QH_OK);
    }
    free(polled);
    free(stages);
    return err;
}

void deploy_job_free(struct deploy_job *job)
{
    wipe_out(job);
    job->out = NULL;
    job->out_size = 0;
}
