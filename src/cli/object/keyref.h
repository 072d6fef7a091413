/* Decides which objects a user means by NAME, NAME:vN, a label, a CKA_ID, an id or a UUID.
 * The caller describes the objects of a partition, of its trash, of a backup or of the audit trail,
 * so a text means the same in all commands. The module reads nothing itself. Pure. Thread: any.
 *
 * Users choose names, labels and CKA_IDs. Without FOLDER/, these fit only objects outside all
 * folders, and those in the user's own folder. So the user of one folder can neither divert nor
 * block the commands of others, and a repeated command does not go on to another folder's key. The
 * ids that nodes give fit in any folder.
 *
 * Two names of one spelling have the same name object id. The id of one of them is its series. */
#ifndef QH_CLI_OBJECT_KEYREF_H
#define QH_CLI_OBJECT_KEYREF_H

#include "base/err.h"
#include "base/key_name.h"

#define KEYREF_ID_SIZE_MAX 256u
#define KEYREF_KEYS_MAX 64u /* named objects whose other parts are found */
#define KEYREF_DETAIL_ROOM 2048u
#define KEYREF_NAME_ROOM                                                    \
    (KEY_NAME_FOLDER_SIZE_MAX + 1u + KEY_NAME_SIZE_MAX + 1u) /* FOLDER/NAME \
                                                              */

/* The readings of a text. It borrows the text. */
struct keyref {
    struct bytes text;
    struct bytes name;          /* empty unless the text has the form NAME or NAME:vN */
    uint32_t version;           /* 0: the text has none */
    struct bytes folder, label; /* empty unless the text has the form FOLDER/LABEL */
    uint8_t id[KEYREF_ID_SIZE_MAX];
    size_t id_size;          /* 0: the text, after its FOLDER/, is not an id */
    struct bytes own_folder; /* of the user; keyref_read() leaves it empty */
};
void keyref_read(const char *text, struct keyref *ret_ref);

enum keyref_mark {
    KEYREF_UNRELATED,
    KEYREF_RIVAL,     /* It fits the text, but a use takes another key. */
    KEYREF_COMPANION, /* It comes back with a named object, but is not destroyed with it. */
    KEYREF_PART,      /* It is another part of the version or the name. */
    KEYREF_NAMED,     /* The text stands for it. A name stands for its newest version. */
};

struct keyref_object {
    uint8_t id[OBJECT_ID_SIZE];
    uint64_t object_class;
    struct bytes label, key_id, folder;
    uint64_t until_unix_s; /* 0: the object is not in the trash */
    /* The following fields describe a name object (CKO_DATA) or a part of a version. */
    struct bytes name; /* empty: it is neither */
    uint8_t series[KEY_NAME_SERIES_SIZE];
    uint32_t version; /* of a name object: the newest; 0: not known */
    enum key_name_part part;
    uint64_t created_unix_s; /* 0: not known */
    /* These two are known only of the trash, and not of that of an older node. */
    uint64_t destroyed_revision;
    uint8_t other_id[OBJECT_ID_SIZE]; /* of a version; it tells two keys with one id apart */
    /* These two are known only of live objects. */
    bool needs_officers, is_permanent;

    void *source; /* for the caller */
    enum keyref_mark mark;
    unsigned hits;     /* keyref_hits(), and KEYREF_BY_SERIES if the text means its whole name */
    bool needs_folder; /* The text would fit with this object's FOLDER/ before it. */
    uint8_t *copy;     /* of the four texts */
};

/* Set the name, version and part from a label that nodes give: NAME:vN, NAME:hmac:vN or
 * NAME:versions. Any key may have such a label, so use this only if nothing else is known. */
void keyref_guess(struct keyref_object *object);
bool keyref_is_head(const struct keyref_object *object);
/* Write the name of @object as commands take it, with its FOLDER/. Returns @ret_name. */
const char *keyref_full_name(const struct keyref_object *object, char ret_name[KEYREF_NAME_ROOM]);
/* Do two objects have one id, although they are known to be different keys? */
bool keyref_are_twins(const struct keyref_object *object, const struct keyref_object *other);
bool keyref_same_id(const struct keyref_object *object, const struct keyref_object *other);
/* Are these two records of the same object? Older nodes gave one id to several keys. */
bool keyref_is_copy(const struct keyref_object *object, const struct keyref_object *other);

/* In which ways does @ref fit @object? Returns a set of these bits. */
#define KEYREF_BY_NAME 1u
#define KEYREF_BY_LABEL 2u
#define KEYREF_BY_KEY_ID 4u
#define KEYREF_BY_OBJECT 8u
#define KEYREF_BY_SERIES 16u
unsigned keyref_hits(const struct keyref *ref, const struct keyref_object *object);

enum keyref_kind { KEYREF_NOTHING, KEYREF_KEY, KEYREF_VERSION, KEYREF_NAME };

struct keyref_set { /* all zero at first */
    struct keyref_object *list;
    size_t count;
    struct bytes own_folder; /* borrowed */
    /* The result of keyref_resolve(), beside the marks. */
    enum keyref_kind kind;
    bool contested; /* The text also fits a key or name that a use would not take. */
    bool straddles; /* It fits objects in a folder, and others outside. */
    bool several;   /* It is contested or straddles, or the named objects are not one key. */
};

/* Add a copy of @object. Errors: QH_ENOMEM. Owns: keyref_close(). */
QH_RESULT keyref_add(struct keyref_set *set, const struct keyref_object *object);
void keyref_close(struct keyref_set *set);

/* Mark the objects. A command that cannot be undone must stop if set->several is true. */
void keyref_resolve(struct keyref_set *set, const char *text);
/* Return an object of the version or name that the text means, or NULL if it means neither. */
const struct keyref_object *keyref_member(const struct keyref_set *set);
/* Is @object marked KEYREF_PART or KEYREF_NAMED, and not only labelled like a version or a name? */
bool keyref_is_meant(const struct keyref_set *set, const struct keyref_object *object);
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
