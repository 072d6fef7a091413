/* Builds the worlds with ordinary requests, on top of the cluster of tests/search/start.c. */
#include "tests/dispatch/world.h"

#include <inttypes.h>
#include <string.h>

#include "base/base64.h"
#include "base/tags.h"
#include "base/text.h"
#include "crypto/audit/approval.h"
#include "crypto/core/signer.h"
#include "hsm/formats.h"
#include "hsm/join_token.h"
#include "node/request/node.h"
#include "tests/dispatch/stand_ins.h"
#include "tests/dispatch/values.h"
#include "tests/search/cheap.h"
#include "tests/search/message.h"
#include "tests/search/must.h"
#include "tests/search/start.h"
#include "wire/frame.h"
#include "wire/login_text.h"

#define KNOWN_MAX 256u
#define OLDER_FORMAT 11u
#define PIN START_OTHERS_PIN
#define AES WORLD_AES

const char *const world_names[WORLDS] = {"open", "approvals", "strict", "frozen", "older"};
const char world_joiner[] = "a joining node", world_root[] = "the control socket";

#define NAMED(role, name) "user_login role=" role " name=" name " password=" PIN

/* The first user for whom a row works is its usual one. */
const struct world_user world_users[] = {
    {"co", "www", "apps", "login role=CO pin=" PIN},
    {"so", "bens", NULL, "login role=SO pin=" PIN},
    {"po", "bens", "apps", "login role=PO pin=" PIN},
    {"root", world_root, NULL, NULL},
    {"joiner", world_joiner, NULL, NULL},
    {"gateway", "gate", NULL, "credential_login token=" WORLD_TOKEN},
    {"limited", "www", "apps", NAMED("CO", "tina")},
    {"cu", "www", "apps", "login role=CU pin=" PIN},
    {"nobody", "www", NULL, NULL},
    {"named-co", "www", "apps", NAMED("CO", "shop")},
    {"named-so", "bens", NULL, NAMED("SO", "ben")},
    {"auditor", "bens", NULL, NAMED("AUDITOR", "audrey")},
    {"monitor", "bens", NULL, NAMED("MONITOR", "mona")},
    {"root-so", world_root, NULL, "login role=SO pin=" PIN},
    {"other-co", "bens", "vault", "login role=CO pin=" PIN},
    {"watcher", "watch", NULL, NULL},
    {"stranger", "unknown", NULL, NULL},
};
const unsigned world_user_count = COUNT(world_users);

enum { CO, SO, PO, ROOT, JOINER };

/* The answer gets the name @keeps. Further objects of an answer are @keeps/1 and so on. */
struct line {
    unsigned user;
    const char *keeps, *request;
};

/* clang-format off */
#define USES " +CKA_WRAP +CKA_UNWRAP +CKA_DERIVE +CKA_EXTRACTABLE"
#define SECRET "generate mechanism.type=CKM_AES_KEY_GEN CKA_VALUE_LEN:32 +CKA_TOKEN "
#define KEY(label, more) {CO, label, SECRET "CKA_LABEL:" label more}
#define PAIR(label, type, public, private) \
    {CO, label, "generate mechanism.type=CKM_" type "_KEY_PAIR_GEN CKA_LABEL:" label " " public " / CKA_LABEL:" label " " private}
#define NAME_OF(name) {CO, name "-name", "find CKA_CLASS:CKO_DATA CKA_QUADHSM_NAME:" name}
#define VERSION(name, number) {CO, name "-" number, "find CKA_KEY_TYPE:CKK_AES CKA_QUADHSM_NAME:" name " CKA_QUADHSM_VERSION:" number}
#define RIGHTS START_RIGHT("all", "team/*") START_RIGHT("use", "aes") START_RIGHT("use,manage", "data") \
    START_RIGHT("sign", "ec") " rights.folder=team"
#define RULES "partition_rules revision=$revision/apps "

