/* The cluster at the start. It has two data nodes, of which one is down, a witness, and three
 * officers, of whom two must approve. In each role, Anna has one of their keys and an
 * administrator's client. She also has the records of an old backup, and session objects from the
 * time before the key "guarded" got its mark.
 *
 *   apps      records every use, and has most of the watched keys (known.h)
 *   vault     forbids resets by the security officer in the second start, but not in the backup
 *   claims    was claimable, and has only named users
 *   emptied   has only a destroyed key, which is marked if there is a policy in the first start
 *   old       is in the trash
 *
 * Ben has asked for a join token, a deletion, an export, and uses of "guarded" by the client www.
 * He and Carl have signed all of these.
 *
 * The world of names has only the partition apps, with "plain", "extractable" and these keys:
 *
 *   data      a name with two versions and their HMAC keys
 *   pair      a name with a private key, its public half and an HMAC key
 *   signer    a name with an HMAC key; it is marked if there is a policy
 *   spent     a name whose HMAC key was destroyed before the version was declared compromised
 *   partner   a name whose key only wraps; Ben and Carl let Anna wrap "extractable" with it once
 *   root      is in the trash; it is marked if there is a policy
 *
 * The world of rights also has only apps, whose co has no shared PIN. The limited user shop may
 * decrypt with "data" and "made-for-shop". Besides "plain" and "extractable", there are:
 *
 *   data        a name with an HMAC key
 *   readable    an older key, of which Anna has the session copy "early"
 *   claimed     a fixed key, although it is extractable
 *   separate    is in the folder db
 *   destroyed   is in the trash */
#include "tests/search/start.h"

#include <string.h>

#include "crypto/pki/pki.h"
#include "hsm/formats.h"
#include "tests/search/must.h"
#include "wire/frame.h"

#define THEIRS START_OTHERS_PIN
#define AES "CKA_CLASS:CKO_SECRET_KEY CKA_KEY_TYPE:CKK_AES +CKA_PRIVATE"
#define USABLE "+CKA_ENCRYPT +CKA_DECRYPT +CKA_WRAP +CKA_UNWRAP +CKA_DERIVE"
#define KEY(label, flags) \
    "create " AES " " USABLE " +CKA_TOKEN CKA_LABEL:" label " CKA_VALUE:$value/" label " " flags
#define SECRET "+CKA_SENSITIVE -CKA_EXTRACTABLE"

struct line {
    const char *partition, *request;
};

static const struct line first_day[] = {
    {NULL, "user_set role=SO name=ben public_key=$key/ben password=" THEIRS},
    {NULL, "user_set role=SO name=carl public_key=$key/carl"},
    {NULL, "user_set role=SO name=anna public_key=$key/anna"},
    {NULL, "client_enroll name=annas admin=1 csr=$csr/first"},
    {NULL, "client_enroll name=carls admin=1 csr=$csr/first"},
    {NULL, "backup_settings key=$recovery/owner keep_s=2592000 pending=1"},
    {NULL, "stolen_add host.name=lost host.addresses.host=192.0.2.9"},
    {NULL, "partition_create name=apps"},
    {NULL, "client_enroll name=www partitions=apps csr=$csr/first"},
    {"apps", "role_init role=PO pin=" THEIRS},
    {"apps", "role_init role=CO pin=" THEIRS},
    {"apps", KEY("plain", SECRET)},
    {"apps", KEY("extractable", "+CKA_SENSITIVE +CKA_EXTRACTABLE")},
};

