/* Asks what a text means. See resolve.h. */
#include "client/api/resolve.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cryptoki.h"
#include "base/scoped.h"
#include "base/text.h"
#include "client/api/attribute.h"
#include "client/api/functions.h"
#include "client/api/object.h"
#include "client/api/token.h"
#include "client/core/error.h"
#include "client/core/message.h"
#include "wire/frame.h"
#include "wire/keyref_gather.h"

void resolve_describe_object(const struct quadhsm_object *object, struct keyref_object *ret_object)
{
    struct bytes series = attribute_bytes(object, CKA_QUADHSM_SERIES);

    *ret_object = (struct keyref_object){.object_class = CK_UNAVAILABLE_INFORMATION,
                                         .label = attribute_bytes(object, CKA_LABEL),
                                         .key_id = attribute_bytes(object, CKA_ID),
                                         .folder = attribute_bytes(object, CKA_QUADHSM_FOLDER),
                                         .tags = attribute_bytes(object, CKA_QUADHSM_TAGS)};
    memcpy(ret_object->id, object->id, sizeof ret_object->id);
    (void)quadhsm_object_number(object, CKA_CLASS, &ret_object->object_class);
    ret_object->needs_officers = quadhsm_object_flag(object, CKA_QUADHSM_APPROVAL);
    ret_object->is_permanent = quadhsm_object_attribute(object, CKA_DESTROYABLE) != NULL &&
                               !quadhsm_object_flag(object, CKA_DESTROYABLE);
    if (series.size > KEY_NAME_SERIES_SIZE) {
        memcpy(ret_object->series, series.base, KEY_NAME_SERIES_SIZE);
        ret_object->name = attribute_bytes(object, CKA_QUADHSM_NAME);
        (void)quadhsm_object_number(object, CKA_QUADHSM_CREATED_AT, &ret_object->created_unix_s);
        ret_object->version = (uint32_t)attribute_number(object, CKA_QUADHSM_VERSION, 0);
    }
    if (series.size == KEY_NAME_SERIES_SIZE + 1) {
        ret_object->part = (enum key_name_part)series.base[KEY_NAME_SERIES_SIZE];
    }
}

void resolve_answer_close(struct resolve_answer *answer)
{
    quadhsm_objects_free(answer->list, answer->count);
    *answer = (struct resolve_answer){.list = NULL};
}

static void copy_folder(struct bytes folder, char ret_text[KEY_NAME_FOLDER_SIZE_MAX + 1])
{
    if (key_name_is_folder(folder)) {
        memcpy(ret_text, folder.base, folder.size);
        ret_text[folder.size] = '\0';
    }
}

/* ---- an older node ---- */

struct fallback {
    struct quadhsm_token *token;
    const struct resolve_question *question;
    struct resolve_answer *pool;
    char own_folder[KEY_NAME_FOLDER_SIZE_MAX + 1];
    char refusal[ERROR_DETAIL_ROOM]; /* counts only if nothing else fits */
};

/* Sets *meets_folder if an object in a folder, or a forbidden one, has matched. */
static QH_RESULT find(struct fallback *fallback, const struct quadhsm_attribute *terms,
                      size_t count, size_t limit, struct keyref_set *set, bool *meets_folder)
{
    struct resolve_answer *pool = fallback->pool;
    size_t first = pool->count;
    enum qh_err err = object_find_more(fallback->token, terms, count, limit,
                                       fallback->question->confirm, &pool->list, &pool->count);

    if (err != QH_OK && error_reason_for((int)err) == DETAIL_REASON_RIGHT_MISSING) {
        (void)snprintf(fallback->refusal, sizeof fallback->refusal, "%s", quadhsm_error_detail());
        *meets_folder = true;
        return QH_OK;
    }
    for (size_t i = first; err == QH_OK && i < pool->count; i++) {
        struct keyref_object object;

        resolve_describe_object(pool->list[i], &object);
        object.source = pool->list[i];
        *meets_folder = *meets_folder || object.folder.size > 0;
        err = keyref_add(set, &object);
    }
    return err;
}

