/* Runs a function for many nodes at the same time. */
#include "cli/core/parallel.h"

#include "base/limits.h"
#include "base/os/thread.h"

#define STACK_SIZE (512u << 10)

struct task {
    void (*run)(void *data, unsigned index);
    void *data;
    unsigned index;
    struct thread thread;
};

static void *work(void *data)
{
    const struct task *task = data;

    task->run(task->data, task->index);
    return NULL;
}

void parallel_run(uint64_t nodes, void (*run)(void *data, unsigned index), void *data)
{
    struct task tasks[NODES_MAX];
    unsigned count = 0;

    for (unsigned i = 0; i < NODES_MAX; i++) {
        if ((nodes >> i & 1u) == 0) {
            continue;
        }
        tasks[count] = (struct task){.run = run, .data = data, .index = i};
        if (thread_start(work, &tasks[count], STACK_SIZE, &tasks[count].thread) == QH_OK) {
            count++;
        } else {
            run(data, i);
        }
    }
    for (unsigned i = 0; i < count; i++) {
        thread_join(&tasks[i].thread);
    }
}
