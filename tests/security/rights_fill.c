/* Builds a request for every operation. */
#include "tests/security/rights_fill.h"

#include <sodium.h>
#include <string.h>

#include "base/assert.h"
#include "base/cryptoki.h"
#include "wire/frame.h"

static const uint8_t zeroes[64];

static ProtobufCBinaryData some(size_t size)
{
    return wire_bytes((struct bytes){zeroes, size});
}

/* ---- templates ---- */

struct list { /* a repeated field of attributes */
    size_t *count;
    Quadhsm__Attribute ***items;
};

#define LIST(message, field)                     \
    (struct list)                                \
    {                                            \
        &(message)->n_##field, &(message)->field \
    }

static void add(struct list list, CK_ATTRIBUTE_TYPE type, const void *value, size_t size)
{
    Quadhsm__Attribute *attribute = wire_zalloc(sizeof *attribute);

    if (*list.items == NULL) {
        *list.items = wire_zalloc(ATTRIBUTES_MAX * sizeof **list.items);
    }
    QH_ASSERT(attribute != NULL && *list.items != NULL);
    quadhsm__attribute__init(attribute);
    attribute->type = type;
    attribute->value = wire_bytes((struct bytes){value, size});
    (*list.items)[(*list.count)++] = attribute;
}

static void add_flag(struct list list, CK_ATTRIBUTE_TYPE type, bool is_set)
{
    const uint8_t value = is_set;

    add(list, type, &value, 1);
}

static void add_number(struct list list, CK_ATTRIBUTE_TYPE type, uint8_t number)
{
    const uint8_t value[8] = {number};

    add(list, type, value, sizeof value);
}

/* Add the attributes that decide where an object is stored and whether it is private. */
static void add_place(struct list list, unsigned about)
{
    add_flag(list, CKA_TOKEN, (about & ABOUT_KEPT) != 0);
    add_flag(list, CKA_PRIVATE, (about & ABOUT_PRIVATE) != 0);
}

static void add_secret_key(struct list list, unsigned about)
{
    add_place(list, about);
    add_number(list, CKA_CLASS, CKO_SECRET_KEY);
    add_number(list, CKA_KEY_TYPE, CKK_AES);
}

/* ---- objects ---- */

static const uint8_t *target(const struct rights_scenario *scenario, unsigned about)
{
    return (about & ABOUT_PRIVATE) != 0 ? scenario->private_key : scenario->public_key;
}

static Quadhsm__ObjectRef *new_ref(const struct rights_scenario *scenario, unsigned about)
{
    Quadhsm__ObjectRef *ref = wire_zalloc(sizeof *ref);

    QH_ASSERT(ref != NULL);
    quadhsm__object_ref__init(ref);
    ref->id = wire_bytes((struct bytes){target(scenario, about), OBJECT_ID_SIZE});
    return ref;
}

static Quadhsm__Mechanism *new_mechanism(CK_MECHANISM_TYPE type)
{
    Quadhsm__Mechanism *mechanism = wire_zalloc(sizeof *mechanism);

    QH_ASSERT(mechanism != NULL);
    quadhsm__mechanism__init(mechanism);
    mechanism->type = type;
    return mechanism;
}

static void fill_use(Quadhsm__Use *use, const struct rights_scenario *scenario, unsigned about)
{
    use->kind = QUADHSM__USE_KIND__USE_SIGN;
    use->ref = new_ref(scenario, about);
    use->mechanism = new_mechanism(CKM_AES_CMAC);
    use->data = some(16);
}

static void fill_use_many(Quadhsm__UseMany *many, const struct rights_scenario *scenario,
                          unsigned about)
{
    Quadhsm__UseItem *item = wire_message_new(&quadhsm__use_item__descriptor);

    many->items = wire_zalloc(sizeof(Quadhsm__UseItem *));
    QH_ASSERT(item != NULL && many->items != NULL);
    many->items[many->n_items++] = item;
    item->use = wire_message_new(&quadhsm__use__descriptor);
    QH_ASSERT(item->use != NULL);
    fill_use(item->use, scenario, about);
}

