/* Tells the workload's keys from other objects in a partition. See own.h. */
#include "history/own.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/scoped.h"
#include "base/text.h"
#include "client/api/token.h"

struct place {
    struct access_library library;
    struct quadhsm_object **list;
    size_t count;
};

static void place_close(struct place *place)
{
    quadhsm_objects_free(place->list, place->count);
    access_disconnect(&place->library);
}

/* Log in and list all objects. The read is linearizable, so it misses no other client's change. */
static QH_RESULT place_open(const struct access_options *options, const struct secret *pin,
                            struct place *place)
{
    int error = access_connect(options, true, pin, &place->library);

    if (error == QUADHSM_OK) {
        error = quadhsm_find(place->library.token, NULL, 0, 0, &place->list, &place->count);
    }
    return access_explain(error, "partition", options->partition);
}

/* The labels of a name's objects are the name, perhaps with a colon and more. */
static bool is_own(const struct quadhsm_object *object)
{
    const struct quadhsm_attribute *label = quadhsm_object_attribute(object, QUADHSM_CKA_LABEL);
    const char *colon;
    struct tag tag;

    if (label == NULL || label->size == 0) {
        return false;
    }
    colon = memchr(label->value, ':', label->size);
    return access_value_of(object, &tag) ||
           access_parse(ACCESS_NAME, label->value,
                        colon != NULL ? (size_t)(colon - (const char *)label->value) : label->size,
                        &tag);
}

static bool is_data(const struct quadhsm_object *object)
{
    uint64_t object_class = QUADHSM_CKO_SECRET_KEY;

    (void)quadhsm_object_number(object, QUADHSM_CKA_CLASS, &object_class);
    return object_class == QUADHSM_CKO_DATA;
}

static QH_RESULT refuse(const struct access_options *options, const struct quadhsm_object *object)
{
    const struct quadhsm_attribute *label = quadhsm_object_attribute(object, QUADHSM_CKA_LABEL);
    char text[64 + 1] = "";

    if (label != NULL && label->size > 0) {
        memcpy(text, label->value, label->size < sizeof text ? label->size : sizeof text - 1);
    }
    text_make_printable(text);
    (void)fprintf(stderr,
                  "quadhsm-history: partition %s has objects of somebody else, such as \"%s\": "
                  "make a partition that only quadhsm-history uses\n",
                  options->partition, text);
    return QH_EREFUSED;
}

QH_RESULT own_check(const struct access_options *options, const struct secret *pin,
                    uint8_t ret_partition[PARTITION_ID_SIZE])
{
    SCOPED(place_close) struct place place = {0};
    enum qh_err err = place_open(options, pin, &place);
    struct client_ticket ticket;

    if (err != QH_OK) {
        return err;
    }
    for (size_t i = 0; i < place.count; i++) {
        if (!is_own(place.list[i])) {
            return refuse(options, place.list[i]);
        }
    }
    client_token_ticket(place.library.token, &ticket);
    memcpy(ret_partition, ticket.partition, PARTITION_ID_SIZE);
    sodium_memzero(&ticket, sizeof ticket);
    return QH_OK;
}

QH_RESULT own_mark(const struct access_options *options, const struct secret *pin, struct tag key)
{
    const struct quadhsm_mechanism mechanism = quadhsm_mechanism_of(QUADHSM_CKM_AES_KEY_GEN);
    char name[ACCESS_TEXT_ROOM];
    const struct quadhsm_attribute attributes[] = {
        quadhsm_flag(QUADHSM_CKA_TOKEN, true), quadhsm_number(QUADHSM_CKA_VALUE_LEN, 32),
        quadhsm_text(options->kmip != NULL ? QUADHSM_CKA_LABEL : QUADHSM_CKA_NAME,
                     access_write(ACCESS_NAME, key, name))};
    SCOPED(access_disconnect) struct access_library library = {0};
    struct quadhsm_object *made = NULL;
    int error = access_connect(options, false, pin, &library);

    if (error == QUADHSM_OK) {
        error = quadhsm_generate(library.token, &mechanism, attributes, 3, &made);
    }
    quadhsm_object_free(made);
    return access_explain(error, "partition", options->partition);
}

QH_RESULT own_clean(const struct access_options *options, const struct secret *pin,
                    unsigned *ret_count)
{
    SCOPED(place_close) struct place place = {0};
    enum qh_err err = place_open(options, pin, &place);
    unsigned count = 0;

    if (err != QH_OK) {
        return err;
    }
    /* A name is a data object, which can only go in a second pass, after its versions. */
    for (size_t i = 0; i < 2 * place.count; i++) {
        const struct quadhsm_object *object = place.list[i % place.count];
        int error = is_own(object) && is_data(object) == (i >= place.count)
                        ? quadhsm_destroy(place.library.token, object->id)
                        : QUADHSM_ENOTFOUND;

        if (error != QUADHSM_OK && error != QUADHSM_ENOTFOUND) {
            return access_explain(error, "partition", options->partition);
        }
        count += error == QUADHSM_OK;
    }
    *ret_count = count;
    return QH_OK;
}
