/* Keeps each thread's own time limit. */
#include "client/core/haste.h"

static _Thread_local struct haste haste;

void haste_set(struct haste wanted)
{
    haste = wanted;
}

struct haste haste_of_thread(void)
{
    return haste;
}