static void fill_use_stream(Quadhsm__UseLong *part, const struct rights_scenario *scenario,
                            unsigned about)
{
    static uint8_t id[16];

    id[0]++;
    part->id = wire_bytes((struct bytes){id, sizeof id});
    part->size = 16;
    part->use = wire_zalloc(sizeof *part->use);
    QH_ASSERT(part->use != NULL);
    quadhsm__use__init(part->use);
    fill_use(part->use, scenario, about);
}

static void fill_under_key(Quadhsm__Request *message, const struct rights_scenario *scenario,
                           unsigned about)
{
    if (message->op_case == QUADHSM__REQUEST__OP_WRAP) {
        message->wrap->wrapping = new_ref(scenario, about);
        message->wrap->key = new_ref(scenario, 0);
        message->wrap->mechanism = new_mechanism(CKM_AES_KEY_WRAP);
    } else if (message->op_case == QUADHSM__REQUEST__OP_UNWRAP) {
        message->unwrap->unwrapping = new_ref(scenario, about);
        message->unwrap->mechanism = new_mechanism(CKM_AES_KEY_WRAP);
        message->unwrap->wrapped =
            wire_bytes((struct bytes){scenario->wrapped, sizeof scenario->wrapped});
        add_secret_key(LIST(message->unwrap, template_), about);
    } else if (message->op_case == QUADHSM__REQUEST__OP_ENCAPSULATE) {
        message->encapsulate->key = new_ref(scenario, about);
        message->encapsulate->mechanism = new_mechanism(CKM_ML_KEM);
        add_secret_key(LIST(message->encapsulate, template_), about);
    } else if (message->op_case == QUADHSM__REQUEST__OP_DECAPSULATE) {
        message->decapsulate->key = new_ref(scenario, about);
        message->decapsulate->mechanism = new_mechanism(CKM_ML_KEM);
        add_secret_key(LIST(message->decapsulate, template_), about);
    } else {
        message->derive->base_key = new_ref(scenario, about);
        message->derive->mechanism = new_mechanism(CKM_AES_ECB_ENCRYPT_DATA);
        message->derive->mechanism->shared_data = some(16);
        add_secret_key(LIST(message->derive, template_), about);
        add_number(LIST(message->derive, template_), CKA_VALUE_LEN, 16);
    }
}

static void fill_made(Quadhsm__Request *message, const struct rights_scenario *scenario,
                      unsigned about)
{
    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_CREATE:
        add_place(LIST(message->create, template_), about);
        add_number(LIST(message->create, template_), CKA_CLASS, CKO_DATA);
        break;
    case QUADHSM__REQUEST__OP_GENERATE:
        message->generate->mechanism = new_mechanism(CKM_AES_KEY_GEN);
        add_place(LIST(message->generate, template_), about);
        add_number(LIST(message->generate, template_), CKA_VALUE_LEN, 16);
        break;
    case QUADHSM__REQUEST__OP_COPY:
        message->copy->ref = new_ref(scenario, about);
        add_flag(LIST(message->copy, template_), CKA_TOKEN, (about & ABOUT_KEPT) != 0);
        break;
    default:
        fill_under_key(message, scenario, about);
        break;
    }
}

static void fill_replace(Quadhsm__Replace *replace)
{
    replace->id = some(OBJECT_ID_SIZE);
    replace->generate = wire_message_new(&quadhsm__generate__descriptor);
    QH_ASSERT(replace->generate != NULL);
    replace->generate->mechanism = new_mechanism(CKM_AES_KEY_GEN);
    add_place(LIST(replace->generate, template_), ABOUT_KEPT | ABOUT_PRIVATE);
    add_number(LIST(replace->generate, template_), CKA_VALUE_LEN, 16);
}

