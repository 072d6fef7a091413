/* Selects events of an audit trail. Thread: one. */
#ifndef QH_CLI_AUDIT_FILTER_H
#define QH_CLI_AUDIT_FILTER_H

#include "cli/audit/keys.h"
#include "cli/core/cli.h"

struct audit_filter {
    uint64_t since_unix_ms, until_unix_ms;
    const char *client, *user, *partition, *operation, *key; /* NULL: any */
    int role;                                                /* -1: any */
    bool refused;                                            /* only refused requests */
    bool chooses;                                            /* at least one field is set */
    struct audit_keys keys; /* Only if @key is set. It must learn the whole trail first. */
};

#define AUDIT_FILTER_OPTIONS                                                             \
    OPT_TEXT("since", "TIME",                                                            \
             "start time: 2026-01-31, \"2026-01-31 12:00\" (UTC), or an age: 2h"),       \
        OPT_TEXT("until", "TIME", "up to then; a date means the start of that day"),     \
        OPT_TEXT("client", "NAME", "what this client did"),                              \
        OPT_TEXT("by-user", "NAME", "what this user did"),                               \
        OPT_TEXT("role", "so|auditor|monitor|po|co|cu", "what this role did"),           \
        OPT_TEXT("partition", "P", "in this partition"),                                 \
        OPT_TEXT("key", "KEY", "about this key, all versions of a name, or NAME:vN"),    \
        OPT_TEXT("operation", "NAME", "such as login, generate, client_revoke or sign"), \
        OPT_FLAG("refused", "only refused requests, such as wrong PINs")
extern const struct option_spec audit_filter_options[];

/* Read the filter from the command's options. Returns an exit status.
 * Owns: audit_keys_close() of its keys. */
int audit_filter_read(struct cli *cli, struct audit_filter *ret_filter);
bool audit_filter_has(const struct audit_filter *filter, const Quadhsm__AuditEvent *event);
/* The same, whatever the keys of the event are. */
bool audit_filter_may_have(const struct audit_filter *filter, const Quadhsm__AuditEvent *event);
/* Can a use of a key be among the events? */
bool audit_filter_wants_usage(const struct audit_filter *filter);

/* Read a time in UTC: 2026-01-31, 2026-01-31 12:00 or 2026-01-31T12:00:05Z; or how long ago, such
 * as 2h or 7d. Returns false for any other text. */
bool audit_filter_time(const char *text, uint64_t now_unix_ms, uint64_t *ret_unix_ms);

#endif
