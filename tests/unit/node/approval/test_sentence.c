/* Tests what officers read: the sentence of each operation, from its real handler. */
#include "node/approval/sentence.h"

#include <sodium.h>
#include <stdio.h>

#include "crypto/recovery/recovery.h"
#include "node/approval/record.h"
#include "node/descriptors.h"
#include "tests/unit/node/approval/asking.h"
#include "wire/operation.h"

#define FIRST "the partition \"first\" (id 03)"
#define ROOT "the secret key \"root\" (object key, id abcd)"
#define COUNT(array) ((int)(sizeof(array) / sizeof((array)[0])))

/* Compare the sentence of @message with @wanted, in which a star stands for a value that differs
 * from run to run. */
static void says(Quadhsm__Request *message, const char *wanted)
{
    enum qh_err err = asking_send(message);
    const char *sentence, *at;

    ck_assert_msg(err == QH_EAPPROVAL || (err == QH_OK && strstr(wanted, "allows: ") == wanted),
                  "%s: %s: %s", wanted, err_name(err), fixture.answer->detail);
    at = sentence = asking_sentence();
    for (const char *letter = wanted; *letter != '\0'; letter++) {
        if (*letter == '*') {
            at += strcspn(at, (char[]){letter[1], '\0'});
        } else {
            ck_assert_msg(*at++ == *letter, "\n   got %s\nwanted %s", sentence, wanted);
        }
    }
    ck_assert_msg(*at == '\0', "\n   got %s\nwanted %s", sentence, wanted);
}

/* ---- the descriptors ---- */

static bool sentence_exists(unsigned op_case)
{
    return descriptors[op_case] != NULL && descriptors[op_case]->sentence.write != NULL;
}

/* The handlers of uses spend the approvals that ApprovalAsk has asked for. */
START_TEST(each_operation_that_can_need_an_approval_has_a_sentence)
{
    for (unsigned i = 0; i < quadhsm__request__descriptor.n_fields; i++) {
        unsigned op_case = quadhsm__request__descriptor.fields[i].id;
        const struct operation *operation = operation_find(op_case);

        if (operation != NULL && operation->approval != QUADHSM__APPROVAL_KIND__APPROVAL_USE &&
            (operation->effects != 0 ||
             (operation->access == OPERATION_CHANGES && operation->harmless == NULL))) {
            ck_assert_msg(sentence_exists(op_case), "%s has no sentence", operation->name);
        }
    }
}
END_TEST

START_TEST(each_sentence_knows_all_fields_of_its_request)
{
    for (unsigned i = 0; i < quadhsm__request__descriptor.n_fields; i++) {
        const ProtobufCFieldDescriptor *op = &quadhsm__request__descriptor.fields[i];
        const ProtobufCMessageDescriptor *type = op->descriptor;

        for (unsigned j = 0; sentence_exists(op->id) && j < type->n_fields; j++) {
            bool of_answers = type == &quadhsm__approval_policy__descriptor &&
                              strstr("officers implied", type->fields[j].name) != NULL;

            ck_assert_msg(sentence_knows(&descriptors[op->id]->sentence, &type->fields[j]) !=
                              of_answers,
                          "%s.%s", op->name, type->fields[j].name);
        }
    }
    for (unsigned i = 0; i < quadhsm__rules__descriptor.n_fields; i++) {
        ck_assert(sentence_knows(&descriptors[QUADHSM__REQUEST__OP_PARTITION_RULES]->sentence,
                                 &quadhsm__rules__descriptor.fields[i]));
    }
}
END_TEST

/* Each operation gets a field of a later version. */
START_TEST(a_field_that_the_sentence_does_not_know_fails_the_request)
{
    ProtobufCMessageUnknownField later = {.tag = 999, .len = 1, .data = (uint8_t[]){1}};

    for (unsigned i = 0; i < quadhsm__request__descriptor.n_fields; i++) {
        const ProtobufCFieldDescriptor *op = &quadhsm__request__descriptor.fields[i];
        struct request request = {.node = &fixture.node};
        struct sentence *sentence = NULL;
        const char *detail = NULL;
        ProtobufCMessage *inner;

        if (!sentence_exists(op->id)) {
            continue;
        }
        request.message = asking_message(op->name);
        memcpy(&inner, (uint8_t *)request.message + op->offset, sizeof inner);
        inner->n_unknown_fields = 1;
        inner->unknown_fields = &later;
        ck_assert_int_eq(sentence_of_request(&request, fixture.store, false, &sentence, &detail),
                         QH_EUNSUPPORTED);
        ck_assert_ptr_nonnull(strstr(detail, "cannot show all of the request"));
        inner->n_unknown_fields = 0;
        inner->unknown_fields = NULL;
        wire_message_free(&request.message->base);
    }
    ck_assert_int_eq(asking_do("approval_policy needed=0 officers=1"), QH_EUNSUPPORTED);
    ck_assert_uint_eq(view_directory(fixture.node.view)->approvals_needed, 1);
}
END_TEST

/* ---- the words ---- */

