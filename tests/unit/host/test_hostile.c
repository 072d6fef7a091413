/* The hostile host. In each round a new process has the real module loaded. Its threads call the
 * module, while others fork, cancel, finalize and unload, and then it exits in the middle of that.
 * No process may crash or hang, and each call must succeed or have an error that C_Finalize
 * explains.
 *
 * QH_HOST_ROUNDS replaces the number of rounds, and QH_HOST_MODULE the path of the module. */
#include <dlfcn.h>
#include <errno.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "tests/unit/fixture/host_fixture.h"

#if defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define SANITIZED true
#endif
#elif defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define SANITIZED true
#endif
#ifndef SANITIZED
#define SANITIZED false
#endif

#define ROUNDS 24u /* tests/interop/run-hostile.sh has 1,000 */
#define CALLERS 2u
#define HANG_S 100u
#define EXIT_STATUS 42
/* All stacks of a round must fit into glibc's cache of 40 MiB. Otherwise a detached thread that
 * ends frees the thread-local data of another, under a lock that ThreadSanitizer does not see. */
#define STACK_SIZE ((size_t)2 << 20)

static char module_path[512];
static void *module;
static CK_FUNCTION_LIST *p11;
static CK_SLOT_ID slot;
static unsigned round_number;
static atomic_uint answers, acts;
static atomic_bool exiting;

static void pause_us(unsigned us)
{
    (void)nanosleep(&(struct timespec){.tv_nsec = 1000L * us}, NULL);
}

static pthread_t start(void *(*work)(void *data), void *data)
{
    pthread_attr_t attributes;
    pthread_t thread;

    NEED(pthread_attr_init(&attributes) == 0);
    NEED(pthread_attr_setstacksize(&attributes, STACK_SIZE) == 0);
    NEED(pthread_create(&thread, &attributes, work, data) == 0);
    NEED(pthread_attr_destroy(&attributes) == 0);
    return thread;
}

static void load(void)
{
    module = dlopen(module_path, RTLD_NOW);
    NEED(module != NULL);
}

/* ---- calls ---- */

static bool works(CK_RV rv)
{
    if (rv != CKR_OK && rv != CKR_CRYPTOKI_NOT_INITIALIZED && rv != CKR_SESSION_HANDLE_INVALID &&
        !atomic_load(&exiting)) {
        (void)dprintf(2, "a call has returned %#lx\n", rv);
        _exit(1);
    }
    return rv == CKR_OK;
}

/* Returns true if a node has answered. */
static __attribute__((noinline)) bool call(void)
{
    CK_MECHANISM sha256 = {CKM_SHA256, NULL, 0};
    CK_SESSION_HANDLE session;
    CK_BYTE bytes[32] = {0};
    CK_ULONG size = sizeof bytes;

    return works(p11->C_OpenSession(slot, CKF_SERIAL_SESSION, NULL, NULL, &session)) &&
           works(p11->C_DigestInit(session, &sha256)) &&
           works(p11->C_Digest(session, bytes, 1, bytes, &size)) &&
           works(p11->C_GenerateRandom(session, bytes, 16)) && works(p11->C_CloseSession(session));
}

static void *keep_calling(void *unused)
{
    /* Like many programs, this ends a thread whose call fails at exit. */
    for (bool answered = true; answered || !atomic_load(&exiting); pause_us(500)) {
        answered = call();
        atomic_fetch_add(&answers, answered);
    }
    return unused;
}

/* ---- hostile acts ---- */

static void *call_until_cancelled(void *unused)
{
    for (;;) {
        (void)call();
        pthread_testcancel();
    }
    return unused;
}

static void cancel(void)
{
    pthread_t thread = start(call_until_cancelled, NULL);

    pause_us(round_number % 7 * 100);
    NEED(pthread_cancel(thread) == 0 && pthread_join(thread, NULL) == 0);
}

static void initialize(void)
{
    CK_RV rv = p11->C_Initialize(NULL);

    NEED(rv == CKR_OK || rv == CKR_CRYPTOKI_ALREADY_INITIALIZED || atomic_load(&exiting));
}

static void be_child(void)
{
    (void)alarm(HANG_S);
    if (round_number % 8 == 1) {
        initialize();
        NEED(call() || atomic_load(&exiting));
    }
    (void)works(p11->C_Finalize(NULL));
}

/* A child may find a lock of a sanitizer's allocator held for ever, so it only tests the parent. */
static void fork_a_child(void)
{
    pid_t child = fork();

    NEED(child >= 0);
    if (child == 0) {
        if (!SANITIZED) {
            be_child();
        }
        _exit(EXIT_STATUS);
    }
}

static void finalize_and_unload(void)
{
    if (round_number % 3 != 0) {
        (void)works(p11->C_Finalize(NULL));
    }
    NEED(dlclose(module) == 0);
    load();
    initialize();
}

static void (*hostile_acts[])(void) = {cancel, fork_a_child, finalize_and_unload};
#define ACTS (sizeof hostile_acts / sizeof hostile_acts[0])

/* Half of the rounds begin to act while the first connection is being made. */
static void *act(void *data)
{
    void (**hostile_act)(void) = data;

    while (round_number % 4 >= 2 && atomic_load(&answers) == 0) {
        pause_us(300);
    }
    pause_us((round_number * (unsigned)(hostile_act - hostile_acts + 3)) % 11 * 100);
    atomic_fetch_add(&acts, 1);
    (*hostile_act)();
    atomic_fetch_add(&acts, 1);
    return NULL;
}

/* ---- rounds ---- */

