/* The table of rows. world.c and tests/search/start.c describe the names in them. */
#include "tests/dispatch/rows.h"

#include <string.h>

#include "tests/search/message.h"
#include "tests/search/moves.h"
#include "tests/search/must.h"
#include "wire/frame.h"

#define OP(name) QUADHSM__REQUEST__OP_##name
#define PIN START_OTHERS_PIN
#define AES WORLD_AES
#define GCM WORLD_GCM("")

/* clang-format off */
#define APPS(text) {.partition = "apps", .request = (text)}
#define CLUSTER(text) {.request = (text)}
#define SLOW(factor, text) {.partition = "apps", .request = (text), .slowness = (factor)}
#define THEN(where, text) {.partition = (where), .request = (text), .follows = true}
#define TYPE(name) " mechanism.type=CKM_" name
#define STORED " +CKA_TOKEN CKA_LABEL:made"
#define PART " CKA_VALUE_LEN:16 " AES
#define ITEM(more) " items.request_id=$random items.use.data=$zeros " more
#define BY_RSA ITEM("items.use.ref=$rsa/1 items.use.mechanism.type=CKM_SHA256_RSA_PKCS")
#define BY_EC ITEM("items.use.ref=$ec/1 items.use.mechanism.type=CKM_ECDSA_SHA256")
#define LONG(more) "use_long id=$zeros size=1048592 " more
#define LONG_HMAC " use.ref=$hmac use.mechanism.type=CKM_SHA256_HMAC"
#define LONG_GCM " use.kind=ENCRYPT use.ref=$aes " WORLD_GCM("use.")
#define TRASH(name) "kept_restore items.id=$" name " items.until_unix_s=$until/" name
#define RECORD(name) " records.key=$backup-key/" name " records.value=$backup-value/" name
#define OLD(name) " records.key=$old-key/" name " records.value=$old-value/" name
#define CREDENTIAL "credential_add role=CO user=service "
#define TOKEN_DIGITS "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"

