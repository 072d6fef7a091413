/* The table of protocols. Each has a folder of its own, and one row here. */
#include "gateway/protocols.h"

const struct gateway_protocol *const protocols[PROTOCOLS_MAX + 1] = {
    NULL,
};
