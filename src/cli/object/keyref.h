/* What commands do with the result of wire/keyref.h: they word it, and put the records of the trash
 * or of a backup in order. Pure. Thread: any. */
#ifndef QH_CLI_OBJECT_KEYREF_H
#define QH_CLI_OBJECT_KEYREF_H

#include "wire/keyref.h"

#define KEYREF_DETAIL_ROOM 2048u

/* Return "label", "id" or "name", whichever the text has turned out to be. */
const char *keyref_noun(const struct keyref_set *set);
/* If set->several is true: say so, with an id for each key or name. Returns @ret_detail. */
const char *keyref_explain(const struct keyref_set *set, char ret_detail[KEYREF_DETAIL_ROOM]);
/* If @text would fit an object with its FOLDER/, say what to write and return @ret_detail.
 * Otherwise return @otherwise. */
const char *keyref_explain_folder(const struct keyref_set *set, const char *text,
                                  const char *otherwise, char ret_detail[KEYREF_DETAIL_ROOM]);
/* If the text is only the label that a name passes from version to version, return an object that
 * has it. Otherwise return NULL. */
const struct keyref_object *keyref_label_holder(const struct keyref_set *set);
/* If the set also has another version of that name, a command that cannot be undone must stop.
 * Returns @ret_detail with the reason, or else NULL. */
const char *keyref_explain_label(const struct keyref_set *set, char ret_detail[KEYREF_DETAIL_ROOM]);
/* If @object is in the trash and the set also has it as a live object, return that. Or NULL. */
const struct keyref_object *keyref_live_copy(const struct keyref_set *set,
                                             const struct keyref_object *object);
/* Also mark the other records of each marked key, under whatever name they are. */
void keyref_mark_copies(struct keyref_set *set);

/* Sort for a restore: name objects first, then newer versions before older ones, and the key of a
 * version before its other parts. Destroy in the opposite order. An older version is then never
 * the newest one in between. */
void keyref_sort(struct keyref_set *set);
/* Of the marked records of one object, leave the mark on the live one, or on the one that was
 * destroyed last. With @by_id all records with one id count as one object. The set is sorted
 * afterwards.
 */
void keyref_drop_copies(struct keyref_set *set, bool by_id);

#endif
