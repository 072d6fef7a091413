/* qh-flood asks for more signatures than a cluster can make, and counts the results. It verifies
 * none, because it shares the processors with the nodes.
 *
 * With --rate the loop is open: calls begin on schedule, however long the earlier ones take. A call
 * is left out if all callers are waiting, so the output has the rate that was really offered.
 * Without --rate, each caller begins its next call when the last one has ended. */
#include "tests/drill/flood.h"

#include <getopt.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>

#include "base/clock.h"
#include "base/os/file.h"
#include "base/os/thread.h"

#define CALLERS_MAX 16384u
#define STACK_SIZE (512u * 1024u)
#define TICK_US 2000u
#define RECOVERY_US 2000000u
#define LATENCY_CALLS 20u
#ifndef PR_FUTEX_HASH
#define PR_FUTEX_HASH 78
#define PR_FUTEX_HASH_SET_SLOTS 1
#endif

static const char usage[] =
    "usage: qh-flood --module FILE --partition NAME | --gateway HOST:PORT\n"
    "                --secret-file FILE --key NAME --callers 1..16384 --seconds N\n"
    "                [--rate N] [--warm-ms N] [--late-ms N] [--recovery]\n"
    "The secret is a PIN or a token. The rates leave out the first --warm-ms. --recovery measures\n"
    "the latency before the flood, and two seconds after its last call. SIGTERM ends the flood.\n"
    "A call that takes longer than --late-ms counts as failed.";

static struct flood_options options = {.late_ms = UINT32_MAX};
static const struct flood_target *target;
static struct caller {
    pthread_t thread;
    void *state;
} callers[CALLERS_MAX];
static sem_t due; /* calls that an idle caller must begin */
static atomic_uint busy, begun, succeeded, failed, longest_ms;
static atomic_bool stopping;

void flood_require(bool condition, const char *what)
{
    if (!condition) {
        (void)fprintf(stderr, "qh-flood: %s\n", what);
        exit(1);
    }
}

/* ---- callers ---- */

static void call(const struct caller *caller)
{
    uint64_t begun_ms = clock_monotonic_ms();
    unsigned took_ms, known_ms;
    bool has_signed;

    atomic_fetch_add(&begun, 1);
    has_signed = target->sign(caller->state);
    took_ms = (unsigned)(clock_monotonic_ms() - begun_ms);
    atomic_fetch_add(has_signed && took_ms <= options.late_ms ? &succeeded : &failed, 1);
    known_ms = atomic_load(&longest_ms);
    while (took_ms > known_ms && !atomic_compare_exchange_weak(&longest_ms, &known_ms, took_ms)) {
    }
}

static void *run_caller(void *caller)
{
    while (sem_wait(&due) == 0 && !atomic_load(&stopping)) {
        do {
            call(caller);
        } while (options.rate == 0 && !atomic_load(&stopping));
        atomic_fetch_sub(&busy, 1);
    }
    return NULL;
}

static void start_callers(void)
{
    pthread_attr_t attributes;

    /* Recent kernels size a process's table of futexes by the processors. With thousands of
     * sleeping threads, each wake-up would then search a long list. Older kernels refuse the call.
     */
    (void)prctl(PR_FUTEX_HASH, PR_FUTEX_HASH_SET_SLOTS, (unsigned long)CALLERS_MAX, 0ul, 0ul);
    flood_require(sem_init(&due, 0, 0) == 0 && pthread_attr_init(&attributes) == 0 &&
                      pthread_attr_setstacksize(&attributes, STACK_SIZE) == 0,
                  "out of memory");
    for (unsigned i = 0; i < options.callers; i++) {
        callers[i].state = target->new_caller();
        flood_require(pthread_create(&callers[i].thread, &attributes, run_caller, &callers[i]) == 0,
                      "cannot start a thread; allow more processes, or give fewer --callers");
    }
    (void)pthread_attr_destroy(&attributes);
}

static void stop_callers(void)
{
    atomic_store(&stopping, true);
    for (unsigned i = 0; i < options.callers; i++) {
        (void)sem_post(&due);
    }
    for (unsigned i = 0; i < options.callers; i++) {
        (void)pthread_join(callers[i].thread, NULL);
    }
}

/* ---- measurements ---- */

struct rates {
    double offered, useful; /* calls a second that began, and that succeeded */
};

static struct rates offer(unsigned duration_ms)
{
    unsigned begun_before = atomic_load(&begun), succeeded_before = atomic_load(&succeeded);
    uint64_t start_ms = clock_monotonic_ms(), elapsed_ms, scheduled = 0;

