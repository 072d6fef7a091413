/* Remembers when each client was last connected to this node, in the node's record v/<raft id>
 * (proto/renewal.proto). The record is written at most once an hour, and also when a client
 * connects for the first time.
 *
 * A gateway asks a node each second. The record says whether this node hears it, and is written
 * when that changes. Each node reads all these records, and calls a gateway missing if for some
 * time no node that works has heard it. Looks are counted and no clock is read, so a node that was
 * off, frozen or alone accuses no gateway.
 *
 * Thread: control. */
#ifndef QH_NODE_JOBS_CLIENT_SEEN_H
#define QH_NODE_JOBS_CLIENT_SEEN_H

#include "health/facts.h"
#include "hsm/directory.h"
#include "node/control/job.h"

#define CLIENT_SEEN_INTERVAL_S 3600u
#define CLIENT_SEEN_LOOK_MS 5000u    /* between two looks at the gateways */
#define CLIENT_SEEN_HEARD_LOOKS 6u   /* this node hears a gateway for so long after a request */
#define CLIENT_SEEN_STEADY_LOOKS 3u  /* of these need a request, so a rare ping causes no write */
#define CLIENT_SEEN_MISSING_LOOKS 8u /* long enough for a gateway to turn to another node */

struct client_seen_one {
    uint8_t client[CLIENT_ID_SIZE];
    uint64_t unix_s;                   /* with its newest certificate; 0: never */
    uint64_t old_unix_s;               /* with its previous certificate; 0: never */
    uint64_t written_s, old_written_s; /* the same times in the record */
    /* Only for gateways. */
    unsigned heard;                /* a bit for each look with a request; bit 0 is the next look */
    bool present, written_present; /* this node hears it steadily; the record says so */
    bool elsewhere;                /* the record of a node that works says so */
    unsigned quiet_looks;          /* since any node heard it */
    uint64_t last_unix_s;          /* by the records of all nodes */
};

/* The job calls client_seen_note(), and writes the record after client_seen_flush(). */
extern const struct job_type client_seen_job;
struct client_seen {
    bool loaded;      /* the record was read */
    bool flush;       /* the next run writes the record if that is needed */
    uint64_t look_ms; /* when the next look is due */
    unsigned count;
    struct client_seen_one list[CLIENTS_MAX];
};

/* Note the clients that have sent a request since the last call. Call this several times a second,
 * because the marks are lost when the directory is replaced. Inside view_enter(). */
void client_seen_note(struct client_seen *seen, const struct directory *directory,
                      uint64_t now_unix_s);

/* Let the job write the record if it is out of date. After a failure, call this again. */
void client_seen_flush(struct control *control);

/* List the missing gateways and then the others, both by name. Inside view_enter(). */
void client_seen_gateways(const struct node *node, struct facts_gateways *ret_list);

#endif
