/* The operations of KMIP. Each is in the file that the first word of its name says. */
#ifndef QH_GATEWAY_KMIP_VERBS_H
#define QH_GATEWAY_KMIP_VERBS_H

#include "gateway/kmip/item.h"

#define VERBS_LOCATED_MAX 20000u /* identifiers in one answer */

extern const struct item_operation make_create, make_register, make_rekey;
extern const struct item_operation locate_objects;
extern const struct item_operation get_object, get_attributes, get_attribute_list;
extern const struct item_operation edit_add, edit_modify, edit_delete;
extern const struct item_operation state_activate, state_revoke, state_destroy;
extern const struct item_operation data_encrypt, data_decrypt;
extern const struct item_operation verbs_query, verbs_discover_versions;

/* The fields of Protocol Version. */
extern const struct schema_field verbs_version_fields[];

/* The operation with this code, or NULL. */
const struct item_operation *verbs_find(uint32_t code);
/* The version that the Protocol Version @structure names, or else the nearest lower one that the
 * gateway speaks, or else the lowest. Returns true in the first case. */
bool verbs_read_version(struct ttlv structure, unsigned *ret_version);
void verbs_write_version(struct ttlv_writer *out, unsigned version);

#endif
