/* Puts the state of a node and of the cluster into words. The status, `node status`, the page, the
 * probes and the metrics only lay these out. Scripts read the words, so they never change.
 * Pure. Thread: any. */
#ifndef QH_HEALTH_DESCRIBE_H
#define QH_HEALTH_DESCRIBE_H

#include "health/links.h"
#include "health/verdict.h"

struct describe_word {
    const char *text; /* static storage */
    enum finding_level level;
};

/* Returns "ready", "locked" and so on for a Readiness of proto/quadhsm.proto. A drained node has
 * the same readiness as a stopping one. */
#define DESCRIBE_READINESS_COUNT 6u
const char *describe_readiness(unsigned readiness, bool drained);

/* Returns the state of a node for the command, which has asked that node. */
struct describe_word describe_state(const struct facts *facts, const struct facts_node *node);

/* Returns what the node's role does not say, such as "leader", or "". */
const char *describe_standing(const struct facts_node *node);

/* Returns why a replica is not ready. */
const char *describe_trouble(const struct facts *facts, const struct facts_node *node);

/* The state of a node for one of its peers, which knows only its reports. */
struct describe_tags {
    bool heard;
    unsigned count;
    struct describe_word all[9];
};
struct describe_tags describe_tags(const struct facts *facts, const struct links *links,
                                   const struct facts_node *node);

/* Returns one sentence on what works. An observer that is no @data_node cannot open the records of
 * gateways, roles and backups. */
struct describe_word describe_cluster(const struct facts *facts, const struct verdict *verdict,
                                      bool data_node);

/* What a node knows about its own place in the cluster: NodeState of proto/quadhsm.proto. */
struct describe_own {
    const char *name, *forged_by;
    bool left_out, contradicted, differs, frozen;
    bool alone, uses_keys, cannot_write;
    uint64_t revision, heard_ms_ago, uncertain_entries;
    bool survivor, key_lost; /* With @survivor, this field and the next two are known. */
    uint64_t last_index, last_term;
};

/* Pass each line of `node status` about that place to @say. */
struct describe_lines {
    void (*say)(const void *data, const char *line);
    const void *data;
};
void describe_own(const struct describe_own *own, struct describe_lines lines);

#endif
