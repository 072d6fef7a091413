/* The objects that this process has seen, by handle and by id. A token object keeps its handle as
 * long as the process knows the object. A session object ends with its session. The attributes that
 * were last read are kept with an object, and are shared with the operations that use it.
 * Thread: the module's lock, except for struct objects_value, which any thread may hold. */
#ifndef QH_PKCS11_TABLE_OBJECTS_H
#define QH_PKCS11_TABLE_OBJECTS_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "client/api/attribute.h"
#include "client/api/verdict.h"
#include "crypto/key/key.h"
#include "pkcs11/table/handle.h"

#define OBJECTS_HANDLES_MAX 2000000u
/* The number of token objects whose attributes are kept. Beyond it, the attributes of the least
 * recently used objects are dropped, and read again when needed. */
#define OBJECTS_VALUES_MAX 32768u

/* Attributes as they were read. Immutable except for @key and @verdicts. */
struct objects_value {
    atomic_uint references;
    struct quadhsm_object *object;
    uint64_t read_at_ms;
    uint64_t sequence;         /* in the order of all values; later values have higher numbers */
    _Atomic(struct key *) key; /* a public key that is ready for use; NULL while a thread uses it */
    bool is_copy; /* It was copied or derived, so the state of another key may bind it. */
    atomic_bool had_zero_iv;   /* gcm_iv.h */
    atomic_bool needs_node_iv; /* a user has lacked the right for the module's IV */
    struct verdict verdicts[VERDICT_KINDS];
};

struct objects_entry {
    struct handle_item item; /* first */
    uint64_t slot;
    uint64_t session; /* the session that a session object belongs to; 0 for a token object */
    uint8_t id[QUADHSM_OBJECT_ID_SIZE];
    bool is_private;
    bool was_pending;            /* it was read as a part of a pending version */
    bool has_successor;          /* searches give a later handle for this object */
    struct objects_value *value; /* NULL: dropped */
    struct handle_item by_id;    /* only of a token object */
    struct objects_entry *older, *newer;
};

/* In the order of creation (session objects) or of last use (token objects). */
struct objects_list {
    struct objects_entry *oldest, *newest;
    size_t count;
};

/* Detects applications that read one object after the other. For these, access.c reads several
 * objects at once. */
struct objects_reading {
    uint64_t slot;
    uint64_t next_handle; /* the next handle in such a sequence; 0: none */
    struct quadhsm_place last;
    unsigned count; /* length of the sequence so far */
};

struct objects {
    struct handle_table handles;
    struct handle_table ids;     /* token objects, by a hash of their id */
    struct objects_list kept;    /* token objects with a value */
    struct objects_list session; /* session objects */
    struct objects_reading reading;
    uint64_t sequence; /* of the newest value */
};

void objects_init(struct objects *objects);
void objects_close(struct objects *objects);

/* Add @object and get its handle. A token object that is already known keeps its handle. @session
 * is 0 for a token object.
 *
 * A pending version gets a second handle once it is promoted, and the first one stays valid. libp11
 * reads the label of a handle only once, and takes the last key that has the label of a URI. A
 * server that has reloaded between the two steps would otherwise never get the new version.
 * Errors: QH_ELIMIT, QH_ENOMEM.
 * Owns: takes over @object, and frees it on failure. */
QH_RESULT objects_put(struct objects *objects, uint64_t slot, uint64_t session,
                      struct quadhsm_object *object, uint64_t now_ms, uint64_t *ret_handle);
/* Find an object of this slot by its handle, or NULL. This counts as a use. */
struct objects_entry *objects_find(struct objects *objects, uint64_t slot, uint64_t handle);
/* Find a token object by its id, or NULL. This does not count as a use. */
struct objects_entry *objects_find_id(struct objects *objects, uint64_t slot, const uint8_t *id);
/* Replace the value of @entry. NULL: there was no memory.
 * Owns: takes over @object, and frees it on failure. */
struct objects_value *objects_renew(struct objects *objects, struct objects_entry *entry,
                                    struct quadhsm_object *object, uint64_t now_ms);
/* Returns true if @entry got a value after @sequence. The caller copies objects->sequence before it
 * asks a node. If this then returns true, the node's answer may be older than the value. */
bool objects_is_newer(const struct objects_entry *entry, uint64_t sequence);
/* Drop the value of a token object. Its handle stays valid. */
void objects_forget(struct objects *objects, struct objects_entry *entry);
void objects_remove(struct objects *objects, struct objects_entry *entry);

/* Remove the objects of a session that ends, and the private objects of a slot after a logout or
 * the end of its last session. */
void objects_remove_session(struct objects *objects, uint64_t session);
void objects_remove_private(struct objects *objects, uint64_t slot);
/* Remove all objects of a token that was initialized. */
void objects_remove_token(struct objects *objects, uint64_t slot);

struct objects_value *objects_value_ref(struct objects_value *value);
void objects_value_unref(struct objects_value *value); /* NULL is allowed */

#endif
