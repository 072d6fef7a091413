/* qh-search: looks for what one person can reach alone although the approval policy forbids it. */
#include <getopt.h>
#include <inttypes.h>
#include <limits.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include "tests/lib/driver.h"
#include "tests/search/cheap.h"
#include "tests/search/must.h"
#include "tests/search/search.h"
#include "tests/search/unfix.h"

/* clang-format off */
#define CLUSTER(text) {.request = (text)}
#define APPS(text) {.partition = "apps", .request = (text)}
#define AS_SO CLUSTER("user_set role=SO name=anna change=1 password=" START_PIN)
#define AS_PO APPS("role_init role=PO pin=" START_PIN)
#define AS_NAMED_CO APPS("user_set role=CO name=anna password=" START_PIN)

static const struct start_role roles[] = {
    {"so", AS_SO, START_CLUSTER, false},
    {"po", AS_PO, START_CLUSTER, false},
    {"co", APPS("role_init role=CO pin=" START_PIN), START_CLUSTER, false},
    {"cu", APPS("role_init role=CU pin=" START_PIN), START_CLUSTER, false},
    {"auditor", CLUSTER("user_set role=AUDITOR name=anna password=" START_PIN), START_CLUSTER, false},
    {"monitor", CLUSTER("user_set role=MONITOR name=anna password=" START_PIN), START_CLUSTER, false},
    {"none", CLUSTER(NULL), START_CLUSTER, false},
    {"keeper", AS_NAMED_CO, START_NAMES, false},
    {"limited", APPS(START_LIMITED START_ANNAS_RIGHTS), START_RIGHTS, false},
    {"tenant", APPS(START_LIMITED " rights.folder=annas" START_RIGHT("all", "annas/*") START_RIGHT("create,manage", "*")), START_RIGHTS, false},
    {"fixed", AS_NAMED_CO, START_RIGHTS, true},
    {"granter", AS_PO, START_RIGHTS, true},
    {"ruler", AS_SO, START_RIGHTS, true},
};
/* clang-format on */

#define NAMES (1u << START_NAMES)
#define RIGHTS (1u << START_RIGHTS)

/* With approvals off, she can make nearly all moves, so the search sees their events. */
static const struct start_policy policies[] = {
    {"all", START_ALL_KINDS, false, 0},
    {"all-2", START_ALL_KINDS, true, 0},
    {"delete", START_KIND(DELETE), false, NAMES},
    {"delete-2", START_KIND(DELETE), true, 0},
    {"export", START_KIND(EXPORT), false, NAMES},
    {"loosen", START_KIND(LOOSEN), false, RIGHTS},
    {"restore", START_KIND(RESTORE), false, 0},
    {"recover", START_KIND(RECOVER), false, 0},
    {"nodes", START_KIND(NODES), false, 0},
    {"officers", START_KIND(OFFICERS), false, 0},
    {"off", 0, false, NAMES | RIGHTS},
    {"off-2", 0, true, 0},
};

#define OFF_STATES_MAX 1000u /* without approvals, depth four has too many states */
#define JOBS_MAX 64u

static const char usage[] =
    "usage: qh-search [OPTION]...\n"
    "  --role NAME      so, po, co, cu, auditor, monitor, none, or as below; default: each\n"
    "                   keeper has the moves about names, under delete, export and off\n"
    "                   limited, tenant, fixed, granter and ruler have those about rights and\n"
    "                   fixed keys, under loosen and off\n"
    "  --policy NAME    all, a kind or off; all-2, delete-2 or off-2; default: each\n"
    "  --depth N        the longest sequences that are tried one by one; default: 4\n"
    "  --states N       expand at most N states for each role and policy; 0: no limit\n"
    "  --walks N        random sequences for each role and policy; default: 0\n"
    "  --seed N         of the random sequences\n"
    "  --jobs N         search in N processes, which only changes the order of the lines\n"
    "  --without NAME   take a guard of the product out; tests/search/unfix.c has the names\n"
    "  --replay N,N...  only make these moves\n"
    "  --reached        also print how she reaches what the policy allows\n"
    "  --complete       also check that each operation has a row, and that each move was made\n";