static const struct line people[] = {
    {PO, NULL, "role_init role=CU pin=" PIN},
    {PO, NULL, "limited_user_add role=CO name=tina password=" PIN RIGHTS},
    {SO, NULL, "user_set role=AUDITOR name=audrey password=" PIN},
    {SO, NULL, "user_set role=MONITOR name=mona password=" PIN},
    {SO, NULL, "monitor_enroll name=watch csr=$csr/first"},
    {SO, "certificate", "gateway_enroll name=gate csr=$csr/first"},
    {SO, "spare", "gateway_enroll name=former csr=$csr/first"},
    {PO, NULL, "program_set role=CO name=service gateways=gate gateways=former"},
    {PO, NULL, "limited_program_add role=CO name=job gateways=gate" RIGHTS},
    {PO, "credential", "credential_add role=CO user=service kind=TOKEN token=" WORLD_TOKEN},
    {PO, NULL, "credential_add role=CO user=job kind=CLIENT client=www"},
    {PO, NULL, "issuer_set name=idp url=idp keys=$key/anna refresher=bens jwt_lifetime_s=600 late_after_s=600"},
    {PO, NULL, "credential_add role=CO user=service kind=CERTIFICATE certificate=$certificate"},
    {PO, "access", "credential_add role=CO user=service kind=KEY token=qhakBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBA"},
    {PO, "issuer", "issuer_list"},
    {PO, NULL, "credential_add role=CO user=service kind=JWT issuer_name=idp audience=hsm subject=pod"},
    {SO, NULL, "client_revoke name=former"},
    {SO, NULL, "gateway_enroll name=former csr=$csr/second"},
    {SO, NULL, "partition_create name=empty claimable=1"},
    {SO, NULL, RULES "rules.uses=ALL rules.uses_required=1 rules.hand_out=1 export=CLEAR legacy=1"},
    {SO, "token", "token_create"},
    {JOINER, NULL, "join node=four raft_id=4 format=$format region=there peer_host=localhost peer_port=4 client_host=localhost client_port=4 csr=$csr/first key_box_pk=$recovery/anna token_id=$token proof=$token/1"},
    {SO, "next-token", "token_create"},
};

