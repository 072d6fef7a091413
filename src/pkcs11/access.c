/* Resolves object handles to the cached objects. */
#include "pkcs11/access.h"

#include <string.h>

#include "base/clock.h"
#include "pkcs11/login.h"
#include "pkcs11/profile.h"
#include "pkcs11/search_cache.h"

/* The result of looking up a handle in the table. */
struct known {
    bool found;
    bool readable; /* false for a private object without a login */
    bool is_token;
    struct objects_value *value; /* referenced; NULL if no longer cached */
    uint8_t id[QUADHSM_OBJECT_ID_SIZE];
};

static struct known look_up(const struct session *session, CK_OBJECT_HANDLE handle)
{
    struct known known = {.found = false};
    struct objects_entry *entry;

    module_lock();
    entry = objects_find(module_objects(), session->slot->id, handle);
    if (entry != NULL) {
        known.found = true;
        known.readable = !entry->is_private || session->slot->role != QUADHSM_ROLE_NONE;
        known.is_token = entry->session == 0;
        known.value = entry->value != NULL ? objects_value_ref(entry->value) : NULL;
        memcpy(known.id, entry->id, sizeof known.id);
    }
    module_unlock();
    return known;
}

/* ---- reading ahead ---- */

/* Read ahead when an application reads objects in the order of their handles. Otherwise each object
 * costs a round trip, while a whole page costs hardly more than one object. */
#define AHEAD_FIRST 8u
#define AHEAD_MAX 256u /* objects */

struct ahead {
    uint64_t sequence; /* of the values that are kept */
    struct quadhsm_place after;
    size_t limit; /* 0: do not read ahead */
};

/* Plan to read ahead if @handle follows the handle that was read last. */
static struct ahead ahead_of(const struct session *session, CK_OBJECT_HANDLE handle,
                             const uint8_t *id)
{
    struct objects_reading *reading = &module_objects()->reading;
    struct ahead ahead = {.limit = 0};

    module_lock();
    ahead.sequence = module_objects()->sequence;
    if (reading->slot == session->slot->id && reading->next_handle == handle) {
        ahead.limit = reading->count < 5 ? AHEAD_FIRST << reading->count : AHEAD_MAX;
        reading->count++;
        ahead.after = reading->last;
    } else {
        reading->count = 0;
    }
    reading->slot = session->slot->id;
    reading->next_handle = handle + 1;
    memcpy(reading->last.id, id, sizeof reading->last.id);
    reading->last.created = 0; /* if this object is gone by then, the wrong page is read ahead */
    module_unlock();
    return ahead;
}

/* Refresh the cached objects that are older than this page, which was requested at @asked_ms.
 * Returns the object with @id for the caller to cache last, or NULL if the page lacks it. The
 * caller holds the lock. */
static struct quadhsm_object *take_page(const struct slot *slot, const uint8_t *id,
                                        struct quadhsm_object **list, size_t count,
                                        uint64_t asked_ms)
{
    struct objects *objects = module_objects();
    struct quadhsm_object *wanted = NULL;

    for (size_t i = 0; i < count; i++) {
        struct objects_entry *entry = objects_find_id(objects, slot->id, list[i]->id);

        if (entry == NULL) {
            continue;
        }
        objects->reading.next_handle = entry->item.handle + 1;
        memcpy(objects->reading.last.id, entry->id, sizeof entry->id);
        objects->reading.last.created = list[i]->created;
        if (memcmp(entry->id, id, sizeof entry->id) == 0) {
            wanted = list[i];
            list[i] = NULL;
        } else if (entry->value == NULL || entry->value->read_at_ms < asked_ms) {
            (void)objects_renew(objects, entry, list[i], asked_ms);
            list[i] = NULL;
        }
    }
    return wanted;
}

/* Read the object with @id, and perhaps the following objects. Returns the library's error. */
static int read_object(const struct session *session, const struct ahead *ahead, const uint8_t *id,
                       struct quadhsm_object **ret_object)
{
    struct quadhsm_object **list = NULL;
    struct quadhsm_object *wanted = NULL;
    uint64_t asked_ms = clock_monotonic_ms();
    size_t count = 0;
    bool more;

