/* Reads the lines "[REMOTE]" and "KEY = VALUE" of rclone's configuration. See rclone_config.h. */
#include "config/rclone_config.h"

#include <string.h>

#include "base/explain.h"
#include "base/utf8.h"

#define FILE_KEY_END "_file"

struct cutting {
    const char *prefix;
    struct text *out;
    struct rclone_config_files *files;
    struct bytes remotes[RCLONE_CONFIG_REMOTES_MAX];
    unsigned remote_count;
    const char *problem;
};

static struct bytes trim(struct bytes text)
{
    while (text.size > 0 && text.base[0] <= ' ') {
        text = (struct bytes){text.base + 1, text.size - 1};
    }
    while (text.size > 0 && text.base[text.size - 1] <= ' ') {
        text.size--;
    }
    return text;
}

/* Take the text before the first @separator from *@rest, or all of it. */
static struct bytes take(struct bytes *rest, char separator)
{
    struct bytes part = {rest->base, 0};
    size_t used;

    while (part.size < rest->size && part.base[part.size] != (uint8_t)separator) {
        part.size++;
    }
    used = part.size + (part.size < rest->size);
    *rest = (struct bytes){rest->base + used, rest->size - used};
    return part;
}

static void need_remote(struct cutting *cutting, struct bytes place)
{
    struct bytes rest = place, name = take(&rest, ':');

    if (name.size == 0 || name.size == place.size || memchr(name.base, '/', name.size) != NULL) {
        return;
    }
    for (unsigned i = 0; i < cutting->remote_count; i++) {
        if (bytes_compare(cutting->remotes[i], name) == 0) {
            return;
        }
    }
    if (cutting->remote_count == RCLONE_CONFIG_REMOTES_MAX) {
        cutting->problem =
            explain_text("the remote needs more than %u sections", RCLONE_CONFIG_REMOTES_MAX);
        return;
    }
    cutting->remotes[cutting->remote_count++] = name;
}

static bool names_file(struct bytes key)
{
    size_t length = strlen(FILE_KEY_END);

    return key.size > length &&
           text_equals((struct bytes){key.base + key.size - length, length}, FILE_KEY_END);
}

static void copy_line(struct cutting *cutting, struct bytes line)
{
    struct rclone_config_files *files = cutting->files;
    struct bytes rest = line, key = trim(take(&rest, '=')), value = trim(rest);

    if (line.base[0] == '[' || !names_file(key) || value.size == 0) {
        text_add(cutting->out, "%.*s\n", (int)line.size, line.base);
    } else if (files->count < RCLONE_CONFIG_FILES_MAX) {
        text_add(cutting->out, "%.*s = %s%u\n", (int)key.size, key.base, cutting->prefix,
                 files->count);
        files->paths[files->count++] = value;
    } else {
        cutting->problem =
            explain_text("the remote names more than %u files", RCLONE_CONFIG_FILES_MAX);
    }
    if (text_equals(key, "remote")) { /* of the types crypt, alias and others */
        need_remote(cutting, value);
    }
    while (text_equals(key, "upstreams") && value.size > 0) { /* of the type union */
        need_remote(cutting, take(&value, ' '));
    }
}

static void copy_section(struct cutting *cutting, struct bytes config, struct bytes remote)
{
    bool inside = false, found = false;

    while (config.size > 0) {
        struct bytes line = trim(utf8_trim_line(take(&config, '\n')));

        if (text_begins(line, "[")) {
            struct bytes rest = {line.base + 1, line.size - 1};

            inside = bytes_compare(trim(take(&rest, ']')), remote) == 0;
            found = found || inside;
        }
        if (inside && line.size > 0 && line.base[0] != '#' && line.base[0] != ';') {
            copy_line(cutting, line);
        }
    }
    if (!found) {
        cutting->problem = "it lacks the remote, or one that the remote builds on";
    }
}

const char *rclone_config_cut(struct bytes config, const char *place, const char *prefix,
                              struct text *out, struct rclone_config_files *ret_files)
{
    struct cutting cutting = {.prefix = prefix, .out = out, .files = ret_files};

    ret_files->count = 0;
    if (config.size > 0 && memchr(config.base, 0, config.size) != NULL) {
        return "it is not a text in UTF-8";
    }
    if (text_contains(config, "RCLONE_ENCRYPT_V")) {
        return "it is encrypted, and a timer cannot type its password";
    }
    need_remote(&cutting, text_bytes(place));
    for (unsigned i = 0; i < cutting.remote_count; i++) {
        copy_section(&cutting, config, cutting.remotes[i]);
    }
    return out->cut ? explain_text("the remote has more than %zu bytes", out->room)
                    : cutting.problem;
}
