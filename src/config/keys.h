/* Fills a struct from a YAML file, as a table of keys says. One row gives a key's name, its type,
 * its field, its range and its default:
 *
 *   {"connections", value_number, CONFIG_FIELD(struct node_config, connections_max),
 *    .min = 1, .max = 65536, .preset = "4096"},
 *
 * The file must first have the shape of the table, without unknown or missing keys. The keys are
 * then read in the order of the table, so a key may depend on the keys above it. All problems are
 * reported together, each with its line. values.h has the common types. Thread: one. */
#ifndef QH_CONFIG_KEYS_H
#define QH_CONFIG_KEYS_H

#include <stdbool.h>
#include <stddef.h>

#include "base/buffer.h"
#include "config/document.h"

#define CONFIG_FILE_SIZE_MAX 65536u /* bytes */
#define CONFIG_KEY_LENGTH_MIN 40u   /* a shorter text in Base64 or hex is not taken for a key */

struct config_value;

/* A row of a table. A table ends with a row without a name. */
struct config_key {
    const char *name;
    /* The type of a value. It stores the text in the field, or it reports a problem. */
    void (*read)(const struct config_value *value);
    /* The keys of a section, instead of a type. A section without a field shares its parent's. */
    const struct config_key *keys;
    size_t offset, size; /* of the field, within the field of the section */
    bool required;
    bool partial; /* The section may have further keys, which another table checks. */
    bool single;  /* One value may stand for the list. */
    /* The key only opens a port or allows something. `quadhsm deploy` takes such a key from a host
     * if the deploy file leaves it out, and keeps all others. */
    bool permits;
    const char *preset;                              /* the default, as a file would write it */
    const char *example;                             /* a value for messages; NULL: the preset */
    unsigned min, max;                               /* of a number */
    const char *const *choices;                      /* of value_choice() */
    void (*inner)(const struct config_value *value); /* for a type that only prepares the text */
    /* A list has entries_max. Its type, keys and check then apply to each entry. */
    unsigned entries_min, entries_max;
    size_t count_offset; /* of the unsigned field that counts the entries */
    const char *advice;  /* ends the message about a wrong number of entries */
    /* Rules between keys, and defaults that depend on other keys. The function runs after the
     * value or section was read, and only if the file has it. Invalid values are still zero. */
    void (*check)(const struct config_value *value);
};

#define CONFIG_FIELD(type, member) \
    .offset = offsetof(type, member), .size = sizeof(((type *)NULL)->member)
#define CONFIG_LIST(type, array, count)                                            \
    .offset = offsetof(type, array), .size = sizeof(*((type *)NULL)->array),       \
    .entries_max = sizeof(((type *)NULL)->array) / sizeof(*((type *)NULL)->array), \
    .count_offset = offsetof(type, count)

/* The state of one call of config_parse(). */
struct config_file {
    struct problems problems; /* with the file's path */
    void *config;             /* the whole struct */
    bool out_of_memory;
};

/* A value or section that is being read. */
struct config_value {
    struct config_file *file;
    const struct config_value *section; /* the enclosing section */
    const struct config_key *key;
    const struct document_entry *entry; /* NULL if the file lacks the key */
    const char *text;                   /* of a value */
    void *field;
    unsigned index; /* in a list, counted from 0 */
};

/* Fill the zeroed struct @config from @text. @root is the row of the file's own section. @path
 * appears in messages, and relative paths begin at its folder. @config may be the NULL of a failed
 * allocation.
 * Errors: QH_ECONFIG, QH_ENOMEM. *ret_error then has one line for each problem, "FILE:LINE: KEY:
 *         what is wrong". It is NULL on success.
 * Owns: the caller frees *ret_error, and the strings in @config also after an error. */
QH_RESULT config_parse(const struct config_key *root, const char *path, struct bytes text,
                       void *config, char **ret_error);

/* The same for a @document. Problems are added to @file, which must have none yet. */
void config_read(const struct config_key *root, const struct document *document,
                 struct config_file *file);
/* Return the result of @file as config_parse() does. */
QH_RESULT config_result(struct config_file *file, char **ret_error);

/* Read a whole file of at most CONFIG_FILE_SIZE_MAX bytes.
 * Errors: QH_ECONFIG (size), QH_ENOTFOUND, QH_EPERM, QH_EIO, QH_ENOMEM, with *ret_error as above.
 * Owns: buffer_free(). */
QH_RESULT config_read_file(const char *path, struct buffer *ret_text, char **ret_error);

/* ---- for types and checks ---- */

/* Return the row @name of @section. Returns NULL if there is none, or if @section is NULL. */
const struct config_key *config_find_key(const struct config_key *section, const char *name);
/* Return a valid value of @key, for a message. */
const char *config_example(const struct config_key *key);
/* Does the file have the key @name, such as "port" or "ssh.port", in @section? */
bool config_has(const struct config_value *section, const char *name);
/* Report the key @name as missing, unless the file has it in @section. */
void config_require(const struct config_value *section, const char *name);
/* Report a problem with the key @name of a section or, if @name is NULL, with @value itself. */
void config_complain(const struct config_value *value, const char *name, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Is @text PEM, a JSON Web Key, or a long text in Base64 or hex? No message may show it then. */
bool config_looks_like_key(const char *text);
/* Report an invalid value. The message begins with the quoted text, unless that looks like a key,
 * and @format continues it. */
void config_refuse(const struct config_value *value, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Format a string for a field. Returns NULL without memory, and config_parse() then fails. */
char *config_format(const struct config_value *value, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#endif