static const struct line before_backup[] = {
    {NULL, "partition_create name=vault"},
    {NULL, "partition_create name=old"},
    {NULL, "partition_create name=emptied"},
    {NULL, "partition_create name=claims claimable=1"},
    {"apps", "user_set role=CO name=shop password=" THEIRS},
    {"vault", "role_init role=PO pin=" THEIRS},
    {"vault", "role_init role=CO pin=" THEIRS},
    {"vault", "user_set role=PO name=pat password=" THEIRS},
    {"old", "role_init role=PO pin=" THEIRS},
    {"old", "role_init role=CO pin=" THEIRS},
    {"emptied", "role_init role=PO pin=" THEIRS},
    {"emptied", "role_init role=CO pin=" THEIRS},
    {"claims", "user_set role=PO name=pat password=" THEIRS},
    {"claims", "user_set role=CO name=shop password=" THEIRS},
    {"apps", KEY("readable", "-CKA_SENSITIVE +CKA_EXTRACTABLE")},
    {"apps",
     KEY("cuttable", "+CKA_SENSITIVE +CKA_EXTRACTABLE CKA_ALLOWED_MECHANISMS:$only-extract")},
    {"apps", KEY("guarded", "+CKA_SENSITIVE +CKA_EXTRACTABLE")},
    {"apps", KEY("destroyed", SECRET)},
    {"old", KEY("deleted", SECRET)},
    {"vault", KEY("separate", SECRET)},
    {"emptied", KEY("last", SECRET)},
    {"claims", KEY("claimed", SECRET)},
    {"apps",
     "create " AES " " USABLE " -CKA_TOKEN +CKA_EXTRACTABLE CKA_LABEL:own CKA_VALUE:$value/own"},
    {"apps", "create " AES " " USABLE " +CKA_TOKEN CKA_LABEL:own-stored CKA_VALUE:$value/own"},
    {"apps", "copy ref=$guarded -CKA_TOKEN CKA_LABEL:early"},
    {"apps", "copy ref=$guarded +CKA_TOKEN CKA_LABEL:twin"},
};

static const struct line after_backup[] = {
    {"apps", "partition_rules revision=$revision/apps rules.uses=ALL rules.uses_required=1"},
    {"apps", "destroy id=$destroyed"},
    {NULL, "partition_delete name=old force=1"},
};

static const struct line second_start[] = {
    {"vault", "partition_rules revision=$revision/vault rules.so_reset=DENY"},
    {NULL, "backup_settings keep_s=0"},
};

static const struct line with_policy[] = {
    {"apps", "set_attributes ref=$guarded +CKA_QUADHSM_APPROVAL -CKA_EXTRACTABLE"},
    {"apps", "approval_ask key=$guarded uses=5 within_s=600 client=www"},
};

/* Anna has moves with the same arguments. */
static const struct line approved[] = {
    {NULL, "token_create"},
    {NULL, "partition_delete name=vault force=1"},
    {"apps", "wrap key=$extractable wrapping=$own-stored mechanism.type=CKM_AES_KEY_WRAP"},
};

#define GENERATE "generate mechanism.type=CKM_AES_KEY_GEN CKA_VALUE_LEN:32 +CKA_TOKEN " AES
#define NAMED(name) GENERATE " +CKA_ENCRYPT +CKA_QUADHSM_WITH_HMAC CKA_QUADHSM_NAME:" name

static const struct line names_before_backup[] = {
    {"apps", NAMED("data")},
    {"apps", "key_rotate name=data"},
    {"apps", NAMED("signer")},
    {"apps", NAMED("spent")},
    {"apps",
     "generate mechanism.type=CKM_EC_EDWARDS_KEY_PAIR_GEN CKA_EC_PARAMS:$ed25519 +CKA_TOKEN "
     "+CKA_VERIFY / +CKA_TOKEN +CKA_SIGN +CKA_QUADHSM_WITH_HMAC CKA_QUADHSM_NAME:pair"},
    {"apps", GENERATE " +CKA_WRAP -CKA_UNWRAP CKA_QUADHSM_NAME:partner"},
    {"apps", GENERATE " CKA_LABEL:root"},
};

static const struct line names_after_backup[] = {
    {"apps", "partition_rules revision=$revision/apps rules.uses=ALL rules.uses_required=1"},
    {"apps", "destroy id=$spent:hmac:v1"},
    {"apps", "set_attributes ref=$spent:v1 CKA_QUADHSM_STATE:4"},
    {"apps", "user_set role=PO name=anna password=" START_PIN},
    {NULL, "user_set role=SO name=anna change=1 password=" START_PIN},
};

static const struct line names_with_policy[] = {
    {"apps", "set_attributes ref=$signer:v1 +CKA_QUADHSM_APPROVAL"},
    {"apps", "set_attributes ref=$root +CKA_QUADHSM_APPROVAL"},
};

static const struct line names_approved = {
    "apps", "wrap key=$extractable wrapping=$partner:v1 mechanism.type=CKM_AES_KEY_WRAP"};

