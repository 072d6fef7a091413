/* Makes findings of the flags that a node has raised. kinds.h has their words. */
#include <string.h>

#include "health/judge.h"

static const struct row {
    enum node_flag flag;
    enum finding_kind kind;
    const char *what, *brief, *advice;
} rows[] = {
#define X(kind, name, degrades, alerts, errors, meaning, what, brief, plural, advice) \
    {NODE_FLAG_##kind, FINDING_##kind, what, brief, advice},
    FINDING_FLAGS(X)
#undef X
};

static void add(const struct row *row, const char *name, int index, struct findings *findings)
{
    struct finding *finding =
        findings_add(findings, row->kind, FINDING_WARNING, index, "%s %s", name, row->what);
    const char *place = strstr(row->advice, "NAME");

    if (place != NULL) {
        findings_advise(finding, "%.*s%s%s", (int)(place - row->advice), row->advice, name,
                        place + strlen("NAME"));
    } else {
        findings_advise(finding, "%s", row->advice);
    }
    findings_brief(finding, "%s %s", name, row->brief);
}

void judge_flags(const struct facts *facts, int index, struct findings *findings)
{
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (facts_has_flag(&facts->nodes[index], rows[i].flag)) {
            add(&rows[i], facts->nodes[index].name, index, findings);
        }
    }
}
