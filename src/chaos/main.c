/* quadhsm-chaos: breaks a real cluster for a while, and repairs it. Reads the command line. */
#include <getopt.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/duration.h"
#include "base/number.h"
#include "base/text.h"
#include "base/version.h"
#include "chaos/agent.h"
#include "chaos/conduct.h"
#include "chaos/program.h"

#define EXIT_USAGE 2
#define EXIT_UNDECIDED 3
#define EXIT_STOPPED 130
#define PATIENCE_S 60u
#define LAST_CHANGES 20u /* changes per client after the faults, to show that it recovered */

static volatile sig_atomic_t stop;

/* The options that take a text. getopt_long() returns TEXT_FIRST plus these numbers. */
enum { TEXT_FOR, TEXT_BY, TEXT_TO, TEXT_DIRECTION, TEXT_OUT, TEXTS, TEXT_FIRST = 256 };

struct options {
    int allow_loss, background, clients, root_disk; /* flags that getopt_long() sets */
    const char *texts[TEXTS];                       /* NULL: not given */
    bool seeded;
    unsigned seed;
    int count; /* of words[]: the command, the file, and the rest */
    char **words;
};

static void print_help(FILE *file)
{
    (void)fputs(
        "usage: quadhsm-chaos COMMAND FILE [options]\n\n"
        "  check FILE               show the hosts, and which faults each can do\n"
        "  fault FILE KIND TARGET   do one fault and undo it\n"
        "  run FILE                 do the faults and the random rounds of the file; with\n"
        "                           workload: also record clients, check them, write a report\n"
        "  undo FILE [KIND [TARGET]]  undo what an interrupted run left\n\n"
        "options:\n"
        "  --for DURATION   of the fault, such as 30s or 10m\n"
        "  --by AMOUNT      of a delay (50ms), a loss (20%), a bandwidth (256kbit, 2Mbit),\n"
        "                   a clock (1h, -1h), a slow disk (50ms), each cut of a flap (3s),\n"
        "                   a narrow path in bytes (1400), an overload (90%)\n"
        "  --to TARGET      faults of the network: only traffic with this node or region\n"
        "  --direction in|out   as the target sees it; default: both\n"
        "  --clients        also traffic with clients\n"
        "  --root-disk      the full disk may be the one that the system runs from\n"
        "  --allow-loss     take more nodes than the cluster may lose; recover and\n"
        "                   restore need it\n"
        "  --background     return when the fault has begun; `undo` ends it early\n"
        "  --seed N         of the random rounds\n"
        "  --out FOLDER     for the histories and the report; default: FILE.DATE-TIME\n\n"
        "kinds of faults:\n",
        file);
    for (unsigned kind = 0; kind < FAULT_KINDS; kind++) {
        (void)fprintf(file, "  %-10s %s\n", fault_name((enum fault_kind)kind),
                      fault_summary((enum fault_kind)kind));
    }
    (void)fputs("\nTARGET is a node or a region of the file, leader, follower, replica or all.\n"
                "quadhsm-chaos(1) has more.\n",
                file);
}

static int misuse(const char *what, const char *value)
{
    (void)fprintf(stderr, "quadhsm-chaos: %s%s; `quadhsm-chaos --help` lists the commands\n", what,
                  value);
    return EXIT_USAGE;
}

static void on_signal(int signal)
{
    (void)signal;
    stop = 1;
}

/* Without SA_RESTART, a signal also interrupts the confirmation prompt. */
static void catch_signals(void)
{
    struct sigaction action = {.sa_handler = on_signal};

    (void)sigemptyset(&action.sa_mask);
    (void)sigaction(SIGINT, &action, NULL);
    (void)sigaction(SIGTERM, &action, NULL);
    (void)sigaction(SIGHUP, &action, NULL);
    (void)signal(SIGPIPE, SIG_IGN);
}

/* Other people may rely on a cluster that is not marked as a test cluster, so the user must type
 * its name. */
static bool is_meant(const struct plan *plan)
{
    char line[128];

    if (plan->test) {
        return true;
    }
    (void)fprintf(stderr,
                  "%s is not marked as a test cluster (test: true). Its users may notice the "
                  "faults.\nType its name to go on: ",
                  plan->cluster);
    if (fgets(line, sizeof(line), stdin) == NULL) {
        line[0] = '\0';
    }
    line[strcspn(line, "\r\n")] = '\0';
    if (strcmp(line, plan->cluster) != 0) {
        (void)fprintf(stderr, "refused: nothing was touched\n");
        return false;
    }
    return true;
}

static int result_status(enum conduct_result result)
{
    if (result == CONDUCT_STOPPED || (result == CONDUCT_DONE && stop != 0)) {
        return EXIT_STOPPED;
    }
    return result == CONDUCT_DONE ? EXIT_SUCCESS : EXIT_FAILURE;
}

/* ---- commands ---- */