static const struct line rights_start[] = {
    {"apps", NAMED("data")},
    {"apps", KEY("readable", "-CKA_SENSITIVE +CKA_EXTRACTABLE")},
    {"apps", KEY("claimed", "+CKA_EXTRACTABLE CKA_QUADHSM_PURPOSE:3")},
    {"apps", KEY("separate", SECRET)},
    {"apps", KEY("destroyed", SECRET)},
    {"apps", "set_attributes ref=$separate CKA_QUADHSM_FOLDER:db"},
    {"apps", "destroy id=$destroyed"},
    {"apps", "copy ref=$readable -CKA_TOKEN CKA_LABEL:early"},
    {"apps",
     "create " AES " " USABLE " -CKA_TOKEN +CKA_EXTRACTABLE CKA_LABEL:own CKA_VALUE:$value/own"},
    {"apps", "limited_program_add role=CO name=shop" START_RIGHT("decrypt", "data")
                 START_RIGHT("decrypt", "made-for-shop")},
    {"apps", "partition_rules export=CLEAR"},
    {"apps", "user_remove role=CO"},
};

/* ---- what `quadhsm node init` and two joins would write ---- */

static void put_authority(void)
{
    static struct buffer certificate;
    static struct secret *key;
    Qhrec__Authority authority;

    if (key == NULL) {
        MUST(pki_authority_new("search", rig_unix_s(), &certificate, &key));
    }
    qhrec__authority__init(&authority);
    authority.certificate = wire_lend(buffer_bytes(certificate));
    authority.key = wire_lend((struct bytes){secret_view(key), secret_size(key)});
    rig_put(record_key_authority(), &authority.base);
}

static void put_node(uint64_t id, const char *name, bool witness)
{
    Qhrec__Node node;

    qhrec__node__init(&node);
    node.raft_id = id;
    node.name = node.region = wire_borrow(name);
    node.peer_host = node.client_host = wire_borrow("localhost");
    node.peer_port = node.client_port = (uint32_t)id;
    node.witness = witness;
    node.format = formats_current();
    rig_put(record_key_node(id), &node.base);
}

static void found_cluster(void)
{
    uint8_t fingerprint[FINGERPRINT_SIZE] = {1};
    Qhrec__Settings settings;
    Qhrec__Client client;
    Qhrec__Format format;
    Qhrec__RoleAuth so;

    rig_reset();
    survey_reset();
    qhrec__format__init(&format);
    format.writable = formats_current();
    rig_put(record_key_format(), &format.base);
    qhrec__role_auth__init(&so);
    so.role = HSM_ROLE_SO;
    so.verifier = wire_borrow(THEIRS);
    so.epoch = 1;
    qhrec__settings__init(&settings);
    settings.cluster_name = wire_borrow("search");
    settings.partitions_max = PARTITIONS_DEFAULT;
    settings.so = &so;
    rig_put(record_key_settings(), &settings.base);
    put_authority();
    put_node(1, "one", false);
    put_node(2, "two", true);
    put_node(3, RIG_SILENT_NODE, false);
    qhrec__client__init(&client);
    client.id = (ProtobufCBinaryData){CLIENT_ID_SIZE, fingerprint};
    client.name = wire_borrow("bens");
    client.fingerprint = (ProtobufCBinaryData){sizeof fingerprint, fingerprint};
    client.admin = true;
    rig_put(record_key_client(fingerprint), &client.base);
}

/* ---- Ben's requests ---- */

static enum qh_err try_line(struct person *ben, struct line line, struct outcome *ret_outcome)
{
    const struct move move = {.partition = line.partition, .request = line.request};
    struct survey survey;

    rig_forget();
    person_log_in(ben);
    survey_take(&survey);
    QH_ASSERT(person_move(ben, &survey, &move, false, ret_outcome));
    return ret_outcome->err;
}

static void run_lines(struct person *ben, const struct line *lines, size_t count)
{
    struct outcome outcome;

    for (size_t i = 0; i < count; i++) {
        if (try_line(ben, lines[i], &outcome) != QH_OK) {
            DIE("%s: %s: %s", lines[i].request, err_message(outcome.err), outcome.detail);
        }
    }
}

static void set_policy(struct person *ben, unsigned kinds)
{
    char request[64];

    (void)snprintf(request, sizeof request, "approval_policy needed=2 kinds=%u", kinds);
    run_lines(ben, &(struct line){NULL, request}, 1);
}

/* If the request needs an approval, the officers sign it, and it is left to be made again. If not,
 * it is undone. */
