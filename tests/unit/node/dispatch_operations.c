/* Makes a well-formed request for each operation. */
#include "tests/unit/node/dispatch_operations.h"

#include "tests/unit/fixture/node_fixture.h"

/* Fills in the fields that the cluster control operations need. */
static void fill_program(Quadhsm__Request *message)
{
    static const uint8_t id[ISSUER_ID_SIZE];

    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_PROGRAM_SET:
        message->program_set->role = QUADHSM__ROLE__ROLE_CO;
        break;
    case QUADHSM__REQUEST__OP_LIMITED_USER_ADD:
        message->limited_user_add->role = QUADHSM__ROLE__ROLE_CU;
        message->limited_user_add->rights = wire_message_new(&quadhsm__rights__descriptor);
        break;
    case QUADHSM__REQUEST__OP_LIMITED_PROGRAM_ADD:
        message->limited_program_add->role = QUADHSM__ROLE__ROLE_CU;
        message->limited_program_add->rights = wire_message_new(&quadhsm__rights__descriptor);
        break;
    case QUADHSM__REQUEST__OP_RIGHTS_SET:
        message->rights_set->role = QUADHSM__ROLE__ROLE_CU;
        message->rights_set->unlimited = true;
        break;
    case QUADHSM__REQUEST__OP_RIGHTS_EXPLAIN:
        message->rights_explain->role = QUADHSM__ROLE__ROLE_CU;
        message->rights_explain->use = wire_string("sign");
        break;
    case QUADHSM__REQUEST__OP_GATEWAY_REASSIGN:
        message->gateway_reassign->gateways = wire_zalloc(sizeof(char *));
        message->gateway_reassign->gateways[0] = wire_string("stranger");
        message->gateway_reassign->n_gateways = 1;
        break;
    case QUADHSM__REQUEST__OP_CREDENTIAL_ADD:
        message->credential_add->role = QUADHSM__ROLE__ROLE_CO;
        message->credential_add->kind = QUADHSM__CREDENTIAL_KIND__CREDENTIAL_CLIENT;
        message->credential_add->client = wire_string("www");
        break;
    case QUADHSM__REQUEST__OP_ISSUER_SET:
        message->issuer_set->name = wire_string("stranger");
        message->issuer_set->url = wire_string("stranger");
        message->issuer_set->change = true;
        message->issuer_set->jwt_lifetime_s = message->issuer_set->late_after_s = 1;
        break;
    case QUADHSM__REQUEST__OP_ISSUER_REFRESH:
        message->issuer_refresh->id = wire_bytes((struct bytes){id, sizeof id});
        break;
    case QUADHSM__REQUEST__OP_CREDENTIAL_LOGIN:
        message->credential_login->partition = wire_string("apps");
        message->credential_login->user = wire_string("ann");
        break;
    default:
        break;
    }
}

static void fill_control(Quadhsm__Request *message)
{
    static const uint8_t zeroes[32];

    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_USER_SET:
        message->user_set->role = QUADHSM__ROLE__ROLE_CO;
        message->user_set->name = wire_string("ann");
        message->user_set->password = wire_bytes((struct bytes){zeroes, 8});
        break;
    case QUADHSM__REQUEST__OP_USER_REMOVE:
        message->user_remove->role = QUADHSM__ROLE__ROLE_CO;
        message->user_remove->name = wire_string("ann");
        break;
    case QUADHSM__REQUEST__OP_USER_UNLOCK:
        message->user_unlock->role = QUADHSM__ROLE__ROLE_CO;
        message->user_unlock->name = wire_string("ann");
        break;
    case QUADHSM__REQUEST__OP_USER_PASSWD:
        message->user_passwd->role = QUADHSM__ROLE__ROLE_CO;
        message->user_passwd->name = wire_string("ann");
        message->user_passwd->old_password = wire_bytes((struct bytes){zeroes, 8});
        message->user_passwd->new_password = wire_bytes((struct bytes){zeroes, 8});
        break;
    case QUADHSM__REQUEST__OP_USER_LOGIN:
        message->user_login->role = QUADHSM__ROLE__ROLE_CO;
        message->user_login->name = wire_string("ann");
        message->user_login->password = wire_bytes((struct bytes){zeroes, 8});
        break;
    case QUADHSM__REQUEST__OP_APPROVAL_SIGN:
        message->approval_sign->id = wire_bytes((struct bytes){zeroes, 16});
        message->approval_sign->officer = wire_string("ann");
        message->approval_sign->signature = wire_bytes((struct bytes){zeroes, 32});
        break;
    case QUADHSM__REQUEST__OP_APPROVAL_ASK:
        message->approval_ask->key = wire_bytes((struct bytes){zeroes, OBJECT_ID_SIZE});
        message->approval_ask->uses = 1;
        message->approval_ask->within_s = 60;
        break;
    case QUADHSM__REQUEST__OP_NODE_KEY:
        message->node_key->key_box_pk = wire_bytes((struct bytes){zeroes, 32});
        message->node_key->certificate = wire_bytes((struct bytes){zeroes, 32});
        message->node_key->signature = wire_bytes((struct bytes){zeroes, 32});
        break;
    case QUADHSM__REQUEST__OP_NODE_UNLOCK_SHARE:
        message->node_unlock_share->share = wire_bytes((struct bytes){zeroes, 32});
        break;
    case QUADHSM__REQUEST__OP_ZEROIZE:
        message->zeroize->key = wire_bytes((struct bytes){zeroes, OBJECT_ID_SIZE});
        break;
    default:
        fill_program(message);
        break;
    }
}

