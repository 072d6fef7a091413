/* Decides which folder a text without a folder means. This is the rule for each interface:
 *
 * Only keys on which the user has a right count. The text means those in the user's own folder, if
 * there are any. Otherwise it means those outside all folders, and otherwise those in other
 * folders. For a user with a folder, a label or a CKA_ID takes that last step only with a right
 * that names the key exactly, so that a wildcard never diverts a program. Names are unique in the
 * partition, and always take it.
 *
 * The caller offers each object that the text fits and the user may see, and then asks which of
 * them are taken. A certificate or a data object hides no key. Pure. Thread: any. */
#ifndef QH_WIRE_KEY_REACH_H
#define QH_WIRE_KEY_REACH_H

#include "wire/key_rights.h"

enum key_reach_right {
    KEY_REACH_EXACT, /* A pattern without a '*' matches, or the user is unlimited. */
    KEY_REACH_WILDCARD,
    KEY_REACH_SHARED, /* The user sees the object without a right, so it hides nothing. */
};
enum key_reach_right key_reach_right_of(const struct key_rights *rights,
                                        struct key_rights_target target);

struct key_reach_object {
    struct bytes folder;
    enum key_reach_right right;
    bool is_key;  /* or a name object */
    bool by_name; /* The text is its name, or one of its KMIP Names. */
};

/* A greater step is nearer to the user. */
enum key_reach_step { KEY_REACH_NONE, KEY_REACH_OTHER, KEY_REACH_OUTSIDE, KEY_REACH_OWN };
enum key_reach_step key_reach_step_of(struct bytes own_folder, struct key_reach_object object);

struct key_reach { /* all zero at first, except @own_folder */
    struct bytes own_folder;
    enum key_reach_step of_keys, of_all; /* the nearest steps so far */
};
void key_reach_offer(struct key_reach *reach, struct key_reach_object object);
bool key_reach_takes(const struct key_reach *reach, struct key_reach_object object);
/* Can no further object change the result for keys? */
bool key_reach_is_settled(const struct key_reach *reach);

/* Split FOLDER/TEXT. If @text has another form, the folder is empty and the text is whole. */
struct key_rights_target key_reach_split(struct bytes text);
/* Has @text the form NAME or FOLDER/NAME? */
bool key_reach_is_name(struct bytes text);

#endif
