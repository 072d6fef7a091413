/* Asks a node which live objects a user's text means, and marks them with keyref.h. */
#ifndef QH_CLI_OBJECT_FIND_H
#define QH_CLI_OBJECT_FIND_H

#include "cli/core/cli.h"
#include "cli/object/attrlist.h"
#include "cli/object/keyref.h"
#include "client/core/error.h"

#define KEYFIND_MAX 64u

struct keyfind {
    struct quadhsm_object *objects[KEYFIND_MAX];
    size_t count;
    bool more; /* there are more than KEYFIND_MAX */
    /* @objects are those that are marked KEYREF_NAMED in @set. The pool owns them, and the source
     * of each description. */
    struct keyref_set set;
    const struct quadhsm_object *head; /* the name object of the version or name, or NULL */
    struct quadhsm_object **pool;
    size_t pool_count;
    char refusal[ERROR_DETAIL_ROOM]; /* for a missing right; or empty */
};

enum keyfind_aim { KEYFIND_USE, KEYFIND_CHANGE, KEYFIND_DESTROY /* KEYREF_STRICT */ };

/* Find the objects of any class with this name. Finding none is not an error. A name is refused if
 * only another key has it as its label. Returns an exit status.
 *
 * A command that only uses the key calls this in cli_guess().
 * Owns: keyfind_close(), whatever was returned. */
int keyfind_open(struct cli *cli, struct quadhsm_token *token, const char *name,
                 struct keyfind *ret_found);
/* The same for a command that changes the key. It also reads the other parts of a version, and its
 * name object. */
int keyfind_open_parts(struct cli *cli, struct quadhsm_token *token, const char *name,
                       enum keyfind_aim aim, struct keyfind *ret_found);
/* The same for a command about a name, which also wins over other keys with this label.
 * ret_found->head is NULL if @name means neither a name nor one version. */
int keyfind_open_name(struct cli *cli, struct quadhsm_token *token, const char *name,
                      struct keyfind *ret_found);
/* The two steps of keyfind_open_parts(), for a command that adds the trash in between. The second
 * one reports a missing right if @name means nothing in @set. */
int keyfind_open_unchecked(struct cli *cli, struct quadhsm_token *token, const char *name,
                           enum keyfind_aim aim, struct keyfind *ret_found);
int keyfind_check_rights(struct cli *cli, const struct keyfind *found, const struct keyref_set *set,
                         const char *name);
/* Also read all objects of @key_name, and choose again for @name. */
int keyfind_add_versions(struct cli *cli, struct quadhsm_token *token, struct bytes key_name,
                         const char *name, struct keyfind *found);
void keyfind_close(struct keyfind *found);

/* Find up to KEYFIND_MAX objects with all these attributes. @name is for the error message. Returns
 * an exit status. */
int keyfind_query(struct cli *cli, struct quadhsm_token *token, const struct attrlist *query,
                  const char *name, struct objects *ret_found);
/* The same for a warning about other keys. Keys on which the user has no right are no error. */
int keyfind_query_visible(struct cli *cli, struct quadhsm_token *token,
                          const struct attrlist *query, const char *name,
                          struct objects *ret_found);

/* For advice about related keys, which never leads into another folder. The second one looks for a
 * private key with the CKA_ID of @object, and returns false if it finds none. */
struct keyinfo;
bool keyfind_same_folder(const struct quadhsm_object *object, const struct quadhsm_object *other);
bool keyfind_private_of(struct quadhsm_token *token, const struct quadhsm_object *object,
                        struct keyinfo *ret_info);

/* Keep a search for related objects in the folder of @object, which may not be the nearest one. */
void keyfind_add_folder(struct attrlist *query, const struct quadhsm_object *object);
/* keyref_full_name() of a name object or a version. No label hides it. */
const char *keyfind_full_name(const struct quadhsm_object *object, char ret_name[KEYREF_NAME_ROOM]);

/* For commands that cannot be undone. These two return an exit status. The first one refuses the
 * label of a name with several versions, and may choose again as keyfind_add_versions() does. */
int keyfind_check_label(struct cli *cli, struct quadhsm_token *token, const char *name,
                        struct keyfind *found);
int keyfind_check_destroyable(struct cli *cli, const struct keyref_object *object);
/* Call this when the marked objects of @set are gone. If the newest version of a name was among
 * them, say what has become of the name. Returns the version that has taken over, or 0. */
uint64_t keyfind_say_newest(struct cli *cli, struct quadhsm_token *token,
                            const struct keyref_set *set);

/* Append the secret or private key of each pending version of @head to @keys, the lowest first.
 * Returns a code of quadhsm.h, and reports nothing. */
int keyfind_append_pending(struct quadhsm_token *token, const struct quadhsm_object *head,
                           struct objects *keys);

/* The description borrows from @object. */
void keyfind_describe(const struct quadhsm_object *object, struct keyref_object *ret_object);

/* Does the object agree with all attributes in @wanted? Attributes that it lacks are ignored. */
bool keyfind_agrees(const struct quadhsm_object *object, const struct attrlist *wanted);

/* Report that @found is empty, has too many objects, or has only objects of the wrong class.
 * Returns an exit status. */
int keyfind_fail_none(struct cli *cli, const struct keyfind *found, const char *name);
/* Return the only object of these @classes, a set of KEYFIND_... If there is none or more than one,
 * report that and return NULL. */
#define KEYFIND_PUBLIC 1u
#define KEYFIND_PRIVATE 2u
#define KEYFIND_SECRET 4u
struct quadhsm_object *keyfind_only(struct cli *cli, const struct keyfind *found, unsigned classes,
                                    const char *name);

#endif
