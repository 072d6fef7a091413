/* Looks up and describes the facts about a cluster. */
#include "health/facts.h"

#include <stdio.h>
#include <string.h>

bool facts_answered(const struct facts_node *node)
{
    return node->state != FACTS_UNASKED && node->state != FACTS_UNREACHABLE;
}

uint64_t facts_all(const struct facts *facts)
{
    return facts->node_count > 0 ? UINT64_MAX >> (64u - facts->node_count) : 0;
}

int facts_find(const struct facts *facts, const char *name)
{
    for (unsigned i = 0; i < facts->node_count; i++) {
        if (strcmp(facts->nodes[i].name, name) == 0) {
            return (int)i;
        }
    }
    return -1;
}

void facts_stop(struct facts *facts, unsigned index)
{
    struct facts_node *node = &facts->nodes[index];

    node->self = node->connected = node->leader = node->unheard_known = false;
    node->state = node->state == FACTS_UNASKED ? FACTS_UNASKED : FACTS_UNREACHABLE;
    for (unsigned i = 0; i < facts->node_count; i++) {
        facts->nodes[i].unheard |= FACTS_BIT(index);
    }
}

void facts_names(const struct facts *facts, uint64_t nodes, char ret_text[FACTS_TEXT_ROOM])
{
    size_t at = 0;

    ret_text[0] = '\0';
    for (unsigned i = 0; i < facts->node_count && at < FACTS_TEXT_ROOM; i++) {
        if ((nodes & FACTS_BIT(i)) != 0) {
            at += (size_t)snprintf(ret_text + at, FACTS_TEXT_ROOM - at, "%s%s", at > 0 ? ", " : "",
                                   facts->nodes[i].name);
        }
    }
}

/* Returns the version of all nodes, "" if none is known, or NULL if they differ. */
static const char *common_version(const struct facts *facts)
{
    const char *common = "";

    for (unsigned i = 0; i < facts->node_count; i++) {
        const char *version = facts->nodes[i].version;

        if (version[0] == '\0') {
            continue;
        }
        if (common[0] != '\0' && strcmp(common, version) != 0) {
            return NULL;
        }
        common = version;
    }
    return common;
}

bool facts_versions(const struct facts *facts, char ret_text[FACTS_TEXT_ROOM])
{
    const char *common = common_version(facts);
    size_t at = 0;

    ret_text[0] = '\0';
    if (common != NULL) {
        if (common[0] != '\0') {
            (void)snprintf(ret_text, FACTS_TEXT_ROOM, "version %s", common);
        }
        return false;
    }
    for (unsigned i = 0; i < facts->node_count && at < FACTS_TEXT_ROOM; i++) {
        const struct facts_node *node = &facts->nodes[i];

        if (node->version[0] != '\0') {
            at += (size_t)snprintf(ret_text + at, FACTS_TEXT_ROOM - at, "%s%s %s",
                                   at == 0 ? "versions: " : ", ", node->name, node->version);
        }
    }
    return true;
}