    if (ahead->limit > 0) {
        int error = quadhsm_find_page(session->slot->token, NULL, 0, &ahead->after, ahead->limit,
                                      &list, &count, &more);

        if (error != QUADHSM_OK) {
            return error;
        }
        module_lock();
        wanted = take_page(session->slot, id, list, count, asked_ms);
        module_unlock();
        quadhsm_objects_free(list, count);
    }
    if (wanted == NULL) {
        return quadhsm_read(session->slot->token, id, ret_object);
    }
    *ret_object = wanted;
    return QUADHSM_OK;
}

/* ---- reading ---- */

/* Cache @object, which was read for @handle after @sequence. Takes ownership of @object. */
static CKR_RESULT renew(const struct session *session, CK_OBJECT_HANDLE handle,
                        struct quadhsm_object *object, uint64_t sequence, enum ckr_about about,
                        struct objects_value **ret_value)
{
    struct objects_value *value = NULL;
    struct objects_entry *entry;

    module_lock();
    entry = objects_find(module_objects(), session->slot->id, handle);
    if (entry != NULL && objects_is_newer(entry, sequence)) {
        quadhsm_object_free(object);
        value = objects_value_ref(entry->value);
    } else if (entry != NULL) {
        value = objects_renew(module_objects(), entry, object, clock_monotonic_ms());
        if (value != NULL) {
            objects_value_ref(value);
        }
    }
    module_unlock();
    if (entry == NULL) {
        quadhsm_object_free(object);
        return ckr_from_error(QUADHSM_ENOTFOUND, about);
    }
    if (value == NULL) {
        return CKR_HOST_MEMORY;
    }
    *ret_value = value;
    return CKR_OK;
}

static CKR_RESULT read_again(struct session *session, CK_OBJECT_HANDLE handle, const uint8_t *id,
                             enum ckr_about about, struct objects_value **ret_value)
{
    uint64_t login = login_current(session->slot);
    struct ahead ahead = ahead_of(session, handle, id);
    struct quadhsm_object *object = NULL;
    int error = read_object(session, &ahead, id, &object);

    if (error != QUADHSM_OK) {
        return access_failed(session, login, handle, error, about);
    }
    return renew(session, handle, object, ahead.sequence, about, ret_value);
}

/* ---- verdicts ---- */

static void ask_node(struct session *session, struct verdict *verdict,
                     int (*request)(struct quadhsm_token *token, void *data), void *data)
{
    uint64_t login = login_current(session->slot);

    if (verdict_ask(verdict, session->slot->token, request, data) == QUADHSM_ETICKET) {
        login_lost(session->slot, login);
    }
}

CKR_RESULT access_may_use(struct session *session, CK_OBJECT_HANDLE handle,
                          struct objects_value *value, struct verdict_use use)
{
    struct verdict *verdict = &value->verdicts[use.kind];
    int error;

    use.key = value->object;
    if (use.key->session_size > 0 && !value->is_copy &&
        quadhsm_object_attribute(use.key, QUADHSM_CKA_STATE) == NULL &&
        !attribute_flag(use.key, QUADHSM_CKA_DISABLED, false)) {
        return CKR_OK;
    }
    if (verdict_is_due(verdict)) {
        ask_node(session, verdict, verdict_request_use, &use);
    }
    error = verdict_refusal(verdict);
    /* access_failed() would drop the value of a refused key, and the verdict with it. */
    return error == QUADHSM_ENOTFOUND
               ? access_failed(session, login_current(session->slot), handle, error, ABOUT_KEY)
               : ckr_from_error(error, ABOUT_KEY);
}

struct showing {
    const struct quadhsm_object *object;
    struct quadhsm_object *shown;
};

/* No request reads a session object, but the answer to a change without effect shows it. A key that
 * cannot be modified takes only a change of its state. */
static int request_showing(struct quadhsm_token *token, void *data)
{
    struct showing *showing = data;
    const struct quadhsm_object *object = showing->object;
    const struct quadhsm_attribute same =
        quadhsm_flag(QUADHSM_CKA_DISABLED, attribute_flag(object, QUADHSM_CKA_DISABLED, false));

    return quadhsm_set_attributes(token, object, &same,
                                  !attribute_flag(object, CKA_MODIFIABLE, true), &showing->shown);
}

static bool may_show_secret(const struct quadhsm_object *key)
{
    return attribute_flag(key, CKA_EXTRACTABLE, false) && !attribute_flag(key, CKA_SENSITIVE, true);
}

