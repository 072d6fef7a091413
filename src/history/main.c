/* quadhsm-history: records what a cluster answers under load, and checks whether it was right. */
#include <getopt.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/duration.h"
#include "base/number.h"
#include "base/secret.h"
#include "base/version.h"
#include "client/core/notice.h"
#include "history/judge.h"
#include "history/remote.h"
#include "history/run.h"
#include "history/trace.h"

#define EXIT_USAGE 2
#define SECONDS_MAX 31536000u

static const char usage[] =
    "usage: quadhsm-history run --partition NAME --pin-file FILE --out FILE [OPTION...]\n"
    "       quadhsm-history clean --partition NAME --pin-file FILE [OPTION...]\n"
    "       quadhsm-history check FILE... [OPTION...]\n"
    "\n"
    "run    works with keys in a partition of its own, and adds every call to the file\n"
    "clean  destroys the keys that runs have left in the partition\n"
    "check  decides whether one correct HSM could have given all answers in the files\n"
    "\n"
    "  --partition NAME    a partition that nobody else uses\n"
    "  --pin-file FILE     the PIN of its crypto officer, co\n"
    "  --config FILE       the client's configuration (default: as for quadhsm)\n"
    "  --po-pin-file FILE  the PIN of the partition officer: also change the PIN of cu\n"
    "  --cu-pin-file FILE  the PIN that cu has afterwards; needed with --po-pin-file\n"
    "\n"
    "Only for run:\n"
    "  --out FILE          the history; runs add to a file that exists\n"
    "  --attached          instead of --out: print the history, and end when the input ends\n"
    "  --module FILE       work through this PKCS#11 module, not the client library\n"
    "  --kmip HOST:PORT,...     work through these gateways, with --tls-ca FILE,\n"
    "                           --tls-certificate FILE and --tls-key FILE\n"
    "  --transit HOST:PORT,...  or through these, with --tls-ca FILE and --token-file FILE\n"
    "  --seconds N         end after this time (default: 60); 0: at SIGTERM\n"
    "  --processes N       (default: 2), each with\n"
    "  --threads N         threads (default: 4), each with\n"
    "  --rate N            calls a second (default: 50)\n"
    "  --keys N            keys that exist at a time (default: 24)\n"
    "  --seed N            which calls are chosen (default: 1)\n"
    "\n"
    "For check:\n"
    "  --max-staleness TIME  the limit of the partition's rules, as 10s (default: none)\n"
    "  --clock-error-ms N    how wrong the hosts' clocks may be (default: what the files say)\n"
    "  --faults FILE         what quadhsm-chaos did meanwhile; may be repeated\n"
    "  --report FILE         write the verdict, a time line and the proofs as a page in HTML\n"
    "  --json                print the verdict and the proofs as JSON\n"
    "  --max-signature-pause-ms N, --max-change-pause-ms N, --max-failed-signatures N,\n"
    "  --max-failed-changes N, --max-failed-reads N    limits for each file (default: none)\n"
    "It ends with 0: correct, 1: wrong or over a limit, 2: it could not check, 3: undecided.\n"
    "\n"
    "quadhsm-history(1) has examples.\n";

/* An option of `run` sets one of a text, a number and a flag. */
struct run_option {
    const char *name;
    const char **text;
    bool gateways; /* the text is a list of gateways */
    unsigned *number, min, max;
    bool *flag;
};

#define CLEAN_OPTIONS 5u
#define OPTION_FIRST 256 /* what getopt_long() returns for the first row */

static bool parse_number(const char *text, unsigned min, unsigned max, unsigned *ret_number)
{
    if (!number_parse(text, min, max, ret_number)) {
        (void)fprintf(stderr, "quadhsm-history: %s: write a number from %u to %u\n", text, min,
                      max);
        return false;
    }
    return true;
}

static bool take_option(const struct run_option *option)
{
    struct remote remote;

    if (option->number != NULL) {
        return parse_number(optarg, option->min, option->max, option->number);
    }
    if (option->flag != NULL) {
        *option->flag = true;
        return true;
    }
    if (option->gateways && !remote_parse(optarg, &remote)) {
        (void)fprintf(stderr,
                      "quadhsm-history: %s: write 1 to %u gateways as HOST:PORT, with commas "
                      "between them\n",
                      optarg, RUN_GATEWAYS_MAX);
        return false;
    }
    *option->text = optarg;
    return true;
}

