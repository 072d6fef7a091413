/* Classifies the events of the audit trail. */
#include "node/audit/keeper.h"

#include <string.h>

#include "hsm/audit_jump.h"

enum rule {
    BY_LOGIN,    /* the role of the login; the rule of every operation without a row */
    BY_PASSWORD, /* the role whose old password the request has proved */
    BY_APPROVAL, /* like BY_LOGIN, but an approval makes it an event of security officers */
    BY_ROOM,     /* like BY_LOGIN, but of nobody if the details have AUDIT_KEEPER_FULL */
    OF_SO,
    OF_PO,
    OF_NOBODY,
};

static const struct {
    const char *operation;
    enum rule rule;
} rows[] = {
    /* These have no login, but only the owner or a security officer can cause them. */
    {"node_init", OF_SO},
    {"password_reset", OF_SO},
    {AUDIT_JUMP_RESTORE, OF_SO},
    {AUDIT_JUMP_RECOVER, OF_SO},
    {"cluster_format", OF_SO},
    {"voters", OF_SO},
    {"repair", OF_SO},
    {"partition_expired", OF_SO},
    /* An application can claim a partition, and is then its officer. */
    {"partition_init", OF_PO},
    {"role_passwd", BY_PASSWORD},
    {"user_passwd", BY_PASSWORD},
    /* Each needs an approval of its own. One approval can allow many uses of a key. */
    {"destroy", BY_APPROVAL},
    {"set_attributes", BY_APPROVAL},
    {"zeroize", BY_APPROVAL},
    /* These must work while the events of security officers fill their limit. The event of an
     * approved change names the officers who signed. */
    {"approval_sign", OF_NOBODY},
    {"backup_read", OF_NOBODY},
    {"backup_done", OF_NOBODY},
    {"client_reissue", OF_NOBODY},
    {"audit_exported", BY_ROOM},
};

static enum rule rule_of(const char *operation)
{
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (strcmp(rows[i].operation, operation) == 0) {
            return rows[i].rule;
        }
    }
    return BY_LOGIN;
}

static enum hsm_role by_login(const Quadhsm__AuditEvent *event)
{
    return event->role == HSM_ROLE_SO || event->role == HSM_ROLE_PO ? (enum hsm_role)event->role
                                                                    : HSM_ROLE_NONE;
}

/* The role follows the user's name, which is quoted and can contain any text. */
static enum hsm_role by_password(const Quadhsm__AuditEvent *event)
{
    const char *quote = strrchr(event->details, '"');
    const char *rest = quote != NULL ? quote : event->details;

    return strstr(rest, "role=so") != NULL   ? HSM_ROLE_SO
           : strstr(rest, "role=po") != NULL ? HSM_ROLE_PO
                                             : HSM_ROLE_NONE;
}

enum hsm_role audit_keeper(const Quadhsm__AuditEvent *event)
{
    if (event->error != 0) {
        return HSM_ROLE_NONE; /* a wrong PIN, or the proposal of an approval */
    }
    switch (rule_of(event->operation)) {
    case BY_LOGIN:
        return by_login(event);
    case BY_PASSWORD:
        return by_password(event);
    case BY_APPROVAL:
        return event->officers[0] != '\0' ? HSM_ROLE_SO : by_login(event);
    case BY_ROOM:
        return strstr(event->details, AUDIT_KEEPER_FULL) != NULL ? HSM_ROLE_NONE : by_login(event);
    case OF_SO:
        return HSM_ROLE_SO;
    case OF_PO:
        return HSM_ROLE_PO;
    case OF_NOBODY:
        break;
    }
    return HSM_ROLE_NONE;
}
