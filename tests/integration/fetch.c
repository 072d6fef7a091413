/* Fetches a key through quadhsm.h, for tests/operate/run-hand-out.sh.
 *
 *   qh-fetch PARTITION CU-PIN NAME
 *
 * prints the value of the key with this tag Name in hexadecimal digits, or the error. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/quadhsm.h"

static void must(int error)
{
    if (error != QUADHSM_OK) {
        (void)fprintf(stderr, "%s: %s\n", quadhsm_error_message(error), quadhsm_error_detail());
        exit(EXIT_FAILURE);
    }
}

static void fetch(struct quadhsm_token *token, const char *name)
{
    const struct quadhsm_tag tag = {QUADHSM_TAG_NAME, QUADHSM_TAG_TEXT, name, strlen(name)};
    uint8_t tags[QUADHSM_TAGS_SIZE_MAX], value[64];
    struct quadhsm_attribute wanted;
    struct quadhsm_object **found;
    size_t count, size;

    must(quadhsm_tags(&tag, 1, tags, &wanted));
    must(quadhsm_find(token, &wanted, 1, 0, &found, &count));
    must(count == 1 ? QUADHSM_OK : QUADHSM_ENOTFOUND);
    quadhsm_set_reference(name);
    must(quadhsm_hand_out(token, found[0]->id, value, sizeof value, &size, NULL));
    for (size_t i = 0; i < size; i++) {
        (void)printf("%02x", value[i]);
    }
    (void)printf("\n");
    quadhsm_objects_free(found, count);
}

int main(int argc, char **argv)
{
    struct quadhsm_token *token;
    struct quadhsm *handle;

    must(argc == 4 ? QUADHSM_OK : QUADHSM_EINVAL);
    must(quadhsm_open(NULL, &handle));
    must(quadhsm_token_open_name(handle, argv[1], &token));
    must(quadhsm_login(token, QUADHSM_CU, argv[2], strlen(argv[2])));
    fetch(token, argv[3]);
    quadhsm_token_close(token);
    quadhsm_close(handle);
    return EXIT_SUCCESS;
}
