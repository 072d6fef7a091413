/* Finds the commands that a person probably means. See guess.h. */
#include "cli/table/guess.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "cli/table/groups.h"
#include "cli/term/similar.h"

#define GUESSES_MAX 10u
#define COUNT(table) (sizeof(table) / sizeof((table)[0]))

/* The first row that matches is taken. An empty name stands for the group. */
const struct guess_phrase guess_phrases[] = {
    {"member node operator cluster", "add join", "node", "join"},
    {"operator cluster", "init", "node", "init"},
    {"operator cluster", "unseal unlock", "node", "unlock"},
    {"operator cluster", "members member raft list-peers peers", "node", "list"},
    {"operator", "step-down", "cluster", "transfer"},
    {"operator", "rekey", "node", "rekey"},
    {"operator", "generate-root", "role", "reset"},
    {"operator", "diagnose", "doctor", ""},
    {"raft", "list-peers", "node", "list"},
    {"raft", "remove-peer", "node", "remove"},
    {"raft", "snapshot", "backup", ""},
    {"snapshot backup", "save", "backup", "create"},
    {"snapshot", "status inspect", "backup", "verify"},
    {"key", "csr req certificate cert", "key", "request"},
    {"backup snapshot", "list ls keys", "backup", "contents"},
    {"key", "restore recover undestroy undo", "trash", "restore"},
    {"partition", "restore", "trash", "restore-partition"},
    {"undelete undo deleted", NULL, "trash", ""},
    {"trash", "undelete undo recover", "trash", "restore"},
    {"trash", "empty", "trash", "purge"},
    {"role", "password", "role", "passwd"},
    {"user", "password", "user", "passwd"},
    {"approval", "approve grant", "approval", "sign"},
    {"approval", "reject deny", "approval", "refuse"},
    {"check", "perf", "bench", ""},
    {"endpoint health alarm", NULL, "status", ""},
    {"cluster", "health", "status", ""},
    {"unseal", NULL, "node", "unlock"},
    {"move-leader step-down", NULL, "cluster", "transfer"},
    {"server", NULL, "dev", ""},
    {"debug", NULL, "support", ""},
    {"auth", NULL, "login", ""},
    {"-v", NULL, "version", ""},
    {.firsts = NULL},
};

static const struct {
    const char *words;
    const char *group;
} other_groups[] = {
    {"member members peer peers raft", "node"},
    {"snapshot snapshots", "backup"},
    {"token tokens slot slots namespace namespaces", "partition"},
    {"object objects secret secrets transit kv", "key"},
    {"operator", "cluster"},
    {"pin password", "role"},
    {"log logs", "audit"},
};

/* Each word of a row stands for the word of that row that the group has. */
static const char *const synonyms[] = {
    "create generate add enroll new make gen",
    "delete destroy remove revoke cancel rm del",
    "list ls",
    "show status get read info describe inspect",
    "verify check",
    "rules policy",
};

struct guesses {
    struct {
        const char *group, *name;
    } list[GUESSES_MAX];
    unsigned count;
};

static bool is_among(const char *word, const char *words)
{
    return similar_is_among(word, strlen(word), words);
}

static void add(struct guesses *guesses, const char *group, const char *name)
{
    if (guesses->count < GUESSES_MAX && groups_find(group) != NULL) {
        guesses->list[guesses->count].group = group;
        guesses->list[guesses->count++].name = name;
    }
}

/* With @loosely, a typing error is also accepted. */
static const struct group *guess_group(const char *word, bool loosely)
{
    struct similar similar = {.typed = word, .length = strlen(word)};

    for (size_t i = 0; i < COUNT(other_groups); i++) {
        if (is_among(word, other_groups[i].words)) {
            return groups_find(other_groups[i].group);
        }
    }
    for (const struct group *at = groups_next(NULL); at != NULL; at = groups_next(at)) {
        (void)similar_offer(&similar, at->name);
    }
    return similar.best != NULL && (loosely || similar.distance == 0) ? groups_find(similar.best)
                                                                      : NULL;
}