/* Such a node does not tell the user's folder, for which an empty one stands in a search. The
 * search in that folder comes second, because the first nodes know no folders. */
static enum qh_err search(void *data, const struct keyref_query *query, struct keyref_set *set)
{
    const size_t limit = query->way == KEYREF_BY_SERIES ? 0 : KEYREF_KEYS_MAX + 1;
    struct quadhsm_attribute terms[KEYREF_TERMS_MAX + 1];
    struct fallback *fallback = data;
    SCOPED(keyref_close) struct keyref_set own = {0};
    bool meets_folder = false;
    enum qh_err err;

    if (query->way == KEYREF_BY_TAG &&
        fallback->question->as != QUADHSM__RESOLVE_AS__RESOLVE_AS_KMIP_NAME) {
        return QH_OK; /* It may have no index of tags. */
    }
    for (unsigned i = 0; i < query->count; i++) {
        terms[i] = quadhsm_bytes(query->terms[i].type, query->terms[i].value.base,
                                 query->terms[i].value.size);
    }
    err = find(fallback, terms, query->count, limit, set, &meets_folder);
    if (err != QH_OK || !meets_folder || query->has_folder || query->way == KEYREF_BY_OBJECT ||
        fallback->question->as == QUADHSM__RESOLVE_AS__RESOLVE_AS_NAME) {
        return err;
    }
    terms[query->count] = quadhsm_text(CKA_QUADHSM_FOLDER, "");
    err = find(fallback, terms, query->count + 1, limit, &own, &meets_folder);
    for (size_t i = 0; err == QH_OK && i < own.count; i++) {
        copy_folder(own.list[i].folder, fallback->own_folder);
        set->own_folder = text_bytes(fallback->own_folder);
        err = keyref_add(set, &own.list[i]);
    }
    return err;
}

/* Leave only the objects of the answer in its list. */
static void keep_meant(const struct keyref_set *set, struct resolve_answer *answer)
{
    size_t kept = 0, next = 0;

    for (size_t i = 0; i < answer->count; i++) {
        bool is_in_set = next < set->count && set->list[next].source == answer->list[i];

        if (is_in_set && keyref_gather_has(set, &set->list[next])) {
            answer->list[kept++] = answer->list[i];
        } else {
            quadhsm_object_free(answer->list[i]);
        }
        next += is_in_set;
    }
    answer->count = kept;
}

/* Without the user's rights, a command cannot tell a wildcard from an exact right. It therefore
 * takes no key of another folder. */
static QH_RESULT ask_older(struct fallback *fallback, const Quadhsm__Resolve *ask)
{
    SCOPED(keyref_close)
    struct keyref_set set = {.scope = ask->as == QUADHSM__RESOLVE_AS__RESOLVE_AS_ARGUMENT
                                          ? KEYREF_STRICT
                                          : KEYREF_NEAREST};
    enum qh_err err = keyref_gather(ask, search, fallback, &set);

    if (err != QH_OK) {
        return err;
    }
    keep_meant(&set, fallback->pool);
    fallback->pool->more = keyref_gather_overflows(&set);
    copy_folder(keyref_elsewhere(&set), fallback->pool->elsewhere);
    if (fallback->pool->count == 0 && fallback->refusal[0] != '\0') {
        error_set_detail("%s", fallback->refusal);
        error_set_reason(DETAIL_REASON_RIGHT_MISSING);
        return QH_EPOLICY;
    }
    return QH_OK;
}

/* ---- the call ---- */

static QH_RESULT take_answer(const Quadhsm__Response *response, struct resolve_answer *answer)
{
    if (response->result_case != QUADHSM__RESPONSE__RESULT_OBJECTS) {
        return QH_EMALFORMED;
    }
    answer->more = response->objects->more;
    copy_folder(wire_span(response->objects->elsewhere), answer->elsewhere);
    return object_append_all(response->objects, &answer->list, &answer->count);
}

