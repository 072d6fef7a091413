/* The details of the events that a reseal writes. See trail_event.h. */
#include "hsm/reseal/trail_event.h"

#include <inttypes.h>
#include <sodium.h>
#include <string.h>

#define HEX_ROOM (2 * AUDIT_LINK_SIZE + 1)
#define OPERATION_ROOM 32u

_Static_assert(AUDIT_PUBLIC_SIZE == AUDIT_LINK_SIZE, "keys and hashes have 64 digits");

/* ---- the reseal ---- */

void trail_event_write_reseal(const struct trail_event_reseal *reseal, struct text *details)
{
    char key[HEX_ROOM], hash[HEX_ROOM];

    text_add(details,
             "stolen=%s grace_s=%" PRIu64 " old_audit_key=%s last_event=%" PRIu64 " last_hash=%s",
             reseal->stolen ? "yes" : "no", reseal->grace_s,
             sodium_bin2hex(key, sizeof key, reseal->old_key, sizeof reseal->old_key),
             reseal->last_event,
             sodium_bin2hex(hash, sizeof hash, reseal->last_hash, sizeof reseal->last_hash));
}

static bool read_hex(const char *text, uint8_t ret_bytes[AUDIT_LINK_SIZE])
{
    return strlen(text) == HEX_ROOM - 1 &&
           sodium_hex2bin(ret_bytes, AUDIT_LINK_SIZE, text, HEX_ROOM - 1, NULL, NULL, NULL) == 0;
}

bool trail_event_read_reseal(const Quadhsm__AuditEvent *event,
                             struct trail_event_reseal *ret_reseal)
{
    struct trail_event_reseal reseal;
    char stolen[sizeof "yes"], key[HEX_ROOM], hash[HEX_ROOM];

    if (strcmp(event->operation, TRAIL_EVENT_RESEAL) != 0 ||
        sscanf(event->details,
               "stolen=%3s grace_s=%18" SCNu64 " old_audit_key=%64s last_event=%18" SCNu64
               " last_hash=%64s",
               stolen, &reseal.grace_s, key, &reseal.last_event, hash) != 5 ||
        !read_hex(key, reseal.old_key) || !read_hex(hash, reseal.last_hash)) {
        return false;
    }
    reseal.stolen = strcmp(stolen, "no") != 0;
    *ret_reseal = reseal;
    return true;
}

/* ---- traces ---- */

/* A search for partition_delete would also read every use of a key, and need all nodes. */
static const struct {
    const char *operation;
    const char *after_name; /* what follows the name in the details */
} kinds[TRACE_KINDS] = {
    [TRACE_NODE_REMOVED] = {"node_remove", ""},
    [TRACE_OFFICER_REMOVED] = {"user_remove", ", role=so"},
    [TRACE_PARTITION_CREATED] = {"partition_create", ""},
    [TRACE_CLIENT_REVOKED] = {"client_revoke", ""},
    [TRACE_ACCESS_CHANGED] = {"client_access", ""},
};

const char *trail_event_operation(enum trail_trace_kind kind)
{
    return kinds[kind].operation;
}

void trail_event_write_trace(const struct trail_trace *trace, struct text *details)
{
    text_add(details, "operation=%s, name=\"", kinds[trace->kind].operation);
    for (const char *at = trace->name; *at != '\0'; at++) {
        text_add(details, "%s%c", *at == '"' || *at == '\\' ? "\\" : "", *at);
    }
    text_add(details, "\"%s", kinds[trace->kind].after_name);
}

/* The name is the first quoted text of the details (node/audit/details.c). */
static bool read_name(const char *details, struct trail_trace *trace)
{
    struct text name = text_begin(trace->name, sizeof trace->name, "");
    const char *at = strchr(details, '"');

    if (at == NULL) {
        return false;
    }
    while (*++at != '\0' && *at != '"') {
        at += at[0] == '\\' && at[1] != '\0';
        text_put(&name, at, 1);
    }
    return *at == '"' && !name.cut && strstr(at, kinds[trace->kind].after_name) != NULL;
}

bool trail_event_read_trace(const char *operation, const char *details,
                            struct trail_trace *ret_trace)
{
    char original[OPERATION_ROOM];

    if (strcmp(operation, TRAIL_EVENT_CARRIED) == 0 &&
        sscanf(details, "operation=%31[^,]", original) == 1) {
        operation = original;
    }
    for (enum trail_trace_kind kind = 0; kind < TRACE_KINDS; kind++) {
        struct trail_trace trace = {.kind = kind};

        if (strcmp(operation, kinds[kind].operation) == 0 && read_name(details, &trace)) {
            *ret_trace = trace;
            return true;
        }
    }
    return false;
}
