/* A client process of the simulator. It runs the product's policy, and replaces only the library's
 * driver (src/client/call/) and its probes. One thread drives all calls of all clients. */
#ifndef QH_TESTS_FAILOVER_CLIENT_H
#define QH_TESTS_FAILOVER_CLIENT_H

#include "base/err.h"
#include "tests/failover/scenario.h"

struct client;

typedef void (*client_done)(struct client *client, enum qh_err result, uint64_t begun_us);

/* A @quiet client uses keys of the second partition. The client lasts until events_end(). */
struct client *client_new(const struct scenario *scenario, unsigned region, bool quiet);
/* Begin a call. */
void client_start(struct client *client, client_done done);
/* Begin the scenario's faulty call. Each other item of its batch ends with @innocent_done. */
void client_start_faulty(struct client *client, client_done done, client_done innocent_done);
/* Returns true if the policy counts no attempt as open. */
bool client_is_idle(const struct client *client);

#endif
