/* Decides which objects a user means by NAME, NAME:vN, a label, a KMIP Name, a CKA_ID, an id or a
 * UUID. The caller describes the objects of a partition, of its trash, of a backup or of the audit
 * trail, so a text means the same everywhere. The module reads nothing itself. Pure. Thread: any.
 *
 * Users choose names, labels and CKA_IDs. Without FOLDER/, the scope of the set says in which
 * folders these fit. The ids that nodes give fit in any folder.
 *
 * Two names of one spelling have the same name object id. The id of one of them is its series. */
#ifndef QH_WIRE_KEYREF_H
#define QH_WIRE_KEYREF_H

#include "base/err.h"
#include "base/key_name.h"
#include "wire/key_reach.h"

#define KEYREF_ID_SIZE_MAX 256u
#define KEYREF_KEYS_MAX 64u /* named objects whose other parts are found */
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
    unsigned ignored;        /* ways in which the text is not to fit, as bits of keyref_hits() */
};
void keyref_read(const char *text, struct keyref *ret_ref);
void keyref_read_bytes(struct bytes text, struct keyref *ret_ref);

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
    struct bytes tags;
    enum key_reach_right right; /* for KEYREF_NEAREST */

    union { /* for the caller */
        void *source;
        const void *stored;
    };
    enum keyref_mark mark;
    unsigned hits;     /* keyref_hits(), and KEYREF_BY_SERIES if the text means its whole name */
    bool needs_folder; /* The text would fit with this object's FOLDER/ before it. */
    uint8_t *copy;     /* of the texts and the tags */
};

/* Set the name, version and part from a label that nodes give: NAME:vN, NAME:hmac:vN or
 * NAME:versions. Any key may have such a label, so use this only if nothing else is known. */
void keyref_guess(struct keyref_object *object);
bool keyref_is_head(const struct keyref_object *object);
bool keyref_is_version(const struct keyref_object *object); /* any part of one */
bool keyref_is_key(const struct keyref_object *object);     /* secret, private or public */
bool keyref_same_name(const struct keyref_object *object, const struct keyref_object *other);
/* Do two objects that the text fits make one key? */
bool keyref_is_one_key(const struct keyref_object *object, const struct keyref_object *other);
/* Write the name of @object as commands take it, with its FOLDER/. Returns @ret_name. */
const char *keyref_full_name(const struct keyref_object *object, char ret_name[KEYREF_NAME_ROOM]);
/* Do two objects have one id, although they are known to be different keys? */
bool keyref_are_twins(const struct keyref_object *object, const struct keyref_object *other);
bool keyref_same_id(const struct keyref_object *object, const struct keyref_object *other);
/* Are these two records of the same object? Older nodes gave one id to several keys. */
bool keyref_is_copy(const struct keyref_object *object, const struct keyref_object *other);

/* In which ways does @ref fit @object, as in KEYREF_STRICT? Returns a set of these bits. */
#define KEYREF_BY_NAME 1u
#define KEYREF_BY_LABEL 2u
#define KEYREF_BY_KEY_ID 4u
#define KEYREF_BY_OBJECT 8u
#define KEYREF_BY_SERIES 16u
#define KEYREF_BY_TAG 32u /* a KMIP Name */
unsigned keyref_hits(const struct keyref *ref, const struct keyref_object *object);

enum keyref_kind { KEYREF_NOTHING, KEYREF_KEY, KEYREF_VERSION, KEYREF_NAME };

enum keyref_scope {
    /* For commands that destroy or restore. The user's folder and the keys outside all folders
     * count alike, and no other folder does. So a repeated command does not go on to another
     * folder's key. */
    KEYREF_STRICT,
    KEYREF_NEAREST,  /* the rule of key_reach.h */
    KEYREF_ANYWHERE, /* for objects that a node has chosen already */
};

struct keyref_set { /* all zero at first */
    struct keyref_object *list;
    size_t count;
    struct bytes own_folder; /* borrowed */
    enum keyref_scope scope;
    char elsewhere[KEY_NAME_FOLDER_SIZE_MAX + 1]; /* keyref_elsewhere() of a node's larger set */
    /* The result of keyref_resolve(), beside the marks. */
    enum keyref_kind kind;
    bool contested; /* The text also fits a key or name that a use would not take. */
    bool straddles; /* It fits objects in a folder, and others outside. */
    bool several;   /* It is contested or straddles, or the named objects are not one key. */
};

/* Add a copy of @object. Errors: QH_ENOMEM. Owns: keyref_close(). */
QH_RESULT keyref_add(struct keyref_set *set, const struct keyref_object *object);
void keyref_close(struct keyref_set *set);
/* The first name object of @name, or NULL. */
const struct keyref_object *keyref_head_of(const struct keyref_set *set, struct bytes name);
/* Older nodes bring the versions of an earlier name back as ordinary keys with their labels. Take
 * the name from each live version whose name object is not in the set. Beside the present name,
 * only an id finds such a key. */
void keyref_drop_orphans(struct keyref_set *set);

/* Mark the objects. A command that cannot be undone must stop if set->several is true. */
void keyref_resolve(struct keyref_set *set, const char *text);
void keyref_choose(struct keyref_set *set, struct keyref ref);
/* Return an object of the version or name that the text means, or NULL if it means neither. */
const struct keyref_object *keyref_member(const struct keyref_set *set);
/* Is @object marked KEYREF_PART or KEYREF_NAMED, and not only labelled like a version or a name? */
bool keyref_is_meant(const struct keyref_set *set, const struct keyref_object *object);
/* Is the text a name that loses, because only another key has it as its label? The gateway follows
 * the name, and PKCS#11 applications follow the label, so neither is a safe guess. */
bool keyref_has_lost_name(const struct keyref_set *set);
/* A folder in which the text would fit with FOLDER/ before it, or empty bytes. If the text means
 * something, only a name counts. */
struct bytes keyref_elsewhere(const struct keyref_set *set);

#endif