static bool fill_object(Quadhsm__Request *message, const struct rights_scenario *scenario,
                        unsigned about)
{
    char hex[2 * OBJECT_ID_SIZE + 1];

    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_FIND:
        add_flag(LIST(message->find, template_), CKA_PRIVATE, (about & ABOUT_PRIVATE) != 0);
        return true;
    case QUADHSM__REQUEST__OP_RESOLVE:
        (void)sodium_bin2hex(hex, sizeof hex, target(scenario, about), OBJECT_ID_SIZE);
        message->resolve->key = wire_bytes((struct bytes){(const uint8_t *)hex, sizeof hex - 1});
        return true;
    case QUADHSM__REQUEST__OP_DESTROY:
        message->destroy->id = wire_bytes((struct bytes){target(scenario, about), OBJECT_ID_SIZE});
        return true;
    case QUADHSM__REQUEST__OP_SET_ATTRIBUTES:
        message->set_attributes->ref = new_ref(scenario, about);
        add(LIST(message->set_attributes, template_), CKA_LABEL, "other", 5);
        return true;
    case QUADHSM__REQUEST__OP_KEY_NAME:
        message->key_name->name = wire_string("absent");
        message->key_name->key = some(OBJECT_ID_SIZE);
        return true;
    case QUADHSM__REQUEST__OP_KEY_ROTATE:
        message->key_rotate->name = wire_string("absent");
        return true;
    case QUADHSM__REQUEST__OP_KEY_PREPARE:
        message->key_prepare->name = wire_string("absent");
        return true;
    case QUADHSM__REQUEST__OP_KEY_PROMOTE:
        message->key_promote->name = wire_string("absent");
        return true;
    case QUADHSM__REQUEST__OP_REPLACE:
        fill_replace(message->replace);
        return true;
    case QUADHSM__REQUEST__OP_HAND_OUT:
        message->hand_out->key = new_ref(scenario, about);
        return true;
    case QUADHSM__REQUEST__OP_USE:
        fill_use(message->use, scenario, about);
        return true;
    case QUADHSM__REQUEST__OP_USE_MANY:
        fill_use_many(message->use_many, scenario, about);
        return true;
    case QUADHSM__REQUEST__OP_USE_LONG:
        fill_use_stream(message->use_long, scenario, about);
        return true;
    case QUADHSM__REQUEST__OP_CREATE:
    case QUADHSM__REQUEST__OP_GENERATE:
    case QUADHSM__REQUEST__OP_COPY:
    case QUADHSM__REQUEST__OP_WRAP:
    case QUADHSM__REQUEST__OP_UNWRAP:
    case QUADHSM__REQUEST__OP_DERIVE:
    case QUADHSM__REQUEST__OP_ENCAPSULATE:
    case QUADHSM__REQUEST__OP_DECAPSULATE:
        fill_made(message, scenario, about);
        return true;
    default:
        return false;
    }
}

/* ---- roles and the cluster ---- */

static Quadhsm__Role role_of(unsigned about)
{
    return (about & ABOUT_SO) != 0        ? QUADHSM__ROLE__ROLE_SO
           : (about & ABOUT_PO) != 0      ? QUADHSM__ROLE__ROLE_PO
           : (about & ABOUT_CLUSTER) != 0 ? QUADHSM__ROLE__ROLE_AUDITOR
                                          : QUADHSM__ROLE__ROLE_CU;
}

/* These requests have no name of a user, so they change nothing. */
static bool fill_rights(Quadhsm__Request *message, unsigned about)
{
    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_LIMITED_USER_ADD:
        message->limited_user_add->role = QUADHSM__ROLE__ROLE_CU;
        message->limited_user_add->rights = wire_message_new(&quadhsm__rights__descriptor);
        return true;
    case QUADHSM__REQUEST__OP_LIMITED_PROGRAM_ADD:
        message->limited_program_add->role = QUADHSM__ROLE__ROLE_CU;
        message->limited_program_add->rights = wire_message_new(&quadhsm__rights__descriptor);
        return true;
    case QUADHSM__REQUEST__OP_RIGHTS_SET:
        message->rights_set->role = QUADHSM__ROLE__ROLE_CU;
        message->rights_set->unlimited = true;
        return true;
    case QUADHSM__REQUEST__OP_RIGHTS_EXPLAIN:
        message->rights_explain->role = QUADHSM__ROLE__ROLE_CU;
        message->rights_explain->use = wire_string("sign");
        return true;
    case QUADHSM__REQUEST__OP_RIGHTS_LIST:
        message->rights_list->key = wire_string((about & ABOUT_PRIVATE) != 0 ? "stranger" : "");
        return true;
    default:
        return false;
    }
}