/* Add the command of @group that has the name @word, or a synonym of it. */
static bool add_synonym(struct guesses *guesses, const struct group *group, const char *word)
{
    const struct command *found = word[0] != '\0' ? groups_find_command(group, word) : NULL;

    for (size_t i = 0; i < COUNT(synonyms); i++) {
        for (const struct command *at = group->commands; found == NULL && at->run != NULL; at++) {
            found = is_among(word, synonyms[i]) && is_among(at->name, synonyms[i]) ? at : NULL;
        }
    }
    if (found != NULL) {
        add(guesses, found->group, found->name);
    }
    return found != NULL;
}

/* Add the command of @group that @word means. An old name gives the new one. */
static bool add_command(struct guesses *guesses, const struct group *group, const char *word)
{
    struct similar similar = {.typed = word, .length = strlen(word)};
    const struct old_command *old = NULL;

    if (add_synonym(guesses, group, word)) {
        return true;
    }
    for (const struct command *at = group->commands; at->run != NULL; at++) {
        (void)similar_offer(&similar, at->name);
    }
    for (const struct old_command *at = groups_old_commands; at->group != NULL; at++) {
        if (strcmp(at->group, group->name) == 0 && similar_offer(&similar, at->name)) {
            old = at;
        }
    }
    if (similar.best != NULL) {
        add(guesses, old != NULL ? old->new_group : group->name,
            old != NULL ? old->new_name : similar.best);
    }
    return similar.best != NULL;
}

static bool add_phrase(struct guesses *guesses, const char *first, const char *second)
{
    for (const struct guess_phrase *at = guess_phrases; at->firsts != NULL; at++) {
        if (is_among(first, at->firsts) && (at->seconds == NULL || is_among(second, at->seconds))) {
            add(guesses, at->group, at->name);
            return true;
        }
    }
    return false;
}

/* Add the commands of all groups that @word names, such as `key sign` for "sign". */
static bool add_everywhere(struct guesses *guesses, const char *word)
{
    for (const struct group *at = groups_next(NULL); at != NULL; at = groups_next(at)) {
        if (word[0] != '\0' && groups_find_command(at, word) != NULL) {
            (void)add_synonym(guesses, at, word);
        }
    }
    if (guesses->count == 0) {
        for (const struct group *at = groups_next(NULL); at != NULL; at = groups_next(at)) {
            (void)add_synonym(guesses, at, word);
        }
    }
    return guesses->count > 0;
}

/* The order goes from the surest reading of the words to the loosest. */
static void find(struct guesses *guesses, const char *first, const char *second)
{
    const struct group *group = guess_group(first, false);
    const struct group *swapped = guess_group(second, true); /* as in "list keys" */

    if (add_phrase(guesses, first, second) ||
        (group == NULL && swapped != NULL && add_synonym(guesses, swapped, first)) ||
        (group == NULL && add_everywhere(guesses, first))) {
        return;
    }
    group = guess_group(first, true);
    if (group == NULL || add_phrase(guesses, group->name, second) ||
        add_command(guesses, group, second)) {
        return;
    }
    if (strcmp(group->name, first) != 0) {
        add(guesses, group->name, "");
    }
}

void guess_command(const char *first, const char *second, char ret_text[GUESS_ROOM])
{
    struct guesses guesses = {.count = 0};

    /* The nearest spelling is `key name`, which cannot be undone and leaves the label as it is. */
    if (is_among(first, "key keys") && is_among(second, "rename relabel")) {
        (void)snprintf(ret_text, GUESS_ROOM,
                       "No command renames a key; an application can change its CKA_LABEL.");
        return;
    }
    find(&guesses, first, second);
    ret_text[0] = '\0';
    for (unsigned i = 0; i < guesses.count; i++) {
        const char *name = guesses.list[i].name;
        bool last = i + 1 == guesses.count;

        (void)text_append(ret_text, GUESS_ROOM, "%s`quadhsm %s%s%s`%s",
                          i == 0 ? "Did you mean "
                          : last ? " or "
                                 : ", ",
                          guesses.list[i].group, name[0] != '\0' ? " " : "", name, last ? "?" : "");
    }
}
