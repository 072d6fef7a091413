/* The phrases with which sentences name things. */
#include "node/approval/phrase.h"

#include <inttypes.h>
#include <string.h>

#include "base/cryptoki.h"
#include "base/cryptoki_former.h"
#include "base/role.h"
#include "hsm/formats.h"
#include "hsm/join_token.h"
#include "hsm/named.h"
#include "hsm/object_origin.h"
#include "hsm/rule.h"
#include "node/approval/judge.h"
#include "node/control/trash.h"
#include "wire/frame.h"

void phrase_clause(struct draft *draft)
{
    if (draft->clauses++ > 0) {
        SAY(draft, "; ");
    }
}

void phrase_end_clauses(struct draft *draft)
{
    if (draft->clauses == 0) {
        SAY(draft, "no value changes");
    }
}

void phrase_unknown(struct draft *draft)
{
    draft->err = QH_EUNSUPPORTED;
    draft->detail = "it needs an approval, and this node cannot show all of the request to "
                    "officers: upgrade the node, or use a command of the node's version";
}

void phrase_thing(struct draft *draft, const char *noun, const char *name, const uint8_t id[16])
{
    SAY(draft, "the %s ", noun);
    if (name != NULL) {
        approval_text_name(draft->text, name);
    } else {
        SAY(draft, "with a damaged record");
    }
    SAY(draft, " (id ");
    approval_text_hex(draft->text, (struct bytes){id, 16});
    SAY(draft, ")");
}

/* ---- partitions, clients and roles ---- */

void phrase_partition(struct draft *draft, const uint8_t id[PARTITION_ID_SIZE])
{
    const struct directory_partition *partition = directory_partition(draft->directory, id);

    phrase_thing(draft, "partition", partition != NULL ? partition->name : NULL, id);
}

void phrase_partition_named(struct draft *draft, const char *name)
{
    const struct directory_partition *partition =
        directory_partition_by_name(draft->directory, name);

    if (partition == NULL) {
        phrase_unknown(draft);
        return;
    }
    phrase_partition(draft, partition->id);
}

void phrase_partition_sealed(struct draft *draft, const uint8_t id[PARTITION_ID_SIZE],
                             struct bytes value)
{
    struct record_key key = record_key_partition(id);
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    enum qh_err err = record_open(view_keyring(draft->request->node->view), record_key_bytes(&key),
                                  value, &qhrec__partition__descriptor, &message);

    if (err == QH_ENOMEM || err == QH_ESYSTEM) {
        draft->err = err;
    }
    phrase_thing(draft, "partition", err == QH_OK ? ((Qhrec__Partition *)message)->name : NULL, id);
}

void phrase_client(struct draft *draft, const char *name)
{
    const struct directory_client *client = directory_client_by_name(draft->directory, name);

    if (client == NULL) {
        phrase_unknown(draft);
        return;
    }
    phrase_thing(draft,
                 client->admin     ? "administrator's client"
                 : client->monitor ? "monitoring client"
                                   : "client",
                 name, client->id);
}

void phrase_role(struct draft *draft, unsigned role)
{
    SAY(draft, "the role %s", role_word(role, "none"));
    if (!hsm_role_is_of_cluster((enum hsm_role)role) &&
        draft->message->partition.len == PARTITION_ID_SIZE) {
        SAY(draft, " of ");
        phrase_partition(draft, draft->message->partition.data);
    }
}

/* ---- objects ---- */

static void say_folder(struct draft *draft, const struct object *object)
{
    if (object_bytes(object, CKA_QUADHSM_FOLDER).size > 0) {
        SAY(draft, " in the folder ");
        approval_text_quote(draft->text, object_bytes(object, CKA_QUADHSM_FOLDER));
    }
}

/* The newest version of a name object changes by itself, so the sentence leaves it out. */
static void say_name(struct draft *draft, const struct object *object)
{
    if (named_name(object).size > 0) {
        if (named_is_head(object)) {
            SAY(draft, ", of the name ");
        } else {
            SAY(draft, ", version %" PRIu64 " of the name ", named_version(object));
        }
        approval_text_quote(draft->text, named_name(object));
    } else if (object_bytes(object, CKA_QUADHSM_FORMER_LABEL).size > 0) {
        SAY(draft, ", formerly ");
        approval_text_quote(draft->text, object_bytes(object, CKA_QUADHSM_FORMER_LABEL));
    }
}

