/* Keeps each thread's way out of a call, and the locks that it must release on that way. */
#include "base/shield.h"

#include <stdatomic.h>
#include <stdio.h>

#define FAULT_TEXT_ROOM 256u

struct held {
    void *lock;
    void (*release)(void *lock);
};

static _Thread_local struct {
    unsigned depth;
    unsigned faults; /* when the outermost call began */
    unsigned held_count;
    struct held held[SHIELD_LOCKS_MAX];
    jmp_buf outermost, unused;
} mine;

static atomic_uint faults;
static atomic_bool closed;
static atomic_flag text_claimed = ATOMIC_FLAG_INIT;
static atomic_bool text_ready;
static char text[FAULT_TEXT_ROOM];

void shield_raise(void)
{
    if (mine.depth++ == 0) {
        mine.faults = atomic_load(&faults);
    }
}

bool shield_lower(void)
{
    return --mine.depth == 0;
}

unsigned shield_depth(void)
{
    return mine.depth;
}

jmp_buf *shield_point(void)
{
    return mine.depth == 1 ? &mine.outermost : &mine.unused;
}

void shield_hold(void *lock, void (*release)(void *lock))
{
    if (mine.depth > 0 && mine.held_count < SHIELD_LOCKS_MAX) {
        mine.held[mine.held_count++] = (struct held){lock, release};
    }
}

void shield_drop(void *lock)
{
    for (unsigned i = mine.held_count; i-- > 0;) {
        if (mine.held[i].lock == lock) {
            mine.held[i] = mine.held[--mine.held_count];
            return;
        }
    }
}

static _Noreturn void jump(void)
{
    while (mine.held_count > 0) {
        struct held held = mine.held[--mine.held_count];

        held.release(held.lock);
    }
    mine.depth = 1;
    longjmp(mine.outermost, 1);
}

void shield_fail(const char *expression, const char *file, int line)
{
    if (mine.depth == 0) {
        return;
    }
    if (!atomic_flag_test_and_set(&text_claimed)) {
        (void)snprintf(text, sizeof text, "%s:%d: %s", file, line, expression);
        atomic_store(&text_ready, true);
    }
    /* The count rises before the locks are free, so that their next owners see it. */
    atomic_fetch_add(&faults, 1);
    jump();
}

void shield_check(void)
{
    if (mine.depth > 0 && (mine.faults != atomic_load(&faults) || atomic_load(&closed))) {
        jump();
    }
}

unsigned shield_faults(void)
{
    return mine.depth > 0 ? mine.faults : atomic_load(&faults);
}

const char *shield_first_fault(void)
{
    return atomic_load(&text_ready) ? text : "";
}

void shield_close(void)
{
    atomic_store(&closed, true);
}

bool shield_is_closed(void)
{
    return atomic_load(&closed);
}
