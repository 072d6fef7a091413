/* The tables of operations and versions, and the two operations that show them. See verbs.h. */
#include "gateway/kmip/verbs.h"

#include "base/version.h"

enum { QUERY_OPERATIONS = 1, QUERY_OBJECTS, QUERY_SERVER_INFORMATION, QUERY_COUNT };

static const struct item_operation *const operations[] = {
    &make_create,    &make_register,      &make_rekey,    &locate_objects, &get_object,
    &get_attributes, &get_attribute_list, &edit_add,      &edit_modify,    &edit_delete,
    &state_activate, &state_revoke,       &state_destroy, &verbs_query,    &verbs_discover_versions,
    &data_encrypt,   &data_decrypt,
};

static const unsigned versions[] = {21, 20, 14, 13, 12, 11, 10};

const struct schema_field verbs_version_fields[] = {
    {KMIP_PROTOCOL_VERSION_MAJOR, TTLV_INTEGER, .flags = SCHEMA_REQUIRED},
    {KMIP_PROTOCOL_VERSION_MINOR, TTLV_INTEGER, .flags = SCHEMA_REQUIRED},
    {0},
};

const struct item_operation *verbs_find(uint32_t code)
{
    for (size_t i = 0; i < sizeof operations / sizeof *operations; i++) {
        if (operations[i]->code == code) {
            return operations[i];
        }
    }
    return NULL;
}

bool verbs_read_version(struct ttlv structure, unsigned *ret_version)
{
    int64_t major = ttlv_find_number(structure, KMIP_PROTOCOL_VERSION_MAJOR, 0);
    int64_t minor = ttlv_find_number(structure, KMIP_PROTOCOL_VERSION_MINOR, 0);
    size_t i = 0;

    while (i + 1 < sizeof versions / sizeof *versions &&
           (versions[i] / 10 > major || (versions[i] / 10 == major && versions[i] % 10 > minor))) {
        i++;
    }
    *ret_version = versions[i];
    return versions[i] / 10 == major && versions[i] % 10 == minor;
}

void verbs_write_version(struct ttlv_writer *out, unsigned version)
{
    size_t start = ttlv_open(out, KMIP_PROTOCOL_VERSION);

    ttlv_put_number(out, KMIP_PROTOCOL_VERSION_MAJOR, TTLV_INTEGER, version / 10);
    ttlv_put_number(out, KMIP_PROTOCOL_VERSION_MINOR, TTLV_INTEGER, version % 10);
    ttlv_close(out, start);
}

/* ---- Discover Versions ---- */

static bool is_offered(struct ttlv payload, unsigned wanted)
{
    struct ttlv offer;
    unsigned version;

    while (ttlv_next_of(&payload.value, KMIP_PROTOCOL_VERSION, &offer)) {
        if (verbs_read_version(offer, &version) && version == wanted) {
            return true;
        }
    }
    return false;
}

static bool discover(struct item *item)
{
    bool all = ttlv_find(item->payload, KMIP_PROTOCOL_VERSION).tag == 0;

    for (size_t i = 0; i < sizeof versions / sizeof *versions; i++) {
        if (all || is_offered(item->payload, versions[i])) {
            verbs_write_version(item->out, versions[i]);
        }
    }
    return true;
}

static const struct schema_field discover_fields[] = {
    {KMIP_PROTOCOL_VERSION, TTLV_STRUCTURE, .flags = SCHEMA_MANY, .fields = verbs_version_fields},
    {0},
};
const struct item_operation verbs_discover_versions = {0x1e, "discover_versions", discover,
                                                       discover_fields, 0};

/* ---- Query ---- */

/* The gateway serves these in all versions, but an older client could not read their codes. */
static unsigned known_since(const struct item_operation *operation)
{
    return operation == &data_encrypt || operation == &data_decrypt ? 12
           : operation == &verbs_discover_versions                  ? 11
                                                                    : 10;
}

static void put_server(struct item *item)
{
    size_t start;

    ttlv_put_text(item->out, KMIP_VENDOR_IDENTIFICATION, "Quadhsm");
    start = ttlv_open(item->out, KMIP_SERVER_INFORMATION);
    if (item->version >= 20) {
        ttlv_put_text(item->out, KMIP_SERVER_VERSION, version_text());
        ttlv_put_text(item->out, KMIP_PRODUCT_NAME, "quadhsm-gateway");
    }
    ttlv_close(item->out, start);
}

static bool query(struct item *item)
{
    struct bytes rest = item->payload.value;
    bool asked[QUERY_COUNT] = {false};
    struct ttlv function;

    while (ttlv_next_of(&rest, KMIP_QUERY_FUNCTION, &function)) {
        asked[ttlv_number(function) < QUERY_COUNT ? ttlv_number(function) : 0] = true;
    }
    for (size_t i = 0; i < sizeof operations / sizeof *operations; i++) {
        if (asked[QUERY_OPERATIONS] && item->version >= known_since(operations[i])) {
            ttlv_put_number(item->out, KMIP_OPERATION, TTLV_ENUMERATION, operations[i]->code);
        }
    }
    if (asked[QUERY_OBJECTS]) {
        ttlv_put_number(item->out, KMIP_OBJECT_TYPE, TTLV_ENUMERATION, WORDS_SYMMETRIC_KEY);
        ttlv_put_number(item->out, KMIP_OBJECT_TYPE, TTLV_ENUMERATION, WORDS_SECRET_DATA);
    }
    if (asked[QUERY_SERVER_INFORMATION]) {
        put_server(item);
    }
    return true;
}

static const struct schema_field query_fields[] = {
    {KMIP_QUERY_FUNCTION, TTLV_ENUMERATION, .flags = SCHEMA_MANY},
    {KMIP_OBJECT_GROUPS, .type = TTLV_STRUCTURE},
    {0},
};
const struct item_operation verbs_query = {0x18, "query", query, query_fields, 0};
