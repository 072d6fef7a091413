/* Tests that the module and the library leave the state of their host as they found it, and that
 * they work whatever that state is. */
#include <errno.h>
#include <fcntl.h>
#include <locale.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "tests/unit/fixture/host_fixture.h"

#define DESCRIPTORS 64

static CK_SESSION_HANDLE session;

/* Use the network, local cryptography and an error path, with the module or with the library. */
static void use(bool module)
{
    CK_MECHANISM sha256 = {CKM_SHA256, NULL, 0};
    struct quadhsm *own;
    CK_BYTE bytes[32] = {0};
    CK_ULONG size = sizeof bytes;

    if (module) {
        NEED(host_start(true, &session) == CKR_OK && host_ask(session) == CKR_OK);
        NEED(C_DigestInit(session, &sha256) == CKR_OK);
        NEED(C_Digest(session, bytes, 1, bytes, &size) == CKR_OK);
        NEED(C_Finalize(NULL) == CKR_OK);
    } else {
        NEED(quadhsm_open("/nonexistent/client.yaml", &own) == QUADHSM_ECONFIG);
        NEED(quadhsm_open(NULL, &own) == QUADHSM_OK &&
             quadhsm_random(own, bytes, 16) == QUADHSM_OK);
        quadhsm_close(own);
    }
}

/* ---- the process and the thread ---- */

struct state {
    uint64_t blocked, descriptors;
    void (*handlers[NSIG])(int);
    mode_t umask;
    int cancellation;
    locale_t locale;
    char directory[256];
    char *variables[256];
};

static void read_state(struct state *ret)
{
    struct sigaction action;
    sigset_t blocked;

    memset(ret, 0, sizeof *ret);
    (void)pthread_sigmask(SIG_BLOCK, NULL, &blocked);
    for (int i = 1; i < NSIG; i++) {
        ret->blocked |= (uint64_t)(sigismember(&blocked, i) == 1) << (i - 1);
        ret->handlers[i] = sigaction(i, NULL, &action) == 0 ? action.sa_handler : SIG_ERR;
    }
    for (int fd = 0; fd < DESCRIPTORS; fd++) {
        ret->descriptors |= (uint64_t)(fcntl(fd, F_GETFD) >= 0) << fd;
    }
    ret->umask = umask(0);
    (void)umask(ret->umask);
    (void)pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &ret->cancellation);
    (void)pthread_setcancelstate(ret->cancellation, NULL);
    ret->locale = uselocale((locale_t)0);
    NEED(getcwd(ret->directory, sizeof ret->directory) != NULL);
    for (size_t i = 0; i < 256 && environ[i] != NULL; i++) {
        ret->variables[i] = environ[i];
    }
}

START_TEST(calls_leave_errno_signals_descriptors_locale_and_environment_unchanged)
{
    static struct state before, after;
    sigset_t one;

    (void)sigemptyset(&one);
    (void)sigaddset(&one, SIGUSR1);
    (void)pthread_sigmask(SIG_BLOCK, &one, NULL);
    (void)umask(0123);
    read_state(&before);
    errno = EDOM;
    use(_i == 0);
    NEED(errno == EDOM);
    read_state(&after);
    ck_assert_uint_eq(after.descriptors, before.descriptors);
    ck_assert_mem_eq(&after, &before, sizeof before);
}
END_TEST

static void use_without_room_for_files(void)
{
    struct client_config *config = config_for(1, "east");

    config->cache = strdup(host_write("cache", ""));
    NEED(setrlimit(RLIMIT_FSIZE, &(struct rlimit){0, 0}) == 0);
    NEED(client_open_config(config, &handle) == QH_OK);
    quadhsm_forbid_threads(handle);
    while (peer_pings(peers[1]) == 0) {
        NEED(call_random() == QH_OK);
    }
}

START_TEST(the_cache_raises_no_signal_under_a_limit_of_the_file_size)
{
    peer_set_list(peers[0], 5, peers, 2);
    peer_set_list(peers[1], 5, peers, 2);
    host_in_child(use_without_room_for_files);
}
END_TEST

/* ---- cancellation ---- */

static atomic_bool call_has_ended;

static __attribute__((noinline)) void ask_once(void)
{
    uint8_t bytes[16];

    NEED(handle != NULL ? quadhsm_random(handle, bytes, sizeof bytes) == QUADHSM_OK
                        : host_ask(session) == CKR_OK);
    atomic_store(&call_has_ended, true);
}

static void *ask_when_cancelled(void *unused)
{
    (void)pthread_cancel(pthread_self());
    ask_once();
    pthread_testcancel();
    return unused;
}

