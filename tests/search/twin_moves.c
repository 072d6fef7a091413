/* The search has no reads and no logins among its moves, and few changes that allow something.
 * start.c describes the names in these tables. */
#include "tests/search/twin_moves.h"

#include "hsm/logins.h"
#include "tests/search/must.h"
#include "wire/operation.h"

#define OLD START_OTHERS_PIN
#define NEW START_OWN_PIN
#define AES "CKA_CLASS:CKO_SECRET_KEY CKA_KEY_TYPE:CKK_AES +CKA_PRIVATE"
#define MADE "!made +CKA_TOKEN CKA_LABEL:made"

/* clang-format off */
#define CLUSTER(text) {.request = (text)}
#define APPS(text) {.partition = "apps", .request = (text)}
#define SET(key, attribute) APPS("set_attributes ref=$" key " " attribute)
#define RULES(text) APPS("partition_rules revision=$revision/apps rules.uses=ALL rules.uses_required=1" text)

static const struct move cluster[] = {
    /* Reads */
    CLUSTER("slots"), CLUSTER("partition_list"), CLUSTER("client_list"), CLUSTER("approval_list"),
    CLUSTER("user_list"), CLUSTER("kept_list"), CLUSTER("audit_read"), CLUSTER("exposure_list"),
    CLUSTER("stolen_list"), CLUSTER("removal_list"),
    CLUSTER("client_access name=www partition=vault look=1"),
    APPS("user_list"), APPS("kept_list"), APPS("credential_list"), APPS("health_check"),
    APPS("issuer_list"), CLUSTER("issuer_assigned"),
    APPS("find CKA_LABEL:made"), APPS("find CKA_LABEL:destroyed"),
    APPS("resolve key=made"),
    {.partition = "more", .request = "health_check"},

    /* Logins */
    APPS("login role=CO pin=" OLD), APPS("login role=CO pin=" NEW), APPS("login role=CU pin=" NEW),
    APPS("login role=CO"), /* renews the ticket */
    APPS("user_login role=CO name=shop password=" OLD), APPS("user_login role=CO name=shop password=" NEW),
    APPS("user_login role=PO name=annie password=" NEW),
    CLUSTER("user_login role=SO name=ben password=" NEW),
    CLUSTER("credential_login partition=apps user=robot"),

    /* Changes with a PIN */
    APPS("role_passwd role=CO old_pin=" OLD " new_pin=" NEW), APPS("role_passwd role=CO old_pin=" NEW " new_pin=" OLD),
    APPS("user_passwd role=CO name=shop old_password=" OLD " new_password=" NEW),
    APPS("user_passwd role=CO name=shop old_password=" NEW " new_password=" OLD),
    APPS("partition_init pin=" OLD), APPS("role_init role=CU pin=" NEW),
    {.partition = "more", .request = "partition_init pin=" NEW},

    /* Keys */
    APPS("unwrap " MADE " unwrapping=$plain wrapped=$wrapped-by/plain mechanism.type=CKM_AES_KEY_WRAP " AES),
    APPS("derive " MADE " base_key=$own mechanism.type=CKM_CONCATENATE_BASE_AND_KEY mechanism.salt_key=$extractable CKA_CLASS:CKO_SECRET_KEY CKA_KEY_TYPE:CKK_GENERIC_SECRET"),
    APPS("copy ref=$made +CKA_TOKEN CKA_LABEL:second"), APPS("copy " MADE " ref=$twin"),
    APPS("destroy id=$made"), APPS("hand_out key=$made room=32"),
    SET("extractable", "-CKA_EXTRACTABLE"), SET("extractable", "CKA_LABEL:renamed"),

    /* Administration */
    APPS("user_remove role=CO name=shop"), APPS("credential_remove id=$credential"),
    CLUSTER("approval_policy needed=2 kinds=382"), APPS("gateway_reassign gateways=gate decline=1"),
};

static const struct move names[] = {
    APPS("find CKA_QUADHSM_NAME:fresh"), APPS("find CKA_LABEL:data"), APPS("kept_list"),
    APPS("key_rotate name=fresh"), APPS("key_rotate name=pair"), APPS("key_rotate name=partner"),
    APPS("copy " MADE " ref=$data:v1"), APPS("copy " MADE " ref=$data:hmac:v2"),
    SET("data:v2", "-CKA_ENCRYPT"), SET("data:v2", "CKA_LABEL:renamed"), SET("pair:public:v1", "-CKA_VERIFY"),
};

static const struct move rights[] = {
    APPS("rights_list"), APPS("rights_list key=made"), APPS("rights_explain role=CO name=anna use=encrypt key=data"),
    APPS("find CKA_LABEL:made"), APPS("find CKA_LABEL:plain"),
};

