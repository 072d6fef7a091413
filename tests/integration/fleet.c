/* Starts a fleet of clients. Each is a new process that logs in, finds a key and signs once.
 *
 *   qh-fleet library|MODULE-FILE PARTITION LABEL PIN SPREAD-MS CONFIG-FILE...
 *
 * There is one client for each configuration, and their starts are spread evenly over SPREAD-MS.
 * They stay connected until the last one has signed. The key is a P-256 key, and the PIN is that of
 * co. The output is one line with the times from a client's start to its signature:
 *
 *   clients N failed N median MS slowest MS
 *
 * The exit status is 0 if no client has failed. */
#include <dlfcn.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/cryptoki.h"
#include "base/os/thread.h"
#include "client/quadhsm.h"

#define SLOTS_MAX 16u
#define FIRST_CONFIG 6 /* its index in argv */

static char *partition, *label, *pin;
static CK_FUNCTION_LIST *module; /* NULL: the clients use the library */
static uint8_t digest[32], signature[64];

static void need(bool condition, const char *what)
{
    if (!condition) {
        (void)fprintf(stderr, "qh-fleet: %s\n", what);
        exit(1);
    }
}

/* ---- one client; a failure ends its process ---- */

static void need_ok(int error, const char *what)
{
    if (error != QUADHSM_OK) {
        (void)fprintf(stderr, "qh-fleet: %s: %s. %s\n", what, quadhsm_error_message(error),
                      quadhsm_error_detail());
        exit(1);
    }
}

static void sign_by_library(void)
{
    const struct quadhsm_mechanism ecdsa = quadhsm_mechanism_of(QUADHSM_CKM_ECDSA);
    struct quadhsm *handle = NULL;
    struct quadhsm_token *token = NULL;
    struct quadhsm_object *key = NULL;
    size_t size;

    need_ok(quadhsm_open(NULL, &handle), "open");
    need_ok(quadhsm_token_open_name(handle, partition, &token), "partition");
    need_ok(quadhsm_login(token, QUADHSM_CO, pin, strlen(pin)), "login");
    need_ok(quadhsm_find_key(token, QUADHSM_CKO_PRIVATE_KEY, label, &key), "find");
    need_ok(
        quadhsm_sign(token, key, &ecdsa, digest, sizeof digest, signature, sizeof signature, &size),
        "sign");
    quadhsm_object_free(key);
}

static void need_rv(CK_RV rv, const char *what)
{
    if (rv != CKR_OK) {
        (void)fprintf(stderr, "qh-fleet: %s: CKR 0x%lx\n", what, rv);
        exit(1);
    }
}

static CK_SLOT_ID find_slot(void)
{
    CK_SLOT_ID slots[SLOTS_MAX];
    CK_ULONG count = 0;
    CK_TOKEN_INFO token;
    CK_SLOT_INFO slot;
    char padded[sizeof token.label + 1];

    (void)snprintf(padded, sizeof padded, "%-32.32s", partition);
    need_rv(module->C_GetSlotList(CK_TRUE, NULL, &count), "C_GetSlotList");
    count = SLOTS_MAX;
    need_rv(module->C_GetSlotList(CK_TRUE, slots, &count), "C_GetSlotList");
    for (CK_ULONG i = 0; i < count; i++) {
        need_rv(module->C_GetSlotInfo(slots[i], &slot), "C_GetSlotInfo");
        need_rv(module->C_GetTokenInfo(slots[i], &token), "C_GetTokenInfo");
        if (memcmp(token.label, padded, sizeof token.label) == 0) {
            return slots[i];
        }
    }
    need(false, "no token has this label");
    return 0;
}

static CK_OBJECT_HANDLE find_key(CK_SESSION_HANDLE session)
{
    CK_OBJECT_CLASS class = CKO_PRIVATE_KEY;
    CK_ATTRIBUTE wanted[] = {{CKA_CLASS, &class, sizeof class}, {CKA_LABEL, label, strlen(label)}};
    CK_OBJECT_HANDLE keys[2];
    CK_ULONG count = 0;

    need_rv(module->C_FindObjectsInit(session, wanted, 2), "C_FindObjectsInit");
    need_rv(module->C_FindObjects(session, keys, 2, &count), "C_FindObjects");
    need_rv(module->C_FindObjectsFinal(session), "C_FindObjectsFinal");
    need(count == 1, "there is not exactly one key with this label");
    return keys[0];
}

/* Programs ask for one attribute at a time, and first for its size. */
static void read_attributes(CK_SESSION_HANDLE session, CK_OBJECT_HANDLE key)
{
    static const CK_ATTRIBUTE_TYPE types[] = {CKA_KEY_TYPE,  CKA_ID,   CKA_LABEL,
                                              CKA_EC_PARAMS, CKA_SIGN, CKA_ALWAYS_AUTHENTICATE};
    uint8_t value[256];

    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        CK_ATTRIBUTE attribute = {types[i], NULL, 0};

        need_rv(module->C_GetAttributeValue(session, key, &attribute, 1), "C_GetAttributeValue");
        attribute = (CK_ATTRIBUTE){types[i], value, sizeof value};
        need_rv(module->C_GetAttributeValue(session, key, &attribute, 1), "C_GetAttributeValue");
    }
}