int resolve_call(struct quadhsm_token *token, struct resolve_question question,
                 struct resolve_answer *ret_answer)
{
    Quadhsm__Resolve ask = QUADHSM__RESOLVE__INIT;
    Quadhsm__Request request = MESSAGE_REQUEST(RESOLVE, resolve, &ask);
    MESSAGE_SCOPED Quadhsm__Response *response = NULL;
    struct resolve_answer answer = {.list = NULL};
    enum qh_err err;

    error_clear();
    ask.key = message_bytes(question.text.base, question.text.size);
    ask.as = question.as;
    ask.with_parts = question.with_parts;
    ask.strict = question.strict;
    if (question.object_class != NULL) {
        ask.object_class = message_bytes(question.object_class->value, question.object_class->size);
    }
    request.confirm = question.confirm;
    err = token_call(token, &request, &response);
    if (err == QH_OK) {
        err = take_answer(response, &answer);
    } else if (err == QH_EUNSUPPORTED) {
        struct fallback fallback = {.token = token, .question = &question, .pool = &answer};

        err = ask_older(&fallback, &ask);
    }
    if (err != QH_OK) {
        resolve_answer_close(&answer);
        return error_public(err);
    }
    *ret_answer = answer;
    return QUADHSM_OK;
}

/* ---- one key by its label ---- */

static int fail_several(const struct resolve_answer *answer, uint64_t object_class,
                        const char *label)
{
    char names[ERROR_DETAIL_ROOM / 2] = "";
    struct keyref_object object;
    bool has_folders = false;

    for (size_t i = 0; i < answer->count; i++) {
        resolve_describe_object(answer->list[i], &object);
        has_folders = has_folders || object.folder.size > 0;
        if (object.label.size > 0) {
            (void)text_join(names, sizeof names, ", ", "%.*s%s%.*s", (int)object.folder.size,
                            object.folder.size > 0 ? (const char *)object.folder.base : "",
                            object.folder.size > 0 ? "/" : "", (int)object.label.size,
                            (const char *)object.label.base);
        }
    }
    error_set_detail("more than one %s has the label \"%s\"%s%s", cryptoki_class_noun(object_class),
                     label, has_folders ? ": " : "", has_folders ? names : "");
    return QUADHSM_EINVAL;
}

/* Only a search takes an empty label, and knows the user before the login. */
int impl_quadhsm_find_key(struct quadhsm_token *token, uint64_t object_class, const char *label,
                          struct quadhsm_object **ret_object)
{
    const struct quadhsm_attribute wanted[] = {quadhsm_number(QUADHSM_CKA_CLASS, object_class),
                                               quadhsm_text(QUADHSM_CKA_LABEL, label)};
    const struct resolve_question question = {.text = text_bytes(label),
                                              .as = QUADHSM__RESOLVE_AS__RESOLVE_AS_LABEL,
                                              .object_class = &wanted[0]};
    SCOPED(resolve_answer_close) struct resolve_answer answer = {.list = NULL};
    int error = label[0] != '\0' && quadhsm_token_role(token) != QUADHSM_ROLE_NONE
                    ? resolve_call(token, question, &answer)
                    : quadhsm_find(token, wanted, 2, 2, &answer.list, &answer.count);

    if (error != QUADHSM_OK) {
        return error;
    }
    if (answer.count > 1 || answer.more) {
        return fail_several(&answer, object_class, label);
    }
    if (answer.count == 1) {
        *ret_object = answer.list[--answer.count];
        return QUADHSM_OK;
    }
    error_set_detail("no %s has the label \"%s\"%s", cryptoki_class_noun(object_class), label,
                     quadhsm_token_role(token) == QUADHSM_ROLE_NONE
                         ? "; most keys are seen only after a login"
                         : "");
    return QUADHSM_ENOTFOUND;
}
