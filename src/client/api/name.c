/* Finds, names and rotates keys by their names. */
#include <stdlib.h>
#include <string.h>

#include "base/cryptoki.h"
#include "base/key_name.h"
#include "base/text.h"
#include "client/api/functions.h"
#include "client/api/resolve.h"
#include "client/api/token.h"
#include "client/api/object.h"
#include "client/cluster/handle.h"
#include "client/core/error.h"
#include "client/core/message.h"
#include "wire/frame.h"

_Static_assert(QUADHSM_NAME_SIZE_MAX == KEY_NAME_SIZE_MAX, "the public header has its own copy");
_Static_assert(QUADHSM_VERSIONS_MAX == KEY_VERSIONS_MAX, "the public header has its own copy");

static QH_RESULT check_name(const char *name)
{
    error_clear();
    if (name != NULL && key_name_valid((struct bytes){(const uint8_t *)name, strlen(name)})) {
        return QH_OK;
    }
    error_set_detail("%s", key_name_rule);
    return QH_EINVAL;
}

static const char *without_folder(const char *name)
{
    return name != NULL ? (const char *)key_reach_split(text_bytes(name)).text.base : NULL;
}

static QH_RESULT check_login(struct quadhsm_token *token)
{
    enum quadhsm_role role = impl_quadhsm_token_role(token);

    if (role == QUADHSM_CO || role == QUADHSM_CU) {
        return QH_OK;
    }
    error_set_detail("only co and cu see names: log in as one of them");
    return QH_ENOLOGIN;
}

/* ---- finding ---- */

int impl_quadhsm_find_name(struct quadhsm_token *token, const char *name,
                           struct quadhsm_object **ret_name)
{
    const struct resolve_question question = {
        .text = text_bytes(name != NULL ? name : ""),
        .as = QUADHSM__RESOLVE_AS__RESOLVE_AS_NAME,
        .confirm = QUADHSM__CONFIRM__CONFIRM_ANY_SEARCH}; /* at each level of the handle */
    SCOPED(resolve_answer_close) struct resolve_answer answer = {.list = NULL};
    int error = error_public(check_name(without_folder(name)));

    if (error == QUADHSM_OK) {
        error = error_public(check_login(token));
    }
    if (error == QUADHSM_OK) {
        error = resolve_call(token, question, &answer);
    }
    if (error != QUADHSM_OK) {
        return error;
    }
    if (answer.count == 0) {
        error_set_detail(KEY_NAME_ABSENT, name);
        error_set_reason(DETAIL_REASON_NAME_ABSENT);
        return QUADHSM_ENOTFOUND;
    }
    *ret_name = answer.list[--answer.count];
    return QUADHSM_OK;
}

int impl_quadhsm_find_names(struct quadhsm_token *token, struct quadhsm_object ***ret_list,
                            size_t *ret_count)
{
    const struct quadhsm_attribute wanted[] = {
        quadhsm_number(QUADHSM_CKA_CLASS, QUADHSM_CKO_DATA),
        quadhsm_text(QUADHSM_CKA_APPLICATION, KEY_NAME_APPLICATION)};
    size_t count = 0, kept = 0;
    int error = error_public(check_login(token));

    if (error == QUADHSM_OK) {
        error = impl_quadhsm_find(token, wanted, 2, 0, ret_list, &count);
    }
    if (error != QUADHSM_OK) {
        return error;
    }
    /* An application can make a data object with this CKA_APPLICATION, but not with a name. */
    for (size_t i = 0; i < count; i++) {
        if (quadhsm_object_attribute((*ret_list)[i], QUADHSM_CKA_NAME) != NULL) {
            (*ret_list)[kept++] = (*ret_list)[i];
        } else {
            quadhsm_object_free((*ret_list)[i]);
        }
    }
    *ret_count = kept;
    return QUADHSM_OK;
}

