/* Gets the attributes of an object by its handle, and updates the module's state after failed
 * calls.
 *
 * Cached attributes may allow a use, because a node checks it again. They may refuse a use only if
 * no change can lift the refusal, as with a key's type, its mechanisms, CKA_DESTROYABLE,
 * CKA_MODIFIABLE, or a false CKA_COPYABLE or CKA_EXTRACTABLE. Any other refusal needs
 * access_refresh() first. */
#ifndef QH_PKCS11_ACCESS_H
#define QH_PKCS11_ACCESS_H

#include "pkcs11/mechanism.h"
#include "pkcs11/module.h"
#include "pkcs11/template.h"

/* For this time, attributes that were read are used again without asking a node. */
#define ACCESS_FRESH_MS 3000u

/* Get the value of an object. With @fresh a token object is at most ACCESS_FRESH_MS old, and a node
 * has lately allowed the readable bytes of a session copy. Otherwise the value is of any age.
 * Errors: CKR_OBJECT_HANDLE_INVALID or CKR_KEY_HANDLE_INVALID as @about says,
 *   CKR_USER_NOT_LOGGED_IN, and those of a call.
 * Owns: release *ret_value with objects_value_unref(). */
CKR_RESULT access_object(struct session *session, CK_OBJECT_HANDLE handle, enum ckr_about about,
                         bool fresh, struct objects_value **ret_value);

/* Replace *@value, which lacks @flag, by what a node has now. If there is a majority, it confirms
 * that the flag is still false. A session object stays, because only this process can change it.
 * Errors: those of access_object(). Owns: the caller keeps *@value, also after an error. */
CKR_RESULT access_refresh(struct session *session, CK_OBJECT_HANDLE handle, CK_ATTRIBUTE_TYPE flag,
                          enum ckr_about about, struct objects_value **value);
/* For a *@value without its secret parts: read it again, unless the key's flags hide them for
 * good. A node also withholds them while the key is disabled, for example. */
CKR_RESULT access_refresh_withheld(struct session *session, CK_OBJECT_HANDLE handle,
                                   enum ckr_about about, struct objects_value **value);

/* Get a key that fits @mechanism for @use. The key may be of any age.
 * Errors: those of access_object() and mechanism_fits(), in the words for a key of this use.
 * Owns: *ret_key starts as NULL. Release it with objects_value_unref(), also after an error. */
CKR_RESULT access_key(struct session *session, CK_OBJECT_HANDLE handle,
                      const struct mechanism *mechanism, CK_FLAGS use,
                      struct objects_value **ret_key);
/* Drop the cached attributes of a token object. If the object is @gone, remove its handle. */
void access_forget(struct session *session, CK_OBJECT_HANDLE handle, bool gone);

/* May the module use the public key @value by itself? A node decides this for stored keys, their
 * copies and keys with a state (client/api/verdict.h). This fills in the key of @use.
 * Errors: CKR_KEY_FUNCTION_NOT_PERMITTED, CKR_KEY_HANDLE_INVALID. */
CKR_RESULT access_may_use(struct session *session, CK_OBJECT_HANDLE handle,
                          struct objects_value *value, struct verdict_use use);

/* Translate the result of a call that was made under @login (login_current()), and possibly used
 * @handle. If the object no longer exists, its handle becomes invalid. If the login has ended in
 * the cluster, it also ends here. If the object could not be used, its attributes are read again
 * next time. */
CK_RV access_failed(struct session *session, uint64_t login, CK_OBJECT_HANDLE handle, int error,
                    enum ckr_about about);

/* Add an object that a call has returned, and get a handle for it. @ret_handle may be the
 * application's unaligned memory.
 * Owns: takes over @object. */
CKR_RESULT access_add(struct session *session, struct quadhsm_object *object,
                      CK_OBJECT_HANDLE *ret_handle);
/* The same for an object that was copied or derived from another one. */
CKR_RESULT access_add_copy(struct session *session, struct quadhsm_object *object,
                           CK_OBJECT_HANDLE *ret_handle);
/* A read-only session makes only session objects. */
bool access_may_make(const struct session *session, const struct template *template);

#endif
