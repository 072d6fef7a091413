/* Gives replicas with the same fault one entry. */
#include "health/digest.h"

#include <stdio.h>

static const struct plural {
    enum finding_kind kind;
    const char *what;   /* follows "12 replicas", and precedes the peer's name if there is one */
    const char *advice; /* NULL: the advice for one replica names no node, and fits each */
} plurals[] = {
    {FINDING_HISTORY_DAMAGED, "have a history that differs from the leader's", NULL},
    {FINDING_DOWN, "do not answer", "start quadhsmd there and see its log"},
    {FINDING_SILENT, "are silent on open connections", NULL},
    {FINDING_CUT_OFF, "are cut off from the voters", NULL},
    {FINDING_LINK_CUT, "have a cut link to ",
     "check the routes and the firewalls between its peer port and those of the voters"},
    {FINDING_UNRESOLVED, "cannot resolve host names", "check its name service"},
    {FINDING_UNREACHABLE_HERE, "do not answer here",
     "check the network between this machine and its address in `quadhsm node list`"},
    {FINDING_UNRESOLVED_HERE, "have host names that do not resolve here",
     "check the name service of this machine for its address in `quadhsm node list`"},
    {FINDING_LOCKED, "are locked", NULL},
    {FINDING_DRAINED, "are drained", "run `quadhsm node undrain NAME` after the maintenance"},
    {FINDING_STOPPING, "are stopping", NULL},
    {FINDING_STALE, "have old records", NULL},
    {FINDING_MAX_STALENESS, "refuse partitions because of max-staleness", NULL},
    {FINDING_STARTING, "are starting", NULL},
    {FINDING_JOINING, "are not members yet", NULL},
    {FINDING_LEFT_OUT, "are left out since the recovery",
     "stop it, move its data directory away, and run `quadhsm node replace NAME` or `quadhsm node "
     "remove NAME`"},
    {FINDING_CATCHING_UP, "are catching up", NULL},
    {FINDING_NO_PROGRESS, "make no progress with the leader ", NULL},
    {FINDING_BEHIND, "are far behind", NULL},
    {FINDING_DISK_STALLED, "have stalled disks",
     "check the device of its data directory and the kernel's log there"},
    {FINDING_DISK_FAULT, "cannot write to their disks",
     "run `quadhsm node status` there, which names the cause"},
    {FINDING_DOUBTFUL, "may have returned with older copies of their data",
     "wait some seconds; if this lasts, see its log"},
    {FINDING_DISK_FULL, "have almost full disks",
     "make space on the file system of its data directory"},
    {FINDING_NARROW_PATH, "have narrow paths, which drop large packets", NULL},
    {FINDING_FORGOTTEN, "had connections that the network forgot", NULL},
    {FINDING_CERTIFICATE, "have certificates that end soon or have ended", NULL},
#define X(kind, name, degrades, alerts, errors, meaning, what, brief, plural, advice) \
    {FINDING_##kind, plural, advice},
    FINDING_FLAGS(X)
#undef X
};

static const struct plural *find_plural(enum finding_kind kind)
{
    for (size_t i = 0; i < sizeof(plurals) / sizeof(plurals[0]); i++) {
        if (plurals[i].kind == kind) {
            return &plurals[i];
        }
    }
    return NULL;
}

static bool is_about_replica(const struct facts *facts, const struct finding *finding)
{
    return finding->node != FINDING_NO_NODE && facts_is_replica(&facts->nodes[finding->node]);
}

static void describe(const struct facts *facts, const struct plural *plural,
                     const struct finding *first, uint64_t nodes, struct finding *ret_entry)
{
    const char *peer = first->peer != FINDING_NO_NODE ? facts->nodes[first->peer].name : "";
    char names[FACTS_TEXT_ROOM];

    *ret_entry = *first;
    facts_names(facts, nodes, names);
    findings_brief(ret_entry, "%u replicas %s%s", facts_count(nodes), plural->what, peer);
    (void)snprintf(ret_entry->what, sizeof(ret_entry->what), "%s (%.200s)", ret_entry->brief,
                   names);
    findings_advise(ret_entry, "for each, %s",
                    plural->advice != NULL ? plural->advice : first->advice);
}

bool digest_entry(const struct facts *facts, const struct findings *findings, unsigned index,
                  struct finding *ret_entry)
{
    const struct finding *finding = &findings->all[index];
    const struct plural *plural =
        is_about_replica(facts, finding) ? find_plural(finding->kind) : NULL;
    uint64_t nodes = 0;
    bool first = true;

    if (finding->covered) {
        return false;
    }
    for (unsigned i = 0; i < findings->count && plural != NULL; i++) {
        const struct finding *other = &findings->all[i];

        if (!other->covered && other->kind == finding->kind && other->level == finding->level &&
            other->peer == finding->peer && is_about_replica(facts, other)) {
            nodes |= FACTS_BIT(other->node);
            first = first && i >= index;
        }
    }
    if (plural == NULL || facts_count(nodes) < DIGEST_GROUP_MIN) {
        *ret_entry = *finding;
        return true;
    }
    if (first) {
        describe(facts, plural, finding, nodes, ret_entry);
    }
    return first;
}