static int compare_versions(const void *left, const void *right)
{
    uint64_t first = 0, second = 0;

    (void)quadhsm_object_number(*(struct quadhsm_object *const *)left, QUADHSM_CKA_VERSION, &first);
    (void)quadhsm_object_number(*(struct quadhsm_object *const *)right, QUADHSM_CKA_VERSION,
                                &second);
    return (first > second) - (first < second);
}

int impl_quadhsm_find_versions(struct quadhsm_token *token, const char *name,
                               struct quadhsm_object ***ret_list, size_t *ret_count)
{
    uint8_t series[KEY_NAME_SERIES_SIZE + 1] = {[KEY_NAME_SERIES_SIZE] = KEY_NAME_KEY};
    const struct quadhsm_attribute *own;
    struct quadhsm_attribute wanted[2];
    struct quadhsm_object *head = NULL;
    int error = impl_quadhsm_find_name(token, name, &head);

    if (error != QUADHSM_OK) {
        return error;
    }
    own = quadhsm_object_attribute(head, CKA_QUADHSM_SERIES);
    if (own != NULL && own->size >= KEY_NAME_SERIES_SIZE) {
        memcpy(series, own->value, KEY_NAME_SERIES_SIZE);
    }
    quadhsm_object_free(head);
    wanted[0] = quadhsm_text(QUADHSM_CKA_NAME, without_folder(name));
    wanted[1] = quadhsm_bytes(CKA_QUADHSM_SERIES, series, sizeof series);
    error = impl_quadhsm_find(token, wanted, 2, 0, ret_list, ret_count);
    if (error == QUADHSM_OK) {
        qsort(*ret_list, *ret_count, sizeof **ret_list, compare_versions);
    }
    return error;
}

/* ---- changes ---- */

int impl_quadhsm_name_key(struct quadhsm_token *token, const struct quadhsm_object *key,
                          const struct quadhsm_object *public_key, const char *name,
                          struct quadhsm_object **ret_name)
{
    Quadhsm__KeyName message;
    Quadhsm__Request request = MESSAGE_REQUEST(KEY_NAME, key_name, &message);
    enum qh_err err = check_name(name);

    if (err != QH_OK) {
        return error_public(err);
    }
    if (key->session_size > 0 || (public_key != NULL && public_key->session_size > 0)) {
        error_set_detail("a session object cannot have a name: copy it into the token first");
        return QUADHSM_EINVAL;
    }
    quadhsm__key_name__init(&message);
    message.name = wire_borrow(name);
    message.key = message_bytes(key->id, sizeof key->id);
    if (public_key != NULL) {
        message.public_key = message_bytes(public_key->id, sizeof public_key->id);
    }
    return object_call_first(token, &request, ret_name);
}

int object_rotate(struct quadhsm_token *token, const char *name, uint64_t revision,
                  enum purpose purpose, struct quadhsm_object **ret_name)
{
    Quadhsm__KeyRotate message;
    Quadhsm__Request request = MESSAGE_REQUEST(KEY_ROTATE, key_rotate, &message);
    enum qh_err err = check_name(name);

    if (err != QH_OK) {
        return error_public(err);
    }
    quadhsm__key_rotate__init(&message);
    message.name = wire_borrow(name);
    message.if_revision = revision;
    message.purpose = purpose;
    return object_call_first(token, &request, ret_name);
}

/* A node rotates a name in any folder, so the text is resolved first if folders can matter. */
int impl_quadhsm_rotate(struct quadhsm_token *token, const char *name, uint64_t revision,
                        struct quadhsm_object **ret_name)
{
    char folder[KEY_NAME_FOLDER_SIZE_MAX + 1];
    struct quadhsm_object *head = NULL;
    int error = token_folder(token, folder)[0] != '\0' || without_folder(name) != name
                    ? impl_quadhsm_find_name(token, name, &head)
                    : QUADHSM_OK;

    quadhsm_object_free(head);
    return error == QUADHSM_OK
               ? object_rotate(token, without_folder(name), revision, PURPOSE_NONE, ret_name)
               : error;
}