static const struct {
    enum hsm_role role;
    const char *before, *request, *sentence;
} rows[] = {
    {HSM_ROLE_SO, NULL, "approval_policy needed=0",
     "change the policy on approvals from 1 signature needed (for *) to off, so that one security "
     "officer can do everything alone"},
    {HSM_ROLE_SO, NULL, "approval_policy needed=2 kinds=2 all=1",
     "change the policy on approvals from 1 signature needed (for *) to 2 signatures needed (for "
     "delete, *), even if that needs all officers and none can be replaced"},
    {HSM_ROLE_SO, NULL, "token_create",
     "make a token with which any node can join within 1h and get the master key, which opens all "
     "keys"},
    {HSM_ROLE_SO, NULL, "token_create node=delta witness=1 lifetime_s=90",
     "make a token with which a node named \"delta\" can join within 1m30s as a witness, which "
     "votes and gets no keys"},
    {HSM_ROLE_SO, NULL, "node_remove node=omega",
     "remove the witness node \"omega\" (raft id 3) from the cluster for good"},
    {HSM_ROLE_SO, NULL, "node_replace node=omega",
     "remove the witness node \"omega\" (raft id 3) from the cluster for good, and make a token "
     "with which a node named \"omega\" can join within 1h as a witness, which votes and gets no "
     "keys"},
    {HSM_ROLE_SO, NULL, "node_demote node=omega",
     "take the vote from the witness node \"omega\" (raft id 3), so that no change waits for its "
     "disk"},
    {HSM_ROLE_SO, NULL, "node_promote node=beta",
     "give a vote to the hsm node \"beta\" (raft id 2)"},
    {HSM_ROLE_SO, NULL, "cluster_repair after_s=600",
     "let the leader move votes without further approvals: from a voter that has been silent, or "
     "from a region that has had half of the votes, for 10m"},
    {HSM_ROLE_SO, NULL, "cluster_repair", "switch repair off, so that only officers move votes"},
    {HSM_ROLE_SO, NULL, "cluster_prefer", "prefer no region for the leader"},
    {HSM_ROLE_SO, NULL, "format_policy action=1",
     "hold the format version, so that nodes can go back after an upgrade"},
    {HSM_ROLE_SO, NULL, "format_policy action=3",
     "let the cluster move to each newer format version, after which no node can go back to an "
     "older build"},
    {HSM_ROLE_SO, NULL, "cluster_freeze", "freeze the cluster, so that it refuses changes"},
    {HSM_ROLE_SO, "cluster_freeze", "cluster_freeze off=1", "lift the freeze of the cluster"},
    {HSM_ROLE_SO, NULL, "node_drain node=beta",
     "drain the hsm node \"beta\" (raft id 2), so that it serves no clients"},
    {HSM_ROLE_SO, NULL, "node_drain node=beta move_vote=1",
     "drain the hsm node \"beta\" (raft id 2), so that it serves no clients, and take its vote "
     "meanwhile, so that no change waits for its disk"},
    {HSM_ROLE_SO, "node_drain node=beta", "node_drain node=beta undo=1",
     "end the drain of the hsm node \"beta\" (raft id 2), so that it serves clients again"},
    {HSM_ROLE_SO, NULL, "cluster_limits partitions_max=4 store_max_mib=100",
     "change the limits of the cluster: partitions from 10 to 4; the size of the store from 1536 "
     "MiB to 100 MiB"},
    {HSM_ROLE_SO, NULL,
     "cluster_limits audit_events=100 audit_officer_events=200 drop_unexported=1",
     "change the limits of the cluster: the events that the audit trail keeps from 200000 to 100; "
     "the older events of officers that the audit trail keeps from 100000 to 200; also drop events "
     "that were never exported"},
    {HSM_ROLE_SO, NULL, "exposure_acknowledge",
     "end the warning about the keys, PINs and credentials that a stolen node had"},
    {HSM_ROLE_SO, NULL, "monitor_set off=1", "switch the monitor role from on to off"},
    {HSM_ROLE_SO, "monitor_set off=1", "monitor_set", "switch the monitor role from off to on"},
    {HSM_ROLE_SO, "backup_settings keep_s=864000", "backup_settings keep_s=0",
     "change how long deleted keys and partitions are kept from 10d to no time at all"},

    {HSM_ROLE_SO, NULL, "partition_create name=third claimable=1 export=2",
     "create the partition \"third\", which any of its clients can claim, with export clear; "
     "max-staleness no limit; legacy off"},
    {HSM_ROLE_SO, NULL, "partition_delete name=first", "delete " FIRST " if it is empty, for good"},
    {HSM_ROLE_SO, "backup_settings keep_s=864000", "partition_delete name=first force=1",
     "delete " FIRST " with all its keys and other objects; it can be undeleted for 10d, and is "
     "then gone for good"},
    {HSM_ROLE_SO, NULL, "partition_policy name=first export=2 legacy=1",
     "change the rules of " FIRST ": export from wrapped to clear; legacy from off to on"},
    {HSM_ROLE_SO, "partition_rules in=3 rules.fips=1 rules.rsa_bits_min=3072 rules.login_s=3600",
     "partition_rules in=3 rules.login_s=3600 rules.mechanisms=0x1041 rules.mechanisms=0x1087",
     "change the rules of " FIRST ": fips from on to off; mechanisms from any to CKM_ECDSA "
     "CKM_AES_GCM; rsa-min from 3072 bits to no limit"},
    {HSM_ROLE_SO, "role_init in=3 role=2 pin=1234", "partition_init in=3 pin=1234 label=other",
     "initialize " FIRST ": destroy each of its keys and other objects, for good; remove the PINs "
     "and users of co and cu; rename it to \"other\""},
    {HSM_ROLE_SO, NULL, "zeroize key=@3",
     "zeroize " FIRST " with all its keys and other objects, for good"},

    {HSM_ROLE_SO, NULL, "role_init in=3 role=2 pin=1234",
     "create a shared PIN for the role po of " FIRST ", with a value that the asker has chosen"},
    {HSM_ROLE_PO, "role_init in=3 role=3 pin=1234", "role_init in=3 role=3 pin=4321 overlap_s=60",
     "replace the shared PIN of the role co of " FIRST ", with a value that the asker has chosen; "
     "the old one stays valid for 1m"},
    {HSM_ROLE_PO, "role_init in=3 role=3 pin=1234",
     "role_passwd in=3 role=3 old_pin=1234 new_pin=4321",
     "replace the shared PIN of the role co of " FIRST ", with a value that the asker has chosen; "
     "the old one ends at once"},
    {HSM_ROLE_SO, NULL, "user_set name=dora role=5 password=her-password",
     "add the user \"dora\" to the role auditor, with a password that the asker has chosen and no "
     "key"},
    {HSM_ROLE_SO, NULL, "user_set name=anna role=1 password=her-password change=1",
     "change the user \"anna\" (id 11) of the role so: the password from none to one that the "
     "asker has chosen"},
    {HSM_ROLE_SO, "user_set in=3 name=paul role=2 password=1234",
     "user_passwd in=3 name=paul role=2 old_password=1234 new_password=4321",
     "replace the password of the user \"paul\" (id *) of the role po of " FIRST
     ", with a value that the asker has chosen"},
    {HSM_ROLE_SO, NULL, "user_remove name=anna role=1",
     "remove the user \"anna\" (id 11) of the role so for good"},
    {HSM_ROLE_SO, NULL, "user_remove role=1", "remove the shared password of the role so for good"},

    {HSM_ROLE_SO, NULL, "client_enroll name=new csr=%csr admin=1",
     "enroll the administrator's client \"new\" with any key that the asker chooses, for all "
     "present and future partitions"},
    {HSM_ROLE_SO, NULL,
     "client_enroll name=new csr=%csr fixed_csr=1 partitions=first partitions=second",
     "enroll the client \"new\" with the certificate request that has the SHA-256 *, for " FIRST
     "; the partition \"second\" (id 05)"},
    {HSM_ROLE_SO, NULL, "monitor_enroll name=new csr=%csr",
     "enroll the monitoring client \"new\" with any key that the asker chooses, for health and "
     "metrics only"},
    {HSM_ROLE_SO, NULL, "gateway_enroll name=new csr=%csr partitions=first",
     "enroll the gateway \"new\" with any key that the asker chooses, for " FIRST},
    {HSM_ROLE_SO, NULL, "client_revoke name=user", "revoke the client \"user\" (id 01) for good"},
    {HSM_ROLE_SO, NULL, "client_access name=user partition=first change=1",
     "change the roles of the client \"user\" (id 01) in " FIRST " from po+co+cu to none"},
    {HSM_ROLE_SO, "client_enroll name=new csr=%csr",
     "client_access name=new partition=first roles=8",
     "change the roles of the client \"new\" (id *) in " FIRST " from po+co+cu to co, and end its "
     "access to partitions that are made later"},
};

