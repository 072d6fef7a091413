/* Steps that all operations on objects share: find the partition, check what the role allows, open
 * and seal objects, and answer. */
#ifndef QH_NODE_OBJECT_OBJECT_CONTEXT_H
#define QH_NODE_OBJECT_OBJECT_CONTEXT_H

#include "hsm/reseal/former_session.h"
#include "node/change/change.h"
#include "node/object/object_answer.h"
#include "node/request/request.h"

/* The cluster, partition and record format of a request's objects. Valid inside view_enter(). */
struct object_context {
    const struct request *request;
    const uint8_t *cluster;
    const struct directory_partition *partition;
    enum object_form form; /* of new records */
};

/* Inside view_enter(). Errors: QH_ELOCKED, QH_EINVAL, QH_ENOTFOUND. */
QH_RESULT object_context_open(const struct request *request, struct object_context *ret_context);
/* The same for a partition that the request does not name. The node must be unlocked. */
struct object_context object_context_of(const struct request *request,
                                        const struct directory_partition *partition);

/* object_open() for a record of the partition. Owns: object_free(). */
QH_RESULT object_context_unseal(const struct object_context *context, const uint8_t *id,
                                struct bytes sealed, bool with_material,
                                struct object **ret_object);
/* The same, but *ret_object stays NULL for a damaged record. Errors: QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT object_context_salvage(const struct object_context *context, const uint8_t *id,
                                 struct bytes sealed, bool with_material,
                                 struct object **ret_object);
/* @object as the caller may see it (key_gate.h). */
struct key_shown object_context_show(const struct object_context *context,
                                     const struct object *object);

/* Has the request a login as co or cu, which are the user of PKCS#11? */
bool object_context_sees_private(const struct request *request);
/* May the request read or use an object? Errors: QH_ENOLOGIN, QH_EPERM. */
QH_RESULT object_context_may_read(const struct request *request, bool is_private);
/* May the request make, change or destroy an object? Errors: QH_ENOLOGIN, QH_EPERM. */
QH_RESULT object_context_may_change(const struct request *request, bool token, bool is_private);
/* The same for the object that @template describes. It is private by default if @is_private. */
QH_RESULT object_context_may_make(const struct request *request, Quadhsm__Attribute **template,
                                  size_t count, bool is_private);

/* Is the request from the SO of PKCS#11? This role may also change public token objects, because it
 * sets CKA_TRUSTED. */
bool object_context_is_officer(const struct request *request);

/* End the request. Without a @detail, a refusal says which role may do this. */
void object_context_answer(struct request *request, enum qh_err err, const char *detail);

/* End the request with the room that its output needs, in place of any output. */
void object_context_answer_size(struct request *request, size_t size);

/* Check that @ref has either an id or a session object. Errors: QH_EINVAL. */
QH_RESULT object_context_check_ref(const Quadhsm__ObjectRef *ref);
/* The keys that open the request's session objects now. The node must be unlocked. */
struct former_scope object_context_scope(const struct request *request,
                                         const struct directory_partition *partition);
/* Open a session object that the client sent, with its key material.
 * Errors: QH_ENOTFOUND (forged, or of another partition), QH_ENOLOGIN, QH_EPERM, QH_ENOMEM,
 * QH_ESYSTEM. Owns: object_free(). */
QH_RESULT object_context_session(const struct request *request,
                                 const struct object_context *context,
                                 const Quadhsm__ObjectRef *ref, struct object **ret_object);
/* Replace an opened object by one with the marks that its origins have now (view_origin.h), and
 * note it and its origins for the audit trail. Inside view_enter().
 * Errors: those of view_origin_apply() and used_keys_add(); *object then stays. */
QH_RESULT object_context_trace(struct request *request, const Quadhsm__ObjectRef *ref,
                               struct object **object);

/* object_context_put() puts @object into the store and into the answer, and
 * object_context_put_session() only into the answer. The first takes NULL for no answer. Errors:
 * those of object_seal() and object_answer_add(). */
QH_RESULT object_context_put(const struct object_context *context, const struct object *object,
                             const uint8_t id[OBJECT_ID_SIZE], uint64_t counter,
                             struct change_list *changes, struct object_answer *list);
QH_RESULT object_context_put_session(const struct object_context *context,
                                     const struct object *object, struct object_answer *list);

/* The detail of QH_ECONFLICT for a change on condition of a revision. */
extern const char object_context_changed[];
/* The detail of QH_ENOTFOUND for a name. Owns: as explain_text(). */
const char *object_context_no_name(const char *name);

#endif
