/* Measures when this node last heard from a majority of the nodes. A partition's max_staleness is
 * counted from that moment.
 *
 * Knowing a leader is not enough. A node that comes back knows its leader before it has the changes
 * that it missed. After each interruption (no leader, another leader, or a suspended process), the
 * caller therefore first waits for a barrier. A follower may also still know a leader that has lost
 * its majority. The caller therefore subtracts the longest time that this can last.
 *
 * The moment is also stored in a file in the data directory, because a restart must not reset the
 * limit. It is a time of CLOCK_BOOTTIME, which cannot be set, and which also counts while the
 * machine sleeps. This clock starts again with each boot. The file therefore contains the kernel's
 * boot id, and a file of another boot is ignored. For the same reason the file is never synced: it
 * is of no use after a power failure.
 *
 * A virtual machine does not notice when its host pauses it, so such a pause is not counted.
 *
 * Thread: control, except quorum_contact_age_ms(). */
#ifndef QH_NODE_DISK_QUORUM_CONTACT_H
#define QH_NODE_DISK_QUORUM_CONTACT_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "node/request/node.h"

#define QUORUM_CONTACT_FILE "heard"
#define QUORUM_CONTACT_BOOT_ROOM 37u /* a boot id has 36 characters */
#define QUORUM_CONTACT_GAP_MS 500u   /* a longer gap between two calls means a suspended process */
#define QUORUM_CONTACT_NOTE_MS 1000u /* the file is written when it is this much behind */
#define QUORUM_CONTACT_NEVER \
    UINT64_MAX /* the age: not since the machine started, as far as is known */

struct quorum_contact {
    const char *dir;
    int fd;       /* -1: the file is not open for writing */
    bool failing; /* The last attempt to write it has failed, and that is logged. */
    char boot[QUORUM_CONTACT_BOOT_ROOM];
    unsigned late_ms;    /* a margin that is subtracted from every moment */
    uint64_t at_ms;      /* the moment, by clock_boottime_ms(); 0: never */
    uint64_t noted_ms;   /* the moment in the file */
    uint64_t looked_ms;  /* the last call of quorum_contact_interrupted() */
    uint64_t leader;     /* raft id, as of the last look; 0: none */
    uint64_t mark_ms;    /* what was known at this time ... */
    uint64_t mark_index; /* ... is applied here when the log is applied up to this index */
    /* If the caller sets @loop after quorum_contact_open(), the file is written on libuv's pool,
     * and the struct must not be moved. */
    uv_loop_t *loop;
    uv_fs_t write;
    bool writing;
    char line[64];
};

/* Read the kernel's boot id. It is empty if it cannot be read; then every file is ignored. */
void quorum_contact_read_boot(char ret_boot[QUORUM_CONTACT_BOOT_ROOM]);

/* Begin with the moment in DIR/heard, if it is of this boot. If the file cannot be written, the
 * node logs that, and tries again with each new moment. A restart meanwhile finds an older moment
 * or none. Owns: the caller keeps @dir valid. */
void quorum_contact_open(struct quorum_contact *contact, const char *dir, const char *boot,
                         unsigned late_ms, uint64_t now_ms);
void quorum_contact_close(struct quorum_contact *contact);

/* Call this every few milliseconds. If it returns true, this node must apply a barrier that begins
 * now or later before quorum_contact_follow() may be called. */
bool quorum_contact_interrupted(struct quorum_contact *contact, uint64_t now_ms, uint64_t leader);

/* Note that the known leader had a majority at @now_ms or later. The indexes are those of this
 * node's log. */
void quorum_contact_follow(struct quorum_contact *contact, uint64_t now_ms, uint64_t last_index,
                           uint64_t applied_index);

/* How long ago the node last heard from a majority, at most. Thread: any. */
uint64_t quorum_contact_age_ms(const struct node *node);

#endif