/* Count the events whose sentence ends the text of the last approval. */
static bool count_telling(void *count, const struct store_record *record)
{
    const char *wanted = strstr(asking_text(), "\nallows once: ") + strlen("\nallows once: ");
    MESSAGE_SCOPED ProtobufCMessage *event = NULL;

    ck_assert_int_eq(record_open(view_keyring(fixture.node.view), record->key, record->value,
                                 &quadhsm__audit_event__descriptor, &event),
                     QH_OK);
    *(unsigned *)count +=
        bytes_compare(wire_span(((Quadhsm__AuditEvent *)event)->sentence),
                      (struct bytes){(const uint8_t *)wanted, strlen(wanted) - 1}) == 0;
    return true;
}

START_TEST(the_sentence_has_names_ids_and_old_and_new_values)
{
    char wanted[512];
    unsigned events = 0;

    asking.role = rows[_i].role;
    if (rows[_i].before != NULL) {
        asking_prepare(rows[_i].before);
    }
    (void)snprintf(wanted, sizeof wanted, "allows once: %s", rows[_i].sentence);
    says(asking_message(rows[_i].request), wanted);
    record_scan(fixture.store, record_prefix("e"), count_telling, &events);
    ck_assert_uint_gt(events, 0);
}
END_TEST

START_TEST(the_text_names_the_asker)
{
    ck_assert_int_eq(asking_do("token_create"), QH_EAPPROVAL);
    ck_assert_ptr_nonnull(strstr(asking_text(),
                                 "\nasked for by: client admin (id 02020202020202020202020202020202"
                                 "), user ben (id 22222222222222222222222222222222) as so\n"));
    asking.user = 0;
    fixture.origin = REQUEST_FROM_CONTROL;
    ck_assert_int_eq(asking_do("token_create"), QH_EAPPROVAL);
    ck_assert_ptr_nonnull(strstr(asking_text(), "\nasked for by: node alpha (raft id 1) at its "
                                                "control socket, with the shared login of so\n"));
}
END_TEST