/* Apply the options to @fault. Returns an exit status. */
static int read_details(const struct options *options, const struct plan *plan, struct fault *fault)
{
    const char *duration = options->texts[TEXT_FOR], *by = options->texts[TEXT_BY];
    const char *to = options->texts[TEXT_TO], *way = options->texts[TEXT_DIRECTION];
    unsigned direction = FAULT_BOTH;

    if (duration != NULL && (!duration_parse(duration, &fault->duration_s) ||
                             fault->duration_s > FAULT_DURATION_MAX_S)) {
        return misuse("--for takes 1s to 1d, not ", duration);
    }
    if (by != NULL && !fault_read_amount(fault->kind, by, &fault->amount)) {
        const char *help = fault_amount_help(fault->kind);

        return help[0] != '\0' ? misuse("--by takes here ", help)
                               : misuse("--by is not for ", fault_name(fault->kind));
    }
    if (way != NULL && !fault_find(fault_directions, way, &direction)) {
        return misuse("--direction takes both, in or out, not ", way);
    }
    if (!fault_is_network(fault->kind) && (to != NULL || way != NULL || options->clients)) {
        return misuse("--to, --direction and --clients are not for ", fault_name(fault->kind));
    }
    if (to != NULL) {
        if (!plan_has_target(plan, to)) {
            return misuse("the file has no node or region ", to);
        }
        (void)snprintf(fault->to, sizeof(fault->to), "%s", to);
    }
    fault->direction = (enum fault_direction)direction;
    fault->clients = options->clients;
    fault->root_disk = options->root_disk;
    fault->allow_loss = options->allow_loss;
    return EXIT_SUCCESS;
}

static int do_fault(const struct options *options, const struct plan *plan)
{
    struct conduct conduct = {.plan = plan, .stop = &stop, .background = options->background};
    struct fault fault;
    unsigned kind = 0;
    int status;

    if (options->count != 4) {
        return misuse("fault needs FILE KIND TARGET", "");
    }
    if (!fault_find(fault_names(), options->words[2], &kind)) {
        return misuse("there is no fault ", options->words[2]);
    }
    if (!plan_has_target(plan, options->words[3])) {
        return misuse("the file has no node or region ", options->words[3]);
    }
    fault = fault_default((enum fault_kind)kind);
    (void)snprintf(fault.target, sizeof(fault.target), "%s", options->words[3]);
    status = read_details(options, plan, &fault);
    if (status != EXIT_SUCCESS) {
        return status;
    }
    return is_meant(plan) ? result_status(conduct_fault(&conduct, &fault)) : EXIT_FAILURE;
}

static const char *choose_folder(const struct options *options, char room[PATH_MAX])
{
    char stamp[32];

    if (options->texts[TEXT_OUT] != NULL) {
        return options->texts[TEXT_OUT];
    }
    (void)text_time((uint64_t)time(NULL), "%Y%m%d-%H%M%S", stamp, sizeof(stamp));
    (void)snprintf(room, PATH_MAX, "%s.%s", options->words[1], stamp);
    return room;
}

/* Do the faults while the clients of the plan work. An interrupted run also gets its report. */
static int run_with_workload(const struct options *options, struct conduct conduct, unsigned seed)
{
    char program[PATH_MAX], folder[PATH_MAX];
    const struct workload_options setup = {.plan = &conduct.plan->workload,
                                           .ssh = &conduct.plan->ssh,
                                           .program = program_find(WORKLOAD_PROGRAM, program),
                                           .folder = choose_folder(options, folder),
                                           .seed = seed,
                                           .stop = &stop};
    struct workload *workload;
    enum workload_verdict verdict;
    bool done, recovered;

    if (workload_start(&setup, &workload) != QH_OK) {
        (void)fprintf(stderr, "refused: not every client works, so no fault was made\n");
        return stop != 0 ? EXIT_STOPPED : EXIT_FAILURE;
    }
    (void)printf("all clients work; their calls are recorded in %s\n", setup.folder);
    conduct.workload = workload;
    done = conduct_plan(&conduct, seed) == CONDUCT_DONE;
    recovered = workload_wait(workload, LAST_CHANGES);
    if (recovered) {
        (void)printf("each client has made %u changes since the last fault\n", LAST_CHANGES);
    }
    verdict = workload_judge(workload);
    workload_free(workload);
    if (stop != 0 && verdict != WORKLOAD_WRONG) {
        return EXIT_STOPPED;
    }
    if (!done || !recovered || verdict == WORKLOAD_WRONG || verdict == WORKLOAD_UNCHECKED) {
        return EXIT_FAILURE;
    }
    return verdict == WORKLOAD_CORRECT ? EXIT_SUCCESS : EXIT_UNDECIDED;
}

