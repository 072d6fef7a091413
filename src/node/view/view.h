/* Data that service threads read without locks: the directory, and the objects of each partition by
 * id and by attribute. The control thread updates it as transactions are applied. Readers are
 * inside view_enter()/view_leave() (userspace RCU, urcu-memb), and the results stay valid until
 * they leave.
 *
 * The view has only the ciphertext of key material. A thread that uses a key opens it for itself
 * (node/view/keycache.h). */
#ifndef QH_NODE_VIEW_H
#define QH_NODE_VIEW_H

#include <stdbool.h>
#include <stdint.h>

#include "base/scoped.h"
#include "hsm/directory.h"
#include "hsm/formats.h"
#include "node/view/view_object.h"
#include "node/view/view_tags.h"
#include "store/store.h"

/* The objects of a deleted partition whose memory is released in one step. */
#define VIEW_REMOVALS_MAX 2048u

struct view;
struct view_loading;

/* Errors: QH_ENOMEM. */
QH_RESULT view_new(struct view **ret_view);
void view_free(struct view *view); /* there must be no reader left */

/* The writer's functions. Control thread.
 *
 * view_load() loads everything, after an unlock or a restored snapshot. With a NULL @keyring the
 * node is locked; then the directory has only nodes, and there are no objects. The caller must keep
 * @keyring until the next view_load() has returned, or until view_free(). Errors: QH_ENOMEM,
 * QH_ESYSTEM.
 *
 * view_applied() updates the view after each applied transaction. It logs and counts records that
 * do not open, and ends the process if it gets no memory within two seconds. */
QH_RESULT view_load(struct view *view, const struct keyring *keyring, const struct store *store);
void view_applied(struct view *view, const struct store *store, struct bytes transaction,
                  uint64_t revision);
uint64_t view_damaged(const struct view *view); /* records that did not open, since the load */
/* Take the next step of releasing a deleted partition. Readers do not see its objects meanwhile. */
void view_tick(struct view *view);

/* view_load() for a locked view, in three parts. The long one, view_loading_run(), may run on any
 * thread that has called view_thread_begin(). Meanwhile the view stays locked, and the control
 * thread may call view_applied(), and view_load() without a keyring. A view has at most one
 * loading. Errors: those of view_load(). Owns: view_loading_end() or view_loading_cancel() releases
 * the loading, whatever is returned. */
QH_RESULT view_loading_begin(struct view *view, const struct keyring *keyring,
                             const struct store *store, struct view_loading **ret_loading);
void view_loading_run(struct view_loading *loading);
QH_RESULT view_loading_end(struct view_loading *loading, const struct store *store);
void view_loading_cancel(struct view_loading *loading);

/* The readers' functions. Each thread registers once with view_thread_begin(). */
void view_thread_begin(void);
void view_thread_end(void);
void view_enter(void);
void view_leave(void);
/* Declares that the rest of the enclosing block is inside view_enter(). */
#define VIEW_SCOPED SCOPED(view_cleanup) __attribute__((unused)) int view_scope = (view_enter(), 0)
static inline void view_cleanup(int *scope)
{
    (void)scope;
    view_leave();
}

/* Readers see at least this revision. Any thread, also outside view_enter(). */
uint64_t view_revision(const struct view *view);
/* Nothing that a reader has seen so far is newer than this revision. It is above view_revision()
 * while a transaction is being applied. Any thread, also outside view_enter(). */
uint64_t view_revision_max(const struct view *view);
/* A number that changes when objects or partitions are removed. Any thread, also outside
 * view_enter(). */
uint64_t view_removals(const struct view *view);
/* formats_allow() and formats_require() for the view's directory. Also outside view_enter(). */
bool view_allows(const struct view *view, enum feature feature);
QH_RESULT view_require(const struct view *view, enum feature feature, const char **ret_detail);
const struct keyring *view_keyring(const struct view *view); /* NULL: locked */
const struct directory *view_directory(const struct view *view);

/* NULL if there is none. */
const struct view_object *view_object(const struct view *view,
                                      const uint8_t partition[PARTITION_ID_SIZE],
                                      const uint8_t id[OBJECT_ID_SIZE]);

/* The criteria and limits of a search. */
struct view_query {
    const uint8_t *partition;
    struct attributes template;
    bool with_private;
    /* A further criterion, which is asked only about objects that match. May be NULL. */
    bool (*admits)(void *data, const struct object *object);
    void *data;
    const uint8_t *after; /* start after the object with this id; NULL: from the first one */
    /* Its create_revision, which gives its place even if it is gone; or 0. */
    uint64_t after_created;
    unsigned limit; /* maximum of objects to return; not 0 */
    unsigned steps; /* maximum of objects to examine, matching or not; not 0 */
    /* May the place of a destroyed @after be searched? This costs as much as examining all objects
     * before it, regardless of @steps. */
    bool patient;
};
struct view_page {
    const struct view_object **list; /* free() it; the objects are valid until view_leave() */
    unsigned count;
    bool more; /* there are more matches beyond the limit */
    /* The steps were used up. Continue after @reached, or after the same object as before if that
     * is NULL. */
    bool unfinished;
    const struct view_object *reached;
};
/* Find matching objects, ordered by create_revision, then id. If the template has indexed
 * attributes (CKA_UNIQUE_ID, CKA_ID, CKA_LABEL, CKA_QUADHSM_NAME, CKA_CLASS, CKA_CLASS with
 * CKA_KEY_TYPE, a name in CKA_QUADHSM_TAGS), only the objects with the rarest of them are examined,
 * else all. Errors: QH_ENOMEM. */
QH_RESULT view_find(const struct view *view, const struct view_query *query,
                    struct view_page *ret_page);
/* As view_tags_find(). */
QH_RESULT view_name_holders(const struct view *view, const uint8_t partition[PARTITION_ID_SIZE],
                            struct bytes name, view_tags_visit visit, void *data);
uint64_t view_object_count(const struct view *view, const uint8_t partition[PARTITION_ID_SIZE]);
/* Count the objects of a class that were created after @revision. This examines all of the class.
 */
uint64_t view_count_newer(const struct view *view, const uint8_t partition[PARTITION_ID_SIZE],
                          uint8_t object_class, uint64_t revision);
/* Count the secret, private and public keys. A private and a public key with the same CKA_ID count
 * as one key. The cost does not depend on the number of objects. */
uint64_t view_key_count(const struct view *view, const uint8_t partition[PARTITION_ID_SIZE]);
/* Count the objects of one kind, at the same cost. */
uint64_t view_tally(const struct view *view, const uint8_t partition[PARTITION_ID_SIZE],
                    enum view_tally tally);

#endif