START_TEST(unlocking_and_cancelling_have_sentences)
{
    Quadhsm__Request *cancel = asking_message("approval_sign cancel=1 id=@0");

    asking_prepare("role_init in=3 role=2 pin=1234");
    asking_prepare("user_set in=3 name=paul role=2 password=1234");
    ck_assert_int_eq(asking_do("login in=3 role=2 pin=4321"), QH_EPIN);
    ck_assert_int_eq(asking_do("user_login in=3 name=paul role=2 password=4321"), QH_EPIN);
    says(asking_message("role_unlock in=3 role=2"),
         "allows once: unlock the shared PIN of the role po of " FIRST
         ", and forget its failed logins");
    says(asking_message("user_unlock in=3 name=paul role=2"),
         "allows once: unlock the user \"paul\" (id *) of the role po of " FIRST
         ", and forget its failed logins");
    ck_assert_int_eq(sodium_hex2bin(cancel->approval_sign->id.data, 16,
                                    strstr(asking_text(), "approval: ") + 10, 32, NULL, NULL, NULL),
                     0);
    says(cancel, "allows once: cancel the approval * with the signatures that it has");
}
END_TEST

START_TEST(shares_appear_only_as_the_id_of_their_set)
{
    struct record_key key = record_key_unlock();
    uint8_t public[RECOVERY_PUBLIC_SIZE];
    Quadhsm__UnlockShares shares;

    quadhsm__unlock_shares__init(&shares);
    shares.share_key = hsm_id(public, sizeof public, 7);
    shares.needed = 2;
    shares.shares = 3;
    fixture_put(&key, &shares.base);
    says(asking_message("unlock_policy members=1"),
         "allows once: switch the unlocking of restarted nodes by running members from off to on");
    says(asking_message("unlock_policy drop_shares=1"),
         "allows once: change the shares that open the master key from the set 2Z6W-FF53 (2 of 3) "
         "to none");
}
END_TEST

START_TEST(a_pair_is_zeroized_with_one_approval)
{
    Quadhsm__Request *zeroize;

    asking.role = HSM_ROLE_CO;
    asking_put_key(hsm_text("other"), false);
    zeroize = asking_message("zeroize in=3 pair=@0 pair=@key");
    asking_put_key(hsm_text("root"), false);
    memcpy(zeroize->zeroize->pair[0].data, asking.key, sizeof asking.key);
    says(zeroize, "allows once: zeroize " ROOT " and the secret key \"other\" (object *, id abcd) "
                  "in " FIRST ", for good");
}
END_TEST

START_TEST(a_pair_is_two_different_keys_of_a_partition)
{
    static const char *const requests[] = {
        "zeroize in=3 pair=@1 pair=@2",         "zeroize pair=@1 pair=@2",
        "zeroize in=3 pair=@1 pair=@1",         "zeroize in=3 pair=@1",
        "zeroize in=3 pair=@1 pair=@2 pair=@3", "zeroize in=3 pair=@1 pair=short",
        "zeroize in=3 pair=@1 pair=@2 key=@3",  "zeroize in=3 pair=@1 pair=@2 cluster=1"};

    for (int i = 0; i < COUNT(requests); i++) {
        Quadhsm__Request *message = asking_message(requests[i]);
        const char *detail;

        ck_assert_int_eq(descriptor_check(descriptors, message, &detail),
                         i == 0 ? QH_OK : QH_EINVAL);
        wire_message_free(&message->base);
    }
}
END_TEST

START_TEST(a_recovery_key_appears_only_as_its_id)
{
    uint8_t key[RECOVERY_PUBLIC_SIZE], id[RECOVERY_ID_SIZE];
    char old[RECOVERY_ID_ROOM], new[RECOVERY_ID_ROOM], wanted[256];

    recovery_id(memset(key, 7, sizeof key), id);
    recovery_id_text(id, old);
    recovery_id(memset(key, 8, sizeof key), id);
    recovery_id_text(id, new);
    asking_prepare("backup_settings key=@@7");
    (void)snprintf(wanted, sizeof wanted,
                   "allows once: change the recovery secret, which opens all keys in new backups, "
                   "from %s to %s",
                   old, new);
    says(asking_message("backup_settings key=@@8 replace=1"), wanted);
    ck_assert_ptr_null(strstr(asking_text(), "080808080808"));
}
END_TEST

