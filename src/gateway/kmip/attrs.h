/* KMIP's attributes: the table of those that the gateway knows, lists of them, and their two
 * encodings. Before 2.0 an attribute is a structure with a name, an index and a value. From 2.0 on
 * it is an item with its own tag, and only the attributes of vendors have names. The attribute
 * "color" of the vendor "x" is the custom attribute "x-color" of the older versions.
 *
 * A function that returns false has set @fault. Thread: any. */
#ifndef QH_GATEWAY_KMIP_ATTRS_H
#define QH_GATEWAY_KMIP_ATTRS_H

#include "gateway/kmip/schema.h"

#define ATTRS_NAME_SIZE_MAX 255u
#define ATTRS_COUNT_MAX 384u
#define ATTRS_ROOM 16384u

enum attrs_flag {
    ATTRS_MANY = 1,    /* an object may have several instances */
    ATTRS_STORED = 2,  /* it is a tag of the object */
    ATTRS_GIVEN = 4,   /* a client may give it to a new object */
    ATTRS_CHANGED = 8, /* a client may add and modify it */
    ATTRS_DELETED = 16
};

struct attrs_rule {
    uint32_t tag;        /* KMIP_ATTRIBUTE for all custom attributes */
    enum ttlv_type type; /* 0: any */
    unsigned flags;
    unsigned since, until; /* versions; @until 0: all later ones */
    const struct schema_field *fields;
};

/* One instance. It borrows its name and its value. */
struct attr {
    const struct attrs_rule *rule; /* NULL: the gateway does not know the name */
    struct bytes name;
    struct ttlv item;   /* of a Name: only its text */
    uint32_t name_type; /* only of a Name */
    uint32_t index;
    bool derived; /* from the object, and not stored as a tag */
};

/* attrs_init() makes it empty. */
struct attrs {
    size_t count, used;
    struct attr list[ATTRS_COUNT_MAX];
    uint8_t room[ATTRS_ROOM]; /* for names and values that are nowhere else */
};

/* The fields of Cryptographic Parameters and of Revocation Reason. */
extern const struct schema_field attrs_parameter_fields[], attrs_revocation_fields[];

const struct attrs_rule *attrs_rule_of_name(struct bytes name);
/* Does a client of @version know this attribute? */
bool attrs_visible(const struct attr *attr, unsigned version);
/* Has @attr a value that its rule allows? Its structure has passed ttlv_check(). */
bool attrs_check(const struct attr *attr, struct fault *fault);
/* Are both instances of one attribute? Have they also the same value? */
bool attrs_same_name(const struct attr *left, const struct attr *right);
bool attrs_same(const struct attr *left, const struct attr *right);

void attrs_init(struct attrs *attrs);
/* Returns the copy in the list, or NULL if the list is full. */
struct attr *attrs_append(struct attrs *attrs, const struct attr *attr);
void attrs_remove(struct attrs *attrs, struct attr *attr);
void attrs_remove_all(struct attrs *attrs, uint32_t tag);
/* The first instance, or NULL. */
struct attr *attrs_find(struct attrs *attrs, uint32_t tag);
int64_t attrs_number(const struct attrs *attrs, uint32_t tag, int64_t otherwise);
/* One more than the highest index that @attr's attribute has in @attrs, or 0. */
uint32_t attrs_next_index(const struct attrs *attrs, const struct attr *attr);
/* Append an instance with a copy of @value. attrs_read() and managed_read() leave room for those
 * that the gateway adds. */
struct attr *attrs_add(struct attrs *attrs, uint32_t tag, struct bytes value);
/* Replace all instances. */
struct attr *attrs_set_number(struct attrs *attrs, uint32_t tag, int64_t number);

/* Append the attribute @item, which has either encoding. */
bool attrs_read(struct attrs *attrs, struct ttlv item, struct fault *fault);
/* Append all attributes of @payload, also those in its Template-Attribute or Attributes. */
bool attrs_read_all(struct attrs *attrs, struct ttlv payload, struct fault *fault);
/* Append an attribute without a value, for an Attribute Name or an Attribute Reference. */
bool attrs_read_name(struct attrs *attrs, struct ttlv item, struct fault *fault);

void attrs_write(struct ttlv_writer *out, const struct attr *attr, unsigned version);
void attrs_write_name(struct ttlv_writer *out, const struct attr *attr, unsigned version);

#endif
