/* An import that ignores errors: qh-import PIN THREADS. Each thread stores data objects of 30 KB in
 * the partition "apps" as its crypto officer, until the process is ended. It prints "stored",
 * "busy" or the error for each object. */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/cryptoki.h"
#include "client/quadhsm.h"

#define OBJECT_SIZE 30000u
#define ERROR_PAUSE_US 500000u

static void *store_objects(void *token)
{
    static const char value[OBJECT_SIZE];
    const struct quadhsm_attribute attributes[] = {quadhsm_number(CKA_CLASS, CKO_DATA),
                                                   quadhsm_flag(CKA_TOKEN, true),
                                                   quadhsm_bytes(CKA_VALUE, value, sizeof value)};

    for (;;) {
        struct quadhsm_object *object = NULL;
        int error = quadhsm_create(token, attributes, 3, &object);

        quadhsm_object_free(object);
        if (error == QUADHSM_OK) {
            (void)puts("stored");
            continue;
        }
        (void)printf("%s: %s\n", error == QUADHSM_EBUSY ? "busy" : quadhsm_error_message(error),
                     quadhsm_error_detail());
        (void)usleep(ERROR_PAUSE_US);
    }
    return NULL;
}

int main(int argc, char **argv)
{
    struct quadhsm *handle;
    struct quadhsm_token *token;
    pthread_t thread;

    if (argc != 3 || quadhsm_open(NULL, &handle) != QUADHSM_OK ||
        quadhsm_token_open_name(handle, "apps", &token) != QUADHSM_OK ||
        quadhsm_login(token, QUADHSM_CO, argv[1], strlen(argv[1])) != QUADHSM_OK) {
        (void)fprintf(stderr, "qh-import PIN THREADS: no login: %s\n", quadhsm_error_detail());
        return 1;
    }
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    for (unsigned long i = strtoul(argv[2], NULL, 10); i > 1; i--) {
        if (pthread_create(&thread, NULL, store_objects, token) != 0) {
            return 1;
        }
    }
    (void)store_objects(token);
    return 0;
}
