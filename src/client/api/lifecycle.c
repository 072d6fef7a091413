/* Changes on condition, and the states and tags of keys. */

#include "base/cryptoki.h"
#include "base/explain.h"
#include "base/tags.h"
#include "client/api/functions.h"
#include "client/core/error.h"

_Static_assert(QUADHSM_TAG_NAMES_MAX == TAGS_NAMES_MAX, "the public header has its own copy");
_Static_assert(QUADHSM_TAGS_SIZE_MAX == TAGS_SIZE_MAX, "the public header has its own copy");

int impl_quadhsm_set_attributes_if(struct quadhsm_token *token, const struct quadhsm_object *object,
                                   const struct quadhsm_attribute *attributes, size_t count,
                                   struct quadhsm_object **ret_object)
{
    const uint64_t revision = quadhsm_little_endian(object->revision);
    struct quadhsm_attribute all[ATTRIBUTES_MAX];

    error_clear();
    if (object->session_size > 0) {
        error_set_detail("a session object has no revision: call quadhsm_set_attributes()");
        return QUADHSM_EINVAL;
    }
    if (count >= ATTRIBUTES_MAX) {
        const char *why;
        enum qh_err err = explain_limit(
            &why, "a template has at most %u attributes, and the condition is one", ATTRIBUTES_MAX);

        error_set_detail("%s", why);
        return error_public(err);
    }
    for (size_t i = 0; i < count; i++) {
        all[i] = attributes[i];
    }
    all[count] = quadhsm_bytes(CKA_QUADHSM_IF_REVISION, &revision, sizeof revision);
    return impl_quadhsm_set_attributes(token, object, all, count + 1, ret_object);
}

int impl_quadhsm_set_state(struct quadhsm_token *token, const struct quadhsm_object *key,
                           enum quadhsm_state state, struct quadhsm_object **ret_object)
{
    const struct quadhsm_attribute change = quadhsm_number(QUADHSM_CKA_STATE, (uint64_t)state);

    return impl_quadhsm_set_attributes(token, key, &change, 1, ret_object);
}

int impl_quadhsm_set_enabled(struct quadhsm_token *token, const struct quadhsm_object *object,
                             bool enabled, struct quadhsm_object **ret_object)
{
    const struct quadhsm_attribute change = quadhsm_flag(QUADHSM_CKA_DISABLED, !enabled);

    return impl_quadhsm_set_attributes(token, object, &change, 1, ret_object);
}

int quadhsm_tags(const struct quadhsm_tag *tags, size_t count, uint8_t room[QUADHSM_TAGS_SIZE_MAX],
                 struct quadhsm_attribute *ret_attribute)
{
    struct bytes_writer writer;
    const char *why;

    error_clear();
    bytes_writer_init(&writer, room, QUADHSM_TAGS_SIZE_MAX);
    for (size_t i = 0; i < count; i++) {
        const struct tag tag = {
            (unsigned)tags[i].type, tags[i].name, {tags[i].value, tags[i].size}};

        if (tag.name == NULL || !tags_may_have(&tag)) {
            error_set_detail("a tag is malformed: give it a name of 1 to 255 bytes, and a value "
                             "that has the size of its type");
            return QUADHSM_EINVAL;
        }
        tags_write(&writer, &tag);
    }
    if (writer.failed) {
        enum qh_err err = explain_limit(
            &why, "the tags of an object have at most %u bytes: remove some", TAGS_SIZE_MAX);

        error_set_detail("%s", why);
        return error_public(err);
    }
    *ret_attribute = quadhsm_bytes(QUADHSM_CKA_TAGS, room, writer.size);
    return QUADHSM_OK;
}

bool quadhsm_object_tag(const struct quadhsm_object *object, size_t index,
                        struct quadhsm_tag *ret_tag)
{
    const struct quadhsm_attribute *tags = quadhsm_object_attribute(object, QUADHSM_CKA_TAGS);
    struct bytes_reader reader;
    struct tag tag;

    if (tags == NULL) {
        return false;
    }
    bytes_reader_init(&reader, tags->value, tags->size);
    while (tags_read(&reader, &tag)) {
        if (index-- == 0) {
            *ret_tag = (struct quadhsm_tag){tag.name, (enum quadhsm_tag_type)tag.type,
                                            tag.value.base, tag.value.size};
            return true;
        }
    }
    return false;
}
