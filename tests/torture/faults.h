/* Supports the cases of qh-faults. Each case injects one fault into a small cluster of real
 * processes. */
#ifndef QH_TESTS_TORTURE_FAULTS_H
#define QH_TESTS_TORTURE_FAULTS_H

#include <stdbool.h>
#include <stdint.h>

#include "tests/torture/cluster.h"
#include "tests/torture/writer.h"

#define FAULTS_WAIT_MS 30000u /* for anything that has to happen */
#define FAULTS_WRITES 200u    /* enough to say that the cluster goes on */

/* The state of one case. */
struct scenario {
    char *dir;
    uint64_t seed; /* of the writer */
    struct cluster cluster;
    struct writer writer;
    char why[768]; /* reason for the failure or skip; "" until then */
    bool skipped;
};

typedef void (*faults_case)(struct scenario *scenario);
struct faults_entry {
    const char *name;
    faults_case run;
};

/* Each list ends with a NULL name. */
extern const struct faults_entry faults_disk_cases[];
extern const struct faults_entry faults_damage_cases[];
extern const struct faults_entry faults_peer_cases[];
extern const struct faults_entry faults_member_cases[];
/* Remove the files that the damage cases share. */
void faults_damage_close(void);

/* Returns @condition; if it is false and nothing was wrong before, notes why the case failed. */
bool scenario_expect(struct scenario *scenario, bool condition, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Skip the case because it cannot run on this machine. */
void scenario_skip(struct scenario *scenario, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Lay out @count nodes without directories. Writes have @value_size bytes. */
void scenario_lay_out(struct scenario *scenario, unsigned count, unsigned value_size);
/* Like scenario_lay_out(), but also create the directories and bootstrap @members nodes. No node is
 * started. */
bool scenario_make(struct scenario *scenario, unsigned count, unsigned members,
                   unsigned value_size);
/* Start all nodes, wait for a leader among them and begin to write. */
bool scenario_start(struct scenario *scenario);
/* Call scenario_make() with all nodes as members, then scenario_start(). */
bool scenario_begin(struct scenario *scenario, unsigned members, unsigned value_size);
/* Are writes acknowledged? */
bool scenario_goes_on(struct scenario *scenario);
/* Wait until every write has an outcome and all running nodes are equal. */
bool scenario_settle(struct scenario *scenario);
/* Call scenario_settle() and kill all nodes. Then compare the directories of the nodes that ran
 * with each other and with the acknowledged writes. */
bool scenario_finish(struct scenario *scenario);

/* Start @node, which must end by itself with status 1 and say @text, and @text_too if that is not
 * NULL. */
bool scenario_refuses(struct scenario *scenario, struct cluster_node *node, const char *text,
                      const char *text_too);

/* These ask the leader until the change is made. A leader hands over before it is removed. */
bool scenario_add(struct scenario *scenario, const struct cluster_node *node);
bool scenario_remove(struct scenario *scenario, uint64_t id);
bool scenario_transfer(struct scenario *scenario, const struct cluster_node *node);

/* Copy a directory as it is, replacing @to. */
void scenario_copy(const char *from, const char *to);
/* Remove @node's directory and create it again, with a new id. */
bool scenario_recreate(struct scenario *scenario, struct cluster_node *node);

#endif
