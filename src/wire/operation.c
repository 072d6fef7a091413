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
#define IF_NO .confirm = OPERATION_CONFIRM_IF_NO
#define NEVER .confirm = OPERATION_CONFIRM_NEVER
#define DRAINED(callers) .drained = OPERATION_DRAINED_##callers
#define AUDITOR OPERATION_ROLE(AUDITOR)
#define LEAVE EFFECT_LEAVE
#define USE EFFECT_USE
#define LOSE EFFECT_LOSE
#define TAKE EFFECT_CONTROL
#define TRAIL EFFECT_TRAIL
#define ALL EFFECTS_ALL
#define LEADS_TO(bits, kind) .effects = (bits), .approval = QUADHSM__APPROVAL_KIND__APPROVAL_##kind
#define OP(name) [QUADHSM__REQUEST__OP_##name]

static const char counts[] = "It only counts wrong PINs and passwords.";
static const char new_key[] = "It makes a new object, and changes no other.";
static const char by_key[] =
    "The key is not marked. The node asks for the approval of a marked key before each use.";
static const char by_export[] = "No stored key leaves and no key is marked. Otherwise the node "
                                "asks for the approval before it uses the key.";
static const char own_pin[] = "The caller knows the old PIN or password, and so has the role "
                              "already. Officers keep their keys.";
static const char unlocks[] =
    "It allows further tries, and reveals no PIN. Each unlock is in the audit trail.";
static const char tightens[] = "No rule becomes looser. An approved change can undo it; so-reset "
                               "also needs po or the recovery secret.";
static const char by_token[] = "It needs a join token, which officers have approved.";
static const char own_address[] = "A member only reports its own addresses and version.";

/* The layout is kept by hand, so that the columns can be read. Which role may make or change an
 * object depends on the object: the node's handlers check this. */
