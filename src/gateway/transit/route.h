/* The operation that a request asks for. router.h finds it. */
#ifndef QH_GATEWAY_TRANSIT_ROUTE_H
#define QH_GATEWAY_TRANSIT_ROUTE_H

#include <stdbool.h>

#include "client/quadhsm.h"

#define ROUTE_OPTION_LENGTH_MAX 31u
#define ROUTE_GROUP_MAX 16u
#define ROUTE_SIGNING_GROUP_MAX 8u

struct call;

enum route_access {
    ROUTE_TOKEN,       /* in a worker, with the login of the caller's token */
    ROUTE_OPEN,        /* at once, for anybody, without the library */
    ROUTE_CERTIFICATE, /* in a worker, for a stranger */
    ROUTE_JWT          /* the same */
};

struct route {
    const char *operation; /* for the metrics */
    enum route_access access;
    bool changes;
    void (*run)(struct call *call);
    unsigned group_max; /* calls that @run takes at once, as group.h says; 0: only one */
    char key[QUADHSM_NAME_SIZE_MAX + 1];      /* "" if the path has none */
    char option[ROUTE_OPTION_LENGTH_MAX + 1]; /* such as a hash; the last one, or "" */
    /* If @run is NULL, the answer is this status with this static text. */
    unsigned status;
    const char *reason;
};

#endif
