/* Has the name and the log message of each reason. */
#include "raft-glue/lead/reason.h"

#include "base/log.h"

#define GIVES_UP "this node gives up the leadership, because "
#define HANDS_OVER "this node hands over the leadership, because "
#define CHECK_NETWORK "; check its network for loss and for a small MTU"
#define CHECK_MACHINE "; if this happens often, find out what stalls this machine"

static const char *const names[LEAD_REASON_COUNT] = {
#define X(reason, name) name,
    LEAD_REASONS(X)
#undef X
};

static const struct message {
    enum log_level level;
    const char *text, *advice;
} messages[LEAD_REASON_COUNT] = {
    [LEAD_REASON_CLOSED] = {LOG_LEVEL_INFO,
                            "the leader has closed its connection, and this node asks for an "
                            "election",
                            ""},
    [LEAD_REASON_SILENT] = {LOG_LEVEL_WARNING,
                            "the leader is silent, and this node asks for an election",
                            "; if this happens often, find out what stalls that node or its "
                            "network"},
    [LEAD_REASON_NO_MAJORITY] = {LOG_LEVEL_WARNING, GIVES_UP "no majority answers",
                                 "; check that the other voters run, and can be reached"},
    [LEAD_REASON_NO_COMMITS] = {LOG_LEVEL_WARNING, GIVES_UP "its log entries reach no majority",
                                CHECK_NETWORK},
    [LEAD_REASON_STARVED] = {LOG_LEVEL_WARNING, GIVES_UP "its process pauses again and again",
                             CHECK_MACHINE},
    [LEAD_REASON_STALLED] = {LOG_LEVEL_WARNING, GIVES_UP "its disk has stalled", ""},
    [LEAD_REASON_UNWRITABLE] = {LOG_LEVEL_WARNING, GIVES_UP "it cannot write", ""},
    [LEAD_REASON_NO_PROPOSALS] = {LOG_LEVEL_WARNING,
                                  GIVES_UP "the changes of other nodes do not reach it",
                                  CHECK_NETWORK},
    [LEAD_REASON_STANDSTILL] = {LOG_LEVEL_WARNING, HANDS_OVER "its process was paused",
                                CHECK_MACHINE},
    [LEAD_REASON_DRAINED] = {LOG_LEVEL_INFO, HANDS_OVER "it is drained", ""},
    [LEAD_REASON_SPACE] = {LOG_LEVEL_INFO, HANDS_OVER "it is short of disk space", ""},
    [LEAD_REASON_STOPPING] = {LOG_LEVEL_INFO, HANDS_OVER "it stops", ""},
    [LEAD_REASON_LEAVING] = {LOG_LEVEL_INFO, HANDS_OVER "it is demoted or removed", ""},
    [LEAD_REASON_NO_KEY] = {LOG_LEVEL_INFO, HANDS_OVER "it is a witness or locked", ""},
    [LEAD_REASON_HISTORY] = {LOG_LEVEL_INFO, HANDS_OVER "its history is in doubt", ""},
    [LEAD_REASON_REGION] = {LOG_LEVEL_INFO, "moving the leadership to a preferred region", ""},
    [LEAD_REASON_ASKED] = {LOG_LEVEL_INFO, HANDS_OVER "an officer has asked for it", ""},
};

const char *lead_reason_name(enum lead_reason reason)
{
    return names[reason];
}

void lead_reason_log(enum lead_reason reason, const char *node)
{
    const struct message *message = &messages[reason];

    if (node == NULL) {
        log_line(message->level, "%s: reason=%s%s", message->text, names[reason], message->advice);
        return;
    }
    log_line(message->level, "%s: %s=%s reason=%s%s", message->text,
             reason <= LEAD_REASON_SILENT ? "leader" : "node", node, names[reason],
             message->advice);
}