static void sign_by_module(void)
{
    CK_C_INITIALIZE_ARGS arguments = {.flags = CKF_OS_LOCKING_OK};
    CK_MECHANISM ecdsa = {CKM_ECDSA, NULL, 0};
    CK_MECHANISM_INFO info;
    CK_SESSION_HANDLE session;
    CK_OBJECT_HANDLE key;
    CK_SLOT_ID slot;
    CK_ULONG size = 0;

    need_rv(module->C_Initialize(&arguments), "C_Initialize");
    slot = find_slot();
    need_rv(module->C_GetMechanismList(slot, NULL, &size), "C_GetMechanismList");
    need_rv(module->C_GetMechanismInfo(slot, CKM_ECDSA, &info), "C_GetMechanismInfo");
    need_rv(module->C_OpenSession(slot, CKF_SERIAL_SESSION, NULL, NULL, &session), "C_OpenSession");
    need_rv(module->C_Login(session, CKU_USER, (CK_UTF8CHAR *)pin, strlen(pin)), "C_Login");
    key = find_key(session);
    read_attributes(session, key);
    need_rv(module->C_SignInit(session, &ecdsa, key), "C_SignInit");
    need_rv(module->C_Sign(session, digest, sizeof digest, NULL, &size), "C_Sign");
    need(size <= sizeof signature, "the key is not on P-256");
    need_rv(module->C_Sign(session, digest, sizeof digest, signature, &size), "C_Sign");
}

/* Write the time to @results and close it. Then wait for the end of @stay. */
static _Noreturn void be_client(const char *config, int results, int stay)
{
    uint64_t begun_ms = clock_monotonic_ms();
    unsigned took_ms;
    char nothing;

    need(prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && setenv("QUADHSM_CONFIG", config, 1) == 0,
         "a client cannot start");
    if (module != NULL) {
        sign_by_module();
    } else {
        sign_by_library();
    }
    took_ms = (unsigned)(clock_monotonic_ms() - begun_ms);
    need(write(results, &took_ms, sizeof took_ms) == sizeof took_ms, "a result is lost");
    (void)close(results);
    _exit(read(stay, &nothing, 1) == 0 ? 0 : 1);
}

/* ---- the fleet ---- */

static void load_module(const char *file)
{
    void *library = dlopen(file, RTLD_NOW);
    CK_C_GetFunctionList get = NULL;

    need(library != NULL, "the module cannot be loaded");
    *(void **)&get = dlsym(library, "C_GetFunctionList");
    need(get != NULL && get(&module) == CKR_OK, "this is no PKCS#11 module");
}

static void start_all(char **configs, unsigned count, unsigned long spread_ms, const int results[2],
                      const int stay[2])
{
    uint64_t begun_ms = clock_monotonic_ms();

    for (unsigned i = 0; i < count; i++) {
        uint64_t due_ms = begun_ms + spread_ms * i / count, now_ms = clock_monotonic_ms();
        pid_t pid;

        if (due_ms > now_ms) {
            thread_sleep_us((due_ms - now_ms) * 1000u);
        }
        pid = fork();
        need(pid >= 0, "no more processes can be started");
        if (pid == 0) {
            (void)close(stay[1]);
            be_client(configs[i], results[1], stay[0]);
        }
    }
}

static int compare_ms(const void *left, const void *right)
{
    unsigned left_ms = *(const unsigned *)left, right_ms = *(const unsigned *)right;

    return (left_ms > right_ms) - (left_ms < right_ms);
}

int main(int argc, char **argv)
{
    static unsigned times_ms[4096]; /* a pipe holds that many results until they are read */
    unsigned count, done = 0;
    int results[2], stay[2];

    need(argc > FIRST_CONFIG,
         "usage: qh-fleet library|MODULE-FILE PARTITION LABEL PIN SPREAD-MS CONFIG-FILE...");
    count = (unsigned)(argc - FIRST_CONFIG);
    need(count <= sizeof times_ms / sizeof times_ms[0], "there are too many clients");
    if (strcmp(argv[1], "library") != 0) {
        load_module(argv[1]);
    }
    partition = argv[2];
    label = argv[3];
    pin = argv[4];
    need(pipe(results) == 0 && pipe(stay) == 0, "no pipe can be made");
    start_all(argv + FIRST_CONFIG, count, strtoul(argv[5], NULL, 10), results, stay);
    (void)close(results[1]);
    while (done < count && read(results[0], &times_ms[done], sizeof *times_ms) > 0) {
        done++;
    }
    (void)close(stay[1]);
    while (wait(NULL) > 0) {
    }
    qsort(times_ms, done, sizeof *times_ms, compare_ms);
    (void)printf("clients %u failed %u median %u slowest %u\n", count, count - done,
                 times_ms[done / 2], times_ms[done > 0 ? done - 1 : 0]);
    return done == count ? 0 : 1;
}
