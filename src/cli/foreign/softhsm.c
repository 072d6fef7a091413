/* Counts a SoftHSM token's files, because SoftHSM omits the objects that it cannot read. */
#include <glob.h>
#include <stdlib.h>
#include <string.h>

#include "cli/foreign/module.h"

#define LINE_ROOM 1024u

/* Read the folder of all tokens from the configuration that SoftHSM would use. */
static void find_tokens(char folder[LINE_ROOM])
{
    char own[2 * LINE_ROOM], line[LINE_ROOM];
    const char *const confs[] = {getenv("SOFTHSM2_CONF"), own, "/etc/softhsm/softhsm2.conf",
                                 "/etc/softhsm2.conf"};
    const char *home = getenv("HOME");
    FILE *file = NULL;

    (void)snprintf(own, sizeof(own), "%s/.config/softhsm2/softhsm2.conf", home ? home : "");
    for (size_t i = 0; i < sizeof(confs) / sizeof(confs[0]) && file == NULL; i++) {
        file = confs[i] != NULL ? fopen(confs[i], "re") : NULL;
    }
    while (file != NULL && fgets(line, sizeof(line), file) != NULL) {
        (void)sscanf(line, " directories.tokendir = %1023[^#\r\n]", folder);
    }
    if (file != NULL) {
        (void)fclose(file);
    }
    for (size_t end = strlen(folder); end > 0 && strchr(" \t/", folder[end - 1]) != NULL; end--) {
        folder[end - 1] = '\0';
    }
}

/* The name of the token's folder ends with its serial number, and one file is the token itself. */
bool source_check_files(const struct cli *cli, const struct source *source)
{
    char path[2 * LINE_ROOM], top[LINE_ROOM] = "";
    SCOPED(globfree) glob_t files = {.gl_pathc = 0};
    CK_TOKEN_INFO info = {.flags = 0};

    if (source->module->C_GetTokenInfo(source->slot, &info) == CKR_OK &&
        memcmp(info.model, "SoftHSM v2", 10) != 0) {
        return true;
    }
    find_tokens(top);
    (void)snprintf(path, sizeof(path), "%s/*%.4s-%.12s/{*.object,sqlite3.db}", top,
                   (const char *)info.serialNumber, (const char *)info.serialNumber + 4);
    if (glob(path, GLOB_BRACE, NULL, &files) == 0 && files.gl_pathc <= source->count + 1) {
        return true;
    }
    (void)fprintf(cli->output.err,
                  "quadhsm: objects may be missing: SoftHSM shows %zu and the token, but %zu files "
                  "match %s; keep the token, and look for unreadable or damaged files\n",
                  source->count, files.gl_pathc, path);
    return false;
}