static const struct line keys[] = {
    KEY("aes", USES " CKA_ID:aes"),
    {CO, "hmac", "generate mechanism.type=CKM_GENERIC_SECRET_KEY_GEN CKA_VALUE_LEN:32 +CKA_TOKEN CKA_LABEL:hmac +CKA_DERIVE +CKA_EXTRACTABLE"},
    PAIR("ec", "EC", "+CKA_TOKEN CKA_EC_PARAMS:$p256", "+CKA_TOKEN +CKA_DERIVE +CKA_EXTRACTABLE"),
    PAIR("rsa", "RSA_PKCS", "+CKA_TOKEN CKA_MODULUS_BITS:2048 +CKA_WRAP", "+CKA_TOKEN +CKA_UNWRAP +CKA_EXTRACTABLE"),
    PAIR("always", "EC", "CKA_EC_PARAMS:$p256", "+CKA_TOKEN +CKA_DERIVE +CKA_ALWAYS_AUTHENTICATE"),
    PAIR("held-ed", "EC_EDWARDS", "CKA_EC_PARAMS:$ed25519", "-CKA_TOKEN"),
    KEY("handed", " +CKA_EXTRACTABLE +CKA_QUADHSM_HAND_OUT"),
    KEY("open", USES " -CKA_PRIVATE"),
    KEY("rigid", USES " -CKA_MODIFIABLE -CKA_COPYABLE -CKA_DESTROYABLE +CKA_WRAP_WITH_TRUSTED"),
    KEY("picky", USES " CKA_WRAP_TEMPLATE:$stored CKA_UNWRAP_TEMPLATE:$stored CKA_DERIVE_TEMPLATE:$stored"),
    KEY("fixed", " CKA_QUADHSM_PURPOSE:3"),
    KEY("teams", USES " CKA_QUADHSM_FOLDER:team"),
    KEY("early-days", USES " CKA_QUADHSM_STATE:1"),
    KEY("disabled", USES), KEY("deactivated", USES), KEY("compromised", USES), KEY("erased", USES),
    {CO, "des", "create CKA_CLASS:CKO_SECRET_KEY CKA_KEY_TYPE:CKK_DES3 +CKA_TOKEN -CKA_ENCRYPT -CKA_SIGN +CKA_UNWRAP CKA_VALUE:abdghkmnpsuvyzCEFIJLOQRT"},
    {CO, "note", "create CKA_CLASS:CKO_DATA +CKA_TOKEN CKA_LABEL:note CKA_VALUE:text"},
    {CO, "cert", "create CKA_CLASS:CKO_CERTIFICATE CKA_CERTIFICATE_TYPE:0 +CKA_TOKEN CKA_SUBJECT:gate CKA_VALUE:$certificate"},
    {CO, "held-disabled", "copy ref=$disabled -CKA_TOKEN"},
    {CO, "held-erased", "copy ref=$erased -CKA_TOKEN"},
    {CO, NULL, SECRET "+CKA_QUADHSM_WITH_HMAC CKA_QUADHSM_NAME:data"},
    {CO, NULL, "key_rotate name=data"},
    {CO, NULL, SECRET "CKA_QUADHSM_NAME:gone"},
    {CO, NULL, SECRET "CKA_QUADHSM_NAME:off"},
    {CO, NULL, SECRET "CKA_QUADHSM_NAME:due CKA_QUADHSM_ROTATE_EVERY:86400"},
    {CO, NULL, SECRET "CKA_QUADHSM_NAME:next"},
    {CO, NULL, "key_prepare name=next"},
    PAIR("pair", "EC_EDWARDS", "+CKA_TOKEN CKA_EC_PARAMS:$ed25519", "+CKA_TOKEN CKA_QUADHSM_NAME:pair"),
    NAME_OF("data"), NAME_OF("gone"), NAME_OF("off"), NAME_OF("due"), VERSION("data", "1"), VERSION("data", "2"), VERSION("gone", "1"),
};

/* A node that lags has missed these. */
static const struct line last_changes[] = {
    {CO, NULL, "key_rotate name=data"},
    {CO, NULL, "destroy id=$data-1"},
    {CO, NULL, "destroy id=$gone-1"},
    {CO, NULL, "set_attributes ref=$off-name +CKA_QUADHSM_DISABLED"},
    {CO, NULL, "set_attributes ref=$disabled +CKA_QUADHSM_DISABLED"},
    {CO, NULL, "set_attributes ref=$deactivated CKA_QUADHSM_STATE:3"},
    {CO, NULL, "set_attributes ref=$compromised CKA_QUADHSM_STATE:4"},
    {CO, NULL, "zeroize key=$erased"},
    KEY("newest", USES " CKA_QUADHSM_TAGS:$tags"),
    {CO, "sealed", "use kind=ENCRYPT ref=$aes data=$zeros " WORLD_GCM("")},
    {CO, "sealed-by-name", "use kind=ENCRYPT name=data version=0 data=$zeros mechanism.type=CKM_AES_GCM mechanism.node_iv=1 mechanism.tag_bits=128"},
    {CO, "padded", "use kind=ENCRYPT ref=$aes data=$zeros mechanism.type=CKM_AES_CBC_PAD mechanism.iv=$zeros"},
    {CO, "rsa-sealed", "use kind=ENCRYPT ref=$rsa data=$zeros mechanism.type=CKM_RSA_PKCS_OAEP " WORLD_OAEP},
    {CO, "mac", "use kind=SIGN ref=$hmac data=$zeros mechanism.type=CKM_SHA256_HMAC"},
    {CO, "ec-signature", "use kind=SIGN ref=$ec/1 data=$zeros mechanism.type=CKM_ECDSA_SHA256"},
    {CO, "pair-signature", "use kind=SIGN name=pair data=$zeros mechanism.type=CKM_EDDSA"},
    {CO, "wrapped", "wrap wrapping=$aes key=$extractable mechanism.type=CKM_AES_KEY_WRAP"},
    {CO, "wrapped-ec", "wrap wrapping=$aes key=$ec/1 mechanism.type=CKM_AES_KEY_WRAP_KWP"},
    {CO, "rsa-wrapped", "wrap wrapping=$rsa key=$aes mechanism.type=CKM_RSA_AES_KEY_WRAP mechanism.key_bits=256 " WORLD_OAEP},
    {CO, "context", "login role=CO pin=" PIN " ^ticket=$ticket/co"},
    {SO, "challenge", "user_challenge"},
    {CO, "receipt", "ping"},
};