START_TEST(a_key_that_another_user_has_is_named_so)
{
    uint8_t id[USER_ID_SIZE];
    const struct directory_user *anna =
        directory_user(view_directory(fixture.node.view), memset(id, ANNA, sizeof id));
    Quadhsm__Request *add = asking_message("user_set name=dora role=1");

    add->user_set->public_key = wire_bytes((struct bytes){anna->public_key, anna->public_key_size});
    says(
        add,
        "allows once: add the user \"dora\" to the role so, with no password and the key SHA256:*, "
        "which is already the key of the user \"anna\" (id 11), which can sign approvals");
}
END_TEST

START_TEST(initializing_names_the_period_for_undeleting)
{
    asking_prepare("backup_settings keep_s=864000");
    asking_prepare("role_init in=3 role=2 pin=1234");
    says(asking_message("partition_init in=3 pin=1234"),
         "allows once: initialize " FIRST ": destroy each of its keys and other objects; it can be "
         "undeleted for 10d, and is then gone for good; remove the PINs and users of co and cu");
}
END_TEST

/* A request to restore the record @key as it is now. */
static Quadhsm__Request *back_up(struct record_key key, const char *words)
{
    Quadhsm__Request *restore = asking_message(words);
    Quadhsm__BackupRecord *saved = restore->record_restore->records[0];
    struct store_record record;

    ck_assert(store_get(fixture.store, record_key_bytes(&key), &record));
    saved->key = wire_bytes(record.key);
    saved->value = wire_bytes(record.value);
    return restore;
}

#define RESTORE \
    "allows in one login: restore from any backup of this cluster, where they are missing, "
#define OLDER "; a key can lack marks and restrictions that it got after the backup"

START_TEST(a_restore_from_a_backup_names_the_partition_and_what_is_wanted)
{
    struct record_key partition = record_key_partition(fixture_partition(3)->id);
    Quadhsm__Request *whole = back_up(partition, "record_restore records=");
    Quadhsm__Request *mixed = back_up(partition, "record_restore records= label=root");
    Quadhsm__Request *key, *elsewhere;

    asking_put_key(hsm_text("root"), false);
    elsewhere = back_up(record_key_object(fixture_partition(3)->id, asking.key),
                        "record_restore records= label=root folders=db1");
    key = back_up(record_key_object(fixture_partition(3)->id, asking.key),
                  "record_restore records= label=root ids=ab");
    asking.role = HSM_ROLE_CO;
    asking_prepare("destroy in=3 id=@key");
    asking.role = HSM_ROLE_SO;
    says(
        elsewhere, RESTORE
        "the objects with the label or name \"root\", only in the folder \"db1\", in " FIRST OLDER);
    says(key, RESTORE "the objects with the label or name \"root\" or the id 6162, in any folder "
                      "or none, in " FIRST OLDER);
    asking_prepare("partition_delete name=first");
    ck_assert_int_eq(asking_send(mixed), QH_EINVAL);
    says(whole,
         RESTORE FIRST " with the PINs and rules of that time, its users, and all its objects; "
                       "issuers of JWTs come back without their refreshers" OLDER);
}
END_TEST

static void set_attribute(CK_ATTRIBUTE_TYPE type, struct bytes value)
{
    Quadhsm__Request *set = asking_message("set_attributes in=3 ref.id=@key");

    asking_add_attribute(set->set_attributes, type, value);
    ck_assert_int_eq(asking_send(set), QH_OK);
}

static bool key_is_marked(void)
{
    const struct view_object *found =
        view_object(fixture.node.view, fixture_partition(3)->id, asking.key);

    ck_assert_ptr_nonnull(found);
    return object_flag(found->object, CKA_QUADHSM_APPROVAL) &&
           !object_flag(found->object, CKA_EXTRACTABLE);
}

/* The trash and a backup have the key as it was before the mark. */
START_TEST(a_key_comes_back_with_the_mark_that_it_got_later)
{
    Quadhsm__Request *restore, *again;
    struct buffer unmarked;
    struct record_key key;

    asking.guarded = false;
    asking_prepare("backup_settings keep_s=864000");
    asking_put_key(hsm_text("root"), false);
    key = record_key_object(fixture_partition(3)->id, asking.key);
    restore = back_up(key, "record_restore records= label=root");
    again = back_up(key, "record_restore records= label=root");
    ck_assert_int_eq(buffer_copy(wire_span(again->record_restore->records[0]->value), &unmarked),
                     QH_OK);
    asking.role = HSM_ROLE_CO;
    asking_prepare("destroy in=3 id=@key");
    asking.role = HSM_ROLE_SO;
    asking_prepare("backup_settings keep_s=0");
    ck_assert_int_eq(asking_send(restore), QH_OK);
    ck_assert(!key_is_marked());

    asking.role = HSM_ROLE_CO;
    set_attribute(CKA_EXTRACTABLE, (struct bytes){(uint8_t[]){0}, 1});
    set_attribute(CKA_QUADHSM_APPROVAL, (struct bytes){(uint8_t[]){1}, 1});
    asking_prepare("destroy in=3 id=@key");
    asking.role = HSM_ROLE_SO;
    ck_assert_int_eq(asking_send(again), QH_OK);
    ck_assert(key_is_marked());

    asking.role = HSM_ROLE_CO;
    asking_prepare("destroy in=3 id=@key");
    asking.role = HSM_ROLE_SO;
    /* The restore of an older node leaves such a record. */
    key = record_key_destroyed(UINT32_MAX, fixture_partition(3)->id, asking.key);
    hsm_put_value(fixture.store, &key, buffer_bytes(unmarked));
    buffer_free(&unmarked);
    ck_assert_int_eq(asking_send(asking_trash(1, false)), QH_OK);
    ck_assert(key_is_marked());
}
END_TEST

