/* Turns the words of QUADHSM_LOG into a level for each destination. */
#include "client/core/notice_wish.h"

#include <string.h>

#define SEPARATORS ", "
#define PATH_PREFIX "syslog="

struct words {
    bool syslog, standard_error, trace, off;
};

static bool is(const char *word, size_t length, const char *name)
{
    return length == strlen(name) && strncmp(word, name, length) == 0;
}

/* The path must be absolute, because the program may change its directory. */
static bool take_path(const char *word, size_t length, struct notice_wish *wish)
{
    size_t prefix = strlen(PATH_PREFIX);

    if (length <= prefix || strncmp(word, PATH_PREFIX, prefix) != 0 || word[prefix] != '/' ||
        length - prefix > GUEST_LOG_PATH_LENGTH_MAX) {
        return false;
    }
    memcpy(wish->path, word + prefix, length - prefix);
    wish->path[length - prefix] = '\0';
    return true;
}

static void take_word(const char *word, size_t length, struct words *words,
                      struct notice_wish *wish)
{
    if (is(word, length, "syslog") || take_path(word, length, wish)) {
        words->syslog = true;
    } else if (is(word, length, "stderr")) {
        words->standard_error = true;
    } else if (is(word, length, "trace") || is(word, length, "debug")) {
        words->trace = true;
    } else if (is(word, length, "off")) {
        words->off = true;
    } else {
        wish->misspelt = true;
        words->standard_error = true;
    }
}

void notice_wish_parse(const char *text, struct notice_wish *ret_wish)
{
    struct notice_wish wish = {.syslog = NOTICE_NOTHING};
    struct words words = {.off = false};
    enum notice_level level;

    while (text != NULL && *(text += strspn(text, SEPARATORS)) != '\0') {
        size_t length = strcspn(text, SEPARATORS);

        take_word(text, length, &words, &wish);
        text += length;
    }
    level = words.off ? NOTICE_NOTHING : words.trace ? NOTICE_TRACE : NOTICE_WARNINGS;
    if (words.syslog || words.standard_error) {
        wish.syslog = words.syslog ? level : NOTICE_NOTHING;
        wish.standard_error = words.standard_error ? level : NOTICE_NOTHING;
    } else if (!words.off) {
        wish.syslog = NOTICE_WARNINGS;
        wish.standard_error = words.trace ? NOTICE_TRACE : NOTICE_FAILURES;
        wish.only_terminal = !words.trace;
    }
    *ret_wish = wish;
}
