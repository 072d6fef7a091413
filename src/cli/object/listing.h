/* Lists objects in the order of their labels, and counts keys. Text for people shows a key pair as
 * one key. JSON has an element for each object. No network. Thread: one. */
#ifndef QH_CLI_OBJECT_LISTING_H
#define QH_CLI_OBJECT_LISTING_H

#include "cli/term/output.h"
#include "client/quadhsm.h"
#include "proto/quadhsm.pb-c.h"

struct listing_row;
struct listing_name;
struct listing {    /* all zero at first, except the first two fields */
    bool fixes_all; /* The partition has the rule fixed-keys. */
    bool unfolded;  /* Each object of a name has a row, and not only its newest version. */
    struct listing_row **rows;
    size_t count;
    struct listing_name *names;
    size_t name_count;
    bool has_states; /* There is a name object, or a key that is not simply active. */
    bool has_purposes, has_folders, has_certificates;
};

/* Remember the description of each object, which takes about 180 bytes. Errors: QH_ENOMEM. */
QH_RESULT listing_add(struct listing *listing, struct quadhsm_object *const *objects, size_t count);
/* Print a table, or an array with --json. A private and a public key share a row of the table if
 * they have the same label, id, type and size. The table has states and versions only with
 * @has_states. */
void listing_print(struct listing *listing, const struct output *output);
void listing_close(struct listing *listing);

#define LISTING_COUNT_ROOM 64u
/* Write "1 key", or "2 keys (5 objects)". An older node counts no keys, and gives "5 objects".
 * Returns @ret_text. */
const char *listing_count_text(const Quadhsm__PartitionInfo *info,
                               char ret_text[LISTING_COUNT_ROOM]);

#endif
