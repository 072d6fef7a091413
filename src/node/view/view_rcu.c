/* Counts the releases that wait for readers to leave. liburcu's own barrier would suffice, but
 * ThreadSanitizer reports a race inside it. */
#include "node/view/view_rcu.h"

#include "base/assert.h"
#include "base/os/scoped_linux.h"

char view_rcu_grace;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t idle = PTHREAD_COND_INITIALIZER;
static uint64_t waiting;

void view_rcu_later(struct rcu_head *head, void (*release)(struct rcu_head *head))
{
    (void)pthread_mutex_lock(&lock);
    waiting++;
    (void)pthread_mutex_unlock(&lock);
    VIEW_RCU_RELEASE(&view_rcu_grace);
    urcu_memb_call_rcu(head, release);
}

void view_rcu_begin_release(void)
{
    VIEW_RCU_ACQUIRE(&view_rcu_grace);
}

void view_rcu_end_release(void)
{
    LOCK_SCOPED(&lock);

    QH_ASSERT(waiting > 0);
    if (--waiting == 0) {
        (void)pthread_cond_broadcast(&idle);
    }
}

void view_rcu_wait(void)
{
    LOCK_SCOPED(&lock);

    while (waiting > 0) {
        (void)pthread_cond_wait(&idle, &lock);
    }
}
