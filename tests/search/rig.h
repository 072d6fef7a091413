/* Gives the search one node with the real dispatcher, handlers, gates, store and view. The node has
 * no threads, no disk and no Raft. A request runs to its answer in one call, and the store can be
 * saved and put back.
 *
 * The node leads a cluster whose members are the nodes in the records. All of them answer, except
 * the one named RIG_SILENT_NODE. */
#ifndef QH_TESTS_SEARCH_RIG_H
#define QH_TESTS_SEARCH_RIG_H

#include "hsm/directory.h"
#include "node/request/request.h"

#define RIG_SILENT_NODE "three"
#define RIG_CALLS_MAX 4u
#define RIG_EVENTS_MAX (4u * RIG_CALLS_MAX * USE_ITEMS_MAX)
#define RIG_LETTER(letter) (1u << ((letter) - 'a'))

/* What the node has done since rig_forget(). */
struct rig_log {
    bool changed;     /* a record was written that is not an event, an answer or an approval */
    bool proposed;    /* a change or a barrier */
    unsigned written; /* the kinds of all written records: RIG_LETTER() of their keys */
    unsigned event_count, use_count;
    struct record_key events[RIG_EVENTS_MAX]; /* of the audit trail, in the store */
    struct buffer uses[RIG_EVENTS_MAX];       /* packed events of the usage log */
};

struct rig_answer {
    Quadhsm__Response *response; /* valid until the next request */
    bool logged_in;              /* the node has looked at the request's ticket */
    unsigned uses_before;        /* events in the usage log when the answer left the node */
};

/* Call this first, and once. */
void rig_open(void);
/* Begin with an empty store and the first time of the clock. */
void rig_reset(void);
/* Write a record without a request. */
void rig_put(struct record_key key, const ProtobufCMessage *message);
void rig_put_plain(struct record_key key, struct bytes value);

/* Send @message as the client with this certificate, or with NULL as a joining node whose TLS
 * exporter is all zero. Owns: takes @message. */
struct rig_answer rig_ask(Quadhsm__Request *message, const uint8_t *fingerprint);

struct rig_call {
    Quadhsm__Request *message;
    struct principal principal;
    struct rig_answer answer;
};

/* Submit all messages as they are, each on a connection of its own, and then run them side by side
 * until each has exactly one answer.
 * Owns: takes the messages. Release each response with wire_message_free(). */
void rig_send(struct rig_call *calls, unsigned count);
/* Let so much time pass that the node forgets open streams, backups and PINs. */
void rig_settle(void);
/* Advance the clock, and run the leader's periodic work on the records. */
void rig_wait(uint64_t seconds);
/* Let the leader examine all tombstones, from the first one on. */
void rig_prune(void);

const struct rig_log *rig_log(void);
void rig_forget(void);
/* For a caller that puts the node into another state. */
struct node *rig_node(void);
/* Run @call after the work that already waits, as another thread would. */
void rig_later(void (*call)(void));

/* The results are valid until the next change of the store. */
const struct store *rig_store(void);
const struct directory *rig_directory(void);
const struct keyring *rig_keyring(void);
struct bytes rig_master_key(void);
uint64_t rig_unix_s(void);

/* The store and the clock at one moment. Saving takes constant time. */
struct rig_saved {
    struct store *store;
    uint64_t unix_s;
    uint64_t version; /* identifies the records that the view shows */
};
struct rig_saved rig_save(void);
void rig_restore(const struct rig_saved *saved);
/* The same, but faster if @saved was also the last state that this function restored. */
void rig_undo(const struct rig_saved *saved);
void rig_saved_close(struct rig_saved *saved);

enum rig_lag {
    RIG_CURRENT,
    RIG_FOLLOWER,   /* The node gets the newer records before its first proposal is applied. */
    RIG_DEPOSED,    /* The same, but until then the node believes that it leads. */
    RIG_SLOW,       /* A follower whose first proposal takes several seconds. */
    RIG_UNANSWERED, /* The node is cut off, and does not know that yet. */
    RIG_ALONE,      /* The node knows that it is cut off. */
    RIG_LAGS
};

/* The node begins the next request with the records of @old, while the cluster has the present
 * ones. @old must outlast that request. */
void rig_lag(enum rig_lag lag, const struct rig_saved *old);

#endif