static const struct row own[] = {
    CLUSTER("ping receipt=$receipt"), CLUSTER("random size=16"), APPS("health_check"),

    APPS("resolve key=data with_parts=1"), APPS("resolve key=data as=LABEL"), CLUSTER("audit_resolve key=data as=NAME"),

    /* Uses of keys */
    APPS("use kind=ENCRYPT name=data data=$zeros mechanism.node_iv=1 mechanism.tag_bits=128" TYPE("AES_GCM")),
    APPS("use kind=DECRYPT name=data version=3 data=$sealed-by-name mechanism.node_iv=1 mechanism.tag_bits=128" TYPE("AES_GCM")),
    APPS("use kind=SIGN name=data data=$zeros" TYPE("SHA256_HMAC")),
    APPS("use kind=VERIFY name=pair data=$zeros signature=$pair-signature" TYPE("EDDSA")),
    APPS("use kind=ENCRYPT ref=$aes data=$zeros " GCM),
    APPS("use kind=DECRYPT ref=$aes data=$sealed " GCM),
    APPS("use kind=DECRYPT ref=$aes data=$padded mechanism.iv=$zeros" TYPE("AES_CBC_PAD")),
    APPS("use kind=VERIFY ref=$hmac data=$zeros signature=$mac" TYPE("SHA256_HMAC")),
    APPS("use kind=SIGN ref=$ec/1 data=$long-zeros" TYPE("ECDSA")),
    APPS("use kind=SIGN ref=$always/1 context_ticket=$context data=$zeros" TYPE("ECDSA_SHA256")),
    SLOW(10, "use kind=SIGN ref=$rsa/1 data=$zeros mechanism.salt_size=32 " WORLD_OAEP TYPE("SHA256_RSA_PKCS_PSS")),
    SLOW(10, "use kind=DECRYPT ref=$rsa/1 data=$rsa-sealed " WORLD_OAEP TYPE("RSA_PKCS_OAEP")),
    APPS("use_many" ITEM("items.use.ref=$hmac items.use.mechanism.type=CKM_SHA256_HMAC")
         ITEM("items.use.kind=ENCRYPT items.use.name=data " WORLD_GCM("items.use."))),
    SLOW(4, "use_many" BY_RSA BY_RSA BY_RSA), APPS("use_many" BY_EC BY_EC BY_EC),
    APPS("use_long id=$zeros size=16 use.data=$zeros" LONG_GCM),
    APPS("use_long id=$zeros size=32 use.kind=DECRYPT use.data=$sealed use.ref=$aes " WORLD_GCM("use.")),
    THEN("apps", "use_long id=$zeros size=32 pass=1 use.kind=DECRYPT use.data=$sealed use.ref=$aes " WORLD_GCM("use.")),
    APPS("use_long id=$zeros size=16 use.data=$zeros use.ref=$held-ed/1 use.mechanism.type=CKM_EDDSA"),
    APPS(LONG("use.data=$part" LONG_HMAC)), THEN("apps", LONG("offset=1048576 use.data=$zeros" LONG_HMAC)),
    APPS("wrap wrapping=$aes key=$extractable" TYPE("AES_KEY_WRAP")),
    APPS("wrap wrapping=$own key=$ec/1 room=512 " GCM),
    SLOW(3, "wrap wrapping=$rsa key=$aes " WORLD_OAEP TYPE("RSA_PKCS_OAEP")),
    APPS("hand_out key=$handed room=32"),

    /* New objects */
    APPS("create " AES " CKA_VALUE:$value/own" STORED),
    APPS("create " AES " CKA_VALUE:$value/own +CKA_TOKEN CKA_QUADHSM_NAME:data CKA_QUADHSM_VERSION:4"),
    APPS("create CKA_CLASS:CKO_DATA CKA_VALUE:text"),
    APPS("create CKA_CLASS:CKO_PUBLIC_KEY CKA_KEY_TYPE:CKK_EC CKA_EC_PARAMS:$p256 CKA_EC_POINT:$ec/9" STORED),
    APPS("generate CKA_VALUE_LEN:32" STORED TYPE("AES_KEY_GEN")),
    APPS("generate CKA_VALUE_LEN:32 +CKA_TOKEN CKA_QUADHSM_NAME:fresh" TYPE("AES_KEY_GEN")),
    SLOW(4, "generate" TYPE("EC_KEY_PAIR_GEN") " CKA_EC_PARAMS:$p256" STORED " /" STORED),
    SLOW(200, "generate" TYPE("RSA_PKCS_KEY_PAIR_GEN") " CKA_MODULUS_BITS:2048" STORED " /" STORED),
    APPS("copy ref=$aes" STORED), APPS("copy ref=$own" STORED), APPS("copy ref=$data-2 -CKA_TOKEN"),
    APPS("unwrap unwrapping=$aes wrapped=$wrapped " AES STORED TYPE("AES_KEY_WRAP")),
    SLOW(4, "unwrap unwrapping=$aes wrapped=$wrapped-ec CKA_CLASS:CKO_PRIVATE_KEY CKA_KEY_TYPE:CKK_EC" TYPE("AES_KEY_WRAP_KWP")),
    SLOW(10, "unwrap unwrapping=$rsa/1 wrapped=$rsa-wrapped mechanism.key_bits=256 " AES " " WORLD_OAEP TYPE("RSA_AES_KEY_WRAP")),
    APPS("derive base_key=$aes mechanism.shared_data=$zeros" PART STORED TYPE("AES_ECB_ENCRYPT_DATA")),
    APPS("derive base_key=$hmac mechanism.hash=CKM_SHA256 mechanism.extract=1 mechanism.expand=1" PART TYPE("HKDF_DERIVE")),
    APPS("derive base_key=$own mechanism.salt_key=$aes" PART TYPE("CONCATENATE_BASE_AND_KEY")),
    APPS("derive base_key=$hmac mechanism.hash=CKM_SHA256_HMAC mechanism.info=$pieces" PART TYPE("SP800_108_COUNTER_KDF")),
    SLOW(4, "derive base_key=$ec/1 mechanism.kdf=CKD_SHA256_KDF mechanism.public_data=$ec/9" PART STORED TYPE("ECDH1_DERIVE")),
    APPS("replace id=$aes if_revision=$revision/aes generate.mechanism.type=CKM_AES_KEY_GEN" PART STORED),

    /* Existing objects */
    APPS("find limit=3"), APPS("find CKA_LABEL:aes"), APPS("find CKA_QUADHSM_NAME:data after=$data-2"),
    APPS("set_attributes ref=$aes CKA_LABEL:other"), APPS("set_attributes ref=$own CKA_LABEL:other"),
    APPS("set_attributes ref=$data-2 CKA_QUADHSM_STATE:3"),
    APPS("set_attributes ref=$data-name CKA_QUADHSM_MIN_DECRYPT_VERSION:2"),
    APPS("key_name name=fresh key=$aes"), APPS("key_name name=fresh key=$ec/1 public_key=$ec"),
    APPS("key_rotate name=data"), SLOW(3, "key_rotate name=pair"), APPS("key_rotate_due name=due if_revision=$revision/due-name"),
    APPS("key_prepare name=data"), APPS("key_promote name=next version=2"),
    APPS("destroy id=$aes"), APPS("destroy id=$data-2 if_revision=$revision/data-2"),
    APPS("zeroize key=$aes"), APPS("zeroize pair=$ec pair=$ec/1"), CLUSTER("zeroize key=$vault"), CLUSTER("zeroize cluster=1"),

    /* The trash and backups */
    APPS("kept_list"), CLUSTER("kept_list"),
    APPS(TRASH("destroyed")), APPS(TRASH("data-1")), APPS(TRASH("gone-1") " discard=1"), CLUSTER(TRASH("old")),
    CLUSTER("record_restore" RECORD("destroyed")),
    CLUSTER(TRASH("old") " discard=1"), THEN(NULL, "record_restore begins=1" RECORD("old")),
    THEN(NULL, "record_restore ends=1" RECORD("old") RECORD("deleted")),
    CLUSTER("record_restore" OLD("data-1") OLD("data-name")),
    APPS("zeroize key=$gone-1"), THEN("apps", "destroy id=$gone-name"), THEN(NULL, "record_restore" OLD("gone-1") OLD("gone-name")),
    APPS("user_remove role=CO name=service"), THEN(NULL, "record_restore" OLD("apps") OLD("issuer") OLD("service")),
    CLUSTER("backup_read backup=$zeros"), THEN(NULL, "backup_read backup=$zeros page=1"),

    /* Logins and users */
    APPS("login role=CO pin=" PIN), APPS("login role=CO"), CLUSTER("login role=SO pin=" PIN), APPS("login role=CO pin=wrong-pin"),
    APPS("user_login role=CO name=shop password=" PIN),
    CLUSTER("user_login role=SO name=ben challenge=$challenge signature=$challenge/1"),
    APPS("role_passwd role=CO old_pin=" PIN " new_pin=" START_OWN_PIN),
    APPS("user_passwd role=CO name=shop old_password=" PIN " new_password=" START_OWN_PIN),
    {.partition = "vault", .request = "partition_init pin=" PIN}, {.partition = "empty", .request = "partition_init label=claimed pin=" PIN},
    APPS("user_list"), CLUSTER("user_list"),
    APPS("rights_set role=CO name=tina" START_RIGHT("use", "team/*") " rights.folder=team"), APPS("rights_set role=CO name=tina unlimited=1"),
    APPS("rights_list"), APPS("rights_list key=data"), APPS("rights_list patterns=data:v1"), APPS("rights_explain role=CO name=tina use=encrypt key=data"),
    APPS("rights_explain role=CO name=shop use=sign key=ec mechanism=CKM_ECDSA"),
    APPS("program_set role=CO name=robot gateways=gate"), APPS("program_set role=CO name=service change=1 gateways=gate"),
    APPS(CREDENTIAL "kind=TOKEN token=qht_" TOKEN_DIGITS), APPS(CREDENTIAL "kind=KEY token=qhak" TOKEN_DIGITS),
    APPS(CREDENTIAL "kind=CLIENT client=www"),
    SLOW(5, CREDENTIAL "kind=CERTIFICATE certificate=$spare"),
    SLOW(5, CREDENTIAL "kind=AUTHORITY certificate=$certificate/1 common_name=gate"),
    SLOW(3, CREDENTIAL "kind=JWT issuer=other audience=hsm subject=pod keys=$key/anna"),
    APPS("credential_remove id=$credential"), APPS("credential_list"), APPS("gateway_reassign gateways=former"),
    CLUSTER("credential_login token=" WORLD_TOKEN), CLUSTER("credential_login partition=apps user=job"),
    SLOW(5, "credential_login chain=$certificate"), SLOW(3, "credential_login jwt=$jwt"),
    CLUSTER("credential_login access_key_id=$access/1 region=here day=20833"),
    APPS("issuer_list"), APPS("issuer_remove name=idp"), SLOW(3, "issuer_refresh id=$issuer keys=$key/annas-second"),
    CLUSTER("approval_sign id=$approval officer=ben signature=$approval/1"), CLUSTER("approval_sign id=$approval cancel=1"),

    /* Nodes */
    CLUSTER("join node=five raft_id=5 format=$format region=there peer_host=localhost peer_port=5 client_host=localhost client_port=5 "
            "csr=$csr/first key_box_pk=$recovery/anna token_id=$next-token proof=$next-token/1"),
    CLUSTER("announce node=four raft_id=4 peer_host=localhost peer_port=4 proof=$long-zeros certificate=$certificate signature=$wrong-signature"),
    CLUSTER("node_key node=four raft_id=4 key_box_pk=$recovery/anna certificate=$certificate signature=$wrong-signature"),
    CLUSTER("node_renew node=two raft_id=2 csr=$csr/first certificate=$certificate signature=$wrong-signature"),
    CLUSTER("node_demote node=four"), THEN(NULL, "node_promote node=four"),
    CLUSTER("client_reissue name=www csr=$csr/second so_password=" PIN),
    CLUSTER("password_reset recovery=$secret/owner new_password=" START_OWN_PIN),
};
/* clang-format on */

