/* Fuzzes the dispatcher and the handlers with well-formed requests. An input is a story (story.h).
 * With DISPATCH_NARRATE=1, the target prints each request and its answer. */
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>

#include "tests/dispatch/story.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct story story;

    if (row_count == 0) {
        story_open();
        if (getenv("DISPATCH_NARRATE") != NULL) {
            story_narrate();
        }
    }
    story_decode((struct bytes){data, size}, &story);
    (void)story_run(&story);
    return 0;
}
