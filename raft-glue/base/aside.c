/* Starts the threads that release large things. */
#include "raft-glue/base/aside.h"

#include "base/os/thread.h"

#define STACK_SIZE (256u << 10)

void aside_run(void *(*release)(void *data), void *data)
{
    struct thread thread;

    if (thread_start(release, data, STACK_SIZE, &thread) == QH_OK) {
        thread_detach(&thread);
    } else {
        (void)release(data);
    }
}

static void *release_view(void *view)
{
    store_view_release(view);
    return NULL;
}

void aside_release_view(struct store_view *view)
{
    if (view != NULL && store_view_count(view, (struct bytes){NULL, 0}) >= ASIDE_RECORDS_MIN) {
        aside_run(release_view, view);
    } else {
        store_view_release(view);
    }
}
