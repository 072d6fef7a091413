/* Reads a YAML file into a tree of values, sections and lists, with the line of each. It refuses
 * what a configuration never needs: anchors, aliases, keys that are given twice, and a second
 * document. Every value is text, whatever its quotes or tag. keys.h gives the tree a meaning.
 * Thread: one. */
#ifndef QH_CONFIG_DOCUMENT_H
#define QH_CONFIG_DOCUMENT_H

#include "base/bytes.h"
#include "base/err.h"
#include "config/problems.h"

#define DOCUMENT_ENTRIES_MAX 2048u  /* keys and entries of lists; a host has up to 19 */
#define DOCUMENT_DEPTH_MAX 6u       /* sections within sections */
#define DOCUMENT_KEY_LENGTH_MAX 63u /* characters */
#define DOCUMENT_PATH_ROOM 320u     /* of a key with its sections: client.listen, endpoints[2] */

enum document_kind { DOCUMENT_VALUE, DOCUMENT_SECTION, DOCUMENT_LIST };

struct document_entry {
    struct document_entry *parent; /* NULL for the file's own section */
    struct document_entry *first;  /* the first entry of a section or list */
    struct document_entry *next;   /* the next entry of the parent */
    enum document_kind kind;
    unsigned line;     /* of the key, counted from 1 */
    unsigned position; /* in a list, counted from 1 */
    unsigned count;    /* of the entries of a section or list */
    char key[DOCUMENT_KEY_LENGTH_MAX + 1];
    char *text; /* of a value */
};

struct document {
    unsigned count;
    struct document_entry entries[DOCUMENT_ENTRIES_MAX]; /* in the order of the file */
};

/* The first entry of the result is the file's own section.
 * Errors: QH_ECONFIG, with a line in @problems; QH_ENOMEM. Owns: document_free(). */
QH_RESULT document_read(struct bytes text, struct problems *problems,
                        struct document **ret_document);
void document_free(struct document *document); /* NULL is allowed */

/* Return the entry @key of @section. Returns NULL if there is none, or if @section is NULL. */
const struct document_entry *document_find(const struct document_entry *section, const char *key);
/* The same for a @name that may have several parts, as in "ssh.port". */
const struct document_entry *document_find_path(const struct document_entry *section,
                                                const char *name);
/* Format an entry's path, such as "client.listen" or "endpoints[2]". The file's path is "". */
void document_path(const struct document_entry *entry, char ret_path[DOCUMENT_PATH_ROOM]);
/* Append @key to the path of a section. */
void document_path_append(char path[DOCUMENT_PATH_ROOM], const char *key);

#endif
