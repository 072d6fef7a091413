/* Logs why callers are refused. At the default level the lines have no names of keys, and each
 * address has a share of them, so that a flood hides no other caller. With the level debug, each
 * refusal has a line with the whole message. Thread: the loop's. */
#ifndef QH_GATEWAY_CORE_REFUSAL_H
#define QH_GATEWAY_CORE_REFUSAL_H

#include <openssl/ssl.h>
#include <stdint.h>

#define REFUSAL_SHARES 64u    /* addresses fall into these at random */
#define REFUSAL_LINES_MAX 10u /* of one share in REFUSAL_PERIOD_MS */
#define REFUSAL_PERIOD_MS 60000u

struct refusal {
    const char *operation;
    const char *reason; /* It may have names of keys if there is a @user. */
    const char *user;   /* NULL: the caller has no login */
    const char *brief;  /* with a @user: the reason without names of keys */
};

/* @source is the number of the address (port.h). @tls may be NULL. */
void refusal_log(const struct refusal *refusal, const char *protocol, const char *address,
                 uint64_t source, const SSL *tls);

#endif
