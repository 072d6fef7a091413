/* The limits of templates, references to objects, mechanisms and uses. */
#include "node/object/shapes.h"

#include "base/explain.h"
#include "base/key_name.h"
#include "wire/frame.h"
#include "wire/key_reach.h"

const struct shape_row shapes_attribute[] = {
    FIELD(Attribute, value,
          AT_MOST(ATTRIBUTE_SIZE_MAX, QH_ELIMIT, "an attribute has at most %u bytes")),
    {.kind = SHAPE_KIND_END},
};

static bool names_one(const void *message)
{
    const Quadhsm__ObjectRef *ref = message;

    return (ref->id.len == 0) != (ref->session.len == 0);
}

const struct shape_row shapes_ref[] = {
    SHAPE_RULE(names_one, SHAPES_NO_REF),
    FIELD(ObjectRef, id, LIMIT_OBJECT_ID_OR_NONE),
    FIELD(ObjectRef, session,
          AT_MOST(STORE_VALUE_SIZE_MAX, QH_ELIMIT,
                  EXPLAIN_OBJECT "%u bytes: shorten its attributes")),
    {.kind = SHAPE_KIND_END},
};

#define NO_NODE_IV "the node chooses an IV only to encrypt with AES-GCM: give an IV"
#define LIMIT_PARAMETER(max)                                                                 \
    BETWEEN(0, max, QH_EPARAMETER,                                                           \
            "a parameter of the mechanism is too large; the limits in bytes are %u for the " \
            "IV, %u for AAD, %u for the label, %u for the salt, %u for the context, and 16 " \
            "for the tag and the counter",                                                   \
            SHAPE_IV_SIZE_MAX, USE_DATA_SIZE_MAX, SHAPE_LABEL_SIZE_MAX, SHAPE_SALT_SIZE_MAX, \
            SHAPE_CONTEXT_SIZE_MAX)
#define LIMIT_INPUT \
    AT_MOST(SHAPE_DERIVE_SIZE_MAX, QH_EPARAMETER, "each input of a derivation has at most %u bytes")

/* A use may ask for an IV, so its rows begin with the third one. */
const struct shape_row shapes_mechanism[] = {
    FIELD(Mechanism, node_iv, AT_MOST(0, QH_EPARAMETER, NO_NODE_IV)),
    FIELD(Mechanism, long_node_iv, AT_MOST(0, QH_EPARAMETER, NO_NODE_IV)),
    FIELD(Mechanism, iv, LIMIT_PARAMETER(SHAPE_IV_SIZE_MAX)),
    FIELD(Mechanism, aad, LIMIT_PARAMETER(USE_DATA_SIZE_MAX)),
    FIELD(Mechanism, label, LIMIT_PARAMETER(SHAPE_LABEL_SIZE_MAX)),
    FIELD(Mechanism, salt_size, LIMIT_PARAMETER(SHAPE_SALT_SIZE_MAX)),
    FIELD(Mechanism, tag_bits, LIMIT_PARAMETER(128)),
    FIELD(Mechanism, counter_bits, LIMIT_PARAMETER(128)),
    FIELD(Mechanism, context, LIMIT_PARAMETER(SHAPE_CONTEXT_SIZE_MAX)),
    FIELD(Mechanism, public_data, LIMIT_INPUT),
    FIELD(Mechanism, shared_data, LIMIT_INPUT),
    FIELD(Mechanism, salt, LIMIT_INPUT),
    FIELD(Mechanism, info, LIMIT_INPUT),
    SHAPE_MESSAGE(Mechanism, salt_key, shapes_ref),
    {.kind = SHAPE_KIND_END},
};

static enum qh_err check_key(const Quadhsm__Request *message, const char **ret_detail)
{
    bool whole = message->op_case == QUADHSM__REQUEST__OP_USE;
    const Quadhsm__Use *use = whole ? message->use : message->use_long->use;

    if (use->name.len == 0) {
        return use->ref != NULL ? QH_OK : shape_fail(QH_EINVAL, SHAPES_NO_REF, ret_detail);
    }
    if (!key_reach_is_name(wire_span(use->name))) {
        return shape_fail(QH_EINVAL, key_name_rule, ret_detail);
    }
    return use->ref == NULL && whole
               ? QH_OK
               : shape_fail(QH_EINVAL, "a use by name is one request, and names no object",
                            ret_detail);
}

/* The ciphertext must fit into one request, or it could not be decrypted. */
static enum qh_err check_node_iv(const Quadhsm__Request *message, const char **ret_detail)
{
    bool whole = message->op_case == QUADHSM__REQUEST__OP_USE;
    const Quadhsm__Use *use = whole ? message->use : message->use_long->use;

    if (!use->mechanism->node_iv && !use->mechanism->long_node_iv) {
        return QH_OK;
    }
    if (!whole || use->mechanism->type != CKM_AES_GCM || use->mechanism->iv.len > 0) {
        return shape_fail(QH_EPARAMETER, NO_NODE_IV, ret_detail);
    }
    if (use->kind == QUADHSM__USE_KIND__USE_ENCRYPT && use->data.len > USE_NODE_IV_SIZE_MAX) {
        *ret_detail = explain_text("with an IV from the node, AES-GCM encrypts at most %u bytes: "
                                   "encrypt the data with a data key, and only that key here",
                                   USE_NODE_IV_SIZE_MAX);
        return QH_EDATASIZE;
    }
    return QH_OK;
}

/* Only for the requests Use and UseLong. */
const struct shape_row shapes_use[] = {
    SHAPE_CHECK(check_key),
    FIELD(Use, name, LIMIT_FRAME),
    SHAPE_MESSAGE(Use, ref, shapes_ref),
    SHAPE_GIVEN(Use, mechanism, SHAPES_NO_MECHANISM),
    SHAPE_CHECK(check_node_iv),
    SHAPE_MESSAGE(Use, mechanism, shapes_mechanism + 2),
    FIELD(Use, kind,
          AT_MOST(QUADHSM__USE_KIND__USE_DECRYPT, QH_EINVAL, "this use of a key is not known")),
    FIELD(Use, data,
          AT_MOST(USE_DATA_SIZE_MAX, QH_EDATASIZE, "one request has at most %u bytes of data")),
    FIELD(Use, signature,
          AT_MOST(SHAPE_SIGNATURE_SIZE_MAX, QH_ESIGNATURESIZE, "a signature has at most %u bytes")),
    SHAPE_CONTEXT_TICKET(Use),
    {.kind = SHAPE_KIND_END},
};
