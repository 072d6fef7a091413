/* The kinds of nodes, and what each kind does. Code asks for the property that it depends on, and
 * does not compare kinds. The configuration and the output call a node's kind its role.
 *
 * A promotion or a demotion gives or takes the vote, and changes nothing else. A member's record
 * has its present kind, and its configuration only the kind with which it joined.
 *
 * A kind is named only in texts for people, and at the borders: wire/kind.h for messages and
 * records, hsm/join_token.c for tokens, and the options and JSON fields called "witness". The
 * values of the enum are never stored or sent.
 * Thread: any. */
#ifndef QH_BASE_NODE_KIND_H
#define QH_BASE_NODE_KIND_H

#include <stdbool.h>

/* A zeroed struct has the default kind. */
enum node_kind {
    NODE_KIND_HSM,
    NODE_KIND_WITNESS,
    NODE_KIND_REPLICA,
    NODE_KIND_SPARE, /* A witness that has lost its vote. It keeps the name "witness". */
    NODE_KIND_COUNT
};

/* The names of the kinds with which a node can join, in the order of the enum, then NULL: the
 * choices for a configuration file. */
extern const char *const node_kind_names[NODE_KIND_COUNT];

const char *node_kind_name(enum node_kind kind);
/* For sentences. Unlike the name, it tells a spare from a witness that votes. */
const char *node_kind_label(enum node_kind kind);
/* An unknown name gives the default kind. */
enum node_kind node_kind_from_name(const char *name);

enum node_kind node_kind_of(bool has_master_key, bool votes);
/* The kind after a promotion (@votes) or a demotion. */
enum node_kind node_kind_with_vote(enum node_kind kind, bool votes);
/* The kind with which a new machine joins in the place of a node of @kind. */
enum node_kind node_kind_joining(enum node_kind kind);
/* The option of `quadhsm cluster token` with a blank before it, or "" for the default kind. */
const char *node_kind_token_option(enum node_kind kind);

/* The node has a port for clients, and uses keys for them. */
bool node_kind_serves(enum node_kind kind);
/* The node gets the master key, so it can read the store and must be unlocked. Other nodes do not
 * trust the entries and snapshots of a node without the key. */
bool node_kind_has_master_key(enum node_kind kind);
/* The node becomes a voter after it has joined. */
bool node_kind_votes(enum node_kind kind);
/* The node may stay the leader. Another voter can win an election, but then hands over. */
bool node_kind_may_lead(enum node_kind kind);

#endif
