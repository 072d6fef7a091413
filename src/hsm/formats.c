/* Tells which format versions nodes read, and which may be written. */
#include "hsm/formats.h"

#include <limits.h>

#include "base/assert.h"
#include "base/explain.h"
#include "base/number.h"
#include "proto/quadhsm.pb-c.h"
#include "wire/detail.h"

#define UPGRADE_BEFORE(what)                          \
    "all nodes must run the new version before " what \
    ": quadhsm cluster status names those that do not"

static const struct {
    unsigned version;
    const char *refusal; /* for formats_require() */
} features[FEATURE_COUNT] = {
    [FEATURE_ENTRY_MACS] = {2, NULL},
    [FEATURE_SEALED_TLS_KEYS] = {2, NULL},
    [FEATURE_RENEWAL] = {2, "certificates are renewed when all nodes run the new version: see "
                            "`quadhsm cluster status`"},
    /* Older builds would let the client log in as any role. */
    [FEATURE_CLIENT_ROLES] = {2, UPGRADE_BEFORE("a client can be limited to roles")},
    [FEATURE_CLIENT_SEEN] = {2, NULL},
    [FEATURE_PIN_OVERLAP] = {2, UPGRADE_BEFORE("two PINs can be valid at once")},
    [FEATURE_TRASH] = {2, "nodes of the first release would remove what is kept: upgrade all nodes "
                          "first (quadhsm cluster status names those that are older)"},

    [FEATURE_AUDIT] = {3, NULL},
    [FEATURE_MORE_KEY_KINDS] = {3, NULL},

    /* Older builds would refuse the logins of named users, and drop their fields. */
    [FEATURE_USERS] = {4, UPGRADE_BEFORE("roles can have users")},
    [FEATURE_APPROVALS] = {4, UPGRADE_BEFORE("there can be approvals")},
    [FEATURE_RULES] = {4, UPGRADE_BEFORE("a partition can have rules")},
    /* Older builds would treat a monitor as an ordinary client. */
    [FEATURE_MONITOR_CLIENTS] = {4, UPGRADE_BEFORE("a client can be limited to monitoring")},
    /* Older builds would drop the switch when they write the settings. */
    [FEATURE_MONITOR_SWITCH] = {4, UPGRADE_BEFORE("there are monitors")},
    [FEATURE_MEMBER_KEYS] = {4, NULL},
    [FEATURE_UNLOCK_POLICY] =
        {4,
         "some nodes run an older version: upgrade those that quadhsm cluster status names first"},
    [FEATURE_COMPACTION] = {4, NULL},
    [FEATURE_ZEROIZE] = {4, NULL},

    [FEATURE_POST_QUANTUM_KEYS] = {5, NULL},

    [FEATURE_COMPACT_OBJECTS] = {6, NULL},

    /* Two nodes with different substitutes would reveal which paddings are wrong. */
    [FEATURE_CFRG_REJECTION] = {7, NULL},

    /* An older leader would drop the events of officers, and ignore the owner's limits. */
    [FEATURE_AUDIT_RETENTION] = {8, UPGRADE_BEFORE("the audit trail has limits and knows exports")},

    /* Older builds would ignore the name of the node or the client. */
    [FEATURE_BOUND_APPROVALS] = {8, UPGRADE_BEFORE("a token or an approval can name its user")},

    /* An older node would ignore the mark, and its uses would look like those of another export. */
    [FEATURE_EXPORT_MARKS] = {8, NULL},

    /* Older builds would ignore the rule. */
    [FEATURE_SO_RESET] = {8, UPGRADE_BEFORE("a partition can have the rule so-reset")},

    /* An older build would restore the signature as a record. */
    [FEATURE_SIGNED_BACKUPS] = {8, NULL},

    /* An older leader would give a replica a vote. */
    [FEATURE_REPLICAS] = {9, UPGRADE_BEFORE("the cluster can have replicas")},
    /* An older leader would ignore the settings. */
    [FEATURE_PLACEMENT] = {9, UPGRADE_BEFORE("the cluster can move its leader or its votes")},

    /* An older node would use a key that is disabled or too old. */
    [FEATURE_LIFECYCLE] = {10, UPGRADE_BEFORE("keys can have names, states or tags")},
    /* Older builds would drop the credentials when they write a user or a client. */
    [FEATURE_CREDENTIALS] = {10, UPGRADE_BEFORE("there can be gateways, tokens or certificates")},

    /* Older builds would drop the rule, and let such a key wrap others. */
    [FEATURE_HAND_OUT] = {11, UPGRADE_BEFORE("a partition can hand out keys")},
    /* An older node would give a name to a second object. */
    [FEATURE_TAG_NAMES] = {11, UPGRADE_BEFORE("objects can have the tag Name, or be replaced")},
    /* Older builds would not know this kind of credential. */
    [FEATURE_ACCESS_KEYS] = {11, UPGRADE_BEFORE("users can have access keys")},
    /* An older node computes the id of a version, and would not find the key. */
    [FEATURE_VERSION_IDS] = {12, UPGRADE_BEFORE("a version can come back under another name")},
    /* An older node would not prove that it has the master key, and needs its old spare. */
    [FEATURE_PINS] = {12, NULL},
    /* An older leader would never remove these records. */
    [FEATURE_WEAR] = {12, NULL},
    /* Older builds would not know this kind of credential. */
    [FEATURE_JWT] = {12, UPGRADE_BEFORE("users can log in with JWTs")},
    /* An older node would serve the partition. */
    [FEATURE_INCOMPLETE] = {12, NULL},
    /* An older node would count a signature that was withdrawn. */
    [FEATURE_LATE_VOTES] = {12, NULL},
    /* An older leader would close the connection. */
    [FEATURE_ASKED_TRANSFER] = {12, NULL},

    /* An older node would go on making changes. */
    [FEATURE_FREEZE] = {13, UPGRADE_BEFORE("the cluster can be frozen")},
    /* An older node would open no object of a resealed partition. */
    [FEATURE_RESEAL] = {13, NULL},

    /* An older node would refuse the logins, and let anybody at its socket renew a refresher. */
    [FEATURE_ISSUERS] = {14, UPGRADE_BEFORE("a partition can have issuers")},

    /* An older node would copy such a key, and use it for anything. */
    [FEATURE_FIXED_KEYS] = {15, UPGRADE_BEFORE("keys can be fixed")},
    /* An older node would let a limited user use all keys. */
    [FEATURE_RIGHTS] = {15, UPGRADE_BEFORE("there can be rights or folders")},

    /* An older node would let the host join. */
    [FEATURE_STOLEN_HOSTS] = {16, UPGRADE_BEFORE("the cluster can refuse stolen hosts")},
    /* An older node would keep the flag when it replaces the secret. */
    [FEATURE_CUSTODY] = {16, NULL},
    /* An older build would not reseal a backup with the record. */
    [FEATURE_REMOVALS] = {16, UPGRADE_BEFORE("the cluster can list what was removed")},
    /* An older node would keep the id when an operator drains the node. */
    [FEATURE_DRAIN_IDS] = {16, NULL},
    /* An older node would enroll the client with every role. */
    [FEATURE_ENROLL_ROLES] = {16, UPGRADE_BEFORE("a client can be enrolled with roles")},
    /* The later recovery of an older node could never outrank such a generation. */
    [FEATURE_CLOCK_GENERATIONS] = {16, NULL},

    /* An older node would match no right with such a key. */
    [FEATURE_FORMER_LABELS] = {17, NULL},
    /* An older node would keep both, and ignore them. */
    [FEATURE_EVENT_FOLDERS] = {17, NULL},
    [FEATURE_MOVED_OBJECTS] = {17, NULL},
    /* An older node would let the approval cover other objects too. */
    [FEATURE_EXACT_APPROVALS] = {17, NULL},
    /* An older node would use the version at once. */
    [FEATURE_PENDING_VERSIONS] = {17, UPGRADE_BEFORE("a rotation can have two steps")},
    /* Older builds would drop the rule. */
    [FEATURE_UNIQUE_LABELS] = {17, UPGRADE_BEFORE("a partition can have the rule unique-labels")},
};