/* Fills in enough fields to make the message well-formed. */
static void fill(Quadhsm__Request *message)
{
    static const uint8_t zeroes[32];

    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_LOGIN:
        message->login->role = QUADHSM__ROLE__ROLE_CO;
        break;
    case QUADHSM__REQUEST__OP_RANDOM:
        message->random->size = 1;
        break;
    case QUADHSM__REQUEST__OP_DESTROY:
        message->destroy->id = wire_bytes((struct bytes){zeroes, OBJECT_ID_SIZE});
        break;
    case QUADHSM__REQUEST__OP_GENERATE:
        message->generate->mechanism = wire_zalloc(sizeof(Quadhsm__Mechanism));
        quadhsm__mechanism__init(message->generate->mechanism);
        break;
    case QUADHSM__REQUEST__OP_ROLE_INIT:
        message->role_init->role = QUADHSM__ROLE__ROLE_CO;
        break;
    case QUADHSM__REQUEST__OP_ROLE_PASSWD:
        message->role_passwd->role = QUADHSM__ROLE__ROLE_CO;
        break;
    case QUADHSM__REQUEST__OP_ROLE_UNLOCK:
        message->role_unlock->role = QUADHSM__ROLE__ROLE_CO;
        break;
    case QUADHSM__REQUEST__OP_BACKUP_READ:
        message->backup_read->backup = wire_bytes((struct bytes){zeroes, 16});
        break;
    case QUADHSM__REQUEST__OP_BACKUP_SETTINGS:
        message->backup_settings->key = wire_bytes((struct bytes){zeroes, 32});
        break;
    case QUADHSM__REQUEST__OP_KEPT_RESTORE:
        message->kept_restore->items = wire_zalloc(sizeof(Quadhsm__KeptItem *));
        message->kept_restore->items[0] = wire_zalloc(sizeof(Quadhsm__KeptItem));
        quadhsm__kept_item__init(message->kept_restore->items[0]);
        message->kept_restore->items[0]->id = wire_bytes((struct bytes){zeroes, OBJECT_ID_SIZE});
        message->kept_restore->n_items = 1;
        break;
    case QUADHSM__REQUEST__OP_CLIENT_RENEW:
        message->client_renew->csr = wire_bytes((struct bytes){zeroes, 1});
        break;
    case QUADHSM__REQUEST__OP_CLIENT_REISSUE:
        message->client_reissue->csr = wire_bytes((struct bytes){zeroes, 1});
        break;
    case QUADHSM__REQUEST__OP_PASSWORD_RESET:
        message->password_reset->recovery = wire_bytes((struct bytes){zeroes, 32});
        message->password_reset->new_password = wire_bytes((struct bytes){zeroes, 8});
        break;
    case QUADHSM__REQUEST__OP_NODE_RENEW:
        message->node_renew->csr = wire_bytes((struct bytes){zeroes, 1});
        break;
    case QUADHSM__REQUEST__OP_JOIN:
        message->join->token_id = wire_bytes((struct bytes){zeroes, 16});
        message->join->proof = wire_bytes((struct bytes){zeroes, 32});
        break;
    default:
        break;
    }
}

static Quadhsm__ObjectRef *new_ref(void)
{
    static const uint8_t id[OBJECT_ID_SIZE] = {1};
    Quadhsm__ObjectRef *ref = wire_zalloc(sizeof *ref);

    quadhsm__object_ref__init(ref);
    ref->id = wire_bytes((struct bytes){id, sizeof id});
    return ref;
}

static Quadhsm__Mechanism *new_mechanism(void)
{
    Quadhsm__Mechanism *mechanism = wire_zalloc(sizeof *mechanism);

    quadhsm__mechanism__init(mechanism);
    return mechanism;
}

static void add_item(Quadhsm__UseMany *many)
{
    many->items = wire_zalloc(sizeof(Quadhsm__UseItem *));
    ck_assert_ptr_nonnull(many->items);
    many->items[many->n_items++] = wire_message_new(&quadhsm__use_item__descriptor);
    ck_assert_ptr_nonnull(many->items[0]);
    many->items[0]->use = wire_message_new(&quadhsm__use__descriptor);
}

