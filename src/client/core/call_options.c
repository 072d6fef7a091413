/* Keeps each thread's own time limit. */
#include "client/core/call_options.h"

static _Thread_local struct call_options options;
static bool shared;

void call_options_set(struct call_options wanted)
{
    options = wanted;
}

struct call_options call_options_of_thread(void)
{
    return options;
}

void call_options_share_threads(void)
{
    shared = true;
}

bool call_options_shares_threads(void)
{
    return shared;
}