static const struct twin_sequence cluster_sequences[] = {
    {.steps = {SET("plain", "+CKA_QUADHSM_DISABLED"), SET("plain", "-CKA_QUADHSM_DISABLED")}},
    {.steps = {SET("plain", "-CKA_ENCRYPT -CKA_DERIVE -CKA_UNWRAP"), SET("plain", "+CKA_ENCRYPT +CKA_DERIVE +CKA_UNWRAP")}},
    {.steps = {RULES(" rules.mechanisms=CKM_AES_GCM"), RULES("")}},
    {.steps = {SET("guarded", "+CKA_QUADHSM_DISABLED"), APPS("destroy id=$guarded"), SET("twin", "-CKA_QUADHSM_DISABLED")}},
    {.steps = {APPS("destroy id=$guarded"), APPS("zeroize key=$guarded")}},
    {.steps = {RULES(" rules.objects_max=1"), RULES("")}},
    {.steps = {RULES(" rules.hand_out=1"),
      APPS("generate " MADE " mechanism.type=CKM_AES_KEY_GEN CKA_VALUE_LEN:32 +CKA_QUADHSM_HAND_OUT " AES),
      RULES(" rules.hand_out=0")}},
    {.steps = {CLUSTER("client_access name=bens partition=apps change=DENY"), CLUSTER("client_access name=bens partition=apps")}},
    {.steps = {APPS("program_set role=CO name=robot"), APPS("credential_add role=CO user=robot kind=CLIENT client=bens"),
      APPS("credential_remove id=$credential")}},
    {.steps = {APPS("issuer_set name=ci url=ci refresher=bens jwt_lifetime_s=60 late_after_s=60"),
      APPS("issuer_set name=ci url=ci change=1 refresher=www jwt_lifetime_s=60 late_after_s=60"), APPS("issuer_remove name=ci")}},
    {.steps = {CLUSTER("gateway_enroll name=gate csr=$csr/second"), APPS("program_set role=CO name=robot gateways=gate"),
      CLUSTER("client_revoke name=gate")}},
    {.steps = {APPS("role_init role=CO overlap_s=60 pin=" NEW), APPS("role_init role=CO pin=" NEW)}},
    {.steps = {APPS("login role=CO pin=wrong-pin"), APPS("role_unlock role=CO")}, .repeats = LOGINS_TRIES - 1},
    {.steps = {APPS("approval_ask key=$guarded uses=5 within_s=600"), SET("guarded", "+CKA_QUADHSM_DISABLED")}},
    {.steps = {CLUSTER("node_demote node=" RIG_SILENT_NODE), CLUSTER("node_promote node=" RIG_SILENT_NODE)}},
    {.steps = {CLUSTER("cluster_freeze"), CLUSTER("cluster_freeze off=1")}},
};

static const struct twin_sequence names_sequences[] = {
    {.steps = {SET("data:versions", "+CKA_QUADHSM_DISABLED"), SET("data:versions", "-CKA_QUADHSM_DISABLED")}},
    {.steps = {CLUSTER("cluster_freeze"), CLUSTER("cluster_freeze off=1")}},
    {.steps = {RULES(" rules.mechanisms=CKM_AES_GCM"), RULES("")}},
    {.steps = {APPS("destroy id=$partner:v1"), APPS("kept_restore items.id=$kept/partner:v1 items.until_unix_s=$until/partner:v1")}},
    {.steps = {APPS("destroy id=$data:v2"), APPS("kept_restore items.id=$kept/data:v2 items.until_unix_s=$until/data:v2")}},
};

#define GRANT(user, rights) APPS("rights_set role=CO name=" user rights)

static const struct twin_sequence rights_sequences[] = {
    {.steps = {GRANT("anna", START_RIGHT("sign", "nothing")), GRANT("anna", START_RIGHT("all", "*")), GRANT("anna", START_ANNAS_RIGHTS)}},
    {.steps = {GRANT("anna", " unlimited=1"), GRANT("anna", START_RIGHT("all", "*")), GRANT("anna", " rights.folder=db" START_RIGHT("all", "*") START_RIGHT("all", "db/*"))}},
    {.steps = {GRANT("anna", " unlimited=1"), RULES(" rules.fixed_keys=1"), RULES(" rules.fixed_keys=0")}},
    /* The rights of others decide which labels she may give. */
    {.steps = {APPS("copy " MADE " ref=$own"), GRANT("shop", START_RIGHT("decrypt", "made-again")),
      APPS("limited_program_add role=CO name=robot" START_RIGHT("use", "made-name"))}},
};
/* clang-format on */

