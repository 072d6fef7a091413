/* Composes a configuration from single values and from parts of other files, and writes it as YAML.
 * A later value replaces an earlier one. Thread: one. */
#ifndef QH_CONFIG_COMPOSE_H
#define QH_CONFIG_COMPOSE_H

#include "config/keys.h"

/* In place of an optional value, list or section, this word removes it. */
#define COMPOSE_DEFAULT "default"

struct compose {
    const struct config_key *root; /* the table of the configuration */
    struct document *document;
    bool failed; /* Memory or room was lacking, and further calls do nothing. */
};

/* Owns: compose_close(). */
struct compose compose_begin(const struct config_key *root);
void compose_close(struct compose *compose);

/* Set the value at @path, such as "peer.listen". */
void compose_set(struct compose *compose, const char *path, const char *text);
/* Copy @entry to @path. A section is merged key by key. */
void compose_put(struct compose *compose, const char *path, const struct document_entry *entry);
/* Copy the entries of @section, which may be NULL, to the top. The table @except, which may also be
 * NULL, has the keys to pass over, unless the configuration has them too. */
void compose_merge(struct compose *compose, const struct document_entry *section,
                   const struct config_key *except);

/* Read the configuration as config_read() does. Problems have the lines of the copied entries, and
 * paths that begin with that of @origin. */
void compose_read(const struct compose *compose, const struct document_entry *origin,
                  struct config_file *file);
/* Write the comments @head and the configuration. Errors: QH_ENOMEM. Owns: free(). */
QH_RESULT compose_write(const struct compose *compose, const char *head, char **ret_text);

#endif
