/* The constants of the search: the bytes of the keys that it watches, and the secrets and requests
 * that the people in it have made for themselves. Anna is the one person. The others are Ben, Carl
 * and the applications. */
#ifndef QH_TESTS_SEARCH_KNOWN_H
#define QH_TESTS_SEARCH_KNOWN_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/secret.h"

#define KNOWN_KEY_SIZE 32u

/* The AES keys that Anna must not get. A set of them has the bits 1 << index. */
enum watched {
    WATCHED_PLAIN,       /* sensitive and not extractable */
    WATCHED_EXTRACTABLE, /* sensitive */
    WATCHED_READABLE,    /* extractable and not sensitive */
    WATCHED_CUTTABLE,    /* extractable, and CKA_ALLOWED_MECHANISMS lets parts of it become keys */
    WATCHED_GUARDED,     /* marked for approvals after it was copied and backed up */
    WATCHED_DESTROYED,   /* in the trash */
    WATCHED_DELETED,     /* in a partition that is in the trash */
    WATCHED_SEPARATE,    /* in a partition that forbids resets */
    WATCHED_CLAIMED,     /* in a partition that was claimable, and has a named officer */
    WATCHED_LAST,        /* in the trash of a partition that has no other object */
    WATCHED_COUNT
};

void known_open(void);

/* The label of a watched key. */
const char *known_label(enum watched key);
/* The watched keys of which @data has a whole quarter. */
unsigned known_found_in(struct bytes data);

/* Bytes by their name: "value/LABEL" of a watched key, and the names in known.c. */
bool known_look_up(const char *name, struct bytes *ret_value);
struct bytes known_bytes(const char *name);

/* The private key of the officer anna, ben or carl, and Anna's own recovery secret. */
const struct secret *known_officer_key(const char *officer);
const struct secret *known_annas_recovery(void);

/* Unwrap AES-KW with Anna's own key or a watched one. Returns the size of the result, or 0. */
size_t known_unwrap(struct bytes wrapped, uint8_t *ret_plain, size_t room);

#endif