static const struct line approvals[] = {
    {SO, NULL, RULES "rules.uses=COUNTS rules.hand_out=1"},
    {SO, NULL, "approval_policy needed=2 kinds=0x17e"},
    {CO, NULL, "set_attributes ref=$guarded +CKA_QUADHSM_APPROVAL -CKA_EXTRACTABLE"},
    {CO, NULL, "set_attributes ref=$hmac +CKA_QUADHSM_APPROVAL -CKA_EXTRACTABLE"},
    {CO, NULL, "set_attributes ref=$ec/1 +CKA_QUADHSM_APPROVAL -CKA_EXTRACTABLE"},
    {CO, NULL, "set_attributes ref=$pair/1 +CKA_QUADHSM_APPROVAL"},
    {CO, NULL, "approval_ask key=$hmac uses=3 within_s=600"},
};
static const struct line unsigned_approval = {CO, "approval", "approval_ask key=$guarded uses=5 within_s=600"};

static const struct line strict = {SO, NULL, RULES "rules.uses=FAILURES rules.fips=1 rules.fixed_keys=1 rules.unique_labels=1 rules.objects_max=40 rules.operations_max=100 rules.rsa_bits_min=3072 export=NEVER legacy=0"};
static const struct line frozen = {SO, NULL, "cluster_freeze"};
/* clang-format on */

static struct {
    char name[32];
    struct buffer value;
} known[KNOWN_MAX];
static unsigned known_count;

static struct state start;
static struct rig_saved worlds[WORLDS], before;
static struct principal principals[COUNT(world_users)];
static struct bytes tickets[COUNT(world_users)];

/* ---- names ---- */

static struct bytes keep(const char *name, size_t index, struct bytes value)
{
    QH_ASSERT(known_count < KNOWN_MAX);
    (void)snprintf(known[known_count].name, sizeof known->name, index > 0 ? "%s/%zu" : "%s", name,
                   index);
    MUST(buffer_copy(value, &known[known_count].value));
    return buffer_bytes(known[known_count++].value);
}

static bool look_up_fixed(const char *name, struct bytes *ret_value)
{
    for (unsigned i = 0; i < known_count; i++) {
        if (strcmp(known[i].name, name) == 0) {
            *ret_value = buffer_bytes(known[i].value);
            return true;
        }
    }
    return person_look_up(&start.anna, &start.survey, name, ret_value);
}

struct finding {
    struct bytes id;
    struct store_record record;
    uint64_t until_unix_s;
};

/* The key of an object, a partition, a user or an issuer ends with its id, also in the trash. */
static bool find_record(void *data, const struct store_record *record)
{
    struct finding *finding = data;
    struct bytes key = record->key;
    struct record_trash trash;

    if (strchr("opkdwt", key.base[0]) == NULL ||
        memcmp(key.base + key.size - OBJECT_ID_SIZE, finding->id.base, OBJECT_ID_SIZE) != 0) {
        return true;
    }
    finding->record = *record;
    finding->until_unix_s = record_key_is_trash(key, &trash) ? trash.until_unix_s : 0;
    return false;
}

