/* Lists the roles and users that wrong PINs have locked, and the roles that have one try left.
 * Thread: any, inside view_enter(). */
#ifndef QH_NODE_CONTROL_WRONG_PINS_H
#define QH_NODE_CONTROL_WRONG_PINS_H

#include "health/facts.h"
#include "hsm/directory.h"

/* What the reader of the lists may know. All zero suits a monitor and the status page. */
struct wrong_pins_reader {
    bool administers; /* It gets the names of users. */
    /* An application gets only what holds for itself in its partitions. NULL: it is none. */
    const struct directory_client *application;
};

void wrong_pins_list(const struct directory *directory, struct wrong_pins_reader reader,
                     struct facts_pins *ret_locked, struct facts_pins *ret_last_tries);

#endif
