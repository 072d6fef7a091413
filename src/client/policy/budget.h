/* Limits the hedges and retries of a handle, so that they cannot multiply the load of a cluster
 * that is merely slow. It is a token bucket, which successful calls and time refill.
 *
 * Thread: the owner's lock. */
#ifndef QH_CLIENT_POLICY_BUDGET_H
#define QH_CLIENT_POLICY_BUDGET_H

#include <stdbool.h>
#include <stdint.h>

#define BUDGET_TOKENS_MAX 100u
#define BUDGET_CALLS_PER_TOKEN 10u
#define BUDGET_MS_PER_TOKEN 100u

/* A zeroed struct is full. */
struct budget {
    uint64_t full_ms; /* when time alone will have refilled it */
};

/* Note a successful call. */
void budget_deposit(struct budget *budget);
/* Take a token. Returns false if there is none. */
bool budget_withdraw(struct budget *budget, uint64_t now_ms);

#endif