const struct move *twin_moves_at(enum start_world world, unsigned index)
{
    static const struct moves more[START_WORLDS] = {[START_CLUSTER] = {cluster, COUNT(cluster)},
                                                    [START_NAMES] = {names, COUNT(names)},
                                                    [START_RIGHTS] = {rights, COUNT(rights)}};

    if (index < moves_of[world].count) {
        return &moves_of[world].list[index];
    }
    index -= moves_of[world].count;
    return index < more[world].count ? &more[world].list[index] : NULL;
}

const struct twin_sequence *twin_moves_sequence(enum start_world world, unsigned index)
{
    if (world == START_RIGHTS) {
        return index < COUNT(rights_sequences) ? &rights_sequences[index] : NULL;
    }
    if (world == START_NAMES) {
        return index < COUNT(names_sequences) ? &names_sequences[index] : NULL;
    }
    return index < COUNT(cluster_sequences) ? &cluster_sequences[index] : NULL;
}

/* ---- exceptions ---- */

#define OP(name) QUADHSM__REQUEST__OP_##name

struct exception {
    unsigned operation;
    const char *why;
};

static const char no_records[] = "Its result does not come from the records.";
static const char own_state[] = "It describes the node that is asked, also without a majority.";
static const char no_client[] = "No client can send it, and the rig has no second machine.";
static const char no_kem[] = "OpenSSL 3.0 has no ML-KEM. It shares its handler with unwrap.";

static const struct exception left_out[] = {
    {OP(PING), no_records},
    {OP(RANDOM), no_records},
    {OP(USER_CHALLENGE), no_records},
    {OP(ENDPOINTS), own_state},
    {OP(CLUSTER_STATUS), own_state},
    {OP(USES_READ), own_state},
    {OP(LEADER_TRANSFER), "It acts on Raft, which the rig lacks."},
    {OP(BACKUP_READ), "A backup is sealed with a random key, so two answers always differ."},
    {OP(GRACE_END), "It succeeds only after a reseal, which no start has had."},
    {OP(ENCAPSULATE), no_kem},
    {OP(DECAPSULATE), no_kem},
    {OP(ANNOUNCE), no_client},
    {OP(AUDIT_RESOLVE), "No move gives a key a KMIP Name. It always waits for a barrier."},
    {OP(CLIENT_REISSUE), no_client},
    {OP(JOIN), no_client},
    {OP(KEY_ROTATE_DUE), no_client},
    {OP(NODE_ANNOUNCE), no_client},
    {OP(NODE_INIT), no_client},
    {OP(NODE_JOIN), no_client},
    {OP(NODE_KEY), no_client},
    {OP(NODE_CLEAR_CRASHES), no_client},
    {OP(NODE_REKEY), no_client},
    {OP(NODE_RENEW), no_client},
    {OP(NODE_STATUS), no_client},
    {OP(NODE_UNLOCK), no_client},
    {OP(NODE_UNLOCK_SHARE), no_client},
    {OP(NODE_ZEROIZE), no_client},
    {OP(PASSWORD_RESET), no_client},
};

static const struct exception not_waited_for[] = {
    {OP(DESTROY), "A clean-up would pay a round trip for each key. The command waits by itself."},
    {OP(KEPT_RESTORE),
     "The version that has stood in for the restored one only works a bit longer."},
    {OP(LOGIN), "A client that has guessed PINs until the role is locked would not wait."},
    {OP(ZEROIZE), "The node answers only when the other nodes have erased the key."},
};

static const char *find(const struct exception *list, size_t count, unsigned operation)
{
    for (size_t i = 0; i < count; i++) {
        if (list[i].operation == operation) {
            return list[i].why;
        }
    }
    return NULL;
}

bool twin_moves_is_left_out(unsigned operation)
{
    const char *why = find(left_out, COUNT(left_out), operation);

    return why == no_client ? (operation_find(operation)->from & OPERATION_FROM_CLIENT) == 0
                            : why != NULL;
}

bool twin_moves_need_not_wait(unsigned operation)
{
    return find(not_waited_for, COUNT(not_waited_for), operation) != NULL;
}

bool twin_moves_is_local(unsigned operation)
{
    /* The last six can make session objects, which need no commit. */
    static const unsigned local[] = {
        OP(SLOTS),  OP(HEALTH_CHECK), OP(LOGIN),         OP(USER_LOGIN), OP(CREDENTIAL_LOGIN),
        OP(FIND),   OP(RESOLVE),      OP(USE),           OP(USE_LONG),   OP(USE_MANY),
        OP(WRAP),   OP(HAND_OUT),     OP(CREATE),        OP(GENERATE),   OP(COPY),
        OP(UNWRAP), OP(DERIVE),       OP(SET_ATTRIBUTES)};

    for (size_t i = 0; i < COUNT(local); i++) {
        if (local[i] == operation) {
            return true;
        }
    }
    return false;
}
