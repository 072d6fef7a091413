/* Lets the controller start an agent on this machine or over ssh, give it a task, send it
 * heartbeats, and read its answers. agent.h shows the protocol. Thread: one. */
#ifndef QH_CHAOS_CONTACT_H
#define QH_CHAOS_CONTACT_H

#include <jansson.h>
#include <signal.h>
#include <stdbool.h>

#include "chaos/plan.h"
#include "chaos/task.h"
#include "base/os/process.h"

#define CONTACT_ERROR_ROOM 800u
#define CONTACT_LINE_ROOM 16384u

enum contact_state { CONTACT_ASKED, CONTACT_READY, CONTACT_BEGUN, CONTACT_ENDED, CONTACT_FAILED };

struct contact {
    const struct plan_host *host;
    enum contact_state state;
    bool lost; /* the agent or its ssh has ended without a last answer */
    struct process process;
    int in, out; /* the agent's standard input and output */
    size_t size; /* bytes in line[] */
    char line[CONTACT_LINE_ROOM];
    char error[CONTACT_ERROR_ROOM]; /* the reason for CONTACT_FAILED */
    json_t *answer;                 /* the latest answer */
};

/* Start an agent with @task. If the agent cannot be started, the state is CONTACT_FAILED.
 * Owns: contact_close(). */
void contact_open(const struct plan *plan, const struct plan_host *host, const struct task *task,
                  struct contact *contact);
/* Close the pipes and wait for the process to exit. An agent that still holds a fault undoes it
 * when its input closes. */
void contact_close(struct contact *contact);

/* Send one of the AGENT_ bytes to every agent that has not ended or failed. */
void contact_tell(struct contact *contacts, unsigned count, char byte);

/* Send heartbeats and read answers until every agent has reached @state or failed. Returns false
 * after @timeout_ms, or when *stop is set. @stop may be NULL. */
bool contact_wait(struct contact *contacts, unsigned count, enum contact_state state,
                  uint64_t timeout_ms, const volatile sig_atomic_t *stop);
/* Like contact_wait() for CONTACT_ENDED, but also return as soon as a contact is lost. */
void contact_hold(struct contact *contacts, unsigned count, uint64_t timeout_ms,
                  const volatile sig_atomic_t *stop);

#endif
