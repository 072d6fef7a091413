/* The table of operations. */
#include "wire/operation.h"

#include <stddef.h>
#include <string.h>

#define CLIENT OPERATION_FROM_CLIENT
#define JOINER OPERATION_FROM_JOINER
#define CONTROL OPERATION_FROM_CONTROL
#define LOCAL OPERATION_FROM_LOCAL_ADMIN
#define NONE OPERATION_PARTITION_IGNORED
#define MAY OPERATION_PARTITION_MAY
#define MUST OPERATION_PARTITION_MUST
#define SO OPERATION_ROLE(SO)
#define PO OPERATION_ROLE(PO)
#define CO OPERATION_ROLE(CO)
#define CU OPERATION_ROLE(CU)
#define READS OPERATION_READS
#define USES OPERATION_USES_KEYS
#define COUNTS OPERATION_COUNTS
#define CHANGES OPERATION_CHANGES
#define QUICK OPERATION_QUICK
#define KEY OPERATION_KEY
#define COMMIT OPERATION_COMMIT
#define ARGON2 OPERATION_ARGON2
#define AUDITOR OPERATION_ROLE(AUDITOR)
#define APPROVAL(kind) QUADHSM__APPROVAL_KIND__APPROVAL_##kind
#define OP(name) [QUADHSM__REQUEST__OP_##name]

/* The layout is kept by hand, so that the columns can be read. Which role may make or change an
 * object depends on the object: the node's handlers check this. */
