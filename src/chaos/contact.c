/* The controller's side of an agent. See contact.h. */
#include "chaos/contact.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/fd.h"
#include "base/text.h"
#include "chaos/agent.h"
#include "chaos/program.h"

#define BEAT_MS 1000u

__attribute__((format(printf, 2, 3))) static void fail(struct contact *contact, const char *format,
                                                       ...)
{
    TEXT_FORMAT(contact->error, sizeof(contact->error), format);
    contact->state = CONTACT_FAILED;
}

/* ---- starting ---- */

static QH_RESULT start(const struct plan_ssh *ssh, struct contact *contact)
{
    const char *login = contact->host->ssh;
    const char *const words[] = {login[0] != '\0' ? ssh->program : "/proc/self/exe", AGENT_COMMAND,
                                 NULL};
    enum qh_err err;
    int out[2];

    if (pipe2(out, O_CLOEXEC) != 0) {
        return QH_ESYSTEM;
    }
    err = program_start(ssh, login, words, out[1], &contact->in, &contact->process);
    (void)close(out[1]);
    contact->out = out[0];
    return err;
}

static void fail_lost(struct contact *contact)
{
    contact->lost = true;
    fail(contact, contact->host->ssh[0] != '\0'
                      ? "no contact over ssh: see the message above. If quadhsm-chaos is not found "
                        "there, install the package quadhsm-chaos, or write chaos: true in the "
                        "deploy file and run `quadhsm deploy apply FILE`"
                      : "the agent died: run `quadhsm-chaos undo`");
}

void contact_open(const struct plan *plan, const struct plan_host *host, const struct task *task,
                  struct contact *contact)
{
    struct task whole = *task;
    MEMORY_SCOPED char *line = NULL;
    enum qh_err err;

    *contact = (struct contact){.host = host, .in = -1, .out = -1};
    whole.place =
        (struct task_place){.node = host->node, .config = host->config, .unit = host->unit};
    memcpy(whole.place.start, host->start, sizeof(host->start));
    err = task_write(&whole, &line);
    if (err == QH_OK) {
        err = start(&plan->ssh, contact);
    }
    if (err != QH_OK) {
        fail(contact, "%s: %s", host->ssh[0] != '\0' ? "ssh" : "agent", err_message(err));
    } else if (write(contact->in, line, strlen(line)) != (ssize_t)strlen(line)) {
        fail_lost(contact); /* it may end before or after the write */
    }
}

void contact_close(struct contact *contact)
{
    fd_close(&contact->in);
    fd_close(&contact->out);
    (void)process_wait(&contact->process, PROCESS_FOREVER);
    json_decref(contact->answer);
    *contact = (struct contact){.in = -1, .out = -1};
}

/* ---- talking ---- */

void contact_tell(struct contact *contacts, unsigned count, char byte)
{
    for (unsigned i = 0; i < count; i++) {
        /* read_answers() notices a dead agent when its output closes. */
        if (contacts[i].in >= 0 && contacts[i].state < CONTACT_ENDED) {
            (void)!write(contacts[i].in, &byte, 1);
        }
    }
}

static void take_answer(struct contact *contact, const char *line, size_t size)
{
    json_t *json = json_loadb(line, size, 0, NULL);
    const char *state = json_string_value(json_object_get(json, "state"));
    const char *why = json_string_value(json_object_get(json, "why"));

    json_decref(contact->answer);
    contact->answer = json;
    if (state == NULL) {
        fail(contact, "not understood: %.*s", (int)(size < 200 ? size : 200), line);
    } else if (strcmp(state, "ready") == 0) {
        contact->state = CONTACT_READY;
    } else if (strcmp(state, "begun") == 0) {
        contact->state = CONTACT_BEGUN;
    } else if (strcmp(state, "ended") == 0) {
        contact->state = CONTACT_ENDED;
    } else {
        fail(contact, "%s", why != NULL ? why : "the agent failed");
    }
}

static void read_answers(struct contact *contact)
{
    ssize_t count =
        read(contact->out, contact->line + contact->size, sizeof(contact->line) - contact->size);
    char *end;

    if (count < 0 && errno == EINTR) {
        return;
    }
    if (count <= 0) {
        fail_lost(contact);
        return;
    }
    contact->size += (size_t)count;
    while (contact->state < CONTACT_ENDED &&
           (end = memchr(contact->line, '\n', contact->size)) != NULL) {
        size_t size = (size_t)(end - contact->line);

        take_answer(contact, contact->line, size);
        contact->size -= size + 1;
        memmove(contact->line, end + 1, contact->size);
    }
}

static bool wait_for(struct contact *contacts, unsigned count, enum contact_state state,
                     bool until_lost, uint64_t timeout_ms, const volatile sig_atomic_t *stop)
{
    uint64_t now_ms = clock_monotonic_ms();
    uint64_t end_ms = now_ms + timeout_ms;
    uint64_t beat_ms = now_ms + BEAT_MS;
    struct pollfd polled[NODES_MAX];

    for (;; now_ms = clock_monotonic_ms()) {
        bool reached = true, lost = false;

        for (unsigned i = 0; i < count; i++) {
            reached = reached && contacts[i].state >= state;
            lost = lost || contacts[i].lost;
            /* poll() ignores negative descriptors. */
            polled[i] = (struct pollfd){
                .fd = contacts[i].state < CONTACT_ENDED ? contacts[i].out : -1, .events = POLLIN};
        }
        if (reached || now_ms >= end_ms || (stop != NULL && *stop != 0) || (until_lost && lost)) {
            return reached;
        }
        if (now_ms >= beat_ms) {
            contact_tell(contacts, count, AGENT_BEAT);
            beat_ms = now_ms + BEAT_MS;
        }
        if (poll(polled, count, (int)(beat_ms - now_ms)) > 0) {
            for (unsigned i = 0; i < count; i++) {
                if (polled[i].revents != 0) {
                    read_answers(&contacts[i]);
                }
            }
        }
    }
}

bool contact_wait(struct contact *contacts, unsigned count, enum contact_state state,
                  uint64_t timeout_ms, const volatile sig_atomic_t *stop)
{
    return wait_for(contacts, count, state, false, timeout_ms, stop);
}

void contact_hold(struct contact *contacts, unsigned count, uint64_t timeout_ms,
                  const volatile sig_atomic_t *stop)
{
    (void)wait_for(contacts, count, CONTACT_ENDED, true, timeout_ms, stop);
}
