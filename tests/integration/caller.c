/* Logs in as a gateway does, and signs with the key "site".
 *
 *   qh-caller [--hold] [--times N] token FILE | chain DER-FILE... | client PARTITION USER
 *
 * It prints "USER ROLE PARTITION ID", then any session token, then "signed". With --hold it signs
 * until that fails. With --times it repeats a refused login. After an error it prints the name of
 * the code, and its exit status is 1. */
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/cryptoki.h"
#include "client/api/credential.h"

#define FILE_SIZE_MAX 16384u
#define HOLD_PAUSE_US 50000u

static void need(int error)
{
    if (error != QUADHSM_OK) {
        printf("%s: %s: %s\n",
               error == QUADHSM_EPIN      ? "EPIN"
               : error == QUADHSM_EPERM   ? "EPERM"
               : error == QUADHSM_ETICKET ? "ETICKET"
                                          : "other",
               quadhsm_error_message(error), quadhsm_error_detail());
        exit(1);
    }
}

static struct bytes read_file(const char *path, uint8_t room[FILE_SIZE_MAX])
{
    FILE *file = fopen(path, "rb");
    size_t size;

    if (file == NULL) {
        perror(path);
        exit(2);
    }
    size = fread(room, 1, FILE_SIZE_MAX, file);
    (void)fclose(file);
    return (struct bytes){room, size};
}

static int log_in(struct quadhsm *handle, char **words, size_t count,
                  struct quadhsm_token **ret_token, struct credential_caller *ret_caller)
{
    static uint8_t room[CREDENTIAL_CHAIN_MAX + 1][FILE_SIZE_MAX];
    struct bytes files[CREDENTIAL_CHAIN_MAX + 1] = {{NULL, 0}};

    if (strcmp(words[0], "client") == 0) {
        return credential_login_client(handle, words[1], words[2], ret_token, ret_caller);
    }
    for (size_t i = 1; i < count; i++) {
        files[i - 1] = read_file(words[i], room[i - 1]);
    }
    if (strcmp(words[0], "chain") == 0) {
        return credential_login_certificate(handle, files, count - 1, ret_token, ret_caller);
    }
    files[0].size -= files[0].size > 0 && room[0][files[0].size - 1] == '\n';
    return credential_login_token(handle, files[0], ret_token, ret_caller);
}

static void sign(struct quadhsm_token *token, bool hold)
{
    static const uint8_t digest[32] = {1};
    const struct quadhsm_mechanism mechanism = quadhsm_mechanism_of(CKM_ECDSA);
    struct quadhsm_object *key;
    uint8_t signature[64];
    size_t size;

    need(quadhsm_find_key(token, CKO_PRIVATE_KEY, "site", &key));
    do {
        need(quadhsm_sign(token, key, &mechanism, digest, sizeof digest, signature,
                          sizeof signature, &size));
        printf("signed\n");
        (void)fflush(stdout);
    } while (hold && usleep(HOLD_PAUSE_US) == 0);
    quadhsm_object_free(key);
}

int main(int argc, char **argv)
{
    static const struct option options[] = {
        {"hold", no_argument, NULL, 'h'}, {"times", required_argument, NULL, 't'}, {0}};
    struct credential_caller caller;
    struct quadhsm_token *token;
    struct quadhsm *handle;
    unsigned long times = 1;
    bool hold = false;
    int option, error;

    while ((option = getopt_long(argc, argv, "", options, NULL)) != -1) {
        hold = hold || option == 'h';
        times = option == 't' ? strtoul(optarg, NULL, 10) : times;
    }
    if (argc - optind < 2 || argc - optind > (int)CREDENTIAL_CHAIN_MAX + 2) {
        (void)fprintf(stderr, "qh-caller: see the top of tests/integration/caller.c\n");
        return 2;
    }
    need(quadhsm_open(NULL, &handle));
    do {
        error = log_in(handle, argv + optind, (size_t)(argc - optind), &token, &caller);
    } while (error == QUADHSM_EPIN && times-- > 1);
    need(error);
    printf("%s %s %s %s\n%s\n", caller.user, caller.role == QUADHSM_CO ? "co" : "cu",
           caller.partition, caller.id, caller.session_token);
    sign(token, hold);
    quadhsm_token_close(token);
    quadhsm_close(handle);
    return 0;
}