static void fill_theft(Quadhsm__Request *message)
{
    if (message->op_case == QUADHSM__REQUEST__OP_STOLEN_ADD) {
        message->stolen_add->host = wire_message_new(&quadhsm__stolen_host__descriptor);
        ck_assert_ptr_nonnull(message->stolen_add->host);
        message->stolen_add->host->name = wire_string("name");
    } else if (message->op_case == QUADHSM__REQUEST__OP_SECRETS_HANDED_OUT) {
        message->secrets_handed_out->ids = wire_zalloc(sizeof(ProtobufCBinaryData));
        ck_assert_ptr_nonnull(message->secrets_handed_out->ids);
        message->secrets_handed_out->ids[0] =
            wire_bytes((struct bytes){(const uint8_t *)"an id", 5});
        message->secrets_handed_out->n_ids = 1;
    } else if (message->op_case == QUADHSM__REQUEST__OP_REMOVAL_ADD) {
        message->removal_add->kind = QUADHSM__REMOVAL_KIND__REMOVAL_NODE;
        message->removal_add->name = wire_string("name");
    }
}

Quadhsm__Request *operation_message_new(unsigned index)
{
    Quadhsm__Request *message = wire_zalloc(sizeof *message);
    ProtobufCMessage *operation = wire_zalloc(operations[index].type->sizeof_message);

    quadhsm__request__init(message);
    protobuf_c_message_init(operations[index].type, operation);
    message->id = 1;
    message->op_case = operations[index].op;
    message->ping = (Quadhsm__Ping *)operation; /* one of a union of pointers */
    fill(message);
    fill_control(message);
    fill_theft(message);
    if (message->op_case == QUADHSM__REQUEST__OP_SET_ATTRIBUTES) {
        message->set_attributes->ref = new_ref();
    } else if (message->op_case == QUADHSM__REQUEST__OP_COPY) {
        message->copy->ref = new_ref();
    } else if (message->op_case == QUADHSM__REQUEST__OP_KEY_NAME) {
        message->key_name->name = wire_string("name");
        message->key_name->key =
            wire_bytes((struct bytes){(const uint8_t *)"an id of 16 byte", 16});
    } else if (message->op_case == QUADHSM__REQUEST__OP_FORMAT_POLICY) {
        message->format_policy->action = QUADHSM__FORMAT_POLICY__ACTION__ACTION_HOLD;
    } else if (message->op_case == QUADHSM__REQUEST__OP_KEY_ROTATE) {
        message->key_rotate->name = wire_string("name");
    } else if (message->op_case == QUADHSM__REQUEST__OP_KEY_PREPARE) {
        message->key_prepare->name = wire_string("name");
    } else if (message->op_case == QUADHSM__REQUEST__OP_KEY_PROMOTE) {
        message->key_promote->name = wire_string("name");
    } else if (message->op_case == QUADHSM__REQUEST__OP_KEY_ROTATE_DUE) {
        message->key_rotate_due->name = wire_string("name");
    } else if (message->op_case == QUADHSM__REQUEST__OP_REPLACE) {
        message->replace->id = wire_bytes((struct bytes){(const uint8_t *)"an id of 16 byte", 16});
        message->replace->generate = wire_message_new(&quadhsm__generate__descriptor);
        ck_assert_ptr_nonnull(message->replace->generate);
        message->replace->generate->mechanism = new_mechanism();
    } else if (message->op_case == QUADHSM__REQUEST__OP_HAND_OUT) {
        message->hand_out->key = new_ref();
    } else if (message->op_case == QUADHSM__REQUEST__OP_USE) {
        message->use->ref = new_ref();
        message->use->mechanism = new_mechanism();
    } else if (message->op_case == QUADHSM__REQUEST__OP_USE_MANY) {
        add_item(message->use_many);
    } else if (message->op_case == QUADHSM__REQUEST__OP_USE_LONG) {
        message->use_long->id = wire_bytes((struct bytes){(const uint8_t *)"an id of 16 byte", 16});
        message->use_long->use = wire_zalloc(sizeof *message->use_long->use);
        quadhsm__use__init(message->use_long->use);
        message->use_long->use->ref = new_ref();
        message->use_long->use->mechanism = new_mechanism();
    } else if (message->op_case == QUADHSM__REQUEST__OP_WRAP) {
        message->wrap->wrapping = new_ref();
        message->wrap->key = new_ref();
        message->wrap->mechanism = new_mechanism();
    } else if (message->op_case == QUADHSM__REQUEST__OP_UNWRAP) {
        message->unwrap->unwrapping = new_ref();
        message->unwrap->mechanism = new_mechanism();
    } else if (message->op_case == QUADHSM__REQUEST__OP_DERIVE) {
        message->derive->base_key = new_ref();
        message->derive->mechanism = new_mechanism();
    } else if (message->op_case == QUADHSM__REQUEST__OP_ENCAPSULATE) {
        message->encapsulate->key = new_ref();
        message->encapsulate->mechanism = new_mechanism();
    } else if (message->op_case == QUADHSM__REQUEST__OP_DECAPSULATE) {
        message->decapsulate->key = new_ref();
        message->decapsulate->mechanism = new_mechanism();
    }
    return message;
}
