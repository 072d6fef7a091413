/* Finds, names and rotates keys by their names. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cryptoki.h"
#include "base/key_name.h"
#include "client/api/functions.h"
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

static QH_RESULT find_name(struct quadhsm_token *token, const char *name,
                           Quadhsm__Response **ret_response)
{
    Quadhsm__Find find = QUADHSM__FIND__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(FIND, find, &find);
    struct message_template template;
    char label[KEY_NAME_LABEL_ROOM];
    enum qh_err err;

    /* The label is in the nodes' index, and no version has it. */
    (void)snprintf(label, sizeof label, "%s" KEY_NAME_SUFFIX, name);
    err = message_template(
        (const struct quadhsm_attribute[]){quadhsm_number(QUADHSM_CKA_CLASS, QUADHSM_CKO_DATA),
                                           quadhsm_text(QUADHSM_CKA_LABEL, label),
                                           quadhsm_text(QUADHSM_CKA_NAME, name)},
        3, &template);
    request.confirm = QUADHSM__CONFIRM__CONFIRM_ANY_SEARCH; /* at each level of the handle */
    find.template_ = template.list;
    find.n_template_ = template.count;
    return err == QH_OK ? token_call(token, &request, ret_response) : err;
}

int impl_quadhsm_find_name(struct quadhsm_token *token, const char *name,
                           struct quadhsm_object **ret_name)
{
    MESSAGE_SCOPED Quadhsm__Response *response = NULL;
    enum qh_err err = check_name(name);

    if (err == QH_OK) {
        err = check_login(token);
    }
    if (err == QH_OK) {
        err = find_name(token, name, &response);
    }
    if (err != QH_OK) {
        return error_public(err);
    }
    if (response->result_case == QUADHSM__RESPONSE__RESULT_OBJECTS &&
        response->objects->n_objects == 0) {
        error_set_detail(KEY_NAME_ABSENT, name);
        error_set_reason(DETAIL_REASON_NAME_ABSENT);
        err = QH_ENOTFOUND;
    } else {
        err = response->result_case == QUADHSM__RESPONSE__RESULT_OBJECTS
                  ? message_to_object(response->objects->objects[0], ret_name)
                  : QH_EMALFORMED;
    }
    return error_public(err);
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
    wanted[0] = quadhsm_text(QUADHSM_CKA_NAME, name);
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

int impl_quadhsm_rotate(struct quadhsm_token *token, const char *name, uint64_t revision,
                        struct quadhsm_object **ret_name)
{
    return object_rotate(token, name, revision, PURPOSE_NONE, ret_name);
}