/* Returns false for a wrong option, after an error message has been printed. */
static bool read_options(int argc, char **argv, bool clean, struct run_options *options)
{
    unsigned seed = 1;
    const struct run_option rows[] = {
        {"partition", .text = &options->access.partition},
        {"pin-file", .text = &options->pin_file},
        {"config", .text = &options->access.config},
        {"po-pin-file", .text = &options->po_pin_file},
        {"cu-pin-file", .text = &options->cu_pin_file},
        /* `clean` accepts only the options above. */
        {"out", .text = &options->out},
        {"attached", .flag = &options->attached},
        {"module", .text = &options->access.module},
        {"kmip", .text = &options->access.kmip, .gateways = true},
        {"transit", .text = &options->access.transit, .gateways = true},
        {"tls-ca", .text = &options->access.tls_ca},
        {"tls-certificate", .text = &options->access.tls_certificate},
        {"tls-key", .text = &options->access.tls_key},
        {"token-file", .text = &options->access.token_file},
        {"seconds", .number = &options->seconds, .max = SECONDS_MAX},
        {"processes", .number = &options->processes, .min = 1, .max = RUN_PROCESSES_MAX},
        {"threads", .number = &options->threads, .min = 1, .max = RUN_THREADS_MAX},
        {"rate", .number = &options->work.rate, .min = 1, .max = RUN_RATE_MAX},
        {"keys", .number = &options->work.keys, .min = 1, .max = LINE_FOUND_MAX / 2},
        {"seed", .number = &seed, .max = UINT32_MAX},
    };
    struct option table[sizeof rows / sizeof rows[0] + 1] = {{0}};
    int option;

    for (size_t i = 0; i < (clean ? CLEAN_OPTIONS : sizeof rows / sizeof rows[0]); i++) {
        table[i] =
            (struct option){rows[i].name, rows[i].flag != NULL ? no_argument : required_argument,
                            NULL, OPTION_FIRST + (int)i};
    }
    while ((option = getopt_long(argc, argv, "", table, NULL)) != -1) {
        if (option < OPTION_FIRST || !take_option(&rows[option - OPTION_FIRST])) {
            return false;
        }
    }
    options->work.seed = (uint64_t)seed << 32;
    return true;
}

static const char *find_wrong_way(const struct access_options *access)
{
    bool kmip = access->kmip != NULL, transit = access->transit != NULL;

    if (kmip + transit + (access->module != NULL) > 1) {
        return "give only one of --module, --kmip and --transit; start a run for each";
    }
    if ((access->tls_ca != NULL) != (kmip || transit)) {
        return "--tls-ca FILE goes with --kmip or --transit: it has the authority of the gateways";
    }
    if ((access->tls_certificate != NULL) != kmip || (access->tls_key != NULL) != kmip) {
        return "--kmip, --tls-certificate and --tls-key go together";
    }
    return (access->token_file != NULL) != transit ? "--transit and --token-file go together"
                                                   : NULL;
}

/* Return a message about a missing or conflicting option, or NULL. */
static const char *find_missing(const struct run_options *options, bool clean)
{
    if (options->access.partition == NULL) {
        return "--partition NAME is missing: name a partition that nobody else uses";
    }
    if (options->pin_file == NULL) {
        return "--pin-file FILE is missing: it has the PIN of the partition's crypto officer";
    }
    if (options->attached && options->out != NULL) {
        return "--attached prints the history: leave out --out";
    }
    if (!clean && !options->attached && options->out == NULL) {
        return "--out FILE is missing: the history is written there";
    }
    if ((options->po_pin_file == NULL) != (options->cu_pin_file == NULL)) {
        return "--po-pin-file and --cu-pin-file go together";
    }
    return find_wrong_way(&options->access);
}