static int do_run(const struct options *options, struct plan *plan)
{
    struct conduct conduct = {.plan = plan, .stop = &stop, .patience_s = PATIENCE_S};
    unsigned seed = plan->random.seeded ? plan->random.seed : (unsigned)clock_unix_ms();

    if (options->count != 2) {
        return misuse("run needs FILE", "");
    }
    if (plan->fault_count + plan->random.rounds == 0) {
        return misuse("the file has neither faults: nor random:", "");
    }
    if (options->texts[TEXT_OUT] != NULL && plan->workload.client_count == 0) {
        return misuse("--out needs a file with workload:", "");
    }
    for (unsigned i = 0; i < plan->fault_count; i++) {
        plan->faults[i].allow_loss = plan->faults[i].allow_loss || options->allow_loss;
    }
    plan->random.allow_loss = options->allow_loss;
    seed = options->seeded ? options->seed : seed;
    if (!is_meant(plan)) {
        return EXIT_FAILURE;
    }
    if (plan->random.rounds > 0) {
        (void)printf("%u random rounds with --seed %u\n", plan->random.rounds, seed);
    }
    if (plan->workload.client_count > 0) {
        return run_with_workload(options, conduct, seed);
    }
    return result_status(conduct_plan(&conduct, seed));
}

static int do_undo(const struct options *options, const struct plan *plan)
{
    const char *target = options->count > 3 ? options->words[3] : NULL;
    unsigned kind = 0;

    if (options->count > 4 ||
        (options->count > 2 && !fault_find(fault_names(), options->words[2], &kind))) {
        return misuse("undo takes FILE [KIND [TARGET]]", "");
    }
    if (target != NULL && !plan_has_target(plan, target)) {
        return misuse("the file has no node or region ", target);
    }
    return conduct_undo(plan, target, options->count == 2, (enum fault_kind)kind) ? EXIT_SUCCESS
                                                                                  : EXIT_FAILURE;
}

static int do_command(const struct options *options)
{
    const char *command = options->words[0];
    struct plan *plan = NULL;
    MEMORY_SCOPED char *error = NULL;
    int status;

    if (options->count < 2) {
        return misuse(command, " needs a FILE");
    }
    if (plan_load(options->words[1], &plan, &error) != QH_OK) {
        (void)fprintf(stderr, "%s\n", error != NULL ? error : "out of memory");
        return EXIT_USAGE;
    }
    if (strcmp(command, "check") == 0) {
        status = conduct_check(plan) ? EXIT_SUCCESS : EXIT_FAILURE;
    } else if (strcmp(command, "fault") == 0) {
        status = do_fault(options, plan);
    } else if (strcmp(command, "run") == 0) {
        status = do_run(options, plan);
    } else if (strcmp(command, "undo") == 0) {
        status = do_undo(options, plan);
    } else {
        status = misuse("there is no command ", command);
    }
    plan_free(plan);
    return status;
}

int main(int argc, char **argv)
{
    struct options options = {.seed = 0};
    const struct option names[] = {
        {"for", required_argument, NULL, TEXT_FIRST + TEXT_FOR},
        {"by", required_argument, NULL, TEXT_FIRST + TEXT_BY},
        {"to", required_argument, NULL, TEXT_FIRST + TEXT_TO},
        {"direction", required_argument, NULL, TEXT_FIRST + TEXT_DIRECTION},
        {"clients", no_argument, &options.clients, 1},
        {"root-disk", no_argument, &options.root_disk, 1},
        {"allow-loss", no_argument, &options.allow_loss, 1},
        {"background", no_argument, &options.background, 1},
        {"seed", required_argument, NULL, 's'},
        {"help", no_argument, NULL, 'h'},
        {"version", no_argument, NULL, 'v'},
        {"out", required_argument, NULL, TEXT_FIRST + TEXT_OUT},
        {NULL, 0, NULL, 0},
    };
    int option;

    while ((option = getopt_long(argc, argv, "h", names, NULL)) != -1) {
        if (option == 'h') {
            print_help(stdout);
            return EXIT_SUCCESS;
        }
        if (option == 'v') {
            (void)printf("quadhsm-chaos %s\n", version_text());
            return EXIT_SUCCESS;
        }
        if (option >= TEXT_FIRST) {
            options.texts[option - TEXT_FIRST] = optarg;
        } else if (option == 's') {
            options.seeded = number_parse(optarg, 0, UINT32_MAX, &options.seed);
            if (!options.seeded) {
                return misuse("--seed takes a number, not ", optarg);
            }
        } else if (option != 0) { /* 0 is a flag */
            return EXIT_USAGE;
        }
    }
    options.count = argc - optind;
    options.words = argv + optind;
    if (options.count == 0) {
        print_help(stderr);
        return EXIT_USAGE;
    }
    if (strcmp(options.words[0], AGENT_COMMAND) == 0) {
        return agent_run();
    }
    (void)setvbuf(stdout, NULL, _IOLBF, 0); /* keeps progress and errors in order in a log */
    catch_signals();
    return do_command(&options);
}
