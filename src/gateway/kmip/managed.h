/* Maps a secret key of the cluster to a managed object of KMIP, and back.
 *
 * The attributes that a client sets are tags of the key, with their names and types of KMIP 1.4.
 * The other attributes are derived from the key. A key that has neither the tag "Object Type" nor
 * QUADHSM_CKA_HAND_OUT was not made for KMIP, and is called foreign.
 *
 * A key with an Activation Date is active for the nodes, which know only its day. The gateway
 * compares the dates with its own clock, so a state changes without a write. Thread: any. */
#ifndef QH_GATEWAY_KMIP_MANAGED_H
#define QH_GATEWAY_KMIP_MANAGED_H

#include "client/api/attribute.h"
#include "gateway/kmip/attrs.h"

#define MANAGED_ATTRS_MAX 256u       /* stored attributes of an object */
#define MANAGED_ATTRS_SIZE_MAX 7680u /* bytes of their tags; Revoke needs the rest */
#define MANAGED_VALUE_SIZE_MAX 4096u /* bytes of a key or of Secret Data */
#define MANAGED_ID_ROOM 37u          /* a UUID and its NUL */
#define MANAGED_TEMPLATE_COUNT_MAX 24u

/* It borrows @object. */
struct managed {
    const struct quadhsm_object *object;
    struct attrs attrs;
    enum quadhsm_state state;
    bool foreign;
    bool is_incomplete; /* Memory was short, so some attributes are missing. */
};

/* Attributes for a call of the library, with the memory of their values. */
struct managed_template {
    size_t count;
    struct quadhsm_attribute list[MANAGED_TEMPLATE_COUNT_MAX];
    uint64_t numbers[MANAGED_TEMPLATE_COUNT_MAX];
    char dates[2][16];
    uint8_t tags[QUADHSM_TAGS_SIZE_MAX];
};

void managed_id_format(const uint8_t id[QUADHSM_OBJECT_ID_SIZE], char ret_text[MANAGED_ID_ROOM]);
bool managed_id_parse(struct bytes text, uint8_t ret_id[QUADHSM_OBJECT_ID_SIZE]);

/* Returns false if @object is no secret key. */
bool managed_read(struct managed *managed, const struct quadhsm_object *object, int64_t now_s);

void managed_put(struct managed_template *template, struct quadhsm_attribute attribute);
void managed_put_number(struct managed_template *template, uint64_t type, uint64_t number);
/* Put the tags of @attrs, and the label, the days and the state that follow from them. If @old is
 * not NULL, leave out what this object has already. The tags may take @size_max bytes.
 * Returns false with @fault. */
bool managed_put_attrs(struct managed_template *template, struct attrs *attrs,
                       const struct quadhsm_object *old, size_t size_max, struct fault *fault);

#endif