/* clang-format off */
static const struct operation operations[] = {
/*                       name                from      partition roles access pace */
OP(PING)             = {"ping",             CLIENT | CONTROL, NONE, 0, READS, QUICK, NEVER, DRAINED(ADMINS), .locked = true, .monitors = true},
OP(ENDPOINTS)        = {"endpoints",        CLIENT | LOCAL, NONE, 0,       READS,   QUICK,  NEVER, DRAINED(ANYBODY), .monitors = true},
OP(SLOTS)            = {"slots",            CLIENT,  NONE, 0,       READS,   QUICK,  IF_NO, DRAINED(ADMINS)},
OP(LOGIN)            = {"login",            CLIENT | LOCAL, MAY,  0,       COUNTS,  ARGON2, IF_NO, DRAINED(ADMINS),
    .harmless = counts},
OP(RANDOM)           = {"random",           CLIENT,  NONE, 0,       READS,   QUICK,  NEVER, DRAINED(ADMINS)},
OP(CLIENT_RENEW)     = {"client_renew",     CLIENT,  NONE, 0,       CHANGES, COMMIT, IF_NO, DRAINED(ADMINS), .monitors = true,
    .harmless = "A client renews only its own certificate, and keeps its rights."},
OP(HEALTH_CHECK)     = {"health_check",     CLIENT,  MUST, 0,       READS,   QUICK,  IF_NO, DRAINED(ADMINS)},

OP(FIND)             = {"find",             CLIENT,  MUST, 0,       READS,   QUICK,  IF_NO, .objects = true, .ticket_optional = true},
OP(RESOLVE)          = {"resolve",          CLIENT,  MUST, 0,       READS,   QUICK,  IF_NO, .objects = true, .ticket_optional = true},
OP(CREATE)           = {"create",           CLIENT,  MUST, 0,       CHANGES, COMMIT, IF_NO, .objects = true, .ticket_optional = true,
    .harmless = new_key},
OP(GENERATE)         = {"generate",         CLIENT,  MUST, 0,       CHANGES, COMMIT, IF_NO, .objects = true, .ticket_optional = true,
    .harmless = new_key},
OP(DESTROY)          = {"destroy",          CLIENT,  MUST, CO | PO, CHANGES, COMMIT, IF_NO, .objects = true,
    LEADS_TO(LOSE | USE, DELETE),
    .harmless = "The key is not marked. While the policy guards the loss of keys, the key can be "
                "undeleted for a least period."},
OP(SET_ATTRIBUTES)   = {"set_attributes",   CLIENT,  MUST, 0,       CHANGES, COMMIT, IF_NO, .objects = true, .ticket_optional = true,
    LEADS_TO(USE | LOSE, OFFICERS),
    .harmless = "The key is not marked yet, and its state does not end its use for good. No "
                "attribute can remove a protection, and each other use that is switched off can be "
                "switched on again."},
OP(COPY)             = {"copy",             CLIENT,  MUST, 0,       CHANGES, COMMIT, IF_NO, .objects = true, .ticket_optional = true,
    LEADS_TO(USE, OFFICERS),
    .harmless = "A copy keeps the marks and protections of its key. The key is not marked, or the "
                "copy has the same attributes."},
OP(KEY_NAME)         = {"key_name",         CLIENT,  MUST, CO,      CHANGES, COMMIT, IF_NO, .objects = true,
    LEADS_TO(USE, OFFICERS), .harmless = "The key is not marked, and keeps all its uses."},
OP(KEY_ROTATE)       = {"key_rotate",       CLIENT,  MUST, CO,      CHANGES, COMMIT, IF_NO, .restricts = true, .objects = true,
    LEADS_TO(USE, OFFICERS),
    .harmless = "The key is not marked, and a setting of the name lets older versions sign and "
                "encrypt again."},
OP(KEY_PREPARE)      = {"key_prepare",      CLIENT,  MUST, CO,      CHANGES, COMMIT, IF_NO, .objects = true,
    LEADS_TO(USE, OFFICERS), .harmless = "The key is not marked, and its newest version stays in service."},
OP(KEY_PROMOTE)      = {"key_promote",      CLIENT,  MUST, CO,      CHANGES, COMMIT, IF_NO, .restricts = true, .objects = true,
    LEADS_TO(USE, OFFICERS),
    .harmless = "Neither version is marked, and a setting of the name lets older versions sign and "
                "encrypt again."},
OP(REPLACE)          = {"replace",          CLIENT,  MUST, CO,      CHANGES, COMMIT, IF_NO, .restricts = true, .objects = true,
    .harmless = "It makes a new key, and changes only the label and the tags of one that is not "
                "marked."},
OP(HAND_OUT)         = {"hand_out",         CLIENT,  MUST, CO | CU, USES,    QUICK,  IF_NO, .objects = true,
    LEADS_TO(LEAVE | USE, EXPORT),
    .harmless = "The key was made for it, after the rule hand-out was approved, and is not marked. "
                "The node asks for an approval each time before a marked key leaves."},
OP(USE)              = {"use",              CLIENT,  MUST, 0,       USES,    KEY,    IF_NO, .objects = true, .ticket_optional = true,
    LEADS_TO(USE, USE), .harmless = by_key},
OP(USE_LONG)         = {"use_long",         CLIENT,  MUST, 0,       USES,    KEY,    IF_NO, .objects = true, .ticket_optional = true,
    LEADS_TO(USE, USE), .harmless = by_key},
OP(USE_MANY)         = {"use_many",         CLIENT,  NONE, 0,       USES,    KEY,    IF_NO, DRAINED(ADMINS),
    .harmless = "It does nothing itself. The node judges each of its items as a request `use`."},
OP(WRAP)             = {"wrap",             CLIENT,  MUST, 0,       USES,    QUICK,  IF_NO, .objects = true, .ticket_optional = true,
    LEADS_TO(LEAVE | USE, EXPORT), .harmless = by_export},
OP(UNWRAP)           = {"unwrap",           CLIENT,  MUST, 0,       CHANGES, COMMIT, IF_NO, .objects = true, .ticket_optional = true,
    LEADS_TO(USE, USE), .harmless = by_key},
OP(DERIVE)           = {"derive",           CLIENT,  MUST, 0,       CHANGES, COMMIT, IF_NO, .objects = true, .ticket_optional = true,
    LEADS_TO(USE, USE), .harmless = by_key},
OP(ENCAPSULATE)      = {"encapsulate",      CLIENT,  MUST, 0,       CHANGES, COMMIT, IF_NO, .objects = true, .ticket_optional = true,
    .harmless = "It uses a public key, and makes a new object."},
OP(DECAPSULATE)      = {"decapsulate",      CLIENT,  MUST, 0,       CHANGES, COMMIT, IF_NO, .objects = true, .ticket_optional = true,
    LEADS_TO(USE, USE), .harmless = by_key},

OP(ROLE_INIT)        = {"role_init",        CLIENT,  MUST, SO | PO, CHANGES, ARGON2, DRAINED(ADMINS), .restricts = true,
    LEADS_TO(TAKE, OFFICERS),
    .harmless = "The partition has no objects, not even destroyed ones, so the PIN gives access "
                "to none."},
OP(ROLE_PASSWD)      = {"role_passwd",      CLIENT,  MAY,  0,       CHANGES, ARGON2, DRAINED(ADMINS), .restricts = true,
    .harmless = own_pin},
OP(ROLE_UNLOCK)      = {"role_unlock",      CLIENT,  MUST, SO | PO, CHANGES, COMMIT, DRAINED(ADMINS),
    .harmless = unlocks},
OP(PARTITION_INIT)   = {"partition_init",   CLIENT,  MUST, 0,       CHANGES, ARGON2, .restricts = true, .objects = true,
    LEADS_TO(LOSE | USE, DELETE), .harmless = "The partition has no objects, not even destroyed ones."},

OP(PARTITION_CREATE) = {"partition_create", CLIENT,  NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .admin = true,
    .harmless = "The new partition has no objects."},
OP(PARTITION_DELETE) = {"partition_delete", CLIENT,  NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .restricts = true, .admin = true,
    LEADS_TO(LOSE | USE, DELETE)},
OP(PARTITION_POLICY) = {"partition_policy", CLIENT,  NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .restricts = true, .admin = true,
    LEADS_TO(LEAVE | TAKE | TRAIL, LOOSEN), .harmless = tightens},
OP(PARTITION_LIST)   = {"partition_list",   CLIENT,  NONE, 0,       READS,   QUICK,  DRAINED(ADMINS), .admin = true},
OP(CLIENT_ENROLL)    = {"client_enroll",    CLIENT | LOCAL, NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .admin = true,
    LEADS_TO(TAKE, OFFICERS),
    .harmless = "The client is no administrator, and needs a PIN for each key with CKA_PRIVATE. Or "
                "the officer is at a node's control socket, which is the way back for officers "
                "without a client."},
OP(CLIENT_REVOKE)    = {"client_revoke",    CLIENT,  NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .restricts = true, .admin = true,
    LEADS_TO(TAKE, OFFICERS),
    .harmless = "The client is no administrator, so no officer depends on it."},
OP(CLIENT_LIST)      = {"client_list",      CLIENT | LOCAL, NONE, 0,       READS,   QUICK,  DRAINED(ADMINS), .admin = true},
OP(CLIENT_ACCESS)    = {"client_access",    CLIENT,  NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .restricts = true, .admin = true,
    LEADS_TO(TAKE, OFFICERS),
    .harmless = "No administrator loses access, and a client needs a PIN for each key with "
                "CKA_PRIVATE."},
OP(CLUSTER_STATUS)   = {"cluster_status",   CLIENT | CONTROL, NONE, 0, READS, QUICK, NEVER, DRAINED(ADMINS), .ticket_optional = true, .monitors = true},
OP(CLUSTER_LIMITS)   = {"cluster_limits",   CLIENT,  NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .admin = true,
    LEADS_TO(TRAIL, LOOSEN),
    .harmless = "Only a lower limit of the audit trail drops something. Each officer can raise the other limits again."},
OP(NODE_REMOVE)      = {"node_remove",      CLIENT,  NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .admin = true,
    LEADS_TO(TAKE | LOSE, NODES)},
OP(NODE_REPLACE)     = {"node_replace",     CLIENT,  NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .admin = true,
    LEADS_TO(ALL, NODES)},
OP(NODE_DRAIN)       = {"node_drain",       CLIENT,  NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .admin = true,
    LEADS_TO(TAKE | LOSE, NODES),
    .harmless = "No vote moves, another node serves, and each officer can undo it."},
OP(NODE_PROMOTE)     = {"node_promote",     CLIENT,  NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .admin = true,
    LEADS_TO(TAKE | LOSE, NODES)},
OP(NODE_DEMOTE)      = {"node_demote",      CLIENT,  NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .admin = true,
    LEADS_TO(TAKE | LOSE, NODES)},
OP(CLUSTER_REPAIR)   = {"cluster_repair",   CLIENT,  NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .admin = true,
    LEADS_TO(TAKE | LOSE, NODES), .harmless = "Repair is switched off, so no vote moves."},
OP(CLUSTER_PREFER)   = {"cluster_prefer",   CLIENT,  NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .admin = true,
    .harmless = "No vote moves, and each officer can also move the leader by hand."},
OP(CLUSTER_FREEZE)   = {"cluster_freeze",   CLIENT,  NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .restricts = true, .admin = true,
    .harmless = "Keys stay usable, and each officer can lift the freeze."},
OP(FORMAT_POLICY)    = {"format_policy",    CLIENT,  NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .admin = true,
    LEADS_TO(TAKE | LOSE, NODES), .harmless = "A hold only keeps the way back to an older build open, and the status shows it."},
OP(LEADER_TRANSFER)  = {"leader_transfer",  CLIENT,  NONE, SO,      READS,   QUICK,  DRAINED(ADMINS), .admin = true},
OP(TOKEN_CREATE)     = {"token_create",     CLIENT,  NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .admin = true,
    LEADS_TO(ALL, NODES)},
OP(BACKUP_READ)      = {"backup_read",      CLIENT | CONTROL, NONE, 0, READS, QUICK, NEVER, DRAINED(ADMINS)},
OP(BACKUP_DONE)      = {"backup_done",      CLIENT | LOCAL, NONE, 0, CHANGES, COMMIT, DRAINED(ADMINS), .admin = true,
    .harmless = "It only notes the time of a backup, which is sealed to the recovery secret."},
OP(BACKUP_COPIED)    = {"backup_copied",    CLIENT | LOCAL, NONE, 0, CHANGES, COMMIT, DRAINED(ADMINS), .admin = true,
    .harmless = "It only notes that a backup was copied, or why that has failed."},
OP(BACKUP_SETTINGS)  = {"backup_settings",  CLIENT,  NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .admin = true,
    LEADS_TO(ALL, RECOVER),
    .harmless = "The recovery secret stays, and deleted keys are kept at least as long as before."},
OP(KEPT_LIST)        = {"kept_list",        CLIENT,  MAY,  0,       READS,   QUICK,  .ticket_optional = true},
OP(KEPT_RESTORE)     = {"kept_restore",     CLIENT,  MAY,  SO | PO, CHANGES, COMMIT, .objects = true,
    LEADS_TO(LEAVE | USE | LOSE | TRAIL, RESTORE)},
OP(RECORD_RESTORE)   = {"record_restore",   CLIENT,  NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .admin = true,
    LEADS_TO(LEAVE | USE | TRAIL, RESTORE)},
OP(EXPOSURE_LIST)    = {"exposure_list",    CLIENT,  NONE, SO | AUDITOR, READS, QUICK, DRAINED(ADMINS)},
OP(EXPOSURE_ACKNOWLEDGE) = {"exposure_acknowledge", CLIENT, NONE, SO, CHANGES, COMMIT, DRAINED(ADMINS), .admin = true,
    .harmless = "It only ends the warning about exposed keys, and is itself an event."},
OP(GRACE_END)        = {"grace_end",        CLIENT,  NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .restricts = true, .admin = true,
    .harmless = "Nobody gains access, and no stored key is lost. The period would end within a week anyway."},
OP(STOLEN_LIST)      = {"stolen_list",      CLIENT | LOCAL, NONE, 0,       READS,   QUICK,  DRAINED(ADMINS), .admin = true},
OP(STOLEN_ADD)       = {"stolen_add",       CLIENT,  NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .restricts = true, .admin = true,
    .harmless = "Members stay as they are. It only stops joins, and the officers who approve a join "
                "can forgive the host."},
OP(STOLEN_FORGIVE)   = {"stolen_forgive",   CLIENT,  NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .admin = true,
    LEADS_TO(ALL, NODES)},
OP(SECRETS_HANDED_OUT) = {"secrets_handed_out", CLIENT, NONE, SO,   CHANGES, COMMIT, DRAINED(ADMINS), .restricts = true, .admin = true,
    .harmless = "It ends a warning, and the exceptions from the freeze and the rule so-reset. It is "
                "itself an event."},
OP(REMOVAL_LIST)     = {"removal_list",     CLIENT,  NONE, 0,       READS,   QUICK,  DRAINED(ADMINS), .admin = true},
OP(REMOVAL_ADD)      = {"removal_add",      CLIENT,  NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .admin = true,
    .harmless = "It removes nothing, and only keeps `quadhsm deploy` from adding the name."},
OP(AUDIT_READ)       = {"audit_read",       CLIENT | LOCAL, NONE, SO | AUDITOR, READS, QUICK, DRAINED(ADMINS), .local_without_login = true},
OP(AUDIT_RESOLVE)    = {"audit_resolve",    CLIENT | LOCAL, NONE, SO | AUDITOR, READS, QUICK, DRAINED(ADMINS), .local_without_login = true},
OP(USES_READ)        = {"uses_read",        CLIENT | LOCAL, NONE, SO | AUDITOR, READS, QUICK, NEVER, DRAINED(ALWAYS), .local_without_login = true},
OP(AUDIT_EXPORTED)   = {"audit_exported",   CLIENT,  NONE, SO | AUDITOR, CHANGES, COMMIT, DRAINED(ADMINS),
    .harmless = "It only ends the warning about unexported events, and is itself an event."},

OP(USER_SET)         = {"user_set",         CLIENT,  MAY,  SO | PO, CHANGES, ARGON2, DRAINED(ADMINS), .restricts = true,
    LEADS_TO(ALL, OFFICERS),
    .harmless = "The user is an auditor or a monitor, who only reads. Or the user's partition has "
                "no objects, not even destroyed ones."},
OP(USER_REMOVE)      = {"user_remove",      CLIENT,  MAY,  SO | PO, CHANGES, COMMIT, DRAINED(ADMINS), .restricts = true,
    LEADS_TO(TAKE, OFFICERS),
    .harmless = "The user is no security officer. Nobody gains access, and officers can add the "
                "user again."},
OP(USER_UNLOCK)      = {"user_unlock",      CLIENT,  MAY,  SO | PO, CHANGES, COMMIT, DRAINED(ADMINS),
    .harmless = unlocks},
OP(USER_PASSWD)      = {"user_passwd",      CLIENT,  MAY,  0,       CHANGES, ARGON2, DRAINED(ADMINS), .restricts = true,
    .harmless = own_pin},
OP(USER_LIST)        = {"user_list",        CLIENT,  MAY,  SO | PO | AUDITOR, READS,   QUICK,  DRAINED(ADMINS)},
OP(USER_CHALLENGE)   = {"user_challenge",   CLIENT | LOCAL, NONE, 0,       READS,   QUICK,  NEVER, DRAINED(ADMINS)},
OP(USER_LOGIN)       = {"user_login",       CLIENT | LOCAL, MAY,  0,       COUNTS,  ARGON2, IF_NO, DRAINED(ADMINS),
    .harmless = counts},
OP(MONITOR_SET)      = {"monitor_set",      CLIENT,  NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .admin = true,
    .harmless = "Monitors only read, and each officer can switch them on again."},
OP(MONITOR_ENROLL)   = {"monitor_enroll",   CLIENT | LOCAL, NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .admin = true,
    .harmless = "The client sees only health and metrics."},

OP(GATEWAY_ENROLL)   = {"gateway_enroll",   CLIENT | LOCAL, NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .admin = true,
    .harmless = "The client is no administrator, and acts for no user until the partition's officer "
                "names it."},
OP(PROGRAM_SET)      = {"program_set",      CLIENT,  MUST, PO,      CHANGES, COMMIT, DRAINED(ADMINS), .restricts = true,
    LEADS_TO(TAKE, OFFICERS),
    .harmless = "The user has no credential, or gets no further gateway. Or the partition has no "
                "objects, not even destroyed ones."},
OP(GATEWAY_REASSIGN) = {"gateway_reassign", CLIENT,  MUST, PO,      CHANGES, COMMIT, DRAINED(ADMINS),
    LEADS_TO(TAKE, OFFICERS),
    .harmless = "The officer declines. Or the partition has no objects, not even destroyed ones."},
OP(CREDENTIAL_ADD)   = {"credential_add",   CLIENT,  MUST, PO,      CHANGES, COMMIT, DRAINED(ADMINS), .restricts = true,
    LEADS_TO(TAKE, OFFICERS),
    .harmless = "The partition has no objects, not even destroyed ones, so the credential gives "
                "access to none."},
OP(CREDENTIAL_REMOVE) = {"credential_remove", CLIENT, MUST, PO,     CHANGES, COMMIT, DRAINED(ADMINS), .restricts = true,
    .harmless = "Nobody gains access, and officers can add another credential."},
OP(CREDENTIAL_LIST)  = {"credential_list",  CLIENT,  MUST, SO | PO | AUDITOR, READS,   QUICK,  DRAINED(ADMINS)},
OP(CREDENTIAL_LOGIN) = {"credential_login", CLIENT,  NONE, 0,       READS,   QUICK,  IF_NO, DRAINED(ADMINS)},
OP(ISSUER_SET)       = {"issuer_set",       CLIENT,  MUST, PO,      CHANGES, COMMIT, DRAINED(ADMINS), .restricts = true,
    LEADS_TO(TAKE, OFFICERS),
    .harmless = "The partition has no objects, not even destroyed ones, so the issuer gives access "
                "to none."},
OP(ISSUER_REMOVE)    = {"issuer_remove",    CLIENT,  MUST, PO,      CHANGES, COMMIT, DRAINED(ADMINS), .restricts = true,
    .harmless = "Nobody gains access, and officers can add another issuer."},
OP(ISSUER_LIST)      = {"issuer_list",      CLIENT,  MUST, SO | PO | AUDITOR, READS,   QUICK,  DRAINED(ADMINS)},
OP(ISSUER_ASSIGNED)  = {"issuer_assigned",  CLIENT,  NONE, 0,       READS,   QUICK,  DRAINED(ADMINS), .monitors = true},
OP(ISSUER_REFRESH)   = {"issuer_refresh",   CLIENT,  NONE, 0,       CHANGES, COMMIT, DRAINED(ADMINS), .restricts = true, .monitors = true,
    .harmless = "It replaces only the keys of an issuer. Officers have approved this client for "
                "that with `issuer_set`."},

OP(LIMITED_USER_ADD) = {"limited_user_add", CLIENT,  MUST, PO,      CHANGES, ARGON2, DRAINED(ADMINS), .restricts = true,
    LEADS_TO(TAKE, OFFICERS),
    .harmless = "The partition has no objects, not even destroyed ones."},
OP(LIMITED_PROGRAM_ADD) = {"limited_program_add", CLIENT, MUST, PO, CHANGES, COMMIT, DRAINED(ADMINS), .restricts = true,
    .harmless = "The user cannot log in until it gets a credential."},
OP(RIGHTS_SET)       = {"rights_set",       CLIENT,  MUST, PO,      CHANGES, COMMIT, DRAINED(ADMINS), .restricts = true,
    LEADS_TO(TAKE, OFFICERS),
    .harmless = "The user gains nothing and keeps its folder, and officers can grant again. Or the "
                "partition has no objects, not even destroyed ones."},
OP(RIGHTS_LIST)      = {"rights_list",      CLIENT,  MUST, SO | PO | CO | AUDITOR, READS, QUICK, DRAINED(ADMINS)},
OP(RIGHTS_EXPLAIN)   = {"rights_explain",   CLIENT,  MUST, PO | AUDITOR, READS,   QUICK,  DRAINED(ADMINS)},

OP(APPROVAL_POLICY)  = {"approval_policy",  CLIENT,  NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .restricts = true, .admin = true,
    LEADS_TO(ALL, OFFICERS)},
OP(APPROVAL_LIST)    = {"approval_list",    CLIENT | LOCAL, NONE, 0,       READS,   QUICK,  DRAINED(ADMINS), .admin = true},
OP(APPROVAL_SIGN)    = {"approval_sign",    CLIENT | LOCAL, NONE, 0,       CHANGES, COMMIT, DRAINED(ADMINS), .admin = true, .ticket_optional = true,
    LEADS_TO(TAKE, OFFICERS),
    .harmless = "It is the vote of one officer. Or it cancels a proposal that no other named "
                "security officer has made."},
OP(APPROVAL_ASK)     = {"approval_ask",     CLIENT,  MUST, CO | CU, CHANGES, COMMIT, .objects = true,
    .harmless = "It only proposes an approval."},

OP(PARTITION_RULES)  = {"partition_rules",  CLIENT,  MUST, SO | PO, CHANGES, COMMIT, DRAINED(ADMINS), .restricts = true,
    LEADS_TO(LEAVE | TAKE | TRAIL, LOOSEN), .harmless = tightens},
OP(UNLOCK_POLICY)    = {"unlock_policy",    CLIENT,  NONE, SO,      CHANGES, COMMIT, DRAINED(ADMINS), .admin = true,
    LEADS_TO(ALL, OFFICERS)},
OP(ZEROIZE)          = {"zeroize",          CLIENT,  MAY,  SO | PO | CO, CHANGES, COMMIT, .objects = true,
    LEADS_TO(LOSE | USE | TRAIL, DELETE)},

OP(NODE_STATUS)      = {"node_status",      CONTROL, NONE, 0,       READS,   QUICK,  NEVER, .locked = true},
OP(NODE_INIT)        = {"node_init",        CONTROL, NONE, 0,       CHANGES, ARGON2, NEVER, .locked = true,
    .harmless = "It founds a new cluster on a node that belongs to none."},
OP(NODE_JOIN)        = {"node_join",        CONTROL, NONE, 0,       CHANGES, ARGON2, NEVER, .locked = true,
    .harmless = by_token},
OP(NODE_UNLOCK)      = {"node_unlock",      CONTROL, NONE, 0,       READS,   ARGON2, NEVER, .locked = true},
OP(NODE_ANNOUNCE)    = {"node_announce",    CONTROL, NONE, 0,       CHANGES, COMMIT, NEVER, .locked = true,
    .harmless = own_address},
OP(NODE_CLEAR_CRASHES) = {"node_clear_crashes", CONTROL, NONE, 0,   READS,   QUICK,  NEVER, .locked = true},
OP(CLIENT_REISSUE)   = {"client_reissue",   LOCAL,   NONE, 0,       CHANGES, ARGON2, .ticket_optional = true,
    .harmless = "The client keeps its rights. It needs a node's control socket, which is the way "
                "back after certificates have expired. While approvals are on, a client that acts "
                "for users cannot be renewed this way."},
OP(NODE_REKEY)       = {"node_rekey",       CONTROL, NONE, 0,       READS,   ARGON2, NEVER, .locked = true},
OP(PASSWORD_RESET)   = {"password_reset",   CONTROL, NONE, 0,       CHANGES, ARGON2, NEVER,
    LEADS_TO(TAKE, RECOVER)},
OP(KEY_ROTATE_DUE)   = {"key_rotate_due",   CONTROL, NONE, 0,       CHANGES, COMMIT, NEVER,
    .harmless = "It rotates a name only if its schedule is due, which the leader does by itself."},
OP(ANNOUNCE)         = {"announce",         JOINER,  NONE, 0,       CHANGES, COMMIT, NEVER,
    .harmless = own_address},
OP(JOIN)             = {"join",             JOINER,  NONE, 0,       CHANGES, COMMIT, NEVER,
    .harmless = by_token},
OP(NODE_KEY)         = {"node_key",         JOINER,  NONE, 0,       READS,   QUICK,  NEVER, DRAINED(ANYBODY)},
OP(NODE_UNLOCK_SHARE) = {"node_unlock_share", CONTROL, NONE, 0,     READS,   QUICK,  NEVER, .locked = true},
OP(NODE_ZEROIZE)     = {"node_zeroize",     CONTROL, NONE, 0,       READS,   QUICK,  NEVER, .locked = true},
OP(NODE_RENEW)       = {"node_renew",       JOINER,  NONE, 0,       READS,   QUICK,  NEVER, DRAINED(ANYBODY),
    .harmless = "A witness renews only its own certificate."},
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

const char *operation_use_name(unsigned kind)
{
    static const char *const names[OPERATION_USES] = {"sign", "verify", "encrypt", "decrypt"};

    return kind < OPERATION_USES ? names[kind] : NULL;
}

bool operation_is_once(const struct operation *operation)
{
    return operation->access == OPERATION_COUNTS || operation->access == OPERATION_CHANGES;
}
