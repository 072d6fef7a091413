/* Finds the nodes that their peers refuse, and the nodes of which a copy has run. The network
 * between such nodes works, so the other judges do not blame it. */
#include "health/judge.h"

/* If there are several causes, the first one is named. */
static const struct cause {
    enum peer_fault fault;
    const char *because, *advice;
    bool replaces; /* The advice continues with the steps that replace the node. */
} causes[] = {
    {PEER_FAULT_ROLLED_BACK, "its disk was rolled back, or a copy of it has taken its place",
     "it may lack changes that it has confirmed", true},
    {PEER_FAULT_OTHER_KEY, "it has another TLS key than the one with which it joined",
     "restore its folder tls, and find out who has changed it; if that folder is lost", true},
    {PEER_FAULT_OTHER_GENERATION, "a recovery has begun another generation of the cluster",
     "find out where `quadhsm cluster recover` or `quadhsm backup restore FILE` has run, and stop "
     "that node if it is a drill; replace the nodes whose logs say that they are left out",
     false},
    {PEER_FAULT_OLD_BUILD, "its build is too old for the cluster's format version",
     "install the build that the other nodes run", false},
    {PEER_FAULT_CERTIFICATE, "its certificate has expired or is not from the cluster's authority",
     "check the clocks, and see its log; to renew its certificate, a data node must be unlocked, "
     "and a witness must reach a client port",
     false},
    {PEER_FAULT_UNKNOWN, "they do not know each other as members",
     "check that the right node runs at its peer address, with its own data directory; if it was "
     "off while the members changed, unlock it and wait",
     false},
};
#define CAUSE_COUNT (sizeof(causes) / sizeof(causes[0]))

/* These nodes have a finding that says more than a refusal. */
static bool is_outside(const struct facts_node *node)
{
    return node->left_out || node->leaving || node->history_damaged;
}

static uint64_t find_reporters(const struct facts *facts, int index, enum peer_fault fault)
{
    uint64_t reporters = 0;

    for (unsigned i = 0; i < facts->node_count; i++) {
        if ((facts->nodes[i].condition.peers[fault] & FACTS_BIT(index)) != 0 &&
            !is_outside(&facts->nodes[i]) && !is_outside(&facts->nodes[index])) {
            reporters |= FACTS_BIT(i);
        }
    }
    return reporters;
}

static uint64_t find_refusers(const struct facts *facts, int index)
{
    uint64_t refusers = 0;

    for (unsigned i = 0; i < CAUSE_COUNT; i++) {
        refusers |= find_reporters(facts, index, causes[i].fault);
    }
    return refusers;
}

bool judge_refusals_between(const struct facts *facts, uint64_t some, uint64_t others)
{
    for (int i = 0; i < (int)facts->node_count; i++) {
        uint64_t opposite =
            ((some & FACTS_BIT(i)) != 0 ? others : 0) | ((others & FACTS_BIT(i)) != 0 ? some : 0);

        if (opposite != 0 && (find_refusers(facts, i) & opposite) != 0) {
            return true;
        }
    }
    return false;
}

static void advise(struct finding *finding, const struct cause *cause, const char *name,
                   bool no_quorum)
{
    if (!cause->replaces) {
        findings_advise(finding, "%s", cause->advice);
    } else if (no_quorum) {
        findings_advise(finding,
                        "%s: stop it, and replace it once the others have a majority; if they are "
                        "too few, run `quadhsm cluster recover` on one of them",
                        cause->advice);
    } else {
        findings_advise(finding,
                        "%s: stop it, move its data directory away, and run `quadhsm node "
                        "replace %s`",
                        cause->advice, name);
    }
}

static void judge_refused(const struct facts *facts, int index, bool no_quorum,
                          struct findings *findings)
{
    const char *name = facts->nodes[index].name;

    for (unsigned i = 0; i < CAUSE_COUNT; i++) {
        uint64_t refusers = find_reporters(facts, index, causes[i].fault);
        char names[FACTS_TEXT_ROOM];
        struct finding *finding;

        /* A doubtful node is refused only until it can store its doubt. */
        if (refusers == 0 || (causes[i].fault == PEER_FAULT_ROLLED_BACK &&
                              facts_is_doubtful(&facts->nodes[index]))) {
            continue;
        }
        facts_names(facts, refusers, names);
        finding =
            findings_add(findings, FINDING_REFUSED, FINDING_WARNING, index,
                         "%s is refused by %.200s, because %s", name, names, causes[i].because);
        advise(finding, &causes[i], name, no_quorum);
        findings_brief(finding, "%s refused", name);
        return;
    }
}

static void judge_duplicate(const struct facts *facts, int index, struct findings *findings)
{
    uint64_t reporters = find_reporters(facts, index, PEER_FAULT_DUPLICATE);
    char names[FACTS_TEXT_ROOM];

    if (reporters == 0) {
        return;
    }
    facts_names(facts, reporters, names);
    findings_advise(findings_add(findings, FINDING_DUPLICATE, FINDING_WARNING, index,
                                 "two nodes had the identity of %s in the last minutes, and the "
                                 "newcomer was refused as a copy",
                                 facts->nodes[index].name),
                    "find its address in the logs of %.200s, and delete the copy; boot copies of "
                    "machines only in isolation",
                    names);
}

void judge_refusals(const struct facts *facts, bool no_quorum, struct findings *findings)
{
    for (int i = 0; i < (int)facts->node_count; i++) {
        judge_refused(facts, i, no_quorum, findings);
        judge_duplicate(facts, i, findings);
    }
}