/* This handler runs last, and gives the other threads time to crash. */
static void exit_slowly(void)
{
    if (atomic_load(&exiting)) {
        (void)works(p11->C_GetInfo(&(CK_INFO){.flags = 0}));
        pause_us(1000);
    }
}

/* Exit when at least three acts have begun or ended. Every fifth round first shows that the module
 * still works after all acts. */
static _Noreturn void play_round(void)
{
    unsigned wanted = ACTS + round_number % 5;

    (void)alarm(HANG_S);
    for (unsigned i = 0; i < CALLERS; i++) {
        NEED(pthread_detach(start(keep_calling, NULL)) == 0);
    }
    for (unsigned i = 0; i < ACTS; i++) {
        NEED(pthread_detach(start(act, &hostile_acts[i])) == 0);
    }
    while (atomic_load(&acts) < wanted && atomic_load(&acts) < 2 * ACTS) {
        pause_us(200);
    }
    NEED(wanted <= 2 * ACTS || call());
    atomic_store(&exiting, true);
    exit(EXIT_STATUS);
}

/* The children of a round outlive it, and then become children of this process. */
static void run_round(void)
{
    pid_t round = fork(), ended;
    int status;

    NEED(round >= 0);
    if (round == 0) {
        NEED(!SANITIZED || setpgid(0, 0) == 0);
        play_round();
    }
    while ((ended = wait(&status)) > 0) {
        if ((ended == round || !SANITIZED) &&
            (!WIFEXITED(status) || WEXITSTATUS(status) != EXIT_STATUS)) {
            (void)dprintf(2, "round %u: %s has the wait status %#x\n", round_number,
                          ended == round ? "the host" : "its child", (unsigned)status);
            _exit(1);
        }
        if (ended == round && SANITIZED) {
            (void)kill(-round, SIGKILL);
        }
    }
    NEED(errno == ECHILD);
}

/* ---- a fork() that lasts until exit() has finalized all libraries ---- */

static atomic_bool forking, finalized;
static pthread_t forker;

static void prepare_slowly(void)
{
    atomic_store(&forking, true);
    while (!atomic_load(&finalized)) {
        pause_us(200);
    }
}

static void *fork_once(void *data)
{
    if (fork() == 0) {
        _exit(0);
    }
    return data;
}

static void end_fork(int status, void *data)
{
    (void)status;
    (void)data;
    atomic_store(&finalized, true);
    NEED(pthread_join(forker, NULL) == 0);
}

/* A handler that a destructor adds runs after all destructors. */
__attribute__((destructor)) static void end_fork_last(void)
{
    NEED(!atomic_load(&forking) || on_exit(end_fork, NULL) == 0);
}

static void begin_fork(void)
{
    NEED(pthread_atfork(prepare_slowly, NULL, NULL) == 0);
    NEED(pthread_create(&forker, NULL, fork_once, NULL) == 0);
    while (!atomic_load(&forking)) {
        pause_us(200);
    }
}

/* ---- the program ---- */

static void find_module(void)
{
    const char *given = getenv("QH_HOST_MODULE"), *build = getenv("top_builddir");

    (void)snprintf(module_path, sizeof module_path, "%s%s",
                   given != NULL   ? given
                   : build != NULL ? build
                                   : ".",
                   given != NULL ? "" : "/.libs/libquadhsm-pkcs11.so");
}

/* This process loads the module once for all rounds, and has no thread. */
static int run_rounds(bool uses_openssl)
{
    CK_C_INITIALIZE_ARGS no_threads = {.flags = CKF_LIBRARY_CANT_CREATE_OS_THREADS};
    const char *given = getenv("QH_HOST_ROUNDS");
    unsigned rounds = given != NULL ? (unsigned)strtoul(given, NULL, 10) : ROUNDS;
    CK_C_GetFunctionList get_functions;
    CK_ULONG count = 1;
    void *symbol;

    NEED(prctl(PR_SET_CHILD_SUBREAPER, 1) == 0 && atexit(exit_slowly) == 0);
    NEED(!uses_openssl || OPENSSL_init_ssl(0, NULL) == 1);
    find_module();
    load();
    symbol = dlsym(module, "C_GetFunctionList");
    memcpy(&get_functions, &symbol, sizeof symbol);
    NEED(symbol != NULL && get_functions(&p11) == CKR_OK);
    NEED(p11->C_Initialize(&no_threads) == CKR_OK);
    NEED(p11->C_GetSlotList(CK_TRUE, &slot, &count) == CKR_OK && call());
    NEED(p11->C_Finalize(NULL) == CKR_OK);
    initialize(); /* its thread begins with the first call of each round */
    for (round_number = 0; round_number < (rounds + 1) / 2; round_number++) {
        run_round();
    }
    if (!SANITIZED) { /* A sanitizer holds its own locks during fork(). */
        begin_fork();
    }
    return 0;
}

START_TEST(a_host_without_openssl_survives_calls_forks_cancellations_unloading_and_exit)
{
    host_in_new_program("plain");
}
END_TEST

START_TEST(a_host_whose_openssl_cleans_up_at_exit_survives_the_same)
{
    host_in_new_program("openssl");
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite;
    TCase *tcase;

    if (argc > 1) {
        return run_rounds(strcmp(argv[1], "openssl") == 0);
    }
    suite = suite_create("host_hostile");
    tcase = tcase_create("host_hostile");
    tcase_add_checked_fixture(tcase, host_set_up, host_tear_down);
    tcase_set_timeout(tcase, 1200);
    tcase_add_test(tcase,
                   a_host_without_openssl_survives_calls_forks_cancellations_unloading_and_exit);
    tcase_add_test(tcase, a_host_whose_openssl_cleans_up_at_exit_survives_the_same);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
