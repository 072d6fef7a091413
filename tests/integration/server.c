/* This server signs continuously through the PKCS#11 module, for scenarios in which PINs and rights
 * change. It logs in once, as servers do, and learns of a new PIN or configuration by a reload.
 *
 *   qh-server --module FILE --token LABEL --pin-file FILE --label LABEL
 *
 * For each line on standard input, it prints a line about the time since the previous one:
 *
 *   made N failed N gap MS node module
 *
 * where gap is the longest time in which no signature was made. The input "reload" first restarts
 * the module and logs in with the current contents of the PIN file. The input "make" first creates
 * a key, and the module's answer replaces the node in the output. The program exits at the end of
 * the input. */
#include <dlfcn.h>
#include <getopt.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/cryptoki.h"

#define SLOTS_MAX 16u
/* Pause after a failure, so that one outage does not count a thousand times. */
#define FAILED_PAUSE_NS 20000000L
/* A pause after a signature leaves the processors to other scenarios, and the lock to reload(). */
#define PAUSE_NS 3000000L

static const char *module_file, *token_label, *pin_file, *key_label;
static CK_FUNCTION_LIST *module;
static CK_SESSION_HANDLE session;
static CK_OBJECT_HANDLE key;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* guards the module and the data below */
static unsigned made, failed;
static uint64_t last_ms, gap_ms;
static atomic_bool stop;

static void fail(const char *what, CK_RV rv)
{
    (void)fprintf(stderr, "qh-server: %s: CKR 0x%lx\n", what, rv);
    exit(1);
}

static void need(CK_RV rv, const char *what)
{
    if (rv != CKR_OK) {
        fail(what, rv);
    }
}

static void load_module(void)
{
    void *library = dlopen(module_file, RTLD_NOW);
    CK_C_GetFunctionList get = NULL;

    if (library != NULL) {
        *(void **)&get = dlsym(library, "C_GetFunctionList");
    }
    if (get == NULL) {
        (void)fprintf(stderr, "qh-server: %s\n", dlerror());
        exit(1);
    }
    need(get(&module), "C_GetFunctionList");
}

/* A token's label is padded with blanks. */
static bool is_token(CK_SLOT_ID slot)
{
    size_t length = strlen(token_label);
    CK_TOKEN_INFO info;

    return module->C_GetTokenInfo(slot, &info) == CKR_OK && length <= sizeof info.label &&
           memcmp(info.label, token_label, length) == 0 &&
           (length == sizeof info.label || info.label[length] == ' ');
}

static CK_SLOT_ID find_slot(void)
{
    CK_SLOT_ID slots[SLOTS_MAX];
    CK_ULONG count = SLOTS_MAX;

    need(module->C_GetSlotList(CK_TRUE, slots, &count), "C_GetSlotList");
    for (CK_ULONG i = 0; i < count; i++) {
        if (is_token(slots[i])) {
            return slots[i];
        }
    }
    fail(token_label, CKR_SLOT_ID_INVALID);
    return 0;
}

static void log_in(void)
{
    FILE *file = fopen(pin_file, "r");
    char pin[256] = "";

    if (file == NULL || fgets(pin, sizeof pin, file) == NULL) {
        perror(pin_file);
        exit(1);
    }
    (void)fclose(file);
    pin[strcspn(pin, "\n")] = '\0';
    need(module->C_Login(session, CKU_USER, (CK_UTF8CHAR *)pin, strlen(pin)), "C_Login");
}

static void find_key(void)
{
    CK_OBJECT_CLASS class = CKO_PRIVATE_KEY;
    CK_ATTRIBUTE wanted[] = {
        {CKA_CLASS, &class, sizeof class},
        {CKA_LABEL, (void *)(uintptr_t)key_label, strlen(key_label)},
    };
    CK_ULONG count = 0;

    need(module->C_FindObjectsInit(session, wanted, 2), "C_FindObjectsInit");
    need(module->C_FindObjects(session, &key, 1, &count), "C_FindObjects");
    need(module->C_FindObjectsFinal(session), "C_FindObjectsFinal");
    need(count == 1 ? CKR_OK : CKR_OBJECT_HANDLE_INVALID, key_label);
}

static void start(void)
{
    need(module->C_Initialize(NULL), "C_Initialize");
    need(module->C_OpenSession(find_slot(), CKF_SERIAL_SESSION | CKF_RW_SESSION, NULL, NULL,
                               &session),
         "C_OpenSession");
    log_in();
    find_key();
}

