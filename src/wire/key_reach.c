/* Decides which folder a text means. See key_reach.h. */
#include "wire/key_reach.h"

#include <string.h>

enum key_reach_right key_reach_right_of(const struct key_rights *rights,
                                        struct key_rights_target target)
{
    enum key_reach_right best = rights != NULL ? KEY_REACH_SHARED : KEY_REACH_EXACT;

    for (unsigned i = 0; best != KEY_REACH_EXACT && i < rights->count; i++) {
        if (key_rights_match(&rights->list[i], target)) {
            best = rights->list[i].is_prefix ? KEY_REACH_WILDCARD : KEY_REACH_EXACT;
        }
    }
    return best;
}

enum key_reach_step key_reach_step_of(struct bytes own_folder, struct key_reach_object object)
{
    if (object.folder.size == 0) {
        return KEY_REACH_OUTSIDE;
    }
    if (bytes_compare(object.folder, own_folder) == 0) {
        return KEY_REACH_OWN;
    }
    return own_folder.size == 0 || object.by_name || object.right == KEY_REACH_EXACT
               ? KEY_REACH_OTHER
               : KEY_REACH_NONE;
}

void key_reach_offer(struct key_reach *reach, struct key_reach_object object)
{
    enum key_reach_step step = object.right == KEY_REACH_SHARED
                                   ? KEY_REACH_NONE
                                   : key_reach_step_of(reach->own_folder, object);

    if (step > reach->of_all) {
        reach->of_all = step;
    }
    if (step > reach->of_keys && object.is_key) {
        reach->of_keys = step;
    }
}

bool key_reach_takes(const struct key_reach *reach, struct key_reach_object object)
{
    enum key_reach_step step = key_reach_step_of(reach->own_folder, object);
    enum key_reach_step nearest = object.is_key ? reach->of_keys : reach->of_all;

    /* An object that needs no right yields to a match in any folder. It stays beside a match
     * outside all folders, whose public half or certificate it may be. */
    if (object.right == KEY_REACH_SHARED && nearest == KEY_REACH_OTHER) {
        return false;
    }
    return step != KEY_REACH_NONE && step >= nearest;
}

bool key_reach_is_settled(const struct key_reach *reach)
{
    return reach->of_keys == (reach->own_folder.size > 0 ? KEY_REACH_OWN : KEY_REACH_OUTSIDE);
}

struct key_rights_target key_reach_split(struct bytes text)
{
    const uint8_t *slash = text.size > 1 ? memchr(text.base, '/', text.size - 1) : NULL;
    const struct bytes folder = {text.base, slash != NULL ? (size_t)(slash - text.base) : 0};

    if (folder.size == 0 || !key_name_is_folder(folder)) {
        return (struct key_rights_target){.text = text};
    }
    return (struct key_rights_target){folder, {slash + 1, text.size - folder.size - 1}};
}

bool key_reach_is_name(struct bytes text)
{
    return key_name_valid(key_reach_split(text).text);
}
