/* Checks the names of keys. */
#include "base/key_name.h"

#include "base/text.h"

_Static_assert(KEY_NAME_SIZE_MAX == 128, "key_name_rule has this number");
const char key_name_rule[] =
    "this cannot be the name of a key: use 1 to 128 letters, digits, '_', '-' and '.'";

bool key_name_valid(struct bytes name)
{
    if (name.size == 0 || name.size > KEY_NAME_SIZE_MAX) {
        return false;
    }
    for (size_t i = 0; i < name.size; i++) {
        if (!text_is_alnum(name.base[i], "_-.")) {
            return false;
        }
    }
    return true;
}

_Static_assert(KEY_NAME_FOLDER_SIZE_MAX == 64, "key_name_folder_rule has this number");
const char key_name_folder_rule[] =
    "this cannot be the name of a folder: use 1 to 64 letters, digits, '_', '-' and '.'";

bool key_name_is_folder(struct bytes folder)
{
    return folder.size <= KEY_NAME_FOLDER_SIZE_MAX && key_name_valid(folder);
}

const char *key_name_state(uint64_t state)
{
    static const char *const words[] = {"unknown", "pre-active", "active", "deactivated",
                                        "compromised"};

    return words[state < sizeof words / sizeof words[0] ? state : 0];
}