static Quadhsm__Request *copy_as_dummy(void)
{
    Quadhsm__Request *copy = asking_message("copy in=3 ref.id=@key template.type=3");

    copy->copy->template_[0]->value = wire_bytes(hsm_text("dummy"));
    return copy;
}

START_TEST(a_copy_is_named_with_its_origin)
{
    uint8_t first[PARTITION_ID_SIZE], root[OBJECT_ID_SIZE], dummy[OBJECT_ID_SIZE];
    const struct attribute label = {CKA_LABEL, hsm_text("dummy")};
    struct view_query query = {.partition = memset(first, 3, sizeof first),
                               .template = {&label, 1},
                               .with_private = true,
                               .limit = 2,
                               .steps = 10};
    struct view_page page;

    asking_put_key(hsm_text("root"), true);
    memcpy(root, asking.key, sizeof root);
    asking.user = 0;
    asking.role = HSM_ROLE_PO;
    asking_prepare("role_init in=3 role=3 pin=1234");
    asking.role = HSM_ROLE_CO;
    says(copy_as_dummy(),
         "allows once: copy the guarded secret key \"root\" (object key, id abcd) in " FIRST
         ", and change in the copy: CKA_LABEL from \"root\" to \"dummy\"");
    asking_sign();
    ck_assert_int_eq(asking_send(copy_as_dummy()), QH_OK);
    ck_assert_int_eq(view_find(fixture.node.view, &query, &page), QH_OK);
    ck_assert_uint_eq(page.count, 1);
    memcpy(dummy, page.list[0]->id, sizeof dummy);
    free(page.list);

    asking.guarded = false;
    set_attribute(CKA_LABEL, hsm_text("master"));
    asking.guarded = true;
    memcpy(asking.key, dummy, sizeof dummy);
    says(
        asking_message("destroy in=3 id=@key"),
        "allows once: destroy the guarded secret key \"dummy\" (object key, id abcd, made from the "
        "key \"master\" (object *)) in " FIRST ", for good");
    memcpy(asking.key, root, sizeof root);
    asking_prepare("destroy in=3 id=@key");
    memcpy(asking.key, dummy, sizeof dummy);
    says(
        asking_message("destroy in=3 id=@key"),
        "allows once: destroy the guarded secret key \"dummy\" (object key, id abcd, made from the "
        "destroyed key \"root\" (object *)) in " FIRST ", for good");
}
END_TEST

START_TEST(an_override_by_the_recovery_secret_is_said_first)
{
    struct request request = {.node = &fixture.node,
                              .message = asking_message("user_remove in=3 role=2")};
    struct sentence *sentence = NULL;
    const char *detail = NULL;

    request.message->recovery = wire_bytes(hsm_text("secret"));
    ck_assert_int_eq(sentence_of_request(&request, fixture.store, false, &sentence, &detail),
                     QH_OK);
    ck_assert_ptr_eq(strstr(sentence->text.base, "allows once: override the rule so-reset with the "
                                                 "recovery secret, and remove the shared PIN of"),
                     sentence->text.base);
    free(sentence);
    wire_message_free(&request.message->base);
}
END_TEST

/* ---- objects ---- */

START_TEST(a_key_is_told_from_its_partition_and_a_purge_from_a_restore)
{
    Quadhsm__Request *set;

    asking_prepare("backup_settings keep_s=864000");
    asking_put_key(hsm_text("root"), false);
    asking.role = HSM_ROLE_CO;
    set = asking_message("set_attributes in=3 ref.id=@key");
    asking_add_attribute(set->set_attributes, CKA_LABEL, hsm_text(""));
    asking_add_attribute(set->set_attributes, CKA_WRAP, (struct bytes){(uint8_t[]){0}, 1});
    says(set, "allows once: change " ROOT " in " FIRST
              ": CKA_LABEL from \"root\" to \"\"; CKA_WRAP from true to false");
    set = asking_message("set_attributes in=3 ref.id=@key");
    asking_add_attribute(set->set_attributes, CKA_CHECK_VALUE, hsm_text(""));
    says(set, "allows once: change " ROOT " in " FIRST ": CKA_CHECK_VALUE to empty");
    says(asking_message("zeroize in=3 key=@key"),
         "allows once: zeroize " ROOT " in " FIRST ", for good");
    says(asking_message("destroy in=3 id=@key"),
         "allows once: destroy " ROOT " in " FIRST
         "; it can be undeleted for 10d, and is then gone for good");
    asking_prepare("destroy in=3 id=@key");
    asking.user = ANNA; /* ben's approval to zeroize still fits */
    says(asking_message("zeroize in=3 key=@key"),
         "allows once: zeroize " ROOT " in " FIRST ", for good");
    asking.role = HSM_ROLE_SO;
    says(asking_trash(1, false),
         "allows once: restore from the trash of " FIRST ": " ROOT ", kept until *UTC");
    says(asking_trash(1, true),
         "allows once: purge for good, from the trash of " FIRST ": " ROOT ", kept until *UTC");
    asking_prepare("partition_delete name=first force=1");
    says(asking_trash(0, true), "allows once: purge for good, from the trash: " FIRST
                                " with all its keys and other objects, kept until *UTC");
}
END_TEST