static const char no_kem[] = "OpenSSL 3.0 has no ML-KEM.";
static const char no_key[] = "It needs the key of a member's certificate.";
static const char machine[] = "It uses the disk or the network.";
static const char member[] = "The node is a member already, and unlocked.";

static const struct {
    unsigned operation;
    const char *why;
} never[] = {
    {OP(ENCAPSULATE), no_kem},
    {OP(DECAPSULATE), no_kem},
    {OP(ANNOUNCE), no_key},
    {OP(NODE_KEY), no_key},
    {OP(NODE_RENEW), no_key},
    {OP(NODE_ANNOUNCE), machine},
    {OP(NODE_REKEY), machine},
    {OP(NODE_ZEROIZE), machine},
    {OP(NODE_INIT), machine},
    {OP(NODE_JOIN), machine},
    {OP(NODE_UNLOCK), member},
    {OP(NODE_UNLOCK_SHARE), member},
    {OP(GRACE_END), "The cluster was never resealed."},
};

struct row rows[ROWS_MAX];
unsigned row_count;

const char *rows_never(unsigned operation)
{
    for (size_t i = 0; i < COUNT(never); i++) {
        if (never[i].operation == operation) {
            return never[i].why;
        }
    }
    return NULL;
}

bool rows_needs_machine(unsigned operation)
{
    return rows_never(operation) == machine;
}

