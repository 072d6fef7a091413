/* Searches the list of nodes to avoid. See avoid.h. */
#include "client/cluster/avoid.h"

#include <stdio.h>
#include <string.h>

#include "base/host.h"
#include "config/address.h"

#define SEPARATORS ", \t\r\n[]"

/* People copy entries of `endpoints`. An IPv6 address has more colons, and a port only after its
 * brackets. */
static void drop_port(char *word)
{
    char *colon = strchr(word, ':');

    if (colon != NULL && colon != word && colon == strrchr(word, ':')) {
        *colon = '\0';
    }
}

bool avoid_has(const char *list, const char *node, const char *host)
{
    while (list != NULL && *list != '\0') {
        size_t length = strcspn(list, SEPARATORS);
        char word[CONFIG_HOST_LENGTH_MAX + 1];

        if (length > 0 && length < sizeof word) {
            (void)snprintf(word, sizeof word, "%.*s", (int)length, list);
            drop_port(word);
            if (strcmp(word, node) == 0 || host_equal(word, host)) {
                return true;
            }
        }
        list += length + strspn(list + length, SEPARATORS);
    }
    return false;
}