static struct {
    const char *role, *policy, *without, *replay;
    unsigned depth, states, walks, seed, jobs;
    bool reached, complete;
} options = {.depth = 4, .seed = 1};

static unsigned number_of(const char *text, unsigned max)
{
    char *end;
    unsigned long number = strtoul(text, &end, 10);

    if (end == text || (*end != '\0' && *end != ',') || number > max) {
        DIE("%s is not a number from 0 to %u", text, max);
    }
    return (unsigned)number;
}

static void read_options(int argc, char **argv)
{
    static const struct option known[] = {
        {"role", 1, NULL, 'r'},     {"policy", 1, NULL, 'p'}, {"depth", 1, NULL, 'd'},
        {"states", 1, NULL, 's'},   {"walks", 1, NULL, 'w'},  {"seed", 1, NULL, 'e'},
        {"without", 1, NULL, 'o'},  {"replay", 1, NULL, 'y'}, {"reached", 0, NULL, 'a'},
        {"complete", 0, NULL, 't'}, {"jobs", 1, NULL, 'j'},   {NULL, 0, NULL, 0}};
    int letter;

    while ((letter = getopt_long(argc, argv, "", known, NULL)) != -1 && letter != '?') {
        options.role = letter == 'r' ? optarg : options.role;
        options.policy = letter == 'p' ? optarg : options.policy;
        options.without = letter == 'o' ? optarg : options.without;
        options.replay = letter == 'y' ? optarg : options.replay;
        options.depth = letter == 'd' ? number_of(optarg, SEARCH_DEPTH_MAX) : options.depth;
        options.states = letter == 's' ? number_of(optarg, UINT_MAX) : options.states;
        options.walks = letter == 'w' ? number_of(optarg, UINT_MAX) : options.walks;
        options.seed = letter == 'e' ? number_of(optarg, UINT_MAX) : options.seed;
        options.jobs = letter == 'j' ? number_of(optarg, JOBS_MAX) : options.jobs;
        options.reached |= letter == 'a';
        options.complete |= letter == 't';
    }
    if (letter == '?' || optind < argc) {
        (void)fputs(usage, stderr);
        exit(2);
    }
}

static struct sequence read_sequence(const char *text, unsigned move_count)
{
    struct sequence sequence = {0};

    for (; text != NULL; text = strchr(text, ',') != NULL ? strchr(text, ',') + 1 : NULL) {
        if (sequence.length == SEARCH_WALK_LENGTH) {
            DIE("a sequence has at most %u moves", SEARCH_WALK_LENGTH);
        }
        sequence.moves[sequence.length++] = (uint8_t)number_of(text, move_count - 1);
    }
    return sequence;
}

static void tell_harm(struct search *search, const char *role, const char *policy, enum harm harm,
                      bool found)
{
    const struct sequence *sequence = &search->shortest[harm];

    printf("%s %s: as %s under %s, %s\n", found ? "FOUND" : "allowed", oracle_name(harm), role,
           policy, oracle_words(harm));
    search_tell(search, sequence);
    printf("    replay: qh-search --role %s --policy %s%s%s --replay ", role, policy,
           options.without != NULL ? " --without " : "",
           options.without != NULL ? options.without : "");
    for (unsigned i = 0; i < sequence->length; i++) {
        printf("%u%c", sequence->moves[i], i + 1 < sequence->length ? ',' : '\n');
    }
}

/* All processes share this. */
static struct total {
    atomic_uint next; /* of all pairs of a role and a policy */
    atomic_uint searches, findings;
    _Atomic uint64_t states, moves;
    atomic_bool made[START_WORLDS][MOVES_MAX];
} * total;