START_TEST(uses_and_exports_say_who_gets_what)
{
    Quadhsm__Request *wrap;

    asking_put_key(hsm_text("root"), true);
    asking.role = HSM_ROLE_CO;
    says(asking_message("approval_ask in=3 key=@key uses=2 within_s=60"),
         "allows: 2 uses of the guarded secret key \"root\" (object key, id abcd) in " FIRST
         " for any data, within 1m of the last signature, by any client that may use the "
         "partition");
    says(asking_message("approval_ask in=3 key=@key uses=1 within_s=60 client=user"),
         "allows: 1 use of the guarded secret key \"root\" (object key, id abcd) in " FIRST
         " for any data, within 1m of the last signature, by the client \"user\" (id 01)");
    asking_put_key(hsm_text("transport"), false);
    wrap = asking_message("wrap in=3 wrapping.id=@key key.id=@0 mechanism.type=0x2109");
    asking_put_key(hsm_text("root"), false);
    memcpy(wrap->wrap->key->id.data, asking.key, sizeof asking.key);
    says(wrap, "allows once: export " ROOT " in " FIRST ", wrapped by the secret key \"transport\" "
               "(object *, id abcd), with CKM_AES_KEY_WRAP and any parameters");
}
END_TEST

/* ---- labels ---- */

static void ask_to_destroy(struct bytes label)
{
    asking_put_key(label, false);
    asking.role = HSM_ROLE_CO;
    ck_assert_int_eq(asking_do("destroy in=3 id=@key"), QH_EAPPROVAL);
}

/* Check what every text promises, and return the bytes of the first value in its sentence. */
static size_t read_label(const char *text, uint8_t *ret_label)
{
    const char *at = strchr(strstr(text, "\nallows"), '"') + 1;
    size_t size = 0;

    for (const char *line = text; *line != '\0'; line += strcspn(line, "\n") + 1) {
        unsigned quotes = 0;

        ck_assert_uint_le(strcspn(line, "\n"), APPROVAL_LINE_LENGTH_MAX);
        for (const char *letter = line; *letter != '\n'; letter++) {
            if (*letter < ' ' || *letter > '~') {
                ck_abort_msg("the text has the byte %d", *letter);
            }
            quotes += *letter == '"';
        }
        ck_assert_uint_eq(quotes % 2, 0);
    }
    while (*at != '"' || strncmp(at, "\"\n \"", 4) == 0) {
        if (*at == '\\') {
            ck_assert_int_eq(sodium_hex2bin(&ret_label[size++], 1, at + 2, 2, NULL, NULL, NULL), 0);
        } else if (*at != '"') {
            ret_label[size++] = (uint8_t)*at;
        }
        at += *at == '\\' || *at == '"' ? 4 : 1;
    }
    return size;
}

START_TEST(no_label_changes_the_meaning)
{
    /* A quote, a line end, an escape sequence, a right-to-left override, a zero-width space, a
     * typographic quote, bytes that are not UTF-8, a zero byte, a backslash and a run of blanks. */
    static const char label[] =
        "a\" (object 1)\nallows: \x1b[2K\xe2\x80\xae\xe2\x80\x8b\xe2\x80\x9d"
        "\xc0\xff\0\\x22   %s";

    ask_to_destroy((struct bytes){(const uint8_t *)label, sizeof label - 1});
    ck_assert_str_eq(asking_sentence(),
                     "allows once: destroy the secret key \"a\\x22 (object 1)\\x0aallows: "
                     "\\x1b[2K\\xe2\\x80\\xae\\xe2\\x80\\x8b\\xe2\\x80\\x9d\\xc0\\xff\\x00\\x5cx22 "
                     "\\x20\\x20%s\" (object key, id abcd) in " FIRST ", for good");
}
END_TEST

/* The lengths move the end of the label across the end of a line. */
START_TEST(a_long_label_is_whole_in_lines_that_older_commands_print)
{
    static const size_t sizes[] = {700, 960, 961, 962, 963, 964, 8000, ATTRIBUTE_SIZE_MAX};
    static uint8_t label[ATTRIBUTE_SIZE_MAX], back[ATTRIBUTE_SIZE_MAX];
    size_t size = sizes[_i];

    for (size_t i = 0; i < size; i++) {
        label[i] = (uint8_t)(size == 8000 ? i * 7 : 'g' + i % 20);
    }
    ask_to_destroy((struct bytes){label, size});
    ck_assert_uint_eq(read_label(asking_text(), back), size);
    ck_assert_mem_eq(back, label, size);
    ck_assert_ptr_nonnull(strstr(asking_text(), " good\n"));
    asking_sign();
    ck_assert_int_eq(asking_do("destroy in=3 id=@key"), QH_OK);
}
END_TEST

