/* Tests that each operation of the protocol is described completely. test_shape.c tests the values
 * of the limits. */
#include "node/descriptors.h"

#include <string.h>

#include "tests/lib/test.h"
#include "wire/operation.h"

static bool is_operation(const ProtobufCFieldDescriptor *field)
{
    return (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0;
}

START_TEST(each_operation_has_a_descriptor_with_one_handler)
{
    for (unsigned i = 0; i < quadhsm__request__descriptor.n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &quadhsm__request__descriptor.fields[i];
        const struct descriptor *descriptor;

        if (!is_operation(field)) {
            continue;
        }
        ck_assert_uint_lt(field->id, DESCRIPTORS_MAX);
        descriptor = descriptors[field->id];
        ck_assert_msg(descriptor != NULL, "%s has no descriptor", field->name);
        ck_assert_msg((descriptor->handle != NULL) + (descriptor->on_control != NULL) +
                              (descriptor->on_slow != NULL) + (descriptor->read != NULL) +
                              (descriptor->read_store != NULL) + (descriptor->build != NULL) +
                              (descriptor->setting != NULL) ==
                          1,
                      "%s needs exactly one handler", field->name);
        ck_assert_msg(!descriptor->rated ||
                          operation_find(field->id)->partition != OPERATION_PARTITION_IGNORED,
                      "%s has no partition whose rate it could count against", field->name);
    }
}
END_TEST

/* ---- limits ---- */

/* A row of another type would read the wrong memory. A text must take exactly its figures. */
static void check_row(const struct shape_row *row, const ProtobufCMessageDescriptor *type)
{
    const char *text = row->limit != NULL ? row->limit->text : NULL;
    size_t figures = 0;

    if (row->kind != SHAPE_KIND_RULE && row->kind != SHAPE_KIND_CHECK) {
        ck_assert_str_eq(row->type, type->c_name);
    }
    if (row->limit != NULL) {
        ck_assert_int_ne(row->limit->err, QH_OK);
        ck_assert_uint_le(row->limit->min, row->limit->max);
    }
    for (const char *at = text; at != NULL && (at = strchr(at, '%')) != NULL; at++) {
        ck_assert_uint_lt(figures, sizeof row->limit->figures / sizeof row->limit->figures[0]);
        ck_assert_msg(at[1] == 'u' && row->limit->figures[figures++] != 0, "%s", text);
    }
}

/* With @of_items, find the row for the items of a list. */
static const struct shape_row *find_row(const struct shape_row *rows, size_t offset, bool of_items)
{
    for (const struct shape_row *row = rows; row != NULL && row->kind != SHAPE_KIND_END; row++) {
        if (row->offset == offset && (row->count_offset != 0) == of_items &&
            row->kind != SHAPE_KIND_GIVEN) {
            return row;
        }
    }
    return NULL;
}

/* Each item of a UseMany becomes a request, and rules_check() has the table of the rules. */
static bool is_checked_elsewhere(const ProtobufCMessageDescriptor *type,
                                 const ProtobufCFieldDescriptor *field)
{
    return type == &quadhsm__use_item__descriptor ||
           field->descriptor == &quadhsm__rules__descriptor ||
           (type == &quadhsm__request__descriptor && is_operation(field));
}

/* Returns the name of the first field of @type, or of a message in it, that has no limit. Numbers
 * have the limit of their type. */
static const char *find_unlimited(const ProtobufCMessageDescriptor *type,
                                  const struct shape_row *rows)
{
    for (const struct shape_row *row = rows; row != NULL && row->kind != SHAPE_KIND_END; row++) {
        check_row(row, type);
    }
    for (unsigned i = 0; i < type->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &type->fields[i];
        bool is_list = field->label == PROTOBUF_C_LABEL_REPEATED;
        bool is_message = field->type == PROTOBUF_C_TYPE_MESSAGE;
        bool has_size =
            field->type == PROTOBUF_C_TYPE_STRING || field->type == PROTOBUF_C_TYPE_BYTES;
        const struct shape_row *row = find_row(rows, field->offset, is_list);
        const char *inner = NULL;

        if (is_checked_elsewhere(type, field)) {
            continue;
        }
        if ((is_list && find_row(rows, field->quantifier_offset, false) == NULL) ||
            ((is_message || has_size) && row == NULL)) {
            return field->name;
        }
        if (is_message && (inner = find_unlimited(field->descriptor, row->rows)) != NULL) {
            return inner;
        }
    }
    return NULL;
}

START_TEST(each_field_of_each_request_has_a_limit)
{
    const char *name = find_unlimited(&quadhsm__request__descriptor, descriptor_header);

    ck_assert_msg(name == NULL, "the field %s of all requests has no limit", name);
    for (unsigned i = 0; i < quadhsm__request__descriptor.n_fields; i++) {
        const ProtobufCFieldDescriptor *op = &quadhsm__request__descriptor.fields[i];

        name = is_operation(op) ? find_unlimited(op->descriptor, descriptors[op->id]->shape) : NULL;
        ck_assert_msg(name == NULL, "the field %s in %s has no limit", name, op->name);
    }
}
END_TEST

static void finds(const ProtobufCMessageDescriptor *type, const struct shape_row *rows,
                  const char *wanted)
{
    const char *name = find_unlimited(type, rows);

    ck_assert_pstr_eq(name, wanted);
}

START_TEST(a_field_without_a_limit_is_found)
{
    const ProtobufCMessageDescriptor *prefer = &quadhsm__cluster_prefer__descriptor;
    const ProtobufCMessageDescriptor *hand_out = &quadhsm__hand_out__descriptor;

    finds(&quadhsm__node_remove__descriptor, NULL, "node");
    finds(prefer, SHAPE(SHAPE_COUNT(ClusterPrefer, regions, LIMIT_FRAME)), "regions");
    finds(prefer, SHAPE(SHAPE_EACH(ClusterPrefer, regions, LIMIT_NAME)), "regions");
    finds(hand_out, SHAPE(SHAPE_GIVEN(HandOut, key, NULL)), "key");
    finds(hand_out, SHAPE(SHAPE_MESSAGE(HandOut, key, SHAPE(FIELD(ObjectRef, id, LIMIT_FRAME)))),
          "session");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("descriptors");
    TCase *tcase = tcase_create("descriptors");

    tcase_add_test(tcase, each_operation_has_a_descriptor_with_one_handler);
    tcase_add_test(tcase, each_field_of_each_request_has_a_limit);
    tcase_add_test(tcase, a_field_without_a_limit_is_found);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
