/* Fuzzes the configuration of rclone. The paths lie in the input, and cutting a result again
 * changes nothing, so the result has all remotes that it needs. */
#include <string.h>

#include "base/assert.h"
#include "config/rclone_config.h"
#include "tests/fuzz/fuzz.h"

#define ROOM 4096u

static bool cut(struct bytes config, char ret_text[ROOM])
{
    struct text out = text_begin(ret_text, ROOM, "");
    struct rclone_config_files files;
    const char *problem = rclone_config_cut(config, "vault:path", "/file-", &out, &files);

    QH_ASSERT(files.count <= RCLONE_CONFIG_FILES_MAX);
    for (unsigned i = 0; i < files.count; i++) {
        QH_ASSERT(files.paths[i].base > config.base);
        QH_ASSERT(files.paths[i].base + files.paths[i].size <= config.base + config.size);
    }
    return problem == NULL;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char first[ROOM], second[ROOM];

    if (cut((struct bytes){data, size}, first)) {
        QH_ASSERT(cut(text_bytes(first), second));
        QH_ASSERT(strcmp(first, second) == 0);
    }
    return 0;
}