START_TEST(a_label_that_no_text_can_hold_is_named_by_its_hash)
{
    static const uint8_t label[ATTRIBUTE_SIZE_MAX];

    ask_to_destroy((struct bytes){label, sizeof label});
    ck_assert_str_eq(asking_sentence(),
                     "allows once: destroy the secret key [32768 bytes with the SHA-256 c3] "
                     "(object key, id abcd) in " FIRST ", for good");
    asking_sign();
    ck_assert_int_eq(asking_do("destroy in=3 id=@key"), QH_OK);
}
END_TEST

START_TEST(the_longest_list_of_objects_is_whole)
{
    static uint8_t label[2000], back[sizeof label];
    unsigned count = 0;

    asking_prepare("backup_settings keep_s=864000");
    asking.role = HSM_ROLE_CO;
    memset(label, 'x', sizeof label);
    for (unsigned i = 0; i < TRASH_ITEMS_MAX - 1; i++) {
        asking_put_key((struct bytes){label, sizeof label}, false);
        asking_prepare("destroy in=3 id=@key");
    }
    asking.role = HSM_ROLE_SO;
    ck_assert_int_eq(asking_send(asking_trash(TRASH_ITEMS_MAX - 1, true)), QH_EAPPROVAL);
    ck_assert_uint_eq(read_label(asking_text(), back), strlen("first"));
    for (const char *at = asking_text(); (at = strstr(at + 1, "(object")) != NULL;) {
        count++;
    }
    ck_assert_uint_eq(count, TRASH_ITEMS_MAX - 1);
}
END_TEST

START_TEST(the_open_approvals_fit_into_one_answer)
{
    static uint8_t label[APPROVAL_SENTENCE_LENGTH_MAX / 4 - 100];
    const char *ask = "approval_ask in=3 key=@key uses=1 within_s=60";

    asking_put_key((struct bytes){label, sizeof label}, true);
    asking.role = HSM_ROLE_CO;
    for (unsigned i = 0; i < APPROVALS_LONG_MAX; i++) {
        ck_assert_int_eq(asking_do(ask), QH_OK);
    }
    ck_assert_uint_gt(strlen(asking_text()), APPROVAL_SENTENCE_LENGTH_MAX - 400);
    ck_assert_int_eq(asking_do(ask), QH_ELIMIT);
    asking_put_key((struct bytes){label, APPROVAL_SHORT_LENGTH_MAX / 4 - 150}, true);
    while (asking_do(ask) == QH_OK) {
    }
    ck_assert_int_eq(asking_do("approval_list"), QH_OK);
    ck_assert_uint_gt(fixture.answer->approvals->n_approvals, APPROVALS_MAX / 2);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("node/approval/sentence");
    TCase *test = tcase_create("sentences");

    tcase_add_checked_fixture(test, asking_setup, asking_teardown);
    tcase_set_timeout(test, 60);
    tcase_add_test(test, each_operation_that_can_need_an_approval_has_a_sentence);
    tcase_add_test(test, each_sentence_knows_all_fields_of_its_request);
    tcase_add_test(test, a_field_that_the_sentence_does_not_know_fails_the_request);
    tcase_add_loop_test(test, the_sentence_has_names_ids_and_old_and_new_values, 0, COUNT(rows));
    tcase_add_test(test, the_text_names_the_asker);
    tcase_add_test(test, unlocking_and_cancelling_have_sentences);
    tcase_add_test(test, shares_appear_only_as_the_id_of_their_set);
    tcase_add_test(test, a_pair_is_zeroized_with_one_approval);
    tcase_add_test(test, a_pair_is_two_different_keys_of_a_partition);
    tcase_add_test(test, a_recovery_key_appears_only_as_its_id);
    tcase_add_test(test, a_restore_from_a_backup_names_the_partition_and_what_is_wanted);
    tcase_add_test(test, a_key_that_another_user_has_is_named_so);
    tcase_add_test(test, initializing_names_the_period_for_undeleting);
    tcase_add_test(test, a_key_comes_back_with_the_mark_that_it_got_later);
    tcase_add_test(test, a_copy_is_named_with_its_origin);
    tcase_add_test(test, an_override_by_the_recovery_secret_is_said_first);
    tcase_add_test(test, a_key_is_told_from_its_partition_and_a_purge_from_a_restore);
    tcase_add_test(test, uses_and_exports_say_who_gets_what);
    tcase_add_test(test, no_label_changes_the_meaning);
    tcase_add_loop_test(test, a_long_label_is_whole_in_lines_that_older_commands_print, 0, 8);
    tcase_add_test(test, a_label_that_no_text_can_hold_is_named_by_its_hash);
    tcase_add_test(test, the_longest_list_of_objects_is_whole);
    tcase_add_test(test, the_open_approvals_fit_into_one_answer);
    suite_add_tcase(suite, test);
    return test_main(suite);
}
