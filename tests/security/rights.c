/* Lists the rights that handlers enforce beyond the table of operations. */
#include "tests/security/rights.h"

#define NOBODY OPERATION_ROLE(NONE)
#define SO OPERATION_ROLE(SO)
#define PO OPERATION_ROLE(PO)
#define CO OPERATION_ROLE(CO)
#define CU OPERATION_ROLE(CU)
#define AUDITOR OPERATION_ROLE(AUDITOR)
#define MONITOR OPERATION_ROLE(MONITOR)
#define OF_CLUSTER (NOBODY | SO | AUDITOR | MONITOR)
#define EVERY ((1u << RIGHTS_ROLES) - 1u)
#define OP(name) QUADHSM__REQUEST__OP_##name

/* clang-format off */
static const struct right rights[] = {
{OP(LOGIN), "with the PIN of the role", EVERY, 0, QH_OK},
{OP(FIND), "public objects", EVERY, 0, QH_OK},
{OP(FIND), "private objects; an auditor only keys and certificates", AUDITOR | CO | CU, ABOUT_PRIVATE, QH_OK},
{OP(RESOLVE), "a private key; an auditor only keys and certificates", AUDITOR | CO | CU, ABOUT_PRIVATE, QH_OK},
{OP(CREATE), "a public session object", EVERY, 0, QH_OK},
{OP(CREATE), "a private session object", CO | CU, ABOUT_PRIVATE, QH_OK},
{OP(CREATE), "a public token object", CO | PO, ABOUT_KEPT, QH_OK},
{OP(CREATE), "a private token object", CO, ABOUT_KEPT | ABOUT_PRIVATE, QH_OK},
{OP(GENERATE), "a public session key", EVERY, 0, QH_OK},
{OP(GENERATE), "a private session key", CO | CU, ABOUT_PRIVATE, QH_OK},
{OP(GENERATE), "a token key", CO, ABOUT_KEPT | ABOUT_PRIVATE, QH_OK},
{OP(DESTROY), "a public object", CO | PO, 0, QH_OK},
{OP(DESTROY), "a private object", CO, ABOUT_PRIVATE, QH_OK},
{OP(SET_ATTRIBUTES), "of a public object", CO | PO, 0, QH_OK},
{OP(SET_ATTRIBUTES), "of a private object", CO, ABOUT_PRIVATE, QH_OK},
{OP(COPY), "a public object into a session", EVERY, 0, QH_OK},
{OP(COPY), "a private object into a session", CO | CU, ABOUT_PRIVATE, QH_OK},
{OP(COPY), "an object into the token", CO, ABOUT_KEPT, QH_OK},
{OP(KEY_NAME), "of a key", CO, 0, QH_ENOTFOUND},
{OP(KEY_ROTATE), "of a name", CO, 0, QH_ENOTFOUND},
{OP(KEY_PREPARE), "a version of a name", CO, 0, QH_ENOTFOUND},
{OP(KEY_PROMOTE), "a pending version", CO, 0, QH_ENOTFOUND},
{OP(REPLACE), "a key", CO, 0, QH_ENOTFOUND},
{OP(HAND_OUT), "a key that was made for it", CO | CU, ABOUT_PRIVATE, QH_EUNEXTRACTABLE},
{OP(USE), "a public key", EVERY, 0, QH_OK},
{OP(USE), "a private key", CO | CU, ABOUT_PRIVATE, QH_OK},
{OP(USE_MANY), "an item with a public key", EVERY, 0, QH_OK},
{OP(USE_MANY), "an item with a private key", CO | CU, ABOUT_PRIVATE, QH_OK},
{OP(USE_LONG), "a public key", EVERY, 0, QH_OK},
{OP(USE_LONG), "a private key", CO | CU, ABOUT_PRIVATE, QH_OK},
{OP(WRAP), "with a private key", CO | CU, ABOUT_PRIVATE, QH_OK},
{OP(UNWRAP), "into a session, with a private key", CO | CU, ABOUT_PRIVATE, QH_OK},
{OP(UNWRAP), "into the token", CO, ABOUT_PRIVATE | ABOUT_KEPT, QH_OK},
{OP(DERIVE), "into a session, from a private key", CO | CU, ABOUT_PRIVATE, QH_OK},
{OP(DERIVE), "into the token", CO, ABOUT_PRIVATE | ABOUT_KEPT, QH_OK},
{OP(ENCAPSULATE), "into a session, for a private object", CO | CU, ABOUT_PRIVATE, QH_EKEYTYPE},
{OP(ENCAPSULATE), "into the token", CO, ABOUT_PRIVATE | ABOUT_KEPT, QH_EKEYTYPE},
{OP(DECAPSULATE), "into a session, with a private key", CO | CU, ABOUT_PRIVATE, QH_EKEYTYPE},
{OP(DECAPSULATE), "into the token", CO, ABOUT_PRIVATE | ABOUT_KEPT, QH_EKEYTYPE},
{OP(ROLE_INIT), "the PIN of po", SO, ABOUT_PO, QH_OK},
{OP(ROLE_INIT), "the PIN of co or cu", PO, 0, QH_OK},
{OP(ROLE_INIT), "the password of so: only `role_passwd` does", 0, ABOUT_SO, QH_OK},
{OP(ROLE_PASSWD), "with the old PIN", EVERY, 0, QH_EPIN},
{OP(ROLE_UNLOCK), "po", SO, ABOUT_PO, QH_OK},
{OP(ROLE_UNLOCK), "co or cu", SO | PO, 0, QH_OK},
{OP(PARTITION_INIT), "with the PIN of po", EVERY, 0, QH_EPIN},
{OP(BACKUP_READ), "sealed for the owner's recovery secret", EVERY, ABOUT_ADMIN, QH_OK},
{OP(KEPT_LIST), "deleted partitions", OF_CLUSTER, ABOUT_CLUSTER | ABOUT_ADMIN, QH_OK},
{OP(KEPT_LIST), "destroyed keys of a partition", EVERY & ~NOBODY, 0, QH_OK},
{OP(KEPT_RESTORE), "a deleted partition", SO, ABOUT_CLUSTER | ABOUT_ADMIN, QH_ENOTFOUND},
{OP(KEPT_RESTORE), "destroyed keys", SO | PO, 0, QH_ENOTFOUND},
{OP(USER_SET), "of so, auditor or monitor", SO, ABOUT_CLUSTER, QH_ENOTFOUND},
{OP(USER_SET), "of po", SO, ABOUT_PO, QH_ENOTFOUND},
{OP(USER_SET), "of co or cu", PO, 0, QH_ENOTFOUND},
{OP(USER_REMOVE), "of so, auditor or monitor", SO, ABOUT_CLUSTER, QH_ENOTFOUND},
{OP(USER_REMOVE), "of po", SO, ABOUT_PO, QH_ENOTFOUND},
{OP(USER_REMOVE), "of co or cu", PO, 0, QH_ENOTFOUND},
{OP(USER_UNLOCK), "of auditor or monitor", SO, ABOUT_CLUSTER, QH_ENOTFOUND},
{OP(USER_UNLOCK), "of po", SO, ABOUT_PO, QH_ENOTFOUND},
{OP(USER_UNLOCK), "of co or cu", PO, 0, QH_ENOTFOUND},
{OP(USER_PASSWD), "with the old password", EVERY, 0, QH_ENOTFOUND},
{OP(USER_LOGIN), "with the user's password or key", EVERY, 0, QH_ENOTFOUND},
{OP(PROGRAM_SET), "a user of co or cu, and its gateways", PO, 0, QH_ENOTFOUND},
{OP(GATEWAY_REASSIGN), "the users of a revoked gateway", PO, 0, QH_ENOTFOUND},
{OP(CREDENTIAL_ADD), "for a user of co or cu", PO, 0, QH_ENOTFOUND},
{OP(CREDENTIAL_REMOVE), "of a user of co or cu", PO, 0, QH_ENOTFOUND},
{OP(CREDENTIAL_LOGIN), "as a user that names the client, as a gateway or as a credential", EVERY, 0, QH_EPIN},
{OP(ISSUER_SET), "an issuer of JWTs", PO, 0, QH_ENOTFOUND},
{OP(ISSUER_REMOVE), "an issuer of JWTs", PO, 0, QH_ENOTFOUND},
{OP(ISSUER_REFRESH), "the keys of an issuer that names the client", EVERY, 0, QH_ENOTFOUND},
{OP(LIMITED_USER_ADD), "of co or cu", PO, 0, QH_EINVAL},
{OP(LIMITED_PROGRAM_ADD), "of co or cu", PO, 0, QH_EINVAL},
{OP(RIGHTS_SET), "of a user of co or cu", PO, 0, QH_ENOTFOUND},
{OP(RIGHTS_LIST), "the rights of users; co gets only its own", SO | PO | CO | AUDITOR, 0, QH_OK},
{OP(RIGHTS_LIST), "who has rights on a key", PO | AUDITOR, ABOUT_PRIVATE, QH_ENOTFOUND},
{OP(RIGHTS_EXPLAIN), "whether a user may use a key", PO | AUDITOR, 0, QH_ENOTFOUND},
{OP(CLUSTER_STATUS), "administrators and monitors see all partitions", OF_CLUSTER, 0, QH_OK},
{OP(APPROVAL_SIGN), "with the key of an officer", OF_CLUSTER, ABOUT_ADMIN, QH_ENOTFOUND},
{OP(APPROVAL_SIGN), "to cancel a proposal", SO, ABOUT_SO | ABOUT_ADMIN, QH_ENOTFOUND},
{OP(PARTITION_RULES), "reading and tightening", SO | PO, 0, QH_OK},
{OP(PARTITION_RULES), "loosening", SO, ABOUT_SO, QH_OK},
{OP(ZEROIZE), "a key", PO | CO, 0, QH_ENOTFOUND},
{OP(ZEROIZE), "a partition, or the cluster", SO, ABOUT_CLUSTER | ABOUT_ADMIN, QH_ENOTFOUND},
};