/* These requests name a user that does not exist. */
static bool fill_user(Quadhsm__Request *message, unsigned about)
{
    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_USER_SET:
        message->user_set->role = role_of(about);
        message->user_set->name = wire_string("stranger");
        message->user_set->password = some(12);
        message->user_set->change = true;
        return true;
    case QUADHSM__REQUEST__OP_USER_REMOVE:
        message->user_remove->role = role_of(about);
        message->user_remove->name = wire_string("stranger");
        return true;
    case QUADHSM__REQUEST__OP_USER_UNLOCK:
        message->user_unlock->role = role_of(about);
        message->user_unlock->name = wire_string("stranger");
        return true;
    case QUADHSM__REQUEST__OP_USER_PASSWD:
        message->user_passwd->role = role_of(about);
        message->user_passwd->name = wire_string("stranger");
        message->user_passwd->new_password = some(12);
        return true;
    case QUADHSM__REQUEST__OP_USER_LOGIN:
        message->user_login->role = role_of(about);
        message->user_login->name = wire_string("stranger");
        message->user_login->password = some(12);
        return true;
    case QUADHSM__REQUEST__OP_PROGRAM_SET:
        message->program_set->role = role_of(about);
        message->program_set->name = wire_string("stranger");
        message->program_set->change = true;
        return true;
    case QUADHSM__REQUEST__OP_GATEWAY_REASSIGN:
        message->gateway_reassign->gateways = wire_zalloc(sizeof(char *));
        message->gateway_reassign->gateways[0] = wire_string("stranger");
        message->gateway_reassign->n_gateways = 1;
        return true;
    case QUADHSM__REQUEST__OP_CREDENTIAL_ADD:
        message->credential_add->role = role_of(about);
        message->credential_add->user = wire_string("stranger");
        message->credential_add->kind = QUADHSM__CREDENTIAL_KIND__CREDENTIAL_CLIENT;
        message->credential_add->client = wire_string("stranger");
        return true;
    case QUADHSM__REQUEST__OP_ISSUER_SET:
        message->issuer_set->name = wire_string("stranger");
        message->issuer_set->url = wire_string("stranger");
        message->issuer_set->change = true;
        message->issuer_set->jwt_lifetime_s = message->issuer_set->late_after_s = 1;
        return true;
    case QUADHSM__REQUEST__OP_ISSUER_REFRESH:
        message->issuer_refresh->id = some(ISSUER_ID_SIZE);
        return true;
    case QUADHSM__REQUEST__OP_CREDENTIAL_LOGIN:
        message->credential_login->partition = wire_string("stranger");
        message->credential_login->user = wire_string("stranger");
        return true;
    default:
        return false;
    }
}

static bool fill_role(Quadhsm__Request *message, unsigned about)
{
    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_LOGIN:
        message->login->role = role_of(about);
        message->login->pin = some(12);
        return true;
    case QUADHSM__REQUEST__OP_ROLE_INIT:
        message->role_init->role = role_of(about);
        message->role_init->pin = some(12);
        return true;
    case QUADHSM__REQUEST__OP_ROLE_PASSWD:
        message->role_passwd->role = role_of(about);
        message->role_passwd->new_pin = some(12);
        return true;
    case QUADHSM__REQUEST__OP_ROLE_UNLOCK:
        message->role_unlock->role = role_of(about);
        return true;
    default:
        return false;
    }
}

/* These requests name an approval or a key that does not exist. */
static bool fill_owner(Quadhsm__Request *message, unsigned about)
{
    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_APPROVAL_SIGN:
        message->approval_sign->id = some(16);
        message->approval_sign->cancel = (about & ABOUT_SO) != 0;
        return true;
    case QUADHSM__REQUEST__OP_APPROVAL_ASK:
        message->approval_ask->key = some(OBJECT_ID_SIZE);
        message->approval_ask->uses = 1;
        message->approval_ask->within_s = 60;
        return true;
    case QUADHSM__REQUEST__OP_PARTITION_RULES:
        if ((about & ABOUT_SO) != 0) {
            message->partition_rules->weak_case = QUADHSM__PARTITION_RULES__WEAK_LEGACY;
            message->partition_rules->legacy = true;
        }
        return true;
    case QUADHSM__REQUEST__OP_ZEROIZE:
        message->zeroize->key = some(OBJECT_ID_SIZE);
        return true;
    default:
        return false;
    }
}