/* revision/ and until/ are of the present store, and old-key/ and old-value/ of world_before(). */
static bool look_up(void *data, const char *name, struct bytes *ret_value)
{
    static struct finding finding;
    struct bytes text = text_bytes(name);
    bool is_old = text_begins(text, "old-key/") || text_begins(text, "old-value/");

    (void)data;
    if (!is_old && !text_begins(text, "revision/") && !text_begins(text, "until/")) {
        return look_up_fixed(name, ret_value);
    }
    if (!look_up_fixed(strchr(name, '/') + 1, &finding.id)) {
        return false;
    }
    store_scan(is_old ? before.store : rig_store(), (struct bytes){0}, (struct bytes){0},
               find_record, &finding);
    if (is_old) {
        *ret_value = text_begins(text, "old-key/") ? finding.record.key : finding.record.value;
    } else {
        ret_value->base = (const uint8_t *)(name[0] == 'r' ? &finding.record.mod_revision
                                                           : &finding.until_unix_s);
        ret_value->size = sizeof(uint64_t);
    }
    return true;
}

Quadhsm__Request *world_request(const char *partition, const char *text)
{
    Quadhsm__Request *message = message_make(text, look_up, NULL);

    if (message != NULL && partition != NULL) {
        const struct directory_partition *found =
            directory_partition_by_name(rig_directory(), partition);

        QH_ASSERT(found != NULL);
        message->partition = wire_bytes((struct bytes){found->id, sizeof found->id});
    }
    return message;
}

/* ---- what answers give ---- */

static void keep_objects(const char *name, const Quadhsm__ObjectList *list)
{
    for (size_t i = 0; i < list->n_objects; i++) {
        const Quadhsm__ObjectRef *ref = list->objects[i]->ref;

        values_add(POOL_OBJECTS,
                   keep(name, i, wire_span(ref->id.len > 0 ? ref->id : ref->session)));
        for (size_t at = 0; i == 0 && at < list->objects[0]->n_attributes; at++) {
            if (list->objects[0]->attributes[at]->type == CKA_EC_POINT) {
                values_add(POOL_BLOBS,
                           keep(name, 9, wire_span(list->objects[0]->attributes[at]->value)));
            }
        }
    }
}

static void keep_token(const char *name, const char *text)
{
    static const uint8_t exporter[32];
    uint8_t proof[JOIN_TOKEN_PROOF_SIZE];
    struct join_token token;

    MUST(join_token_parse(text, &token));
    join_token_proof(token.secret, exporter, "joiner", proof);
    values_add(POOL_IDS, keep(name, 0, (struct bytes){token.id, sizeof token.id}));
    (void)keep(name, 1, (struct bytes){proof, sizeof proof});
    join_token_close(&token);
}

static void keep_approval(const char *name, const Quadhsm__ApprovalInfo *approval)
{
    uint8_t signature[SIGNER_SIGNATURE_SIZE_MAX];
    struct buffer text;
    size_t size;

    MUST(approval_signed_text(approval->text, false, &text));
    MUST(signer_sign(known_officer_key("ben"), buffer_bytes(text), signature, &size));
    buffer_free(&text);
    (void)keep(name, 0, wire_span(approval->id));
    (void)keep(name, 1, (struct bytes){signature, size});
}

