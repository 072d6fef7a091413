/* qh-distance QUEUE MS: delays the packets of a kernel queue, as the distance between two regions
 * does. It prints "ready" when it has the queue, and runs until it is killed. */
#include <stdio.h>
#include <stdlib.h>

#include "chaos/queue.h"

int main(int argc, char **argv)
{
    struct queue *queue = NULL;
    enum qh_err err;

    if (argc != 3) {
        (void)fputs("usage: qh-distance QUEUE MS\n", stderr);
        return 2;
    }
    err = queue_new((uint16_t)strtoul(argv[1], NULL, 10),
                    (struct queue_line){.delay_ms = (unsigned)strtoul(argv[2], NULL, 10)}, &queue);
    if (err == QH_OK) {
        (void)fputs("ready\n", stderr);
        err = queue_run(queue, 0);
    }
    (void)fprintf(stderr, "qh-distance: %s\n", err_message(err));
    queue_free(queue);
    return EXIT_FAILURE;
}