/* The label of today counts, because a key can have had another one just while it was copied. */
static void say_origin(struct draft *draft, const struct origin *origin)
{
    const struct view_object *found =
        view_object(draft->request->node->view, draft->message->partition.data, origin->id);
    const struct attribute *label =
        found != NULL ? object_attribute(found->object, CKA_LABEL) : NULL;

    SAY(draft, found != NULL ? "the key " : "the destroyed key ");
    if (!draft->text->brief) {
        approval_text_quote(draft->text, label != NULL ? label->value : origin->label);
        if (found != NULL && formats_allow(draft->directory, FEATURE_EXACT_APPROVALS)) {
            say_folder(draft, found->object);
        }
        SAY(draft, " ");
    }
    SAY(draft, "(object ");
    approval_text_hex(draft->text, (struct bytes){origin->id, OBJECT_ID_SIZE});
    SAY(draft, ")");
}

/* The creator of a copy chooses its label, so the label does not identify the original key. */
static void say_origins(struct draft *draft, const struct object *object)
{
    struct origins origins;

    object_origins(object, &origins);
    if (origins.count == 0 && object_was_token(object)) {
        SAY(draft, ", made from a key that was not recorded");
    }
    for (unsigned i = 0; i < origins.count; i++) {
        SAY(draft, i == 0 ? ", made from " : " and ");
        say_origin(draft, &origins.list[i]);
    }
}

void phrase_object(struct draft *draft, const struct object *object,
                   const uint8_t id[OBJECT_ID_SIZE])
{
    struct bytes key_id;

    if (object == NULL) {
        phrase_thing(draft, "object", NULL, id);
        return;
    }
    key_id = object_bytes(object, CKA_ID);
    SAY(draft, "the %s%s ", approval_guards(draft->request, object) ? "guarded " : "",
        cryptoki_class_noun(object->object_class));
    approval_text_quote(draft->text, object_bytes(object, CKA_LABEL));
    say_folder(draft, object);
    SAY(draft, " (object ");
    approval_text_hex(draft->text, (struct bytes){id, OBJECT_ID_SIZE});
    if (key_id.size > 0) {
        SAY(draft, ", id ");
        approval_text_hex(draft->text, key_id);
    }
    /* Old and new nodes must write the same sentence, because the binding has it. */
    if (formats_allow(draft->directory, FEATURE_EXACT_APPROVALS)) {
        say_name(draft, object);
    }
    say_origins(draft, object);
    SAY(draft, ")");
}

void phrase_kept(struct draft *draft)
{
    if (trash_until_unix_s(draft->request->node) == 0) {
        SAY(draft, ", for good");
        return;
    }
    SAY(draft, "; it can be undeleted for ");
    approval_text_duration(draft->text, trash_keep_s(draft->directory));
    SAY(draft, ", and is then gone for good");
}

/* ---- PINs and users ---- */

static const uint8_t *partition_of(const struct draft *draft)
{
    static const uint8_t cluster[PARTITION_ID_SIZE];

    return draft->message->partition.len == PARTITION_ID_SIZE ? draft->message->partition.data
                                                              : cluster;
}

const char *phrase_secret_of(unsigned role)
{
    return hsm_role_is_of_cluster((enum hsm_role)role) ? "password" : "PIN";
}

static bool has_shared(const struct draft *draft, unsigned role)
{
    const struct directory_partition *partition =
        directory_partition(draft->directory, partition_of(draft));

    if (role == HSM_ROLE_SO) {
        return draft->directory->so.verifier[0] != '\0';
    }
    return partition != NULL && role < HSM_ROLES && partition->roles[role].verifier[0] != '\0';
}