static void keep_answer(const char *name, const Quadhsm__Response *response)
{
    const char *id;

    switch ((int)response->result_case) {
    case QUADHSM__RESPONSE__RESULT_OBJECTS:
        keep_objects(name, response->objects);
        break;
    case QUADHSM__RESPONSE__RESULT_TOKEN:
        keep_token(name, response->token->text);
        break;
    case QUADHSM__RESPONSE__RESULT_APPROVALS:
        keep_approval(name, response->approvals->approvals[0]);
        break;
    case QUADHSM__RESPONSE__RESULT_LOGIN:
        values_add(POOL_TICKETS, keep(name, 0, wire_span(response->login->ticket)));
        break;
    case QUADHSM__RESPONSE__RESULT_CREDENTIAL_LOGIN:
        values_add(POOL_TICKETS, keep(name, 0, wire_span(response->credential_login->ticket)));
        break;
    case QUADHSM__RESPONSE__RESULT_CREDENTIALS:
        id = response->credentials->credentials[0]->id;
        (void)keep(name, 0, (struct bytes){(const uint8_t *)id, strlen(id) + 1});
        values_add(POOL_CREDENTIALS, text_bytes(id));
        (void)keep(name, 1, text_bytes(response->credentials->credentials[0]->access_key_id));
        break;
    case QUADHSM__RESPONSE__RESULT_CLIENT_CERTIFICATE:
        values_add(POOL_BLOBS, keep(name, 0, wire_span(response->client_certificate->certificate)));
        values_add(POOL_BLOBS, keep(name, 1, wire_span(response->client_certificate->ca)));
        break;
    case QUADHSM__RESPONSE__RESULT_ISSUERS:
        (void)keep(name, 0, wire_span(response->issuers->issuers[0]->id));
        break;
    case QUADHSM__RESPONSE__RESULT_PONG:
        (void)keep(name, 0, wire_span(response->pong->receipt));
        break;
    default:
        QH_ASSERT(response->result_case == QUADHSM__RESPONSE__RESULT_OUTPUT);
        values_add(POOL_BLOBS, keep(name, 0, wire_span(response->output->data)));
    }
}

/* ---- requests ---- */

static void send_text(unsigned user, const char *partition, const char *text, const char *keeps)
{
    static uint64_t id[2] = {0, UINT64_MAX};
    struct rig_call call = {world_request(partition, text), principals[user], {0}};
    ProtobufCMessage *response;

    if (call.message == NULL) {
        DIE("%s: a name is not known", text);
    }
    id[0]++;
    call.message->id = 1;
    call.message->request_id = wire_bytes((struct bytes){(const uint8_t *)id, sizeof id});
    if (call.message->ticket.len == 0) {
        call.message->ticket = wire_bytes(tickets[user]);
    }
    if (id[0] % 32 == 0) {
        values_add(POOL_REQUESTS, wire_span(call.message->request_id));
    }
    rig_forget();
    rig_send(&call, 1);
    if (call.answer.response->error != QH_OK) {
        DIE("%s: %s: %s", text, err_message((enum qh_err)call.answer.response->error),
            call.answer.response->detail);
    }
    MUST(wire_copy(&call.answer.response->base, &response)); /* It may have packed attributes. */
    if (keeps != NULL) {
        keep_answer(keeps, (const Quadhsm__Response *)response);
    }
    wire_message_free(response);
    wire_message_free(&call.answer.response->base);
}

static void run_lines(const struct line *lines, size_t count)
{
    for (const struct line *line = lines; line < lines + count; line++) {
        bool in_apps =
            line->user == CO || line->user == PO || text_begins(text_bytes(line->request), RULES);

        send_text(line->user, in_apps ? "apps" : NULL, line->request, line->keeps);
    }
}

static void log_in(unsigned first, unsigned end)
{
    for (unsigned i = first; i < end; i++) {
        const struct world_user *user = &world_users[i];
        const struct directory_client *client =
            directory_client_by_name(rig_directory(), user->client);
        char name[sizeof known->name];

        if (user->client == world_joiner) {
            principals[i].origin = REQUEST_FROM_JOINER;
        } else if (user->client == world_root) {
            principals[i] = (struct principal){.origin = REQUEST_FROM_CONTROL, .client = {1}};
            local_admin_fingerprint(principals[i].client, principals[i].fingerprint);
        } else if (client != NULL) {
            memcpy(principals[i].fingerprint, client->fingerprint, FINGERPRINT_SIZE);
        }
        if (user->login != NULL) {
            (void)snprintf(name, sizeof name, "ticket/%s", user->name);
            send_text(i, user->partition, user->login, name);
            QH_ASSERT(look_up_fixed(name, &tickets[i]));
        }
    }
}

