/* Finds the certificate of the cluster that expires first. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cli/status/view.h"

#define DAY_S 86400u

struct first {
    uint64_t ends_s; /* 0: none is known */
    const char *kind, *name;
};

static void consider(struct first *first, uint64_t ends_s, const char *kind, const char *name)
{
    if (ends_s > 0 && (first->ends_s == 0 || ends_s < first->ends_s)) {
        *first = (struct first){ends_s, kind, name};
    }
}

void status_view_certificates(const struct status_view *view, char ret_text[STATUS_VERDICT_ROOM])
{
    struct first first = {0};
    uint64_t days;

    ret_text[0] = '\0';
    consider(&first, view->authority_ends_unix_s, "the cluster's authority", "");
    consider(&first, view->client_ends_unix_s, "client ", view->client_ends);
    for (unsigned i = 0; i < view->node_count; i++) {
        consider(&first, view->nodes[i].certificate_ends_unix_s, "node ", view->nodes[i].name);
    }
    if (first.ends_s == 0 || first.ends_s >= view->now_unix_s + STATUS_CERTIFICATE_WARN_S) {
        return;
    }
    if (first.ends_s <= view->now_unix_s) {
        (void)snprintf(ret_text, STATUS_VERDICT_ROOM, ", the certificate of %s%s has ended",
                       first.kind, first.name);
        return;
    }
    days = (first.ends_s - view->now_unix_s) / DAY_S;
    (void)snprintf(ret_text, STATUS_VERDICT_ROOM,
                   ", the certificate of %s%s ends in %" PRIu64 " day%s", first.kind, first.name,
                   days, days == 1 ? "" : "s");
}

void status_view_owner(const struct status_view *view, uint64_t days,
                       char ret_text[STATUS_VERDICT_ROOM])
{
    uint64_t left = (view->owner_ends_unix_s - view->now_unix_s) / DAY_S;

    ret_text[0] = '\0';
    if (view->owner_ends_unix_s > view->now_unix_s && left < days) {
        (void)snprintf(ret_text, STATUS_VERDICT_ROOM,
                       "the owner's certificate of the authority ends in %" PRIu64 " day%s", left,
                       left == 1 ? "" : "s");
    }
}
