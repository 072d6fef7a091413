/* The rights of a limited user: reads them, decides by them, and words them.
 *
 * A right is a pattern and a set of uses. Rights only add, so their order means nothing. A pattern
 * is [FOLDER/]TEXT, with an optional final '*'. It matches only objects of its folder, or without
 * one only objects that have none. The first '/' ends the folder, so "/a/b" matches the label "a/b"
 * outside all folders.
 *
 * In all functions, NULL in place of rights stands for an unlimited user. Pure. Thread: any. */
#ifndef QH_WIRE_KEY_RIGHTS_H
#define QH_WIRE_KEY_RIGHTS_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/key_name.h"
#include "base/purpose.h"
#include "proto/rights.pb-c.h"

#define KEY_RIGHTS_MAX 32u /* of one user */
#define KEY_RIGHTS_TEXT_SIZE_MAX KEY_NAME_SIZE_MAX
#define KEY_RIGHTS_PATTERN_ROOM (KEY_NAME_FOLDER_SIZE_MAX + KEY_RIGHTS_TEXT_SIZE_MAX + sizeof "/*")
#define KEY_RIGHTS_USES_ROOM (sizeof "sign,verify,encrypt,decrypt,export,create,manage")

/* The numbers are stored. PURPOSE_GROUP_OTHER can do the work of the other groups, so a right has
 * it only together with them. */
enum key_right_use {
    KEY_RIGHT_SIGN = PURPOSE_GROUP_SIGN,
    KEY_RIGHT_VERIFY = PURPOSE_GROUP_VERIFY,
    KEY_RIGHT_ENCRYPT = PURPOSE_GROUP_ENCRYPT,
    KEY_RIGHT_DECRYPT = PURPOSE_GROUP_DECRYPT,
    KEY_RIGHT_USE = PURPOSE_GROUPS_ALL,
    KEY_RIGHT_EXPORT = 1 << 5,
    KEY_RIGHT_CREATE = 1 << 6,
    KEY_RIGHT_MANAGE = 1 << 7,
    KEY_RIGHT_ALL = (1 << 8) - 1
};

struct key_right {
    uint8_t uses;
    bool is_prefix;
    uint8_t folder_size, text_size;
    char folder[KEY_NAME_FOLDER_SIZE_MAX], text[KEY_RIGHTS_TEXT_SIZE_MAX]; /* not terminated */
};

struct key_rights {
    char folder[KEY_NAME_FOLDER_SIZE_MAX + 1];
    unsigned count;
    struct key_right list[]; /* in the order of the message */
};

/* What patterns see of an object. Its text is its name, or without one its label. */
struct key_rights_target {
    struct bytes folder, text;
};

/* *ret_rights is NULL if @message is. Errors: QH_EINVAL and QH_ELIMIT, with *ret_why; QH_ENOMEM.
 * Owns: free(). */
QH_RESULT key_rights_read(const Quadhsm__Rights *message, struct key_rights **ret_rights,
                          const char **ret_why);
/* The reverse. Errors: QH_ENOMEM. Owns: wire_message_free(). */
QH_RESULT key_rights_write(const struct key_rights *rights, Quadhsm__Rights **ret_message);
/* May a user have so many rights? Errors: QH_ELIMIT, with *ret_why. */
QH_RESULT key_rights_check_count(size_t count, const char **ret_why);
/* Read a pattern as a right without uses. Errors: QH_EINVAL, QH_ELIMIT; both with *ret_why. */
QH_RESULT key_rights_read_pattern(const char *pattern, struct key_right *ret_right,
                                  const char **ret_why);
/* Read words like "encrypt,decrypt", or "all". Errors: QH_EINVAL, with *ret_why. */
QH_RESULT key_rights_read_uses(const char *list, unsigned *ret_uses, const char **ret_why);

bool key_rights_match(const struct key_right *right, struct key_rights_target target);
/* Does the pattern of @wide match each object that the pattern of @narrow can match? */
bool key_rights_covers(const struct key_right *wide, const struct key_right *narrow);
bool key_rights_same_pattern(const struct key_right *one, const struct key_right *other);
/* The uses that @rights allow on @target. This decides for uses, changes and lists. */
unsigned key_rights_allow(const struct key_rights *rights, struct key_rights_target target);
/* Does @after allow anything, on any possible object, that @before does not? */
bool key_rights_widen(const struct key_rights *before, const struct key_rights *after);

/* These return @ret_text. */
const char *key_rights_uses_text(unsigned uses, char ret_text[KEY_RIGHTS_USES_ROOM]);
const char *key_rights_pattern_text(const struct key_right *right,
                                    char ret_text[KEY_RIGHTS_PATTERN_ROOM]);
/* A narrow pattern that matches @target. It is valid text whatever bytes the label has, and has no
 * single quote, so a message can show it as the argument of a command. */
const char *key_rights_pattern_for(struct key_rights_target target,
                                   char ret_text[KEY_RIGHTS_PATTERN_ROOM]);

#endif