void world_approve(void)
{
    const struct person ben = {.client = "bens"};

    person_sign(&ben, "ben");
    person_sign(&ben, "carl");
}

/* ---- the pools ---- */

static void keep_constants(void)
{
    static const uint8_t p256[] = {0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07};
    static const uint8_t stored[13] = {CKA_TOKEN, [8] = 1, [12] = 1};
    static const uint8_t pieces[] = {
        CK_SP800_108_ITERATION_VARIABLE, 0, 4, 0, CK_SP800_108_BYTE_ARRAY, 0, 1, 0, 'a'};
    uint64_t format = formats_current();
    struct bytes_writer writer;
    uint8_t tags[32];

    bytes_writer_init(&writer, tags, sizeof tags);
    tags_write(&writer, &(struct tag){TAGS_NAME_TYPE, TAGS_NAME, text_bytes("tagged")});
    (void)keep("tags", 0, (struct bytes){tags, writer.size});
    (void)keep("p256", 0, (struct bytes){p256, sizeof p256});
    (void)keep("stored", 0, (struct bytes){stored, sizeof stored});
    (void)keep("pieces", 0, (struct bytes){pieces, sizeof pieces});
    (void)keep("format", 0, (struct bytes){(const uint8_t *)&format, sizeof format});
    (void)keep("part", 0, values_filler(USE_DATA_SIZE_MAX));
}

static void append_base64(char *text, size_t room, struct bytes data)
{
    QH_ASSERT(strlen(text) + BASE64_TEXT_ROOM(data.size) + 1 < room);
    base64_encode(data, BASE64_URL, text + strlen(text));
}

/* Ben's answer to the challenge, and a JWT of the issuer that has Anna's key. */
static void keep_signed(void)
{
    struct login_text login = {SIGNER_LOGIN, principals[SO].fingerprint, NULL, HSM_ROLE_SO, "ben",
                               {0}};
    char text[LOGIN_TEXT_ROOM], claims[128];
    uint8_t signature[SIGNER_SIGNATURE_SIZE_MAX];
    size_t size;

    QH_ASSERT(look_up_fixed("challenge", &login.challenge));
    MUST(login_text_make(&login, text));
    MUST(signer_sign(known_officer_key("ben"), text_bytes(text), signature, &size));
    (void)keep("challenge", 1, (struct bytes){signature, size});
    (void)snprintf(claims, sizeof claims,
                   "{\"iss\":\"idp\",\"aud\":\"hsm\",\"sub\":\"pod\",\"iat\":%" PRIu64
                   ",\"exp\":%" PRIu64 "}",
                   rig_unix_s(), rig_unix_s() + 60);
    (void)snprintf(text, sizeof text, "eyJhbGciOiJFZERTQSJ9."); /* {"alg":"EdDSA"} */
    append_base64(text, sizeof text, text_bytes(claims));
    MUST(signer_sign(known_officer_key("anna"), text_bytes(text), signature, &size));
    QH_ASSERT(text_append(text, sizeof text, "."));
    append_base64(text, sizeof text, (struct bytes){signature, size});
    (void)keep("jwt", 0, text_bytes(text));
}

static bool add_record(void *data, const struct store_record *record)
{
    struct bytes key = record->key;
    struct bytes id = {key.base + key.size - OBJECT_ID_SIZE, OBJECT_ID_SIZE};
    struct record_trash trash;

    (void)data;
    if (record_key_is_trash(key, &trash)) {
        values_add_number(POOL_TIMES, trash.until_unix_s);
    }
    if (key.base[0] == 'o' || key.base[0] == 'k') {
        values_add(POOL_OBJECTS, id);
    } else if (key.base[0] == 'p' || key.base[0] == 'd') {
        values_add(POOL_PARTITIONS, id);
    } else if (key.base[0] == 'q' || key.base[0] == 't') {
        values_add(POOL_IDS, id);
    }
    return true;
}

