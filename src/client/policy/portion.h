/* Decides which items of quadhsm_use_many() go into one request, and what its answer means for the
 * call. A portion is small enough that a node ends it long before the timeout, and that little is
 * done twice after a failover. Pure functions. */
#ifndef QH_CLIENT_POLICY_PORTION_H
#define QH_CLIENT_POLICY_PORTION_H

#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"
#include "client/quadhsm.h"
#include "proto/quadhsm.pb-c.h"

/* Besides USE_ITEMS_MAX: the uses with public-key mechanisms, and the bytes of all items. */
#define PORTION_HEAVY_MAX 64u
#define PORTION_SIZE_MAX 262144u
/* The same if the request must keep a deadline. */
#define PORTION_URGENT_HEAVY_MAX 8u
#define PORTION_URGENT_SIZE_MAX 65536u

/* Begin with zeros, and set @urgent. */
struct portion {
    bool urgent;
    size_t count, heavy, size;
};

/* Add an item. Returns false if it must wait for the next portion. The first item always fits, and
 * a large or very slow one stays the only one. */
bool portion_add(struct portion *portion, const struct quadhsm_item *item);

/* Returns true if an item with this error must be sent again, because another node or a later time
 * may give it a result. */
bool portion_is_open(enum qh_err err);

/* Return the error of a successful @response to the UseMany @request. It is QH_OK if at least one
 * item has its result. Otherwise the most hopeful error and its detail become those of @response,
 * so the call goes on at another node. @behind says that the node may lack keys that the client
 * knows. Errors: also QH_EMALFORMED. */
enum qh_err portion_judge(const Quadhsm__Request *request, bool behind,
                          Quadhsm__Response *response);

#endif
