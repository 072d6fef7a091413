/* qh-signers signs in four threads through any PKCS#11 module, until the file FOLDER/stop exists.
 * Unlike qh-load it needs only C11, POSIX threads and loader.h, so it is built for each port.
 *
 *   qh-signers MODULE TOKEN PIN-FILE RSA-KEY-LABEL FOLDER
 *
 * Thread N signs the text "thread N" with CKM_SHA256_RSA_PKCS, and writes its first signature to
 * FOLDER/signature.N for the caller to verify. This mechanism is deterministic, so all later
 * signatures must be equal to the first. The lines "N rounds" say how often the slowest thread has
 * signed. The first call that fails ends the program with status 1. */
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/cryptoki.h"
#include "tests/ports/loader.h"

#define THREADS 4u
#define SLOTS_MAX 64u
#define SIGNATURE_SIZE_MAX 512u
#define TEXT_ROOM 4096u
#define SIGN_PAUSE_MS 5
#define REPORT_PAUSE_MS 50
#define CALL(function, ...) expect(module->function(__VA_ARGS__), #function)

struct signer {
    pthread_t thread;
    unsigned number;
    CK_SESSION_HANDLE session;
    atomic_uint count;
};

static CK_FUNCTION_LIST *module;
static CK_OBJECT_HANDLE key;
static const char *folder;
static atomic_bool stopping;

static _Noreturn void fail(const char *what)
{
    (void)printf("failed: %s\n", what);
    (void)fflush(stdout);
    _Exit(EXIT_FAILURE);
}

static void expect(CK_RV result, const char *function)
{
    if (result != CKR_OK) {
        char text[TEXT_ROOM];

        (void)snprintf(text, sizeof text, "%s returned 0x%lx", function, result);
        fail(text);
    }
}

static void pause_ms(long duration_ms)
{
    struct timespec duration = {0, duration_ms * 1000000L};

    (void)nanosleep(&duration, NULL);
}

static CK_SLOT_ID find_token(const char *label)
{
    CK_SLOT_ID slots[SLOTS_MAX];
    CK_ULONG count = SLOTS_MAX;
    CK_TOKEN_INFO info;
    char padded[sizeof info.label + 1];

    (void)snprintf(padded, sizeof padded, "%-32.32s", label);
    CALL(C_GetSlotList, CK_TRUE, slots, &count);
    for (CK_ULONG i = 0; i < count; i++) {
        CALL(C_GetTokenInfo, slots[i], &info);
        if (memcmp(info.label, padded, sizeof info.label) == 0) {
            return slots[i];
        }
    }
    fail("no token has this label");
}

static void log_in(CK_SESSION_HANDLE session, const char *pin_file)
{
    FILE *file = fopen(pin_file, "rb");
    char pin[TEXT_ROOM];

    if (file == NULL || fgets(pin, sizeof pin, file) == NULL) {
        fail("the PIN file cannot be read");
    }
    (void)fclose(file);
    CALL(C_Login, session, CKU_USER, (CK_UTF8CHAR *)pin, (CK_ULONG)strcspn(pin, "\r\n"));
}

static void find_key(CK_SESSION_HANDLE session, char *label)
{
    CK_OBJECT_CLASS class = CKO_PRIVATE_KEY;
    CK_ATTRIBUTE template[] = {{CKA_CLASS, &class, sizeof class},
                               {CKA_LABEL, label, (CK_ULONG)strlen(label)}};
    CK_ULONG count = 0;

    CALL(C_FindObjectsInit, session, template, 2);
    CALL(C_FindObjects, session, &key, 1, &count);
    CALL(C_FindObjectsFinal, session);
    if (count == 0) {
        fail("no private key has this label");
    }
}

static CK_ULONG sign(const struct signer *signer, CK_BYTE ret_signature[SIGNATURE_SIZE_MAX])
{
    CK_MECHANISM mechanism = {CKM_SHA256_RSA_PKCS, NULL, 0};
    CK_ULONG size = SIGNATURE_SIZE_MAX;
    char text[TEXT_ROOM];
    int length = snprintf(text, sizeof text, "thread %u", signer->number);

    CALL(C_SignInit, signer->session, &mechanism, key);
    CALL(C_Sign, signer->session, (CK_BYTE *)text, (CK_ULONG)length, ret_signature, &size);
    return size;
}

static void keep(const struct signer *signer, const CK_BYTE *signature, size_t size)
{
    char path[TEXT_ROOM];
    FILE *file;

    (void)snprintf(path, sizeof path, "%s/signature.%u", folder, signer->number);
    file = fopen(path, "wb");
    if (file == NULL || fwrite(signature, 1, size, file) != size || fclose(file) != 0) {
        fail("a signature cannot be written into the folder");
    }
}

static void *work(void *data)
{
    struct signer *signer = data;
    CK_BYTE first[SIGNATURE_SIZE_MAX], next[SIGNATURE_SIZE_MAX];
    CK_ULONG size = sign(signer, first);

    keep(signer, first, size);
    while (!atomic_load(&stopping)) {
        if (sign(signer, next) != size || memcmp(first, next, size) != 0) {
            fail("a signature differs from the first one");
        }
        atomic_fetch_add(&signer->count, 1);
        pause_ms(SIGN_PAUSE_MS);
    }
    return NULL;
}

static bool must_stop(void)
{
    char path[TEXT_ROOM];
    FILE *file;

    (void)snprintf(path, sizeof path, "%s/stop", folder);
    file = fopen(path, "rb");
    return file != NULL && fclose(file) == 0;
}

static void report(struct signer signers[THREADS])
{
    unsigned rounds = atomic_load(&signers[0].count);

    for (unsigned i = 1; i < THREADS; i++) {
        unsigned count = atomic_load(&signers[i].count);

        rounds = count < rounds ? count : rounds;
    }
    (void)printf("%u rounds\n", rounds);
    (void)fflush(stdout);
}

int main(int argc, char **argv)
{
    static struct signer signers[THREADS];
    CK_C_INITIALIZE_ARGS arguments = {.flags = CKF_OS_LOCKING_OK};
    CK_C_GetFunctionList get_list;
    CK_SLOT_ID slot;

    if (argc != 6) {
        fail("usage: qh-signers MODULE TOKEN PIN-FILE RSA-KEY-LABEL FOLDER");
    }
    folder = argv[5];
    get_list = (CK_C_GetFunctionList)loader_find(argv[1], "C_GetFunctionList");
    if (get_list == NULL) {
        fail("the module cannot be loaded");
    }
    expect(get_list(&module), "C_GetFunctionList");
    CALL(C_Initialize, &arguments);
    slot = find_token(argv[2]);
    for (unsigned i = 0; i < THREADS; i++) {
        signers[i].number = i;
        CALL(C_OpenSession, slot, CKF_SERIAL_SESSION, NULL, NULL, &signers[i].session);
    }
    log_in(signers[0].session, argv[3]);
    find_key(signers[0].session, argv[4]);
    for (unsigned i = 0; i < THREADS; i++) {
        if (pthread_create(&signers[i].thread, NULL, work, &signers[i]) != 0) {
            fail("a thread cannot be started");
        }
    }
    while (!must_stop()) {
        report(signers);
        pause_ms(REPORT_PAUSE_MS);
    }
    atomic_store(&stopping, true);
    for (unsigned i = 0; i < THREADS; i++) {
        (void)pthread_join(signers[i].thread, NULL);
    }
    CALL(C_Finalize, NULL);
    (void)printf("no call failed\n");
    return EXIT_SUCCESS;
}
