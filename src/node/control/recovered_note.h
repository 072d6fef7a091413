/* Defines the fields of the note that a recovery leaves. recovered.h writes and reads the note. */
#ifndef QH_NODE_CONTROL_RECOVERED_NOTE_H
#define QH_NODE_CONTROL_RECOVERED_NOTE_H

#include <stdint.h>

struct recovered_note {
    uint64_t unix_ms;               /* of the command */
    uint64_t generation;            /* before the recovery */
    uint64_t last_term, last_index; /* of the node's log */
};

#endif
