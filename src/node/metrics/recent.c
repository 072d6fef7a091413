/* Keeps the last events in a ring buffer, in words for people. */
#include "node/metrics/recent.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/limits.h"
#include "base/os/scoped_linux.h"
#include "base/text.h"

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER; /* protects the following */
static struct recent_event events[RECENT_MAX];
static uint64_t count; /* events since the start */

/* Copy @line without its pairs key=value, which are for programs. @name gets the value that names
 * another node, and is otherwise unchanged. */
static void drop_pairs(const char *line, char ret_text[RECENT_TEXT_ROOM],
                       char name[NODE_NAME_LENGTH_MAX + 1])
{
    ret_text[0] = '\0';
    for (; *line != '\0'; line += strspn(line, " ")) {
        size_t key = strspn(line, "abcdefghijklmnopqrstuvwxyz_"), end = strlen(ret_text);
        size_t length = strcspn(line, line[key] == '=' ? " ;" : " ");

        if (line[key] != '=') {
            (void)text_join(ret_text, RECENT_TEXT_ROOM, *line == ';' ? "" : " ", "%.*s",
                            (int)length, line);
        } else if (end > 0 && ret_text[end - 1] == ':') {
            ret_text[end - 1] = '\0';
        }
        if (strncmp(line, "peer=", key + 1) == 0 || strncmp(line, "leader=", key + 1) == 0) {
            (void)snprintf(name, NODE_NAME_LENGTH_MAX + 1, "%.*s", (int)(length - key - 1),
                           line + key + 1);
        }
        line += length;
    }
}

/* "a member does not answer: peer=beta voters=3" becomes "beta does not answer". */
static void reword(const char *line, char ret_text[RECENT_TEXT_ROOM])
{
    static const char *const subjects[] = {"a member", "the leader", "the peer", "a node",
                                           "that node"};
    char text[RECENT_TEXT_ROOM], name[NODE_NAME_LENGTH_MAX + 1] = "";

    drop_pairs(line, text, name);
    ret_text[0] = '\0';
    if (strcmp(text, "leading") == 0 || strcmp(text, "following") == 0) {
        (void)text_append(ret_text, RECENT_TEXT_ROOM, "%s is the leader now",
                          name[0] == '\0'                ? "this node"
                          : strcmp(name, "unknown") == 0 ? "another node"
                                                         : name);
        return;
    }
    for (size_t i = 0; name[0] != '\0' && i < sizeof subjects / sizeof subjects[0]; i++) {
        const char *at = strstr(text, subjects[i]);

        if (at != NULL) {
            (void)text_append(ret_text, RECENT_TEXT_ROOM, "%.*s%s%s", (int)(at - text), text, name,
                              at + strlen(subjects[i]));
            return;
        }
    }
    (void)text_append(ret_text, RECENT_TEXT_ROOM, "%s", text);
}

static void on_event(enum log_level level, const char *line)
{
    LOCK_SCOPED(&mutex);
    struct recent_event *event = &events[count++ % RECENT_MAX];

    event->unix_ms = clock_unix_ms();
    event->level = level;
    reword(line, event->text);
}

void recent_start(void)
{
    log_set_watcher(on_event);
}

unsigned recent_read(struct recent_event ret_events[RECENT_MAX])
{
    LOCK_SCOPED(&mutex);
    unsigned kept = count < RECENT_MAX ? (unsigned)count : RECENT_MAX;

    for (unsigned i = 0; i < kept; i++) {
        ret_events[i] = events[(count - 1 - i) % RECENT_MAX];
    }
    return kept;
}