/* clang-format off */
static const struct operation operations[] = {
/*                       name                from      partition roles effect pace */
OP(PING)             = {"ping",             CLIENT | CONTROL, NONE, 0, READS, QUICK, .locked = true, .monitors = true},
OP(ENDPOINTS)        = {"endpoints",        CLIENT | LOCAL, NONE, 0,       READS,   QUICK,  .waits = false, .monitors = true},
OP(SLOTS)            = {"slots",            CLIENT,  NONE, 0,       READS,   QUICK,  .waits = true},
OP(LOGIN)            = {"login",            CLIENT | LOCAL, MAY,  0,       COUNTS,  ARGON2, .waits = true},
OP(RANDOM)           = {"random",           CLIENT,  NONE, 0,       READS,   QUICK,  .waits = false},
OP(CLIENT_RENEW)     = {"client_renew",     CLIENT,  NONE, 0,       CHANGES, COMMIT, .waits = true, .monitors = true},

OP(FIND)             = {"find",             CLIENT,  MUST, 0,       READS,   QUICK,  .waits = true, .ticket_optional = true},
OP(CREATE)           = {"create",           CLIENT,  MUST, 0,       CHANGES, COMMIT, .waits = true, .ticket_optional = true},
OP(GENERATE)         = {"generate",         CLIENT,  MUST, 0,       CHANGES, COMMIT, .waits = true, .ticket_optional = true},
OP(DESTROY)          = {"destroy",          CLIENT,  MUST, CO | PO, CHANGES, COMMIT, .waits = true},
OP(SET_ATTRIBUTES)   = {"set_attributes",   CLIENT,  MUST, 0,       CHANGES, COMMIT, .waits = true, .ticket_optional = true},
OP(COPY)             = {"copy",             CLIENT,  MUST, 0,       CHANGES, COMMIT, .waits = true, .ticket_optional = true},
OP(USE)              = {"use",              CLIENT,  MUST, 0,       USES,    KEY,    .waits = true, .ticket_optional = true},
OP(USE_LONG)         = {"use_long",         CLIENT,  MUST, 0,       USES,    KEY,    .waits = true, .ticket_optional = true},
OP(WRAP)             = {"wrap",             CLIENT,  MUST, 0,       USES,    QUICK,  .waits = true, .ticket_optional = true},
OP(UNWRAP)           = {"unwrap",           CLIENT,  MUST, 0,       CHANGES, COMMIT, .waits = true, .ticket_optional = true},
OP(DERIVE)           = {"derive",           CLIENT,  MUST, 0,       CHANGES, COMMIT, .waits = true, .ticket_optional = true},
OP(ENCAPSULATE)      = {"encapsulate",      CLIENT,  MUST, 0,       CHANGES, COMMIT, .waits = true, .ticket_optional = true},
OP(DECAPSULATE)      = {"decapsulate",      CLIENT,  MUST, 0,       CHANGES, COMMIT, .waits = true, .ticket_optional = true},

OP(ROLE_INIT)        = {"role_init",        CLIENT,  MUST, SO | PO, CHANGES, ARGON2, .waits = true},
OP(ROLE_PASSWD)      = {"role_passwd",      CLIENT,  MAY,  0,       CHANGES, ARGON2, .waits = true},
OP(ROLE_UNLOCK)      = {"role_unlock",      CLIENT,  MUST, SO | PO, CHANGES, COMMIT, .waits = true},
OP(PARTITION_INIT)   = {"partition_init",   CLIENT,  MUST, 0,       CHANGES, ARGON2, .waits = true},

OP(PARTITION_CREATE) = {"partition_create", CLIENT,  NONE, SO,      CHANGES, COMMIT, .waits = true, .admin = true},
OP(PARTITION_DELETE) = {"partition_delete", CLIENT,  NONE, SO,      CHANGES, COMMIT, .waits = true, .admin = true, .approval = APPROVAL(DELETE)},
OP(PARTITION_POLICY) = {"partition_policy", CLIENT,  NONE, SO,      CHANGES, COMMIT, .waits = true, .admin = true},
OP(PARTITION_LIST)   = {"partition_list",   CLIENT,  NONE, 0,       READS,   QUICK,  .waits = true, .admin = true},
OP(CLIENT_ENROLL)    = {"client_enroll",    CLIENT | LOCAL, NONE, SO,      CHANGES, COMMIT, .waits = true, .admin = true},
OP(CLIENT_REVOKE)    = {"client_revoke",    CLIENT,  NONE, SO,      CHANGES, COMMIT, .waits = true, .admin = true},
OP(CLIENT_LIST)      = {"client_list",      CLIENT | LOCAL, NONE, 0,       READS,   QUICK,  .waits = true, .admin = true},
OP(CLIENT_ACCESS)    = {"client_access",    CLIENT,  NONE, SO,      CHANGES, COMMIT, .waits = true, .admin = true},
OP(CLUSTER_STATUS)   = {"cluster_status",   CLIENT | CONTROL, NONE, 0, READS, QUICK, .waits = false, .ticket_optional = true, .monitors = true},
OP(CLUSTER_LIMITS)   = {"cluster_limits",   CLIENT,  NONE, SO,      CHANGES, COMMIT, .waits = true, .admin = true},
OP(NODE_REMOVE)      = {"node_remove",      CLIENT,  NONE, SO,      CHANGES, COMMIT, .waits = true, .admin = true},
OP(NODE_REPLACE)     = {"node_replace",     CLIENT,  NONE, SO,      CHANGES, COMMIT, .waits = true, .admin = true, .approval = APPROVAL(NODES)},
OP(NODE_DRAIN)       = {"node_drain",       CLIENT,  NONE, SO,      CHANGES, COMMIT, .waits = true, .admin = true},
OP(LEADER_TRANSFER)  = {"leader_transfer",  CLIENT,  NONE, SO,      READS,   QUICK,  .waits = true, .admin = true},
OP(TOKEN_CREATE)     = {"token_create",     CLIENT,  NONE, SO,      CHANGES, COMMIT, .waits = true, .admin = true, .approval = APPROVAL(NODES)},
OP(BACKUP_READ)      = {"backup_read",      CLIENT | CONTROL, NONE, 0, READS, QUICK, .waits = false},
OP(BACKUP_DONE)      = {"backup_done",      CLIENT | LOCAL, NONE, 0, CHANGES, COMMIT, .waits = true, .admin = true},
OP(BACKUP_SETTINGS)  = {"backup_settings",  CLIENT,  NONE, SO,      CHANGES, COMMIT, .waits = true, .admin = true, .approval = APPROVAL(RECOVER)},
OP(KEPT_LIST)        = {"kept_list",        CLIENT,  MAY,  0,       READS,   QUICK,  .waits = true, .ticket_optional = true},
OP(KEPT_RESTORE)     = {"kept_restore",     CLIENT,  MAY,  SO | PO, CHANGES, COMMIT, .waits = true, .approval = APPROVAL(RESTORE)},
OP(RECORD_RESTORE)   = {"record_restore",   CLIENT,  NONE, SO,      CHANGES, COMMIT, .waits = true, .admin = true, .approval = APPROVAL(RESTORE)},
OP(AUDIT_READ)       = {"audit_read",       CLIENT,  NONE, SO | AUDITOR, READS, QUICK, .waits = true},
OP(USES_READ)        = {"uses_read",        CLIENT,  NONE, SO | AUDITOR, READS, QUICK, .waits = false},

OP(USER_SET)         = {"user_set",         CLIENT,  MAY,  SO | PO, CHANGES, ARGON2, .waits = true},
OP(USER_REMOVE)      = {"user_remove",      CLIENT,  MAY,  SO | PO, CHANGES, COMMIT, .waits = true},
OP(USER_UNLOCK)      = {"user_unlock",      CLIENT,  MAY,  SO | PO, CHANGES, COMMIT, .waits = true},
OP(USER_PASSWD)      = {"user_passwd",      CLIENT,  MAY,  0,       CHANGES, ARGON2, .waits = true},
OP(USER_LIST)        = {"user_list",        CLIENT,  MAY,  SO | PO, READS,   QUICK,  .waits = true},
OP(USER_CHALLENGE)   = {"user_challenge",   CLIENT | LOCAL, NONE, 0,       READS,   QUICK,  .waits = false},
OP(USER_LOGIN)       = {"user_login",       CLIENT | LOCAL, MAY,  0,       COUNTS,  ARGON2, .waits = true},
OP(MONITOR_SET)      = {"monitor_set",      CLIENT,  NONE, SO,      CHANGES, COMMIT, .waits = true, .admin = true},
OP(MONITOR_ENROLL)   = {"monitor_enroll",   CLIENT | LOCAL, NONE, SO,      CHANGES, COMMIT, .waits = true, .admin = true},

OP(APPROVAL_POLICY)  = {"approval_policy",  CLIENT,  NONE, SO,      CHANGES, COMMIT, .waits = true, .admin = true, .approval = APPROVAL(OFFICERS)},
OP(APPROVAL_LIST)    = {"approval_list",    CLIENT | LOCAL, NONE, 0,       READS,   QUICK,  .waits = true, .admin = true},
OP(APPROVAL_SIGN)    = {"approval_sign",    CLIENT | LOCAL, NONE, 0,       CHANGES, COMMIT, .waits = true, .admin = true, .ticket_optional = true},
OP(APPROVAL_ASK)     = {"approval_ask",     CLIENT,  MUST, CO | CU, CHANGES, COMMIT, .waits = true},

OP(PARTITION_RULES)  = {"partition_rules",  CLIENT,  MUST, SO | PO, CHANGES, COMMIT, .waits = true},
OP(UNLOCK_POLICY)    = {"unlock_policy",    CLIENT,  NONE, SO,      CHANGES, COMMIT, .waits = true, .admin = true, .approval = APPROVAL(OFFICERS)},
OP(ZEROIZE)          = {"zeroize",          CLIENT,  MAY,  SO | PO | CO, CHANGES, COMMIT, .waits = true, .approval = APPROVAL(DELETE)},

OP(NODE_STATUS)      = {"node_status",      CONTROL, NONE, 0,       READS,   QUICK,  .locked = true},
OP(NODE_INIT)        = {"node_init",        CONTROL, NONE, 0,       CHANGES, ARGON2, .locked = true},
OP(NODE_JOIN)        = {"node_join",        CONTROL, NONE, 0,       CHANGES, ARGON2, .locked = true},
OP(NODE_UNLOCK)      = {"node_unlock",      CONTROL, NONE, 0,       READS,   ARGON2, .locked = true},
OP(NODE_ANNOUNCE)    = {"node_announce",    CONTROL, NONE, 0,       CHANGES, COMMIT, .locked = true},
OP(CLIENT_REISSUE)   = {"client_reissue",   LOCAL,   NONE, 0,       CHANGES, ARGON2, .waits = true, .ticket_optional = true},
OP(NODE_REKEY)       = {"node_rekey",       CONTROL, NONE, 0,       READS,   ARGON2, .locked = true},
OP(PASSWORD_RESET)   = {"password_reset",   CONTROL, NONE, 0,       CHANGES, ARGON2, .waits = false, .approval = APPROVAL(RECOVER)},
OP(ANNOUNCE)         = {"announce",         JOINER,  NONE, 0,       CHANGES, COMMIT, .waits = false},
OP(JOIN)             = {"join",             JOINER,  NONE, 0,       CHANGES, COMMIT, .waits = false},
OP(NODE_KEY)         = {"node_key",         JOINER,  NONE, 0,       READS,   QUICK,  .waits = false},
OP(NODE_UNLOCK_SHARE) = {"node_unlock_share", CONTROL, NONE, 0,     READS,   QUICK,  .locked = true},
OP(NODE_ZEROIZE)     = {"node_zeroize",     CONTROL, NONE, 0,       READS,   QUICK,  .locked = true},
OP(NODE_RENEW)       = {"node_renew",       JOINER,  NONE, 0,       READS,   QUICK,  .waits = false},
};
/* clang-format on */

const struct operation *operation_find(unsigned op_case)
{
    return op_case < sizeof operations / sizeof operations[0] && operations[op_case].from != 0
               ? &operations[op_case]
               : NULL;
}

const ProtobufCMessage *operation_message(const Quadhsm__Request *request)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field(&quadhsm__request__descriptor, request->op_case);
    const ProtobufCMessage *message;

    memcpy(&message, (const uint8_t *)request + field->offset, sizeof message);
    return message;
}

bool operation_is_once(const struct operation *operation)
{
    return operation->effect == OPERATION_COUNTS || operation->effect == OPERATION_CHANGES;
}