/* Let a node show a session copy again, with or without its bytes. *ret_shown is NULL if @value
 * stays. Returns false if the nodes are too busy to tell. */
static bool show_again(struct session *session, struct objects_value *value,
                       struct quadhsm_object **ret_shown)
{
    struct showing showing = {.object = value->object};
    struct verdict *verdict = &value->verdicts[0]; /* A key with hidden parts has no other use. */
    bool busy = false;

    if (value->is_copy && may_show_secret(value->object) &&
        clock_monotonic_ms() - value->read_at_ms >= ACCESS_FRESH_MS && verdict_is_due(verdict)) {
        ask_node(session, verdict, request_showing, &showing);
        busy = showing.shown == NULL && verdict_refusal(verdict) == QUADHSM_EBUSY;
    }
    *ret_shown = showing.shown;
    return !busy;
}

/* ---- handles ---- */

CKR_RESULT access_object(struct session *session, CK_OBJECT_HANDLE handle, enum ckr_about about,
                         bool fresh, struct objects_value **ret_value)
{
    struct objects_value *profile = profile_value(handle);
    struct known known = {.found = false};
    bool good;

    if (profile != NULL) {
        *ret_value = profile;
        return CKR_OK;
    }
    known = look_up(session, handle);
    good = known.value != NULL;
    if (!known.found) {
        return ckr_from_error(QUADHSM_ENOTFOUND, about);
    }
    if (!known.readable) {
        objects_value_unref(known.value);
        return CKR_USER_NOT_LOGGED_IN;
    }
    if (good && known.is_token && fresh) {
        good = clock_monotonic_ms() - known.value->read_at_ms < ACCESS_FRESH_MS;
    }
    if (good && !known.is_token && fresh) {
        uint64_t sequence = known.value->sequence;
        struct quadhsm_object *shown;

        if (!show_again(session, known.value, &shown)) {
            objects_value_unref(known.value);
            return ckr_from_error(QUADHSM_EBUSY, about);
        }
        if (shown != NULL) {
            objects_value_unref(known.value);
            return renew(session, handle, shown, sequence, about, ret_value);
        }
    }
    if (!good) {
        objects_value_unref(known.value);
        return read_again(session, handle, known.id, about, ret_value);
    }
    *ret_value = known.value;
    return CKR_OK;
}

static CKR_RESULT refresh(struct session *session, CK_OBJECT_HANDLE handle, enum ckr_about about,
                          struct objects_value **value)
{
    struct objects_value *cached = *value;
    CK_RV rv;

    if (cached->object->session_size > 0) {
        return CKR_OK;
    }
    rv = read_again(session, handle, cached->object->id, about, value);
    if (rv == CKR_OK) {
        objects_value_unref(cached);
    }
    return rv;
}

/* Reading the object would succeed even at a node that lags. A search for the object with the flag
 * finds nothing there, and a majority confirms such an answer. */
static bool has_flag_now(struct session *session, const struct quadhsm_object *object,
                         CK_ATTRIBUTE_TYPE flag)
{
    const struct quadhsm_attribute *id = quadhsm_object_attribute(object, CKA_UNIQUE_ID);
    struct quadhsm_object **list;
    size_t count;

    if (id == NULL || object->session_size > 0 ||
        quadhsm_find(session->slot->token,
                     (const struct quadhsm_attribute[]){*id, quadhsm_flag(flag, true)}, 2, 1, &list,
                     &count) != QUADHSM_OK) {
        return false;
    }
    quadhsm_objects_free(list, count);
    return count > 0;
}

CKR_RESULT access_refresh(struct session *session, CK_OBJECT_HANDLE handle, CK_ATTRIBUTE_TYPE flag,
                          enum ckr_about about, struct objects_value **value)
{
    CK_RV rv = refresh(session, handle, about, value);

    if (rv == CKR_OK && !attribute_flag((*value)->object, flag, false) &&
        has_flag_now(session, (*value)->object, flag)) {
        rv = refresh(session, handle, about, value);
    }
    return rv;
}

CKR_RESULT access_refresh_withheld(struct session *session, CK_OBJECT_HANDLE handle,
                                   enum ckr_about about, struct objects_value **value)
{
    return may_show_secret((*value)->object) ? refresh(session, handle, about, value) : CKR_OK;
}

