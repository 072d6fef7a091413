/* Keeps the results of recent searches for a short time (doc/decisions/0006-cached-searches.md).
 * Only token objects are cached, because the module has the session objects itself.
 * Thread: the module's lock, except for templates. */
#ifndef QH_PKCS11_SEARCH_CACHE_H
#define QH_PKCS11_SEARCH_CACHE_H

#include "pkcs11/table/handle.h"
#include "pkcs11/template.h"

#define SEARCH_CACHE_MAX 256u           /* searches */
#define SEARCH_CACHE_HANDLES_MAX 256u   /* handles in one result */
#define SEARCH_CACHE_TEMPLATE_MAX 4096u /* bytes */

/* An immutable copy of a template with its values. */
struct search_template {
    size_t count;
    struct quadhsm_attribute *attributes;
    uint8_t *bytes; /* type, size and value of each attribute; equal templates have equal bytes */
    size_t size;
};
/* Errors: QH_ENOMEM. */
QH_RESULT search_template_copy(const struct template *template, struct search_template *ret_copy);
void search_template_close(struct search_template *template);

/* Identifies a search. */
struct search_cache_key {
    const struct search_template *template;
    uint64_t slot;
    uint64_t login;    /* login_current() */
    uint64_t revision; /* quadhsm_revision(): before the search, or now */
};

/* The result of the same search, if it is still valid and all its objects are still in @objects;
 * otherwise NULL.
 * Owns: release it with free(). */
CK_OBJECT_HANDLE *search_cache_get(const struct search_cache_key *key,
                                   const struct handle_table *objects, uint64_t now_ms,
                                   size_t *ret_count);
/* Keep the result of a search until @until_ms. Empty and very long results are not kept. */
void search_cache_put(const struct search_cache_key *key, uint64_t until_ms,
                      const CK_OBJECT_HANDLE *handles, size_t count);
void search_cache_clear(void);

#endif
