/* Fuzzes the completion of a command line. Each line of the input is a word. The output must
 * consist of lines that the shells' scripts understand. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "cli/manual/complete.h"
#include "cli/partition/rules.h"
#include "tests/fuzz/fuzz.h"

#define WORDS_MAX (2 * OPTIONS_VALUES_MAX)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const char *words[WORDS_MAX];
    char *input = strndup(size > 0 ? (const char *)data : "", size), *rest = input, *text = NULL;
    size_t text_size;
    FILE *file = open_memstream(&text, &text_size);
    unsigned count = 0;

    QH_ASSERT(input != NULL && file != NULL);
    partition_rules_setup();
    while (rest != NULL && count < WORDS_MAX) {
        words[count++] = strsep(&rest, "\n");
    }
    complete_print((int)count, words, file);
    QH_ASSERT(fclose(file) == 0);
    for (rest = text; *rest != '\0';) {
        const char *line = strsep(&rest, "\n");

        QH_ASSERT(rest != NULL);
        QH_ASSERT(strcmp(line, ":files") == 0 || strcmp(line, ":directories") == 0 ||
                  (strcspn(line, "\t :") > 0 && line[strcspn(line, "\t :")] == '\t'));
    }
    free(text);
    free(input);
    return 0;
}