/* Returns false if the row has a name that the worlds lack. */
static bool add(struct row row)
{
    static struct place places[EDIT_PLACES_MAX];
    Quadhsm__Request *message = world_request(row.partition, row.request);

    if (message == NULL) {
        return false;
    }
    row.operation = message->op_case;
    row.place_count = edit_places(message, places);
    row.places = malloc(row.place_count * sizeof *places);
    QH_ASSERT(row.places != NULL && row_count < ROWS_MAX);
    memcpy(row.places, places, row.place_count * sizeof *places);
    rows[row_count++] = row;
    wire_message_free(&message->base);
    return true;
}

static void add_operation(const ProtobufCFieldDescriptor *field)
{
    unsigned before = row_count;

    for (unsigned i = 0; i < before; i++) {
        if (rows[i].operation == field->id) {
            return;
        }
    }
    for (const struct moves *moves = moves_of; moves < moves_of + START_WORLDS; moves++) {
        for (const struct move *move = moves->list; move < moves->list + moves->count; move++) {
            if (move->request != NULL && message_operation(move->request) == field->id) {
                (void)add((struct row){.partition = move->partition, .request = move->request});
            }
        }
    }
    if (row_count == before) {
        QH_ASSERT(add((struct row){.request = field->name}));
    }
}

void rows_open(void)
{
    const ProtobufCMessageDescriptor *type = &quadhsm__request__descriptor;

    world_enter(WORLD_OPEN);
    for (size_t i = 0; i < COUNT(own); i++) {
        if (!add(own[i])) {
            DIE("%s: a name is not known", own[i].request);
        }
    }
    for (unsigned i = 0; i < type->n_fields; i++) {
        if ((type->fields[i].flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
            add_operation(&type->fields[i]);
        }
    }
    for (enum world world = 0; world < WORLDS; world++) {
        world_enter(world);
        for (struct row *row = rows; row < rows + row_count; row++) {
            Quadhsm__Request *message = world_request(row->partition, row->request);

            MUST(wire_pack(&message->base, &row->frames[world]));
            wire_message_free(&message->base);
        }
    }
}