static const struct right_proof proofs[] = {
{OP(NODE_INIT), "a node that belongs to no cluster", QH_EEXIST},
{OP(NODE_JOIN), "a token of `quadhsm cluster token`", QH_EMALFORMED},
{OP(NODE_UNLOCK), "the passphrase, or the key file of the configuration", QH_EEXIST},
{OP(CLIENT_REISSUE), "the login or the password of a security officer", QH_EPIN},
{OP(CLIENT_ENROLL), "the login of a security officer", QH_ENOLOGIN},
{OP(MONITOR_ENROLL), "the login of a security officer", QH_ENOLOGIN},
{OP(GATEWAY_ENROLL), "the login of a security officer", QH_ENOLOGIN},
{OP(APPROVAL_SIGN), "the key of an officer", QH_ENOTFOUND},
{OP(PASSWORD_RESET), "the recovery secret", QH_EPERM},
{OP(KEY_ROTATE_DUE), "a name whose scheduled rotation is due", QH_EPERM},
{OP(JOIN), "a token of `quadhsm cluster token`", QH_OK},
{OP(ANNOUNCE), "the cluster's key, or the key of the node's certificate", QH_OK},
{OP(NODE_RENEW), "the key of the node's certificate, which may have ended", QH_OK},
{OP(NODE_KEY), "the key of the node's certificate, and that the owner allows it", QH_OK},
{OP(NODE_UNLOCK_SHARE), "enough shares of the unlock secret", QH_EEXIST},
};
/* clang-format on */

const struct right *rights_next(unsigned op, unsigned *index)
{
    while (*index < sizeof rights / sizeof rights[0]) {
        const struct right *right = &rights[(*index)++];

        if (right->op == op) {
            return right;
        }
    }
    return NULL;
}

const struct right_proof *rights_proof(unsigned op)
{
    for (unsigned i = 0; i < sizeof proofs / sizeof proofs[0]; i++) {
        if (proofs[i].op == op) {
            return &proofs[i];
        }
    }
    return NULL;
}

unsigned rights_next_operation(unsigned op, const char **ret_name)
{
    const ProtobufCMessageDescriptor *request = &quadhsm__request__descriptor;
    const ProtobufCFieldDescriptor *next = NULL;

    for (unsigned i = 0; i < request->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &request->fields[i];

        if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0 && field->id > op &&
            (next == NULL || field->id < next->id)) {
            next = field;
        }
    }
    if (next == NULL) {
        return 0;
    }
    *ret_name = next->name;
    return next->id;
}
