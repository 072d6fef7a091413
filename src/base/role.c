/* The names of the roles. See role.h. */
#include "base/role.h"

#include <string.h>

static const char *const words[] = {"", "so", "po", "co", "cu", "auditor", "monitor"};
#define COUNT (sizeof words / sizeof words[0])

const char *role_word(unsigned role, const char *otherwise)
{
    return role > 0 && role < COUNT ? words[role] : otherwise;
}

unsigned role_by_word(const char *word)
{
    unsigned role = COUNT - 1;

    while (role > 0 && strcmp(word, words[role]) != 0) {
        role--;
    }
    return role;
}
