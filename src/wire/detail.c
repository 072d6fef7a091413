/* The table of reasons, with the phrases that stand for them in older versions. See detail.h. */
#include "wire/detail.h"

#include <stdio.h>
#include <string.h>

#include "base/err.h"
#include "base/explain.h"

#define PHRASES_MAX 7u
#define ANY_ERROR QH_OK

enum match { WHOLE, PREFIX, ANYWHERE };

struct row {
    const char *name;
    enum qh_err error;
    enum match match;
    const char *phrases[PHRASES_MAX];
};

/* The phrases describe released programs, so they never change, and a new reason has none. If a
 * detail matches several rows, the first one counts. */
static const struct row rows[DETAIL_REASON_COUNT] = {
#define ROW(reason, name, error, match, ...) \
    [DETAIL_REASON_##reason] = {name, error, match, {__VA_ARGS__}}
    ROW(PIN_WRONG, "pin_wrong", QH_ENOQUORUM, WHOLE,
        "the PIN is wrong, which no majority can record now"),
    ROW(CREDENTIAL_UNKNOWN, "credential_unknown", QH_ENOQUORUM, WHOLE,
        "this node does not know the credential, and has no leader"),
    ROW(CREDENTIAL_ENDED, "credential_ended", QH_EPIN, ANYWHERE, "has expired", "is deleted"),
    ROW(DISK_STALLED, "disk_stalled", ANY_ERROR, PREFIX, "the disk of this node has stalled"),
    ROW(PARTITION_DENIED, "partition_denied", QH_ENOTFOUND, PREFIX,
        "there is no such partition for this client"),
    ROW(PARTITION_GONE, "partition_gone", QH_ENOTFOUND, PREFIX, "there is no such partition"),
    ROW(PARTITION_RESTORING, "partition_restoring", QH_EBUSY, ANYWHERE, "being restored"),
    ROW(NAME_ABSENT, "name_absent", QH_ENOTFOUND, PREFIX, "no key has the name "),
    ROW(OBJECT_TOO_LARGE, "object_too_large", QH_ELIMIT, ANYWHERE, "an object has at most "),
    ROW(KEY_PRESENT, "key_present", QH_EEXIST, PREFIX,
        "the same key is there already: undelete others by their objects from `quadhsm key "
        "deleted`"),
    ROW(OBJECT_PRESENT, "object_present", QH_EEXIST, ANYWHERE, "`quadhsm key purge`"),
    ROW(NODE_REMOVED, "node_removed", QH_EREFUSED, WHOLE, "the cluster has removed this node",
        "the cluster was recovered without this node"),
    ROW(NODE_RUNNING, "node_running", QH_EREFUSED, PREFIX, "the node is running"),
    ROW(QUORUM_AT_RISK, "quorum_at_risk", QH_EREFUSED, ANYWHERE, "not a majority"),
    ROW(SHARE_REPEATED, "share_repeated", QH_EEXIST, WHOLE,
        "this share was given before: take another one"),
    ROW(UPGRADE_NEEDED, "upgrade_needed", ANY_ERROR, PREFIX, "all nodes must run the new version"),
    ROW(SELF_TEST_FAILED, "self_test_failed", QH_ESYSTEM, ANYWHERE, "self-test"),
    ROW(CLIENT, "client", ANY_ERROR, ANYWHERE, "this client", "this certificate",
        "only for clients", "only clients that", "another client's", "the client's certificate",
        "the client has"),
    ROW(FROZEN, "frozen", QH_EREFUSED, WHOLE, NULL),
    ROW(RIGHT_MISSING, "right_missing", QH_EPOLICY, WHOLE, NULL),
    ROW(QUARANTINE, "quarantine", QH_ESYSTEM, WHOLE, NULL),
#undef ROW
};

/* The text is a copy, because explain_text() puts each detail at the same address. */
static _Thread_local struct {
    enum detail_reason reason;
    char detail[EXPLAIN_ROOM];
} mark;

static bool matches(enum match match, const char *phrase, const char *detail)
{
    switch (match) {
    case WHOLE:
        return strcmp(detail, phrase) == 0;
    case PREFIX:
        return strncmp(detail, phrase, strlen(phrase)) == 0;
    case ANYWHERE:
        break;
    }
    return strstr(detail, phrase) != NULL;
}

static bool has_phrase(const struct row *row, const char *detail)
{
    for (size_t i = 0; i < PHRASES_MAX && row->phrases[i] != NULL; i++) {
        if (matches(row->match, row->phrases[i], detail)) {
            return true;
        }
    }
    return false;
}

bool detail_reason_fits(enum detail_reason reason, uint32_t error)
{
    return rows[reason].error == ANY_ERROR || (uint32_t)rows[reason].error == error;
}

enum detail_reason detail_reason_of(uint32_t error, uint32_t reason, const char *detail)
{
    if (error == QH_OK || reason >= DETAIL_REASON_COUNT) {
        return DETAIL_REASON_NONE;
    }
    if (reason != DETAIL_REASON_UNSET) {
        return detail_reason_fits((enum detail_reason)reason, error) ? (enum detail_reason)reason
                                                                     : DETAIL_REASON_NONE;
    }
    for (enum detail_reason each = DETAIL_REASON_NONE; each < DETAIL_REASON_COUNT; each++) {
        if (detail != NULL && detail_reason_fits(each, error) && has_phrase(&rows[each], detail)) {
            return each;
        }
    }
    return DETAIL_REASON_NONE;
}

const char *detail_reason_name(enum detail_reason reason)
{
    return rows[reason].name != NULL ? rows[reason].name : "";
}

enum detail_reason detail_reason_named(const char *name)
{
    for (enum detail_reason each = DETAIL_REASON_NONE; each < DETAIL_REASON_COUNT; each++) {
        if (strcmp(detail_reason_name(each), name) == 0) {
            return each;
        }
    }
    return DETAIL_REASON_NONE;
}

const char *detail_mark(enum detail_reason reason, const char *detail)
{
    mark.reason = reason;
    (void)snprintf(mark.detail, sizeof mark.detail, "%s", detail != NULL ? detail : "");
    return detail;
}

enum detail_reason detail_marked_reason(const char *detail)
{
    if (detail == NULL || detail[0] == '\0' ||
        strncmp(detail, mark.detail, sizeof mark.detail - 1) != 0) {
        return DETAIL_REASON_NONE;
    }
    return mark.reason;
}
