/* One request of Transit while an operation works on it, and its answer in Vault's form.
 *
 * A call keeps its first failure, so an operation can read all fields and then check once.
 * Thread: one at a time. */
#ifndef QH_GATEWAY_TRANSIT_CALL_H
#define QH_GATEWAY_TRANSIT_CALL_H

#include <jansson.h>

#include "gateway/core/logins.h"
#include "gateway/http/server.h"
#include "gateway/transit/route.h"
#include "wire/detail.h"

#define CALL_ERROR_ROOM 640u
#define CALL_ID_LENGTH 36u
#define CALL_DATE_ROOM 32u

struct call {
    const struct gateway *gateway;
    const struct exchange *exchange;
    const _Atomic bool *gone; /* of the connection; may be NULL */
    const struct route *route;
    const struct login *login; /* NULL unless the route needs a token */
    char id[CALL_ID_LENGTH + 1];
    const char *reference; /* for the audit trail */
    json_t *input;         /* an object */
    struct call *with;     /* the next call of its group, or NULL */

    /* The result is @data or @auth in Vault's envelope, or @bare without it. The call owns them. */
    json_t *data, *auth, *bare;
    json_t *warnings; /* for the envelope, or NULL; the call owns it */
    unsigned status;  /* 0 means 200; 204 has no result */
    bool failed;
    bool changed; /* the cluster has made the change, so the status is 200 in any case */
    int err;      /* of the library, or 0 if the gateway itself has refused */
    enum detail_reason err_reason;
    char error[CALL_ERROR_ROOM];
    bool plain;            /* @error has no values, so it names no key */
    bool has_refused_item; /* unless @failed, @error is that of the batch's last refused item */
    int item_err;
    unsigned retry_after_ms; /* not 0: it has failed because of overload */
    enum detail_reason item_reason;
};

/* These return false, for the caller to return in turn. */
bool call_fail(struct call *call, unsigned status, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
bool call_fail_with(struct call *call, int err, const char *detail);
/* The same for an error of the library, which has a reason. */
bool call_fail_for(struct call *call, int err, enum detail_reason reason, const char *detail);
/* The same for a caller who has not logged in, and must not learn the addresses of nodes. */
bool call_fail_login(struct call *call, int err, enum detail_reason reason, const char *detail);
/* Fail unless @err, the result of this thread's last call of the library, is 0. */
bool call_check(struct call *call, int err);
/* Fail in the same way if @other has failed. */
void call_fail_like(struct call *call, const struct call *other);
void call_recover(struct call *call);

/* Set a member of @object, and take @value. Either may be the NULL of a failed allocation. */
void call_put(struct call *call, json_t *object, const char *name, json_t *value);

void call_make_id(struct call *call);
/* Write a time as RFC 3339 does, and return @room. */
const char *call_date(uint64_t unix_s, char room[CALL_DATE_ROOM]);

/* Append the body of the answer to @output, release the call's JSON, and return the status. */
unsigned call_finish(struct call *call, struct wipe_buffer *output);

#endif