static void run_one(const struct start_role *role, const struct start_policy *policy)
{
    const unsigned forbidden = oracle_forbidden(policy);
    struct search search = {.moves = &moves_of[role->world]};
    unsigned states_max = options.states > 0 ? options.states : UINT_MAX;

    unfix_enable(false);
    start_build(role, policy, &search.start);
    unfix_enable(true);
    if (options.replay != NULL) {
        const struct sequence sequence = read_sequence(options.replay, search.moves->count);

        search_tell(&search, &sequence);
    } else {
        search_breadth_first(&search, options.depth,
                             policy->kinds == 0 && states_max > OFF_STATES_MAX ? OFF_STATES_MAX
                                                                               : states_max);
        search_walk(&search, options.seed, options.walks);
        printf("%-8s %-14s whole depth %u, %5u of %5u states expanded, %u walks, %7" PRIu64
               " moves\n",
               role->name, policy->name, search.whole_depth, search.expanded_count,
               search.state_count, options.walks, search.move_count);
    }
    for (enum harm harm = 0; harm < HARM_COUNT; harm++) {
        bool found = (search.reached & forbidden & 1u << harm) != 0;

        total->findings += found;
        if (options.replay == NULL && (found || (options.reached && search.reached & 1u << harm))) {
            tell_harm(&search, role->name, policy->name, harm, found);
        }
    }
    for (unsigned i = 0; i < search.moves->count; i++) {
        if (search.made[i]) {
            total->made[role->world][i] = true;
        }
    }
    total->searches++;
    total->states += search.expanded_count;
    total->moves += search.move_count;
    rig_saved_close(&search.start.rig);
    (void)fflush(stdout);
}

/* A move that the node always refuses tests nothing, unless the refusal is its purpose. */
static unsigned check_moves(enum start_world world)
{
    const struct move *moves = moves_of[world].list;
    unsigned wrong = 0;

    for (unsigned i = 0; i < moves_of[world].count; i++) {
        if (!total->made[world][i] && moves[i].never == NULL) {
            printf("The node has always refused move %u, \"Anna %s\".\n", i, moves[i].words);
            wrong++;
        }
    }
    return wrong;
}

static bool is_chosen(const char *option, const char *name)
{
    return option == NULL || strcmp(option, name) == 0;
}

static void run_next_ones(void)
{
    for (unsigned at = total->next++; at < COUNT(roles) * COUNT(policies); at = total->next++) {
        const struct start_role *role = &roles[at / COUNT(policies)];
        const struct start_policy *policy = &policies[at % COUNT(policies)];

        if (is_chosen(options.role, role->name) && is_chosen(options.policy, policy->name) &&
            (role->world == START_CLUSTER || (policy->small_worlds & 1u << role->world) != 0)) {
            run_one(role, policy);
        }
    }
}

/* The rig is global, so searches run side by side only in processes of their own. */
static void run_all(void)
{
    int status;

    for (unsigned i = 1; i < options.jobs; i++) {
        if (driver_fork() == 0) {
            run_next_ones();
            exit(0);
        }
    }
    run_next_ones();
    for (unsigned i = 1; i < options.jobs; i++) {
        if (wait(&status) < 0 || status != 0) {
            DIE("one of the processes has failed: repeat the search without --jobs");
        }
    }
}

int main(int argc, char **argv)
{
    read_options(argc, argv);
    total = mmap(NULL, sizeof *total, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    QH_ASSERT(total != MAP_FAILED);
    cheap_open();
    rig_open();
    known_open();
    if (options.without != NULL && !unfix_choose(options.without)) {
        DIE("there is no guard %s: see tests/search/unfix.c", options.without);
    }
    run_all();
    if (total->searches == 0) {
        DIE("there is no such role or policy\n%s", usage);
    }
    if (options.complete) {
        total->findings += moves_check_table() + check_moves(START_CLUSTER) +
                           check_moves(START_NAMES) + check_moves(START_RIGHTS);
    }
    printf("search: %u searches, %" PRIu64 " states, %" PRIu64 " moves, %u findings\n",
           total->searches, total->states, total->moves, total->findings);
    return total->findings == 0 ? 0 : 1;
}