unsigned formats_version(enum feature feature)
{
    QH_ASSERT(feature < FEATURE_COUNT && features[feature].version > 1);
    return features[feature].version;
}

bool formats_allow(const struct directory *directory, enum feature feature)
{
    return directory->format >= formats_version(feature);
}

QH_RESULT formats_require(const struct directory *directory, enum feature feature,
                          const char **ret_detail)
{
    if (formats_allow(directory, feature)) {
        return QH_OK;
    }
    *ret_detail = detail_mark(DETAIL_REASON_UPGRADE_NEEDED,
                              formats_advise(directory, features[feature].refusal));
    return QH_EUNSUPPORTED;
}

const char *formats_advise(const struct directory *directory, const char *refusal)
{
    if (!directory->hold.held || refusal == NULL) {
        return refusal;
    }
    return explain_text("%s; the format is held, so then run " FORMATS_FINALIZE, refusal);
}

unsigned formats_current(void)
{
    return FORMAT_CURRENT;
}

unsigned formats_writable(const struct directory *directory)
{
    return directory->format;
}

unsigned formats_common(const struct directory *directory)
{
    unsigned common = directory->node_count > 0 ? directory->nodes[0].format : 1;

    for (unsigned i = 1; i < directory->node_count; i++) {
        common = (unsigned)number_min(common, directory->nodes[i].format);
    }
    return common;
}

