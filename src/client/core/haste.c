/* Keeps each thread's own time limit. */
#include "client/core/haste.h"

static _Thread_local struct haste haste;
static bool shared;

void haste_set(struct haste wanted)
{
    haste = wanted;
}

struct haste haste_of_thread(void)
{
    return haste;
}

void haste_share_threads(void)
{
    shared = true;
}

bool haste_threads_are_shared(void)
{
    return shared;
}