static void add_words(enum pool pool, const char *words)
{
    for (size_t length; *words != '\0'; words += length + (words[length] == ' ')) {
        char name[sizeof known->name];
        struct bytes value = {(const uint8_t *)words, length = strcspn(words, " ")};

        if (words[0] == '$') {
            (void)snprintf(name, sizeof name, "%.*s", (int)length - 1, words + 1);
            QH_ASSERT(look_up_fixed(name, &value));
        }
        values_add(pool, value);
    }
}

static void add_names(void)
{
    for (unsigned i = 0; i < rig_directory()->user_count; i++) {
        const struct directory_user *user = &rig_directory()->users[i];

        if (strcmp(user->name, "service") == 0) {
            (void)keep("service", 0, (struct bytes){user->id, sizeof user->id});
        }
    }
    add_words(POOL_OBJECTS, "$own $early $erased");
    add_words(POOL_KEY_NAMES, "fresh data pair gone off due aes ec team team/teams team/* *");
    add_words(POOL_PARTITION_NAMES, "apps vault claims emptied empty old");
    add_words(POOL_USERS, "shop tina service job ben carl audrey pat");
    add_words(POOL_CLIENTS, "www bens gate former watch");
    add_words(POOL_NODES, "four one two " RIG_SILENT_NODE " there");
    add_words(POOL_CREDENTIALS, "idp");
    add_words(POOL_PINS, START_OWN_PIN " " PIN " " WORLD_TOKEN);
    add_words(POOL_BLOBS, "$csr/second $key/anna $key/annas-second $recovery/anna $secret/anna");
    add_words(POOL_RECORDS, "$backup-value/guarded $backup-value/destroyed $backup-value/apps");
    add_words(
        POOL_USES,
        "sign verify encrypt decrypt wrap unwrap derive export create import manage hand-out");
    values_add_number(POOL_TIMES, rig_unix_s());
    values_add_number(POOL_TIMES, rig_unix_s() * 1000);
}

/* ---- the worlds ---- */

static void save(enum world world)
{
    worlds[world] = rig_save();
    values_add_number(POOL_REVISIONS, store_revision(rig_store()));
    store_scan(rig_store(), (struct bytes){0}, (struct bytes){0}, add_record, NULL);
    rig_restore(&worlds[WORLD_OPEN]);
}

void world_open(void)
{
    Qhrec__Format format = QHREC__FORMAT__INIT;

    format.writable = OLDER_FORMAT;
    cheap_open();
    rig_open();
    known_open();
    stand_ins_open();
    start_build(&(struct start_role){.name = "none"}, &(struct start_policy){.name = "off"},
                &start);
    keep_constants();
    log_in(CO, JOINER + 1);
    run_lines(people, COUNT(people));
    log_in(JOINER + 1, world_user_count);
    run_lines(keys, COUNT(keys));
    rig_wait(0); /* the events go into blocks */
    before = rig_save();
    run_lines(last_changes, COUNT(last_changes));
    save(WORLD_OPEN);
    run_lines(approvals, COUNT(approvals));
    world_approve();
    run_lines(&unsigned_approval, 1);
    save(WORLD_APPROVALS);
    run_lines(&strict, 1);
    save(WORLD_STRICT);
    run_lines(&frozen, 1);
    save(WORLD_FROZEN);
    rig_put(record_key_format(), &format.base);
    save(WORLD_OLDER);
    keep_signed();
    add_names();
    values_open();
}

void world_enter(enum world world)
{
    rig_undo(&worlds[world]);
}

const struct rig_saved *world_before(void)
{
    return &before;
}

struct principal world_principal(unsigned user)
{
    return principals[user];
}

struct bytes world_ticket(unsigned user)
{
    return tickets[user];
}