static void fill_restore(Quadhsm__KeptRestore *restore)
{
    restore->items = wire_zalloc(sizeof *restore->items);
    QH_ASSERT(restore->items != NULL);
    restore->items[0] = wire_zalloc(sizeof **restore->items);
    QH_ASSERT(restore->items[0] != NULL);
    quadhsm__kept_item__init(restore->items[0]);
    restore->items[0]->id = some(OBJECT_ID_SIZE);
    restore->n_items = 1;
}

/* The host and the secret do not exist. */
static bool fill_theft(Quadhsm__Request *message)
{
    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_STOLEN_ADD:
        message->stolen_add->host = wire_message_new(&quadhsm__stolen_host__descriptor);
        QH_ASSERT(message->stolen_add->host != NULL);
        message->stolen_add->host->name = wire_string("stranger");
        return true;
    case QUADHSM__REQUEST__OP_SECRETS_HANDED_OUT:
        message->secrets_handed_out->ids = wire_zalloc(sizeof(ProtobufCBinaryData));
        QH_ASSERT(message->secrets_handed_out->ids != NULL);
        message->secrets_handed_out->ids[0] = some(5);
        message->secrets_handed_out->n_ids = 1;
        return true;
    case QUADHSM__REQUEST__OP_REMOVAL_ADD:
        message->removal_add->kind = QUADHSM__REMOVAL_KIND__REMOVAL_NODE;
        message->removal_add->name = wire_string("stranger");
        return true;
    default:
        return false;
    }
}

static void fill_cluster(Quadhsm__Request *message)
{
    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_RANDOM:
        message->random->size = 1;
        break;
    case QUADHSM__REQUEST__OP_CLIENT_RENEW:
        message->client_renew->csr = some(1);
        break;
    case QUADHSM__REQUEST__OP_FORMAT_POLICY:
        message->format_policy->action = QUADHSM__FORMAT_POLICY__ACTION__ACTION_AUTO;
        break;
    case QUADHSM__REQUEST__OP_CLUSTER_FREEZE:
        message->cluster_freeze->off = true;
        break;
    case QUADHSM__REQUEST__OP_BACKUP_READ:
        message->backup_read->backup = some(16);
        break;
    case QUADHSM__REQUEST__OP_BACKUP_COPIED:
        message->backup_copied->problem = wire_string("a test of rights");
        break;
    case QUADHSM__REQUEST__OP_BACKUP_SETTINGS:
        message->backup_settings->keep_case = QUADHSM__BACKUP_SETTINGS__KEEP_KEEP_S;
        message->backup_settings->keep_s = 3600;
        break;
    case QUADHSM__REQUEST__OP_KEPT_RESTORE:
        fill_restore(message->kept_restore);
        break;
    case QUADHSM__REQUEST__OP_CLIENT_REISSUE:
        message->client_reissue->name = wire_string("app");
        message->client_reissue->csr = some(1);
        break;
    case QUADHSM__REQUEST__OP_KEY_ROTATE_DUE:
        message->key_rotate_due->name = wire_string("absent");
        break;
    case QUADHSM__REQUEST__OP_PASSWORD_RESET:
        message->password_reset->recovery = some(32);
        message->password_reset->new_password = some(12);
        break;
    default:
        break;
    }
}

Quadhsm__Request *rights_fill(unsigned op, unsigned about, const struct rights_scenario *scenario)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field(&quadhsm__request__descriptor, op);
    const ProtobufCMessageDescriptor *type = field->descriptor;
    Quadhsm__Request *message = wire_zalloc(sizeof *message);
    ProtobufCMessage *operation = wire_zalloc(type->sizeof_message);

    QH_ASSERT(message != NULL && operation != NULL);
    quadhsm__request__init(message);
    protobuf_c_message_init(type, operation);
    message->op_case = (Quadhsm__Request__OpCase)op;
    message->ping = (Quadhsm__Ping *)operation; /* one of a union of pointers */
    if (!fill_object(message, scenario, about) && !fill_role(message, about) &&
        !fill_user(message, about) && !fill_rights(message, about) && !fill_owner(message, about) &&
        !fill_theft(message)) {
        fill_cluster(message);
    }
    return message;
}
