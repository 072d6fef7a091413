/* Reads the audit trail and the nodes' uses of keys from a cluster, one block at a time. A feed
 * holds one page of its chain. It does not check the blocks.
 *
 * A node that does not answer at the beginning is named and left out. Every later failure is an
 * error, because the reader has already used a part of the chain.
 *
 * Each function that returns an int reports its errors and returns an exit status. Thread: one. */
#ifndef QH_CLI_AUDIT_SOURCE_H
#define QH_CLI_AUDIT_SOURCE_H

#include "cli/audit/verify_chain.h"
#include "cli/core/ask.h"

struct audit_source {
    struct cli *cli;
    uint8_t public[AUDIT_PUBLIC_SIZE];
    uint64_t events; /* the number of the trail's last event at the beginning */
    char nodes[NODES_MAX][NODE_NAME_LENGTH_MAX + 1]; /* those that answer */
    size_t node_count;
};
enum audit_need { AUDIT_NEED_TRAIL, AUDIT_NEED_USES };
/* Log in and ask for the public key. For the uses, also find the nodes that answer. */
int audit_source_open(struct cli *cli, enum audit_need need, struct audit_source *ret_source);
/* The same without a login, at the open control socket of @node, which gives only its own uses. */
int audit_source_open_local(struct cli *cli, const char *node, struct audit_source *ret_source);

/* Tell @node that a stored file has its uses up to @last. After a failure its warning only stays.
 */
void audit_source_tell_exported(struct cli *cli, const char *node, uint64_t last);

struct audit_feed {
    struct cli *cli;
    const char *node;                      /* NULL: the cluster's trail */
    char doing[64 + NODE_NAME_LENGTH_MAX]; /* for messages */
    Quadhsm__AuditRead trail;
    Quadhsm__UsesRead uses;
    Quadhsm__Response *answer; /* the current page, or NULL */
    size_t index;              /* of the page's next block */
    uint64_t next_event;       /* 0 before the first block */
    uint8_t chain[AUDIT_CHAIN_SIZE];
    /* The trail waits until the events before this number are in blocks. 0: it does not wait yet.
     */
    uint64_t awaited_event, until_ms;
    bool ended;
};
/* The feed of the uses at @node, or of the trail if @node is NULL. That of the trail waits a short
 * time for events that are in no block yet. Uses before @since_unix_ms may be left out. @mark: see
 * crypto/audit/export.h; 0: none. */
struct audit_feed audit_feed_of(struct cli *cli, const char *node, uint64_t since_unix_ms,
                                uint64_t mark);
void audit_feed_close(struct audit_feed *feed);

/* Ask the feed's node for the block of its uses that follows the use @after.
 * Owns: the caller owns *ret_answer, whose UsesPage may have no block. */
int audit_feed_peek(const struct audit_feed *feed, uint64_t after, Quadhsm__Response **ret_answer);

/* Get the next block, or NULL after the signed end. A node without uses may have no block at all.
 * Owns: the block is valid until the next call. */
int audit_feed_next(struct audit_feed *feed, const Quadhsm__AuditBlock **ret_block);

#endif