static int run_with_options(int argc, char **argv, bool clean)
{
    struct run_options options = {
        .seconds = 60, .processes = 2, .threads = 4, .work = {.rate = 50, .keys = 24}};
    const char *missing;

    if (!read_options(argc, argv, clean, &options)) {
        return EXIT_USAGE;
    }
    missing = optind < argc ? "only options are taken here" : find_missing(&options, clean);
    if (missing != NULL) {
        (void)fprintf(stderr, "quadhsm-history: %s\n", missing);
        return EXIT_USAGE;
    }
    /* The PKCS#11 module finds its configuration through this variable. */
    if (options.access.config != NULL && setenv("QUADHSM_CONFIG", options.access.config, 1) != 0) {
        return EXIT_FAILURE;
    }
    return clean ? run_clean(&options) : run_record(&options);
}

/* ---- check ---- */

static bool take_check_option(struct judge_options *options, int option)
{
    uint32_t seconds;
    unsigned number;

    if (option >= OPTION_FIRST) {
        struct goal *goal = &options->goals[option - OPTION_FIRST];

        goal->set = true;
        return parse_number(optarg, 0, UINT32_MAX, &goal->max);
    }
    switch (option) {
    case 'l':
        if (!duration_parse(optarg, &seconds) || seconds == 0) {
            (void)fprintf(stderr, "quadhsm-history: %s: write a time with its unit, as 10s\n",
                          optarg);
            return false;
        }
        options->limit_us = seconds * UINT64_C(1000000);
        return true;
    case 'c':
        if (!parse_number(optarg, 0, CLOCK_ERROR_MAX_MS, &number)) {
            return false;
        }
        options->clock_error_us = number * UINT64_C(1000);
        return true;
    case 'f':
        if (options->fault_count == JUDGE_FAULTS_MAX) {
            (void)fprintf(stderr, "quadhsm-history: too many files of faults: join some\n");
            return false;
        }
        options->faults[options->fault_count++] = optarg;
        return true;
    case 'r':
        options->report = optarg;
        return true;
    case 'j':
        options->json = true;
        return true;
    default:
        return false;
    }
}

#define GOAL_OPTION(kind, key, option, ...) \
    {option, required_argument, NULL, OPTION_FIRST + GOAL_##kind},

static int check(int argc, char **argv)
{
    static const struct option table[] = {
        {"max-staleness", required_argument, NULL, 'l'},
        {"clock-error-ms", required_argument, NULL, 'c'},
        {"faults", required_argument, NULL, 'f'},
        {"report", required_argument, NULL, 'r'},
        {"json", no_argument, NULL, 'j'},
        GOAL_TABLE(GOAL_OPTION) /* the limits */
        {NULL, 0, NULL, 0},
    };
    struct judge_options options = {.limit_us = TRACE_NEVER, .clock_error_us = TRACE_NEVER};
    int option;

    while ((option = getopt_long(argc, argv, "", table, NULL)) != -1) {
        if (!take_check_option(&options, option)) {
            return EXIT_USAGE;
        }
    }
    if (optind == argc || argc - optind > (int)JUDGE_FILES_MAX) {
        (void)fprintf(stderr, "quadhsm-history: name 1 to %u history files\n", JUDGE_FILES_MAX);
        return EXIT_USAGE;
    }
    options.files = argv + optind;
    options.file_count = (unsigned)(argc - optind);
    return judge_run(&options);
}

int main(int argc, char **argv)
{
    const char *command = argc > 1 ? argv[1] : "";

    if (strcmp(command, "--help") == 0 || strcmp(command, "help") == 0 ||
        (argc > 2 && strcmp(argv[2], "--help") == 0)) {
        (void)fputs(usage, stdout);
        return EXIT_SUCCESS;
    }
    if (strcmp(command, "--version") == 0) {
        (void)printf("quadhsm-history %s\n", version_text());
        return EXIT_SUCCESS;
    }
    (void)signal(SIGPIPE, SIG_IGN);
    notice_only_on_request();
    if (secret_setup() != QH_OK) {
        (void)fprintf(stderr, "quadhsm-history: libsodium cannot start\n");
        return EXIT_FAILURE;
    }
    if (strcmp(command, "run") == 0 || strcmp(command, "clean") == 0) {
        return run_with_options(argc - 1, argv + 1, strcmp(command, "clean") == 0);
    }
    if (strcmp(command, "check") == 0) {
        return check(argc - 1, argv + 1);
    }
    (void)fputs(usage, stderr);
    return EXIT_USAGE;
}
