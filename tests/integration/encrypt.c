/* Encrypts many times with AES-GCM and an IV from the node, in one bulk call, for run-wear.sh.
 *
 *   qh-encrypt PARTITION PIN LABEL COUNT
 *
 * It logs in as cu. */
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/quadhsm.h"

#define ITEMS_MAX 4096u

int main(int argc, char **argv)
{
    static struct quadhsm_item items[ITEMS_MAX];
    static unsigned char sealed[ITEMS_MAX][32];
    const struct quadhsm_mechanism gcm = quadhsm_mechanism_gcm_random(NULL, 0);
    size_t count = argc == 5 ? strtoul(argv[4], NULL, 10) : 0;
    struct quadhsm *handle = NULL;
    struct quadhsm_token *token = NULL;
    struct quadhsm_object *key = NULL;
    bool done = count > 0 && count <= ITEMS_MAX && quadhsm_open(NULL, &handle) == 0 &&
                quadhsm_token_open_name(handle, argv[1], &token) == 0 &&
                quadhsm_login(token, QUADHSM_CU, argv[2], strlen(argv[2])) == 0 &&
                quadhsm_find_key(token, QUADHSM_CKO_SECRET_KEY, argv[3], &key) == 0;

    for (size_t i = 0; done && i < count; i++) {
        items[i] = (struct quadhsm_item){
            .use = {.kind = QUADHSM_ENCRYPT, .mechanism = &gcm, .data = "text", .data_size = 4},
            .key = key,
            .out = sealed[i],
            .room = sizeof sealed[i]};
    }
    done = done && quadhsm_use_many(token, items, count) == 0;
    if (!done) {
        (void)fprintf(stderr, "qh-encrypt has failed: %s\n", quadhsm_error_detail());
    }
    quadhsm_object_free(key);
    quadhsm_token_close(token);
    quadhsm_close(handle);
    return done ? 0 : 1;
}
