/* Keeps a list of findings. */
#include "health/findings.h"

#include <string.h>

#include "base/assert.h"
#include "base/text.h"

static const struct {
    const char *name;
    bool degrades;
} kinds[] = {
#define X(kind, name, degrades, ...) [FINDING_##kind] = {name, degrades},
    FINDING_KINDS(X)
#undef X
};

const char *findings_kind_name(enum finding_kind kind)
{
    return kinds[kind].name;
}

bool findings_kind_degrades(enum finding_kind kind)
{
    return kinds[kind].degrades;
}

struct finding *findings_add(struct findings *findings, enum finding_kind kind,
                             enum finding_level level, int node, const char *format, ...)
{
    struct finding *finding;

    QH_ASSERT(findings->count < FINDINGS_MAX);
    finding = &findings->all[findings->count++];
    *finding = (struct finding){.kind = kind,
                                .level = level,
                                .node = node,
                                .peer = FINDING_NO_NODE,
                                .changes_wait = findings->changes_wait};
    TEXT_FORMAT(finding->what, sizeof(finding->what), format);
    return finding;
}

bool findings_need_leader(const char *text, const char *program)
{
    static const char *const always[] = {"cluster recover", "cluster status", "node unlock",
                                         "node list",       "node status",    "node rekey",
                                         "backup create",   "support",        "node clear-crashes"};

    for (const char *at = strstr(text, program); at != NULL; at = strstr(at + 1, program)) {
        bool works = false;

        for (size_t i = 0; i < sizeof(always) / sizeof(always[0]); i++) {
            works = works || strncmp(at + strlen(program), always[i], strlen(always[i])) == 0;
        }
        if (!works) {
            return true;
        }
    }
    return false;
}

void findings_advise(struct finding *finding, const char *format, ...)
{
    TEXT_FORMAT(finding->advice, sizeof(finding->advice), format);
    if (finding->changes_wait && findings_need_leader(finding->advice, "`quadhsm ") &&
        strstr(finding->advice, FINDING_LATER) == NULL) {
        (void)text_append(finding->advice, sizeof(finding->advice), FINDING_LATER);
    }
}

void findings_brief(struct finding *finding, const char *format, ...)
{
    TEXT_FORMAT(finding->brief, sizeof(finding->brief), format);
}

bool findings_have(const struct findings *findings, enum finding_kind kind)
{
    for (unsigned i = 0; i < findings->count; i++) {
        if (findings->all[i].kind == kind) {
            return true;
        }
    }
    return false;
}

void findings_sort(struct findings *findings)
{
    for (unsigned i = 1; i < findings->count; i++) {
        struct finding finding = findings->all[i];
        unsigned at = i;

        for (; at > 0 && findings->all[at - 1].level < finding.level; at--) {
            findings->all[at] = findings->all[at - 1];
        }
        findings->all[at] = finding;
    }
}
