/* Releases large things on a thread of their own. Wiping and freeing takes time in proportion to
 * the store, and a loop that pauses for that long delays commits and loses elections.
 *
 * Thread: any. */
#ifndef QH_GLUE_BASE_ASIDE_H
#define QH_GLUE_BASE_ASIDE_H

#include "store/store.h"

#define ASIDE_RECORDS_MIN 16384u /* A smaller view is released at once. */

/* Call @release on a new thread, for which nobody waits. Without a thread, call it at once. */
void aside_run(void *(*release)(void *data), void *data);

/* store_view_release(). A view keeps the old form of everything that has changed since it was made.
 */
void aside_release_view(struct store_view *view);

#endif