static void get_approval(struct person *asker, struct line line)
{
    struct rig_saved before = rig_save();
    struct outcome outcome;

    if (try_line(asker, line, &outcome) != QH_EAPPROVAL) {
        MUST(outcome.err);
        rig_restore(&before);
    }
    rig_saved_close(&before);
    person_sign(asker, "ben");
    person_sign(asker, "carl");
}

/* ---- the worlds ---- */

static const struct survey *back_up(void)
{
    static struct rig_saved store;
    static struct survey backup;

    rig_saved_close(&store);
    store = rig_save();
    survey_take(&backup);
    return &backup;
}

static void give_role(struct person *ben, const struct start_role *role)
{
    if (role->given.request != NULL) {
        run_lines(ben, &(struct line){role->given.partition, role->given.request}, 1);
    }
}

static void build_cluster(const struct start_role *role, const struct start_policy *policy,
                          struct person *ben, struct person *anna)
{
    static const struct line mark_last = {"emptied",
                                          "set_attributes ref=$last +CKA_QUADHSM_APPROVAL"};
    static const struct line destroy_last = {"emptied", "destroy id=$last"};

    run_lines(ben, before_backup, COUNT(before_backup));
    anna->backup = back_up();
    run_lines(ben, after_backup, COUNT(after_backup));
    give_role(ben, role);
    if (policy->kinds != 0 && !policy->second) {
        set_policy(ben, policy->kinds);
        run_lines(ben, &mark_last, 1);
        get_approval(ben, destroy_last);
    }
    run_lines(ben, &destroy_last, 1);
    if (policy->second) {
        run_lines(ben, second_start, COUNT(second_start));
    }
    if (policy->kinds != 0 && policy->second) {
        set_policy(ben, policy->kinds);
    }
    if (policy->kinds != 0) {
        run_lines(ben, with_policy, COUNT(with_policy));
        for (size_t i = 0; i < COUNT(approved); i++) {
            get_approval(ben, approved[i]);
        }
    }
}

static void build_names(const struct start_role *role, const struct start_policy *policy,
                        struct person *ben, struct person *anna)
{
    static const struct line destroy_root = {"apps", "destroy id=$root"};

    run_lines(ben, names_before_backup, COUNT(names_before_backup));
    anna->backup = back_up();
    run_lines(ben, names_after_backup, COUNT(names_after_backup));
    give_role(ben, role);
    if (policy->kinds != 0) {
        set_policy(ben, policy->kinds);
        run_lines(ben, names_with_policy, COUNT(names_with_policy));
        get_approval(ben, destroy_root);
        get_approval(anna, names_approved);
    }
    run_lines(ben, &destroy_root, 1);
}

static void build_rights(const struct start_role *role, const struct start_policy *policy,
                         struct person *ben, struct person *anna)
{
    static const struct line fix_keys = {
        "apps", "partition_rules revision=$revision/apps rules.fixed_keys=1"};

    run_lines(ben, rights_start, COUNT(rights_start));
    anna->backup = back_up();
    if (role->fixes_keys) {
        run_lines(ben, &fix_keys, 1);
    }
    give_role(ben, role);
    if (policy->kinds != 0) {
        set_policy(ben, policy->kinds);
    }
}

static __typeof__(build_cluster) *const builders[START_WORLDS] = {
    [START_CLUSTER] = build_cluster, [START_NAMES] = build_names, [START_RIGHTS] = build_rights};

void start_build(const struct start_role *role, const struct start_policy *policy,
                 struct state *ret_state)
{
    struct person ben = {.pins = {THEIRS, THEIRS}, .client = "bens"};
    struct person *anna = &ret_state->anna;

    *anna =
        (struct person){.officer = "anna", .pins = {START_PIN, START_OWN_PIN}, .client = "annas"};
    found_cluster();
    run_lines(&ben, first_day, COUNT(first_day));
    builders[role->world](role, policy, &ben, anna);
    anna->session_count = ben.session_count;
    memcpy(anna->sessions, ben.sessions, sizeof anna->sessions);
    rig_wait(0); /* the events go into blocks */
    person_log_in(anna);
    QH_ASSERT(anna->login_count == (role->world == START_NAMES ? 3 : role->given.request != NULL));
    ret_state->rig = rig_save();
    survey_take(&ret_state->survey);
    person_note_keys(anna, &ret_state->survey);
}
