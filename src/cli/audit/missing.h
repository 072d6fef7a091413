/* Says whose uses of keys an undamaged export does not have, why, and what to do. It collects what
 * the export tells about each node. Pure. Thread: one. */
#ifndef QH_CLI_AUDIT_MISSING_H
#define QH_CLI_AUDIT_MISSING_H

#include "cli/audit/verify_chain.h"

#define AUDIT_NODES_MAX 4096u /* different names in one export */

struct audit_node {
    char name[NODE_NAME_LENGTH_MAX + 1];
    bool member;                      /* at the end of the trail */
    const struct audit_checker *uses; /* its part of the export, or NULL */
    struct audit_anchor lost;         /* its last anchor whose chain is not there; event 0: none */
    uint64_t acted_event, acted_unix_ms; /* its last event in the trail, by its own clock */
    uint64_t left_event;                 /* the last event that ended its usage log, or 0 */
    const struct audit_ending *left;
};

struct audit_nodes { /* all zero at first */
    struct audit_node *list;
    size_t count;
    bool has_members; /* the export names the members */
};
void audit_nodes_close(struct audit_nodes *nodes);

/* The errors of the next three functions: QH_ENOMEM, QH_ELIMIT. */

/* Find or add a node. Owns: *ret_node is valid until a node is added. */
QH_RESULT audit_nodes_get(struct audit_nodes *nodes, const char *name,
                          struct audit_node **ret_node);
/* Note the next event of the cluster's trail. */
QH_RESULT audit_nodes_see(struct audit_nodes *nodes, const Quadhsm__AuditEvent *event);
/* Note an anchor whose chain the export does not have. */
QH_RESULT audit_nodes_lose(struct audit_nodes *nodes, const struct audit_anchor *anchor);

struct audit_missing {
    char what[AUDIT_PROBLEM_ROOM]; /* which uses are missing, and why */
    const char *remedy;            /* how to get them */
};
/* Return true if uses of @node are missing. */
bool audit_missing_find(const struct audit_nodes *nodes, const struct audit_node *node,
                        struct audit_missing *ret_missing);

#endif