CKR_RESULT access_key(struct session *session, CK_OBJECT_HANDLE handle,
                      const struct mechanism *mechanism, CK_FLAGS use,
                      struct objects_value **ret_key)
{
    enum ckr_about about = use == CKF_WRAP                               ? ABOUT_WRAPPING_KEY
                           : use == CKF_UNWRAP || use == CKF_DECAPSULATE ? ABOUT_UNWRAPPING_KEY
                                                                         : ABOUT_KEY;
    CK_RV rv = access_object(session, handle, about, false, ret_key);

    if (rv != CKR_OK) {
        return rv;
    }
    rv = mechanism_fits(mechanism, use, (*ret_key)->object);
    if (rv != CKR_KEY_FUNCTION_NOT_PERMITTED) {
        return ckr_about(rv, about);
    }
    rv = access_refresh(session, handle, mechanism_attribute_of(use), about, ret_key);
    return rv == CKR_OK ? ckr_about(mechanism_fits(mechanism, use, (*ret_key)->object), about) : rv;
}

void access_forget(struct session *session, CK_OBJECT_HANDLE handle, bool gone)
{
    struct objects_entry *entry;

    module_lock();
    entry = objects_find(module_objects(), session->slot->id, handle);
    if (entry != NULL && gone) {
        objects_remove(module_objects(), entry);
    } else if (entry != NULL && entry->session == 0) {
        objects_forget(module_objects(), entry);
    }
    module_unlock();
}

CK_RV access_failed(struct session *session, uint64_t login, CK_OBJECT_HANDLE handle, int error,
                    enum ckr_about about)
{
    if (error == QUADHSM_ETICKET) {
        login_lost(session->slot, login);
    }
    if (error == QUADHSM_EUNKNOWN) {
        /* Objects may have changed without a new revision being seen. */
        module_lock();
        search_cache_clear();
        module_unlock();
    }
    if (handle != CK_INVALID_HANDLE && error == QUADHSM_ENOTFOUND) {
        access_forget(session, handle, true);
    }
    if (handle != CK_INVALID_HANDLE && (error == QUADHSM_EKEYUSE || error == QUADHSM_EKEYTYPE)) {
        access_forget(session, handle, false);
    }
    /* The crypto user is logged in but may not create objects. For changes to existing objects,
     * PKCS#11 has CKR_ACTION_PROHIBITED instead. */
    if (error == QUADHSM_EPERM && about != ABOUT_OBJECT &&
        login_role(session->slot) == QUADHSM_CU) {
        return CKR_TOKEN_WRITE_PROTECTED;
    }
    return ckr_from_error(error, about);
}

static CKR_RESULT add(struct session *session, struct quadhsm_object *object, bool is_copy,
                      CK_OBJECT_HANDLE *ret_handle)
{
    uint64_t owner = object->session_size > 0 ? session->item.handle : 0;
    uint64_t handle = CK_INVALID_HANDLE;
    enum qh_err err = QH_OK;
    bool closed;

    module_lock();
    /* A closed session has lost its session objects, and must not get a new one. */
    closed = session->closed && owner != 0;
    if (!closed) {
        err = objects_put(module_objects(), session->slot->id, owner, object, clock_monotonic_ms(),
                          &handle);
    }
    if (!closed && err == QH_OK && owner != 0) {
        module_objects()->session.newest->value->is_copy = is_copy;
    }
    module_unlock();
    if (closed) {
        quadhsm_object_free(object);
        return CKR_SESSION_CLOSED;
    }
    if (err != QH_OK) {
        return CKR_HOST_MEMORY;
    }
    template_set_ulong(ret_handle, (CK_OBJECT_HANDLE)handle);
    return CKR_OK;
}

CKR_RESULT access_add(struct session *session, struct quadhsm_object *object,
                      CK_OBJECT_HANDLE *ret_handle)
{
    return add(session, object, false, ret_handle);
}

CKR_RESULT access_add_copy(struct session *session, struct quadhsm_object *object,
                           CK_OBJECT_HANDLE *ret_handle)
{
    return add(session, object, true, ret_handle);
}

bool access_may_make(const struct session *session, const struct template *template)
{
    return session->writable || !template_flag(template, CKA_TOKEN, false);
}
