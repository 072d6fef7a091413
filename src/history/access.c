/* Accesses a partition through the client library. */
#include "history/access.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/scoped.h"

struct library {
    struct access access; /* first */
    struct access_library own;
};

static struct quadhsm_token *token_of(struct access *access)
{
    return ((struct library *)access)->own.token;
}

int access_connect(const struct access_options *options, bool linearizable,
                   const struct secret *pin, struct access_library *library)
{
    int error = quadhsm_open(options->config, &library->handle);

    if (error == QUADHSM_OK) {
        quadhsm_set_level(library->handle, linearizable ? QUADHSM_LINEARIZABLE : QUADHSM_SESSION);
        error = quadhsm_token_open_name(library->handle, options->partition, &library->token);
    }
    if (error == QUADHSM_OK && pin != NULL) {
        error = quadhsm_login(library->token, QUADHSM_CO, secret_view(pin), secret_size(pin));
    }
    return error;
}

void access_disconnect(struct access_library *library)
{
    quadhsm_token_close(library->token);
    quadhsm_close(library->handle);
}

QH_RESULT access_explain(int error, const char *what, const char *name)
{
    if (error != QUADHSM_OK) {
        (void)fprintf(stderr, "quadhsm-history: %s %s: %s. %s\n", what, name,
                      quadhsm_error_message(error), quadhsm_error_detail());
    }
    return error == QUADHSM_OK ? QH_OK : QH_ESYSTEM;
}

char *access_write(const char *prefix, struct tag tag, char ret_text[ACCESS_TEXT_ROOM])
{
    char text[TAG_TEXT_ROOM];

    (void)snprintf(ret_text, ACCESS_TEXT_ROOM, "%s%s", prefix, tag_text(tag, text));
    return ret_text;
}

bool access_parse(const char *prefix, const void *text, size_t size, struct tag *ret_tag)
{
    const size_t length = strlen(prefix);

    return size > length && strncmp(text, prefix, length) == 0 &&
           tag_parse((const char *)text + length, size - length, ret_tag);
}

void access_end_list(const struct access *access, struct line_call *call,
                     const union access_object *objects)
{
    if (call->outcome == LINE_ABSENT) {
        call->outcome = LINE_OK;
        call->error = 0;
    }
    while (call->outcome != LINE_OK && call->found_count > 0) {
        access->methods->forget(objects[--call->found_count]);
    }
}

bool access_needs_login(const struct line_call *call)
{
    return call->outcome == LINE_REFUSED &&
           (call->error == QUADHSM_ETICKET || call->error == QUADHSM_ENOLOGIN ||
            call->error == 0x101 /* CKR_USER_NOT_LOGGED_IN */);
}

/* Only QUADHSM_EUNKNOWN leaves open whether a change happens. */
static enum line_outcome outcome_of(int error)
{
    switch (error) {
    case QUADHSM_OK:
        return LINE_OK;
    case QUADHSM_ENOTFOUND:
        return LINE_ABSENT;
    case QUADHSM_EPIN:
        return LINE_WRONG_PIN;
    case QUADHSM_EUNKNOWN:
        return LINE_UNKNOWN;
    default:
        return LINE_REFUSED;
    }
}

void access_note(struct line_call *call, int error)
{
    call->outcome = outcome_of(error);
    call->error = (unsigned)error;
    (void)snprintf(call->node, sizeof call->node, "%s", quadhsm_last_node());
}

/* ---- keys ---- */

static void library_login(struct access *access, const struct secret *pin, struct line_call *call)
{
    int error = quadhsm_login(token_of(access), QUADHSM_CO, secret_view(pin), secret_size(pin));

    /* QUADHSM_EEXIST means that another thread of this client has already logged in. */
    access_note(call, error == QUADHSM_EEXIST ? QUADHSM_OK : error);
}

static void note_public(struct line_call *call, const struct quadhsm_object *object)
{
    const struct quadhsm_attribute *attribute =
        quadhsm_object_attribute(object, QUADHSM_CKA_PUBLIC_KEY_INFO);

    if (attribute != NULL && attribute->size <= sizeof call->public_key) {
        memcpy(call->public_key, attribute->value, attribute->size);
        call->public_size = attribute->size;
    }
}

