/* Joins items to a text of limited length. */
#include "health/roster.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"

void roster_add(struct roster *roster, const char *format, ...)
{
    const char *comma = roster->length > 0 ? ", " : "";
    char *end = roster->text + roster->length;
    size_t room = sizeof(roster->text) - roster->length;
    char item[ROSTER_LENGTH_MAX + 1];

    TEXT_FORMAT(item, sizeof(item), format);
    if (roster->omitted > 0 || roster->length + strlen(comma) + strlen(item) > ROSTER_LENGTH_MAX) {
        (void)snprintf(end, room, " and %u more", ++roster->omitted);
    } else {
        roster->length += (size_t)snprintf(end, room, "%s%s", comma, item);
    }
}
