/* The steps that the import of a file and of a wrapped key share. An importer finds out what the
 * partition has already, and collects the objects. It reports them if the import succeeds, and
 * takes the new ones back if it fails. Functions that return an int return an exit status. Thread:
 * one. */
#ifndef QH_CLI_KEY_IMPORTER_H
#define QH_CLI_KEY_IMPORTER_H

#include "cli/keyfile/keyfile.h"
#include "cli/object/find.h"
#include "cli/object/template.h"

#define IMPORTER_OBJECTS_MAX (2 * KEYFILE_KEYS_MAX + KEYFILE_CERTIFICATES_MAX)

struct importer { /* all zero at first, except @cli */
    struct cli *cli;
    struct quadhsm_token *token;
    const char *folder; /* of keybounds_find_scope() */
    /* The label and the id of the present key. */
    const char *label;
    struct keyplan_id id;
    bool trial; /* Keys become session objects without a name, and are not collected. */
    struct quadhsm_object *objects[IMPORTER_OBJECTS_MAX]; /* NULL: taken back */
    bool made[IMPORTER_OBJECTS_MAX];
    unsigned count;
};

/* Log in as co, and let the node catch up. Owns: importer_close(), whatever was returned. */
int importer_open(struct importer *importer);
void importer_close(struct importer *importer);
/* keyfind_query() in the folder of the new objects. */
int importer_query(const struct importer *importer, const struct attrlist *query, const char *name,
                   struct objects *ret_found);
/* If @found is empty, fill it with the objects that fit @query, and that `key set --folder` has
 * taken away from outside all folders. With --folder, none count. */
int importer_query_moved(const struct importer *importer, const struct attrlist *query,
                         struct objects *found);

/* Add the attributes of the present key to @template, except its uses and its value. */
void importer_describe(const struct importer *importer, uint64_t object_class, uint64_t key_type,
                       struct attrlist *template);
/* Add its uses, purpose and folder. A @weak key only decrypts, unwraps and verifies. */
void importer_add_uses(const struct importer *importer, uint64_t object_class, uint64_t key_type,
                       bool weak, struct attrlist *template);
/* Refuse --transport unless @key_type is CKK_AES. */
int importer_check_transport(const struct importer *importer, uint64_t key_type);

enum importer_place {
    IMPORTER_BY_ID,      /* A different key with this CKA_ID is an error. */
    IMPORTER_BY_LABEL,   /* CKA_EXTRACTABLE must also agree, because it cannot be set later. */
    IMPORTER_BY_VERSION, /* The node refuses the import if another key is this version. */
};
/* Look for the key that @template would make. @identity has the attributes that distinguish it from
 * other keys. *ret_object is the key, or NULL. Owns: quadhsm_object_free(). */
int importer_look(const struct importer *importer, enum importer_place place,
                  const struct attrlist *template, const struct attrlist *identity,
                  struct quadhsm_object **ret_object);
/* Warn if a key of the class of @template has its label. That is no error, because applications
 * that rotate keys give one label to several keys. */
int importer_warn_label(const struct importer *importer, const struct attrlist *template);

/* Takes over @object. */
void importer_add(struct importer *importer, struct quadhsm_object *object, bool made);
/* Create an object and add it. @doing begins the error message, and the label follows. */
int importer_create(struct importer *importer, const struct attrlist *template, const char *doing);
/* The same for the certificate of an issuer. If the rule unique-labels refuses its label, the label
 * gets the start of its CKA_ID as a suffix. */
int importer_create_issuer(struct importer *importer, const struct attrlist *template);
/* If @certificate is for the version of a name that has the label, relabel the stored certificates
 * of that name: this version's get the label, and the others lose it. */
int importer_settle_certificates(const struct importer *importer,
                                 const struct keyfile_certificate *certificate);
/* Print the objects. If @status is a failure, destroy the new ones first, and print only those that
 * remain, or nothing with --json. */
void importer_report(struct importer *importer, int status);

#endif