static void reload(void)
{
    (void)pthread_mutex_lock(&lock);
    need(module->C_Finalize(NULL), "C_Finalize");
    start();
    (void)pthread_mutex_unlock(&lock);
}

static CK_RV make_key(void)
{
    CK_MECHANISM mechanism = {CKM_AES_KEY_GEN, NULL, 0};
    CK_BBOOL yes = CK_TRUE;
    CK_ULONG size = 16;
    CK_ATTRIBUTE wanted[] = {{CKA_TOKEN, &yes, sizeof yes}, {CKA_VALUE_LEN, &size, sizeof size}};
    CK_OBJECT_HANDLE handle;
    CK_RV rv;

    (void)pthread_mutex_lock(&lock);
    rv = module->C_GenerateKey(session, &mechanism, wanted, 2, &handle);
    (void)pthread_mutex_unlock(&lock);
    return rv;
}

/* The caller holds the lock. */
static CK_RV sign(void)
{
    CK_MECHANISM mechanism = {CKM_ECDSA, NULL, 0};
    CK_BYTE digest[32] = {1}, signature[64];
    CK_ULONG size = sizeof signature;
    CK_RV rv = module->C_SignInit(session, &mechanism, key);

    return rv == CKR_OK ? module->C_Sign(session, digest, sizeof digest, signature, &size) : rv;
}

static void *keep_signing(void *unused)
{
    while (!atomic_load(&stop)) {
        uint64_t now_ms;
        CK_RV rv;

        (void)pthread_mutex_lock(&lock);
        rv = sign();
        now_ms = clock_monotonic_ms();
        gap_ms = now_ms - last_ms > gap_ms ? now_ms - last_ms : gap_ms;
        if (rv == CKR_OK) {
            last_ms = now_ms;
            made++;
        } else {
            failed++;
            (void)fprintf(stderr, "qh-server: signing: CKR 0x%lx\n", rv);
        }
        (void)pthread_mutex_unlock(&lock);
        (void)nanosleep(&(struct timespec){.tv_nsec = rv == CKR_OK ? PAUSE_NS : FAILED_PAUSE_NS},
                        NULL);
    }
    return unused;
}

static void answer(char *line)
{
    char result[32] = "module";

    line[strcspn(line, "\n")] = '\0';
    if (strcmp(line, "reload") == 0) {
        reload();
    } else if (strcmp(line, "make") == 0) {
        (void)snprintf(result, sizeof result, "0x%lx", make_key());
    }
    (void)pthread_mutex_lock(&lock);
    (void)printf("made %u failed %u gap %" PRIu64 " node %s\n", made, failed, gap_ms, result);
    (void)fflush(stdout);
    gap_ms = 0;
    (void)pthread_mutex_unlock(&lock);
}

static bool take_options(int argc, char **argv)
{
    static const struct option long_options[] = {{"module", required_argument, NULL, 'm'},
                                                 {"token", required_argument, NULL, 't'},
                                                 {"pin-file", required_argument, NULL, 'f'},
                                                 {"label", required_argument, NULL, 'l'},
                                                 {NULL, 0, NULL, 0}};
    int option;

    while ((option = getopt_long(argc, argv, "", long_options, NULL)) != -1) {
        const char **value = option == 'm'   ? &module_file
                             : option == 't' ? &token_label
                             : option == 'f' ? &pin_file
                                             : &key_label;

        if (option == '?') {
            return false;
        }
        *value = optarg;
    }
    return module_file != NULL && token_label != NULL && pin_file != NULL && key_label != NULL;
}

int main(int argc, char **argv)
{
    pthread_t thread;
    char line[64];

    if (!take_options(argc, argv)) {
        (void)fprintf(stderr, "qh-server: --module, --token, --pin-file and --label are needed\n");
        return 2;
    }
    load_module();
    start();
    last_ms = clock_monotonic_ms();
    if (pthread_create(&thread, NULL, keep_signing, NULL) != 0) {
        abort();
    }
    while (fgets(line, sizeof line, stdin) != NULL) {
        answer(line);
    }
    atomic_store(&stop, true);
    (void)pthread_join(thread, NULL);
    need(module->C_Finalize(NULL), "C_Finalize");
    return failed == 0 ? 0 : 1;
}