static void library_create(struct access *access, struct line_call *call,
                           union access_object *ret_object)
{
    const struct quadhsm_mechanism mechanism = quadhsm_mechanism_of(QUADHSM_CKM_EC_KEY_PAIR_GEN);
    char label[ACCESS_TEXT_ROOM], id[TAG_TEXT_ROOM];
    struct quadhsm_object *public_key = NULL;
    const struct quadhsm_attribute of_public[] = {
        quadhsm_flag(QUADHSM_CKA_TOKEN, false),
        quadhsm_curve("P-256"),
    };
    const struct quadhsm_attribute of_private[] = {
        quadhsm_flag(QUADHSM_CKA_TOKEN, true),
        quadhsm_flag(QUADHSM_CKA_SIGN, true),
        quadhsm_text(QUADHSM_CKA_ID, tag_text(call->key, id)),
        quadhsm_text(QUADHSM_CKA_LABEL, access_write(ACCESS_LABEL, call->value, label)),
    };
    int error = quadhsm_generate_pair(
        token_of(access), &mechanism, of_public, sizeof of_public / sizeof of_public[0], of_private,
        sizeof of_private / sizeof of_private[0], &public_key, &ret_object->found);

    access_note(call, error);
    if (error == QUADHSM_OK) {
        quadhsm_object_free(public_key);
        note_public(call, ret_object->found);
    }
}

static void library_change(struct access *access, union access_object object,
                           struct line_call *call)
{
    char label[ACCESS_TEXT_ROOM];
    struct quadhsm_object *changed = NULL;
    const struct quadhsm_attribute attribute =
        quadhsm_text(QUADHSM_CKA_LABEL, access_write(ACCESS_LABEL, call->value, label));

    access_note(call,
                quadhsm_set_attributes(token_of(access), object.found, &attribute, 1, &changed));
    quadhsm_object_free(changed);
}

static void library_destroy(struct access *access, union access_object object,
                            struct line_call *call)
{
    access_note(call, quadhsm_destroy(token_of(access), object.found->id));
}

bool access_value_of(const struct quadhsm_object *object, struct tag *ret_value)
{
    const struct quadhsm_attribute *label = quadhsm_object_attribute(object, QUADHSM_CKA_LABEL);

    return label != NULL && access_parse(ACCESS_LABEL, label->value, label->size, ret_value);
}

static void library_read(struct access *access, struct line_call *call,
                         union access_object *ret_object)
{
    char id[TAG_TEXT_ROOM];
    struct quadhsm_object **list = NULL;
    const struct quadhsm_attribute attribute =
        quadhsm_text(QUADHSM_CKA_ID, tag_text(call->key, id));
    size_t count = 0;
    int error = quadhsm_find(token_of(access), &attribute, 1, 0, &list, &count);

    access_note(call, error == QUADHSM_OK && count == 0 ? QUADHSM_ENOTFOUND : error);
    call->count = (unsigned)count;
    if (call->outcome == LINE_OK) {
        (void)access_value_of(list[0], &call->value);
        note_public(call, list[0]);
        ret_object->found = list[0];
        list[0] = NULL; /* quadhsm_objects_free() skips NULL entries */
    }
    quadhsm_objects_free(list, count);
}

/* Each page of a long list may come from another node. The call then names none. */
static void library_list(struct access *access, struct line_call *call,
                         union access_object *ret_objects)
{
    const struct quadhsm_attribute attribute =
        quadhsm_number(QUADHSM_CKA_CLASS, QUADHSM_CKO_PRIVATE_KEY);
    struct quadhsm_place after;

