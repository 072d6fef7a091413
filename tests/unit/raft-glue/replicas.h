/* Real replicas on one loop, with real files and TLS on loopback. A replica cannot be freed, so
 * each run of the cluster is a child process, whose end is a crash of all nodes. */
#ifndef QH_TESTS_REPLICAS_H
#define QH_TESTS_REPLICAS_H

#include "raft-glue/replica_private.h"

#define PATH_ROOM 256u
#define PATIENCE_MS 60000u

/* Alpha and beta found the cluster. */
enum { ALPHA, BETA, GAMMA, DELTA, NODES };
enum role { ROLE_NONE, ROLE_STANDBY, ROLE_VOTER };

extern const char *const names[NODES];
extern char base_dir[128];
extern char dirs[NODES][PATH_ROOM];
extern struct replica_member members[NODES];
extern struct replica *replicas[NODES];
extern uv_loop_t loop;
extern unsigned peer_format;
extern bool locked[NODES]; /* The node starts without the key. */
extern bool busy;          /* A change or a proposal waits for its callback. */

/* Run the loop until @condition is true, and do @step before each turn. */
#define UNTIL(condition, step)                               \
    for (uint64_t begin_ms = uv_now(&loop); !(condition);) { \
        step;                                                \
        turn(begin_ms, #condition);                          \
    }
#define WAIT(condition) UNTIL(condition, (void)0)

void turn(uint64_t begin_ms, const char *condition);
void setup(void);
void teardown(void);
void run(void (*body)(void));
void introduce(unsigned from, unsigned to);
void unlock(unsigned i);
void start(unsigned i);
/* Give the node @i the keys of the nodes that run, so that it demands proofs from then on. */
void tell_pins(unsigned i);
struct replica *find_leader(void);
/* What @replica reports about the node @i; all zeros if that node is no member. */
struct replica_peer_status view(const struct replica *replica, unsigned i);
bool has_role(const struct replica *replica, unsigned i, enum role role);
void on_changed(void *data, enum qh_err status);
/* Returns the leader. */
struct replica *give_role(unsigned i, enum role role);
bool has_record(unsigned i, uint8_t key);
/* Write a record through the node @i, which must have the record when it answers. */
void put_value(unsigned i, uint8_t key, struct bytes value);
void put(unsigned i, uint8_t key);

#endif