    do {
        uint64_t wanted;

        thread_sleep_us(TICK_US);
        elapsed_ms = clock_monotonic_ms() - start_ms;
        wanted = options.rate == 0 ? options.callers : elapsed_ms * options.rate / 1000u;
        for (; scheduled < wanted; scheduled++) {
            if (atomic_load(&busy) < options.callers) {
                atomic_fetch_add(&busy, 1);
                (void)sem_post(&due);
            }
        }
    } while (elapsed_ms < duration_ms && !atomic_load(&stopping));
    return (struct rates){
        .offered = (atomic_load(&begun) - begun_before) * 1000.0 / (double)elapsed_ms,
        .useful = (atomic_load(&succeeded) - succeeded_before) * 1000.0 / (double)elapsed_ms,
    };
}

/* Print the mean latency of single calls, or nothing if one fails. A median would hide that the
 * first call still waits behind the flood. */
static void print_latency(const char *name)
{
    uint64_t start_ns = clock_monotonic_ns();

    for (unsigned i = 0; i < LATENCY_CALLS; i++) {
        if (!target->sign(callers[0].state)) {
            return;
        }
    }
    (void)printf("%s=%.1f\n", name,
                 (double)(clock_monotonic_ns() - start_ns) / 1e6 / LATENCY_CALLS);
}

/* ---- the program ---- */

static unsigned number(void)
{
    char *end;
    unsigned long value = strtoul(optarg, &end, 10);

    flood_require(end != optarg && *end == '\0' && value <= 1000000u, usage);
    return (unsigned)value;
}

static void take_option(int option)
{
    switch (option) {
    case 'm':
        options.module = optarg;
        break;
    case 'p':
        options.partition = optarg;
        break;
    case 'g':
        options.gateway = optarg;
        break;
    case 'k':
        options.key = optarg;
        break;
    case 'f':
        flood_require(file_read_line(optarg, options.secret, sizeof options.secret),
                      "cannot read the secret");
        break;
    case 'c':
        options.callers = number();
        break;
    case 'r':
        options.rate = number();
        break;
    case 's':
        options.seconds = number();
        break;
    case 'w':
        options.warm_ms = number();
        break;
    case 'l':
        options.late_ms = number();
        break;
    case 'R':
        options.recovery = true;
        break;
    default:
        flood_require(false, usage);
    }
}

static void parse_options(int argc, char **argv)
{
    static const struct option names[] = {
        {"module", required_argument, NULL, 'm'},      {"partition", required_argument, NULL, 'p'},
        {"gateway", required_argument, NULL, 'g'},     {"key", required_argument, NULL, 'k'},
        {"secret-file", required_argument, NULL, 'f'}, {"callers", required_argument, NULL, 'c'},
        {"rate", required_argument, NULL, 'r'},        {"seconds", required_argument, NULL, 's'},
        {"warm-ms", required_argument, NULL, 'w'},     {"late-ms", required_argument, NULL, 'l'},
        {"recovery", no_argument, NULL, 'R'},          {NULL, 0, NULL, 0},
    };
    int option;

    while ((option = getopt_long(argc, argv, "", names, NULL)) != -1) {
        take_option(option);
    }
    flood_require(optind == argc && (options.module == NULL) != (options.gateway == NULL) &&
                      options.key != NULL && options.seconds > 0 && options.callers > 0 &&
                      options.callers <= CALLERS_MAX,
                  usage);
}

static void on_signal(int signal_number)
{
    (void)signal_number;
    atomic_store(&stopping, true);
}

int main(int argc, char **argv)
{
    struct rates rates;

    parse_options(argc, argv);
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGTERM, on_signal);
    target = options.module != NULL ? &flood_module : &flood_transit;
    target->open(&options);
    start_callers();
    if (options.recovery) {
        print_latency("before_ms");
    }
    (void)printf("callers=%u\n", options.callers); /* this line says that the flood begins */
    (void)fflush(stdout);
    (void)offer(options.warm_ms);
    rates = offer(options.seconds * 1000u);
    stop_callers();
    if (options.recovery) {
        thread_sleep_us(RECOVERY_US);
        print_latency("after_ms");
    }
    (void)printf("offered=%.0f\nuseful=%.0f\nsucceeded=%u\nfailed=%u\nlongest_ms=%u\n",
                 rates.offered, rates.useful, atomic_load(&succeeded), atomic_load(&failed),
                 atomic_load(&longest_ms));
    return 0;
}