unsigned formats_newest(const struct directory *directory)
{
    unsigned newest = directory->format;

    for (unsigned i = 0; i < directory->node_count; i++) {
        newest = (unsigned)number_max(newest, directory->nodes[i].format);
    }
    return newest;
}

unsigned formats_limit(const struct directory *directory)
{
    return directory->hold.held ? (unsigned)number_max(directory->format, directory->hold.released)
                                : UINT_MAX;
}

unsigned formats_abilities(const struct directory *directory)
{
    unsigned common = ~0u;
    bool any = false;

    for (unsigned i = 0; i < directory->node_count; i++) {
        if (node_kind_serves(directory->nodes[i].kind)) {
            common &= directory->nodes[i].abilities;
            any = true;
        }
    }
    return any ? common : 0;
}

unsigned formats_usable_abilities(const struct directory *directory)
{
    return formats_abilities(directory) & (directory->hold.held ? directory->hold.abilities : ~0u);
}

const char formats_needs_openssl[] =
    "all data nodes need OpenSSL 3.5, which Debian 13 has, before there can be a post-quantum key: "
    "quadhsm cluster status names those that do not have it";

QH_RESULT formats_require_post_quantum(const struct directory *directory, const char **ret_detail)
{
    const unsigned ability = 1u << QUADHSM__ABILITY__ABILITY_POST_QUANTUM;

    if ((formats_abilities(directory) & ability) == 0) {
        *ret_detail = formats_advise(directory, formats_needs_openssl);
        return QH_EUNSUPPORTED;
    }
    if ((formats_usable_abilities(directory) & ability) == 0) {
        *ret_detail = "the format is held, and the nodes' earlier build could not use a "
                      "post-quantum key: give up the way back with " FORMATS_FINALIZE;
        return QH_EUNSUPPORTED;
    }
    return QH_OK;
}

void formats_fill_record(unsigned writable, const struct directory_hold *hold,
                         Qhrec__Format *record)
{
    record->writable = writable;
    record->held = hold->held;
    record->released = hold->released;
    record->abilities = hold->abilities;
    record->ready_unix_s = hold->ready_unix_s;
}
