/* Remembers when each client was last connected to this node, in the node's record v/<raft id>
 * (proto/renewal.proto). The record is written at most once an hour, and also when a client
 * connects for the first time.
 *
 * Thread: control. */
#ifndef QH_NODE_JOBS_CLIENT_SEEN_H
#define QH_NODE_JOBS_CLIENT_SEEN_H

#include "hsm/directory.h"
#include "node/control/job.h"

#define CLIENT_SEEN_INTERVAL_S 3600u

struct client_seen_one {
    uint8_t client[CLIENT_ID_SIZE];
    uint64_t unix_s;                   /* with its newest certificate; 0: never */
    uint64_t old_unix_s;               /* with its previous certificate; 0: never */
    uint64_t written_s, old_written_s; /* the same times in the record */
};

/* The job calls client_seen_note(), and writes the record after client_seen_flush(). */
extern const struct job_type client_seen_job;
struct client_seen {
    bool loaded; /* the record was read */
    bool flush;  /* the next run writes the record if that is needed */
    unsigned count;
    struct client_seen_one list[CLIENTS_MAX];
};

/* Note the clients that have sent a request since the last call. Call this several times a second,
 * because the marks are lost when the directory is replaced. Inside view_enter(). */
void client_seen_note(struct client_seen *seen, const struct directory *directory,
                      uint64_t now_unix_s);

/* Let the job write the record if it is out of date. After a failure, call this again. */
void client_seen_flush(struct control *control);

#endif