void phrase_new_shared(struct draft *draft, unsigned role, uint32_t overlap_s)
{
    bool replaces = has_shared(draft, role);

    SAY(draft, replaces ? "replace the shared %s of " : "create a shared %s for ",
        phrase_secret_of(role));
    phrase_role(draft, role);
    SAY(draft, ", with a value that the asker has chosen");
    if (replaces && overlap_s > 0) {
        SAY(draft, "; the old one stays valid for ");
        approval_text_duration(draft->text, overlap_s);
    } else if (replaces) {
        SAY(draft, "; the old one ends at once");
    }
}

const struct directory_user *phrase_user(struct draft *draft, unsigned role, const char *name)
{
    const struct directory_user *user =
        directory_user_by_name(draft->directory, (enum hsm_role)role, partition_of(draft), name);

    if (name[0] == '\0') {
        SAY(draft, "the shared %s", phrase_secret_of(role));
    } else if (user != NULL) {
        phrase_thing(draft, "user", name, user->id);
    } else {
        phrase_unknown(draft);
    }
    SAY(draft, " of ");
    phrase_role(draft, role);
    return user;
}

void phrase_unlock(struct draft *draft, unsigned role, const char *name)
{
    SAY(draft, "unlock ");
    (void)phrase_user(draft, role, name);
    SAY(draft, ", and forget its failed logins");
}

/* ---- nodes and secrets ---- */

const struct directory_node *phrase_node(struct draft *draft, const char *name)
{
    const struct directory_node *node = directory_node_by_name(draft->directory, name);

    if (node == NULL) {
        phrase_unknown(draft);
        return NULL;
    }
    SAY(draft, "the %s node ", node_kind_label(node->kind));
    approval_text_name(draft->text, name);
    SAY(draft, " (raft id %" PRIu64 ")", node->raft_id);
    return node;
}

void phrase_token(struct draft *draft, const char *name, enum node_kind kind, uint32_t lifetime_s)
{
    SAY(draft, "make a token with which ");
    if (name[0] == '\0') {
        SAY(draft, "any node");
    } else {
        SAY(draft, "a node named ");
        approval_text_name(draft->text, name);
    }
    SAY(draft, " can join within ");
    approval_text_duration(draft->text, lifetime_s > 0 ? lifetime_s : JOIN_TOKEN_LIFETIME_S);
    if (!node_kind_votes(kind)) {
        SAY(draft, " as a replica without a vote,");
    }
    SAY(draft, node_kind_has_master_key(kind) ? " and get the master key, which opens all keys"
                                              : " as a witness, which votes and gets no keys");
}

void phrase_key_id(struct draft *draft, const uint8_t key[RECOVERY_PUBLIC_SIZE])
{
    uint8_t id[RECOVERY_ID_SIZE];
    char text[RECOVERY_ID_ROOM];

    recovery_id(key, id);
    recovery_id_text(id, text);
    SAY(draft, "%s", text);
}

/* ---- rules ---- */

bool phrase_is_rule(const char *field)
{
    for (const struct rule *rule = rule_table; rule < rule_table + RULE_COUNT; rule++) {
        if (strcmp(rule->field, field) == 0) {
            return true;
        }
    }
    return false;
}

static void say_mechanisms(struct draft *draft, const struct rules *rules)
{
    char number[RULES_TEXT_MECHANISM_ROOM];

    if (rules->mechanism_count == 0) {
        SAY(draft, "any");
    }
    for (unsigned i = 0; i < rules->mechanism_count; i++) {
        SAY(draft, "%s%s", i > 0 ? " " : "", rules_text_mechanism(rules->mechanisms[i], number));
    }
}

void phrase_rule_value(struct draft *draft, const struct rule *rule, const struct rules *rules)
{
    uint32_t value = rule_value(rule, rules);

    if (rule->kind == RULE_MECHANISMS) {
        say_mechanisms(draft, rules);
    } else if (rule->kind == RULE_SWITCH) {
        SAY(draft, value != 0 ? "on" : "off");
    } else if (rule->kind == RULE_CHOICE) {
        SAY(draft, "%s", rule_choice_name(rule, value));
    } else if (value == 0) {
        SAY(draft, "no limit");
    } else if (rule->kind == RULE_DURATION) {
        approval_text_duration(draft->text, value);
    } else {
        SAY(draft, "%" PRIu32 "%s", value, rule->unit != NULL ? rule->unit : "");
    }
}