    for (bool first = true, more = true; more; first = false) {
        struct quadhsm_object **list = NULL;
        size_t count = 0;
        int error = quadhsm_find_page(token_of(access), &attribute, 1, first ? NULL : &after, 0,
                                      &list, &count, &more);
        bool mixed = !first && strcmp(call->node, quadhsm_last_node()) != 0;

        access_note(call, error);
        if (mixed) {
            call->node[0] = '\0';
        }
        more = more && error == QUADHSM_OK;
        if (more) {
            memcpy(after.id, list[count - 1]->id, sizeof after.id);
            after.created = list[count - 1]->created;
        }
        for (size_t i = 0; i < count && call->found_count < LINE_FOUND_MAX; i++) {
            const struct quadhsm_attribute *id = quadhsm_object_attribute(list[i], QUADHSM_CKA_ID);
            struct line_pair *pair = &call->found[call->found_count];

            if (id != NULL && tag_parse(id->value, id->size, &pair->key) &&
                access_value_of(list[i], &pair->value)) {
                ret_objects[call->found_count++].found = list[i];
                list[i] = NULL;
            }
        }
        quadhsm_objects_free(list, count);
    }
    if (call->outcome != LINE_ABSENT) { /* only a gateway says this of an empty list */
        access_end_list(access, call, ret_objects);
    }
}

static void library_sign(struct access *access, union access_object object, const void *data,
                         size_t size, struct line_call *call)
{
    const struct quadhsm_mechanism mechanism = quadhsm_mechanism_of(QUADHSM_CKM_ECDSA_SHA256);
    size_t signature_size = 0;
    int error = quadhsm_sign(token_of(access), object.found, &mechanism, data, size,
                             call->signature, sizeof call->signature, &signature_size);

    access_note(call, error);
    call->has_signature = error == QUADHSM_OK && signature_size == sizeof call->signature;
}

static void library_forget(union access_object object)
{
    quadhsm_object_free(object.found);
}

static void library_close(struct access *access)
{
    access_disconnect(&((struct library *)access)->own);
    free(access);
}

static const struct access_methods methods = {
    .login = library_login,
    .create = library_create,
    .change = library_change,
    .destroy = library_destroy,
    .read = library_read,
    .list = library_list,
    .sign = library_sign,
    .forget = library_forget,
    .close = library_close,
};

QH_RESULT access_open_library(const struct access_options *options, bool linearizable,
                              struct access **ret_access)
{
    struct library *library = calloc(1, sizeof *library);
    int error;

    if (library == NULL) {
        return QH_ENOMEM;
    }
    library->access.methods = &methods;
    library->access.linearizable = linearizable;
    error = access_connect(options, linearizable, NULL, &library->own);
    if (access_explain(error, "opening partition", options->partition) != QH_OK) {
        library_close(&library->access);
        return QH_ESYSTEM;
    }
    *ret_access = &library->access;
    return QH_OK;
}

void access_probe(const struct access_options *options, const struct secret *pin, bool sign,
                  struct line_call *call)
{
    const struct quadhsm_mechanism mechanism = quadhsm_mechanism_of(QUADHSM_CKM_ECDSA_SHA256);
    char name[ACCESS_TEXT_ROOM], room[TAG_TEXT_ROOM];
    const char *id = tag_text(call->key, room);
    const struct quadhsm_attribute attribute =
        options->kmip != NULL || options->transit != NULL
            ? quadhsm_text(QUADHSM_CKA_LABEL, access_write(ACCESS_NAME, call->key, name))
            : quadhsm_text(QUADHSM_CKA_ID, id);
    struct quadhsm_object **list = NULL;
    SCOPED(access_disconnect) struct access_library library = {0};
    size_t count = 0, size = 0;
    int error = access_connect(options, false, pin, &library);

    if (error == QUADHSM_OK) {
        error = quadhsm_find(library.token, &attribute, 1, 0, &list, &count);
    }
    if (error == QUADHSM_OK && count > 0 && sign) {
        error = quadhsm_sign(library.token, list[0], &mechanism, id, strlen(id), call->signature,
                             sizeof call->signature, &size);
    }
    access_note(call, error == QUADHSM_OK && count == 0 ? QUADHSM_ENOTFOUND : error);
    quadhsm_objects_free(list, count);
}
