/* The table of the kinds of records. */
#include "hsm/record_kinds.h"

#include <string.h>

#include "base/text.h"

/* clang-format off */
const struct record_kind record_kinds[] = {
    /* Partitions and their objects. The most frequent kind comes first. */
    {"o/",          RECORD_OBJECT, RESTORE_KEEPS,          RESEAL_KEEPS,           FREEZE_STOPS,  false},
    {"k/",          RECORD_OBJECT, RESTORE_KEEPS,          RESEAL_KEEPS,           FREEZE_STOPS,  true},
    {"p/",          RECORD_SEALED, RESTORE_KEEPS,          RESEAL_EDITS_PARTITION, FREEZE_STOPS,  false},
    {"d/",          RECORD_SEALED, RESTORE_KEEPS,          RESEAL_EDITS_PARTITION, FREEZE_STOPS,  true},
    {"j/",          RECORD_SEALED, RESTORE_KEEPS,          RESEAL_KEEPS,           FREEZE_ALLOWS, false},
    {"z/",          RECORD_PLAIN,  RESTORE_KEEPS,          RESEAL_KEEPS,           FREEZE_ALLOWS, false},
    {"u/",          RECORD_PLAIN,  RESTORE_KEEPS,          RESEAL_KEEPS,           FREEZE_ALLOWS, false},
    {"y/",          RECORD_PLAIN,  RESTORE_KEEPS,          RESEAL_KEEPS,           FREEZE_STOPS,  false},

    /* Clients and users. */
    {"a/",          RECORD_SEALED, RESTORE_KEEPS,          RESEAL_KEEPS,           FREEZE_STOPS,  false},
    {"i/",          RECORD_SEALED, RESTORE_KEEPS,          RESEAL_KEEPS,           FREEZE_STOPS,  false},
    {"f/",          RECORD_SEALED, RESTORE_KEEPS,          RESEAL_KEEPS,           FREEZE_STOPS,  false},
    {"v/",          RECORD_SEALED, RESTORE_KEEPS,          RESEAL_KEEPS,           FREEZE_ALLOWS, false},
    {"w/",          RECORD_SEALED, RESTORE_KEEPS,          RESEAL_EDITS_USER,      FREEZE_STOPS,  false},
    {"t/",          RECORD_SEALED, RESTORE_KEEPS,          RESEAL_KEEPS,           FREEZE_STOPS,  false},
    {"l/",          RECORD_SEALED, RESTORE_KEEPS,          RESEAL_KEEPS,           FREEZE_ALLOWS, false},

    /* The cluster. */
    {"c/settings",  RECORD_SEALED, RESTORE_KEEPS,          RESEAL_EDITS_SETTINGS,  FREEZE_STOPS,  false},
    {"c/ca",        RECORD_SEALED, RESTORE_KEEPS,          RESEAL_RENEWS,          FREEZE_ALLOWS, false},
    {"c/former",    RECORD_SEALED, RESTORE_KEEPS,          RESEAL_RENEWS,          FREEZE_STOPS,  false},
    {"c/unlock",    RECORD_SIGNED, RESTORE_KEEPS,          RESEAL_RENEWS,          FREEZE_STOPS,  false},
    {"c/format",    RECORD_SIGNED, RESTORE_KEEPS,          RESEAL_DROPS,           FREEZE_ALLOWS, false},
    {"c/freeze",    RECORD_SEALED, RESTORE_KEEPS_RESEALED, RESEAL_DROPS,           FREEZE_ALLOWS, false},
    {"c/stolen",    RECORD_SEALED, RESTORE_KEEPS,          RESEAL_KEEPS,           FREEZE_STOPS,  false},
    {"c/removed",   RECORD_SEALED, RESTORE_KEEPS,          RESEAL_KEEPS,           FREEZE_ALLOWS, false},
    {"c/backup",    RECORD_SEALED, RESTORE_KEEPS,          RESEAL_DROPS,           FREEZE_ALLOWS, false},
    {"c/copy",      RECORD_SEALED, RESTORE_DROPS,          RESEAL_DROPS,           FREEZE_ALLOWS, false},

    /* Nodes. A restore reads n/ in order to remove these nodes for good. */
    {"n/",          RECORD_SIGNED, RESTORE_KEEPS,          RESEAL_KEEPS,           FREEZE_ALLOWS, false},
    {"x/",          RECORD_SIGNED, RESTORE_KEEPS,          RESEAL_KEEPS,           FREEZE_ALLOWS, false},
    {"m/",          RECORD_SEALED, RESTORE_DROPS,          RESEAL_DROPS,           FREEZE_ALLOWS, false},
    {"c/t/",        RECORD_SEALED, RESTORE_DROPS,          RESEAL_DROPS,           FREEZE_ALLOWS, false},
    {"c/left-out",  RECORD_SEALED, RESTORE_KEEPS,          RESEAL_DROPS,           FREEZE_ALLOWS, false},

    /* Approvals may have been spent after the backup. */
    {"q/",          RECORD_SEALED, RESTORE_DROPS,          RESEAL_DROPS,           FREEZE_ALLOWS, false},
    {"b/",          RECORD_SEALED, RESTORE_DROPS,          RESEAL_DROPS,           FREEZE_ALLOWS, false},

    /* The audit trail. A new signature would vouch for events that a thief may have written. */
    {"e/",          RECORD_SEALED, RESTORE_KEEPS,          RESEAL_DROPS,           FREEZE_ALLOWS, false},
    {"h/",          RECORD_SEALED, RESTORE_KEEPS,          RESEAL_DROPS,           FREEZE_ALLOWS, false},
    {"g/",          RECORD_SEALED, RESTORE_KEEPS,          RESEAL_DROPS,           FREEZE_ALLOWS, false},
    {"c/audit",     RECORD_SEALED, RESTORE_KEEPS,          RESEAL_DROPS,           FREEZE_ALLOWS, false},
    {"c/retention", RECORD_SEALED, RESTORE_KEEPS,          RESEAL_DROPS,           FREEZE_ALLOWS, false},
    {"c/exported",  RECORD_SEALED, RESTORE_KEEPS,          RESEAL_DROPS,           FREEZE_ALLOWS, false},
    {"c/recovered", RECORD_SEALED, RESTORE_KEEPS,          RESEAL_DROPS,           FREEZE_ALLOWS, false},
    {"c/voters",    RECORD_SEALED, RESTORE_KEEPS,          RESEAL_DROPS,           FREEZE_ALLOWS, false},

    /* Stored answers and the state of the store are useless to another generation. */
    {"r/",          RECORD_SEALED, RESTORE_NEVER_SEES,     RESEAL_DROPS,           FREEZE_ALLOWS, false},
    {"s/",          RECORD_PLAIN,  RESTORE_NEVER_SEES,     RESEAL_DROPS,           FREEZE_ALLOWS, false},
    {.name = NULL},
};
/* clang-format on */

static bool is_of(const struct record_kind *kind, struct bytes key)
{
    return kind->name[strlen(kind->name) - 1] == '/' ? text_begins(key, kind->name)
                                                     : text_equals(key, kind->name);
}

const struct record_kind *record_kinds_find(struct bytes key)
{
    for (const struct record_kind *kind = record_kinds; key.size > 0 && kind->name != NULL;
         kind++) {
        if (key.base[0] == (uint8_t)kind->name[0] && is_of(kind, key)) {
            return kind;
        }
    }
    return NULL;
}
