/* The gate, which judges each key that takes part in a request: by the login and its rights, by the
 * key's purpose, state and dates, its version and name, its marks, its attributes, its origins and
 * the partition's rules.
 *
 * Key material leaves an object in two ways, and both pass here. key_use.h opens keys for handlers,
 * and key_gate_show() prepares objects for answers. tests/checks/gate.sh refuses any other way.
 *
 * Thread: any, inside view_enter(). */
#ifndef QH_NODE_OBJECT_KEY_GATE_H
#define QH_NODE_OBJECT_KEY_GATE_H

#include "hsm/object.h"
#include "node/request/request.h"

struct directory_partition;

/* In the order in which they are checked. */
enum key_gate_step {
    KEY_GATE_LOGIN,
    KEY_GATE_RIGHT,
    KEY_GATE_PURPOSE,
    KEY_GATE_STATE,
    KEY_GATE_USE, /* approvals, the key's attributes and the partition's rules */
    KEY_GATE_ORIGINS,
    KEY_GATE_STEPS
};

struct key_wish {
    enum object_use use;
    const struct mech_params *params;          /* NULL for reading, copying and handing out */
    const ProtobufCBinaryData *context_ticket; /* NULL: not needed, or checked at the beginning */
    const struct object *wrapping;             /* only for OBJECT_EXPORT */
    /* The dispatcher counts each request against the partition's rate. This key counts again. */
    bool is_further;
    enum key_gate_step *refused_at; /* gets the step of a refusal; may be NULL */
};

/* Errors: QH_ENOLOGIN, QH_EKEYUSE, QH_EAPPROVAL, QH_EPOLICY, QH_EUNEXTRACTABLE, QH_EBUSY (only with
 * is_further), and those of fixed_may(), soundness_judge_mechanism(), object_may() and
 * rules_judge_use(). Most set *ret_why. */
QH_RESULT key_gate(const struct request *request, const struct directory_partition *partition,
                   const struct object *key, const struct key_wish *wish, const char **ret_why);

/* The purpose that binds @key (hsm/gate/fixed.h). For a limited user every stored key counts as
 * fixed, so rights need not follow copies. */
enum purpose key_gate_purpose(const struct directory_partition *partition, bool is_limited,
                              const struct object *key);

/* What to do about QH_EPOLICY if object_is_weak() is true and the partition does not allow such
 * keys. */
extern const char key_gate_weak[];

/* An object as the caller may see it. It borrows the memory of the original. */
struct key_shown {
    struct object object; /* it has key material only if the caller may read that */
    enum object_export export;
};

/* May the caller read the value of @key now? Errors: QH_EUNEXTRACTABLE, those of key_gate(). */
QH_RESULT key_gate_read(const struct request *request, const struct directory_partition *partition,
                        const struct object *key, bool is_further);
struct key_shown key_gate_show(const struct request *request,
                               const struct directory_partition *partition,
                               const struct object *object);

#endif