START_TEST(a_cancellation_takes_effect_after_the_call)
{
    pthread_t thread;
    void *result;

    if (_i == 0) {
        OK(host_start(true, &session));
    } else {
        open_handle(1);
    }
    ck_assert_int_eq(pthread_create(&thread, NULL, ask_when_cancelled, NULL), 0);
    ck_assert_int_eq(pthread_join(thread, &result), 0);
    ck_assert_ptr_eq(result, PTHREAD_CANCELED);
    ck_assert(atomic_load(&call_has_ended));
    ask_once();
}
END_TEST

static void *wait_for_events(void *unused)
{
    static CK_SLOT_ID slot;

    (void)pthread_cancel(pthread_self());
    while (C_WaitForSlotEvent(0, &slot, NULL) == CKR_OK) {
    }
    return unused;
}

START_TEST(a_thread_that_waits_for_a_slot_event_can_be_cancelled)
{
    pthread_t thread;
    void *result;

    OK(host_start(true, &session));
    ck_assert_int_eq(pthread_create(&thread, NULL, wait_for_events, NULL), 0);
    ck_assert_int_eq(pthread_join(thread, &result), 0);
    ck_assert_ptr_eq(result, PTHREAD_CANCELED);
    OK(C_Finalize(NULL));
}
END_TEST

/* ---- descriptors ---- */

/* Close all descriptors, and give their numbers to a socket with one byte to read. The module must
 * neither take that byte, nor send any, nor close one of the descriptors. */
static void reuse_descriptors_and_ask(void)
{
    int ends[2];
    char byte;

    NEED(syscall(SYS_close_range, 3u, ~0u, 0u) == 0);
    NEED(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends) == 0);
    NEED(dup2(ends[1], DESCRIPTORS) == DESCRIPTORS && write(DESCRIPTORS, "x", 1) == 1);
    for (int fd = 4; fd < DESCRIPTORS; fd++) {
        NEED(dup2(ends[0], fd) == fd);
    }
    NEED(host_ask(session) == CKR_OK && C_Finalize(NULL) == CKR_OK);
    for (int fd = 3; fd < DESCRIPTORS; fd++) {
        NEED(fcntl(fd, F_GETFL) == (O_RDWR | O_NONBLOCK));
    }
    NEED(read(ends[0], &byte, 1) == 1 && read(DESCRIPTORS, &byte, 1) < 0 && errno == EAGAIN);
}

static void connect_and_reuse_descriptors(void)
{
    NEED(host_ask(session) == CKR_OK);
    reuse_descriptors_and_ask();
}

START_TEST(a_child_may_close_all_descriptors_before_or_after_its_first_call)
{
    OK(host_start(false, &session));
    host_in_child(reuse_descriptors_and_ask);
    host_in_child(connect_and_reuse_descriptors);
    OK(host_ask(session));
}
END_TEST

static void use_without_standard_streams(void)
{
    (void)close(STDIN_FILENO);
    (void)close(STDOUT_FILENO);
    NEED(host_start(true, &session) == CKR_OK);
    NEED(fcntl(STDIN_FILENO, F_GETFD) < 0 && fcntl(STDOUT_FILENO, F_GETFD) < 0);
    NEED(C_Finalize(NULL) == CKR_OK);
}

START_TEST(the_numbers_of_closed_standard_streams_stay_free)
{
    host_in_child(use_without_standard_streams);
}
END_TEST

/* ---- OpenSSL ---- */

START_TEST(the_error_queue_keeps_its_errors_and_marks)
{
    const char *data = NULL;

    use(_i == 0);
    ck_assert_uint_eq(ERR_peek_error(), 0);
    ERR_raise_data(ERR_LIB_USER, 11, "the host's %s", "text");
    ck_assert_int_eq(ERR_set_mark(), 1);
    ERR_raise(ERR_LIB_USER, 12);
    use(_i == 0);
    ck_assert_int_eq(ERR_GET_REASON(ERR_peek_last_error()), 12);
    ck_assert_int_eq(ERR_pop_to_mark(), 1);
    ck_assert_int_eq(ERR_GET_REASON(ERR_get_error_all(NULL, NULL, NULL, &data, NULL)), 11);
    ck_assert_str_eq(data, "the host's text");
    ck_assert_uint_eq(ERR_peek_error(), 0);
}
END_TEST

START_TEST(the_default_library_context_is_neither_used_nor_changed)
{
    OSSL_LIB_CTX *empty = OSSL_LIB_CTX_new();
    OSSL_LIB_CTX *before = OSSL_LIB_CTX_set0_default(empty);

    ck_assert_int_eq(EVP_set_default_properties(NULL, "fips=yes"), 1);
    use(_i == 0);
    ck_assert_int_eq(EVP_default_properties_is_fips_enabled(NULL), 1);
    ck_assert_ptr_eq(OSSL_LIB_CTX_set0_default(before), empty);
    OSSL_LIB_CTX_free(empty);
}
END_TEST

