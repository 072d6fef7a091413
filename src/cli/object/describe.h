/* Describes objects in words for the command's output. No network. Thread: one. */
#ifndef QH_CLI_OBJECT_DESCRIBE_H
#define QH_CLI_OBJECT_DESCRIBE_H

#include "base/bytes.h"
#include "base/purpose.h"
#include "cli/term/output.h"
#include "client/quadhsm.h"

#define KEYINFO_TEXT_ROOM 160u
#define KEYINFO_SUBJECT_ROOM 512u

/* Where the value of a key comes from. Copies and restored keys keep it. */
enum keyinfo_origin {
    KEYINFO_NO_KEY,
    KEYINFO_GENERATED,
    KEYINFO_IMPORTED,
    KEYINFO_DERIVED,
    KEYINFO_IMPORTED_OR_DERIVED,
};

struct keyinfo {
    char handle[2 * QUADHSM_OBJECT_ID_SIZE + 1]; /* the object's own id, in hex */
    char id[KEYINFO_TEXT_ROOM];                  /* CKA_ID, in hex */
    char label[KEYINFO_TEXT_ROOM];               /* made safe to print */
    char type[48];                               /* "RSA private", "AES" */
    char size[24];                               /* "2048", "P-256"; "" if it has no size */
    char usage[KEYINFO_TEXT_ROOM];               /* "sign,decrypt" */
    char check_value[8];            /* CKA_CHECK_VALUE of a secret key, in hex; or "" */
    char folder[KEYINFO_TEXT_ROOM]; /* or "" */
    /* Of an X.509 certificate that can be read. Otherwise "" and 0. */
    char subject[KEYINFO_SUBJECT_ROOM]; /* "O = Example, CN = www", made safe to print */
    uint64_t ends_unix_s;
    enum purpose purpose;
    bool by_rule; /* Only the rule fixed-keys gives the key this purpose. */
    bool extractable, sensitive, is_private, exposed;
    enum keyinfo_origin origin;
};
/* The arguments for "%s%s%s" that write the label or the id of @info as commands take it. */
#define KEYINFO_WITH_FOLDER(info, field) \
    (info).folder, (info).folder[0] != '\0' ? "/" : "", (info).field
void keyinfo_of(const struct quadhsm_object *object, struct keyinfo *ret_info);
/* The same in a partition that has the rule fixed-keys if @fixes_all is set. */
void keyinfo_of_ruled(const struct quadhsm_object *object, bool fixes_all,
                      struct keyinfo *ret_info);
/* Write only the label and the id, as a struct keyinfo has them. */
void keyinfo_name(struct bytes label, struct bytes id, char ret_label[KEYINFO_TEXT_ROOM],
                  char ret_id[KEYINFO_TEXT_ROOM]);
json_t *keyinfo_json(const struct keyinfo *info);
/* keyinfo_json(), and the name, version, state, times and tags that @object has. */
json_t *keyinfo_object_json(const struct quadhsm_object *object);
json_t *keyinfo_ruled_json(const struct quadhsm_object *object, bool fixes_all);
/* Print the same for people, after an empty line. Prints nothing with --json. */
void keyinfo_print(const struct quadhsm_object *object, bool fixes_all,
                   const struct output *output);
/* Return true if @info describes a certificate whose end has passed. */
bool keyinfo_has_expired(const struct keyinfo *info);
/* Add the cells id, label, type, size and usage. */
void keyinfo_add_cells(const struct keyinfo *info, struct table *table);
/* Return a static warning if an import finds a key whose CKA_EXTRACTABLE is not @wanted. */
const char *keyinfo_explain_extractable(const struct quadhsm_object *object, bool wanted);

/* If @key is exposed, warn on standard error that a thief can @misuse, except with --json. */
void keyinfo_warn_exposed(const struct output *output, const struct quadhsm_object *key,
                          const char *misuse);

#endif