static const char *const hostile_settings[] = {
    "Protocol = -TLSv1.3",
    "MaxProtocol = TLSv1.2",
    "Ciphersuites = TLS_AES_128_CCM_8_SHA256",
    "CipherString = DEFAULT@SECLEVEL=5",
    "CipherString = SUITEB192",
    "Groups = brainpoolP256r1",
    "SignatureAlgorithms = RSA+SHA256",
    "ClientSignatureAlgorithms = RSA+SHA256",
};

START_TEST(the_tls_settings_of_openssl_cnf_do_not_apply)
{
    char text[256];

    (void)snprintf(text, sizeof text,
                   "openssl_conf = init\n[init]\nssl_conf = ssl\n[ssl]\nsystem_default = all\n"
                   "[all]\n%s\n",
                   hostile_settings[_i]);
    ck_assert_int_eq(setenv("OPENSSL_CONF", host_write("openssl.cnf", text), 1), 0);
    host_in_new_program("use");
}
END_TEST

/* ---- exit ---- */

static void ask_and_finalize(void)
{
    NEED(host_ask(session) == CKR_OK && C_Finalize(NULL) == CKR_OK);
}

static void fail_and_finalize(void)
{
    NEED(host_ask(session) == CKR_GENERAL_ERROR && C_Finalize(NULL) == CKR_OK);
}

/* NOLINTBEGIN(bugprone-signal-handler): many programs do this */
static void exit_now(int number)
{
    (void)number;
    NEED(C_Finalize(NULL) == CKR_FUNCTION_FAILED);
    exit(0);
}
/* NOLINTEND(bugprone-signal-handler) */

static atomic_bool signal_in_lock;

TEST_WRAPS(pool_take);
__typeof__(pool_take) __real_pool_take;
struct shared_channel *__wrap_pool_take(struct pool *pool, const struct pool_wish *wish,
                                        uint64_t now_ms, bool *ret_fresh)
{
    if (atomic_load(&signal_in_lock)) {
        (void)raise(SIGTERM);
    }
    return __real_pool_take(pool, wish, now_ms, ret_fresh);
}

static int play(const char *role)
{
    if (strcmp(role, "use") == 0) {
        use(true);
        return 0;
    }
    NEED(atexit(strcmp(role, "exit") == 0 ? ask_and_finalize : fail_and_finalize) == 0);
    if (strcmp(role, "exit with OpenSSL") == 0) {
        NEED(OPENSSL_init_ssl(0, NULL) == 1);
    }
    NEED(host_start(true, &session) == CKR_OK);
    if (strcmp(role, "cleanup") == 0) {
        OPENSSL_cleanup();
    } else if (strcmp(role, "exit in a signal handler") == 0) {
        (void)signal(SIGTERM, exit_now);
        atomic_store(&signal_in_lock, true);
        return host_ask(session) == CKR_OK ? 2 : 3;
    }
    return 0;
}

START_TEST(an_exit_handler_can_use_the_module)
{
    host_in_new_program("exit");
}
END_TEST

START_TEST(calls_fail_and_c_finalize_succeeds_after_the_cleanup_of_openssl)
{
    host_in_new_program("exit with OpenSSL");
    host_in_new_program("cleanup");
}
END_TEST

START_TEST(a_signal_handler_may_exit_while_its_thread_holds_a_lock)
{
    host_in_new_program("exit in a signal handler");
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite;
    TCase *tcase;

    if (argc > 1) {
        return play(argv[1]);
    }
    suite = suite_create("host_state");
    tcase = tcase_create("host_state");
    tcase_add_checked_fixture(tcase, host_set_up, host_tear_down);
    tcase_set_timeout(tcase, 120);
    tcase_add_loop_test(
        tcase, calls_leave_errno_signals_descriptors_locale_and_environment_unchanged, 0, 2);
    tcase_add_test(tcase, the_cache_raises_no_signal_under_a_limit_of_the_file_size);
    tcase_add_loop_test(tcase, a_cancellation_takes_effect_after_the_call, 0, 2);
    tcase_add_test(tcase, a_thread_that_waits_for_a_slot_event_can_be_cancelled);
    tcase_add_test(tcase, a_child_may_close_all_descriptors_before_or_after_its_first_call);
    tcase_add_test(tcase, the_numbers_of_closed_standard_streams_stay_free);
    tcase_add_loop_test(tcase, the_error_queue_keeps_its_errors_and_marks, 0, 2);
    tcase_add_loop_test(tcase, the_default_library_context_is_neither_used_nor_changed, 0, 2);
    tcase_add_loop_test(tcase, the_tls_settings_of_openssl_cnf_do_not_apply, 0,
                        sizeof hostile_settings / sizeof hostile_settings[0]);
    tcase_add_test(tcase, an_exit_handler_can_use_the_module);
    tcase_add_test(tcase, calls_fail_and_c_finalize_succeeds_after_the_cleanup_of_openssl);
    tcase_add_test(tcase, a_signal_handler_may_exit_while_its_thread_holds_a_lock);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
