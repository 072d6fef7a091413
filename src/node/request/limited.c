/* Finds the rights of a request's user, and words their refusals. */
#include "node/request/limited.h"

#include <string.h>

#include "base/cryptoki_former.h"
#include "base/explain.h"
#include "hsm/named.h"
#include "node/request/node.h"
#include "node/view/view.h"
#include "wire/detail.h"

const struct key_rights *limited_rights(const struct request *request)
{
    static const uint8_t shared[USER_ID_SIZE];
    static const struct key_rights none;
    const struct ticket *ticket = &request->ticket;
    const struct directory_user *user;

    if ((ticket->role != HSM_ROLE_CO && ticket->role != HSM_ROLE_CU) ||
        memcmp(ticket->user, shared, sizeof shared) == 0) {
        return NULL;
    }
    /* The user may have been removed since the request was authorized. */
    user = directory_user(view_directory(request->node->view), ticket->user);
    return user != NULL ? user->rights : &none;
}

/* The NAME of a label NAME:vN, or else the label. */
static struct bytes without_version(struct bytes label)
{
    size_t end = label.size;

    while (end > 0 && label.base[end - 1] >= '0' && label.base[end - 1] <= '9') {
        end--;
    }
    if (end < label.size && end > 2 && memcmp(label.base + end - 2, ":v", 2) == 0 &&
        key_name_valid((struct bytes){label.base, end - 2})) {
        label.size = end - 2;
    }
    return label;
}

struct key_rights_target limited_target(const struct object *object)
{
    struct bytes text = named_name(object);

    if (text.size == 0) {
        text = object_bytes(object, CKA_LABEL);
    }
    if (text.size == 0) {
        text = object_bytes(object, CKA_QUADHSM_FORMER_LABEL);
    }
    if (object->object_class == CKO_CERTIFICATE) {
        text = without_version(text);
    }
    return (struct key_rights_target){object_bytes(object, CKA_QUADHSM_FOLDER), text};
}

static const char *explain_missing(const char *user, struct key_rights_target target, unsigned uses)
{
    char pattern[KEY_RIGHTS_PATTERN_ROOM], words[KEY_RIGHTS_USES_ROOM];
    bool is_nameless = target.folder.size == 0 && target.text.size == 0;

    return explain_text("the user %s %s%s on '%s': %s", user,
                        uses == LIMITED_ANY_USE ? "has no right" : "lacks the right ",
                        key_rights_uses_text(uses, words), key_rights_pattern_for(target, pattern),
                        is_nameless ? "only this pattern matches an object without a label, so "
                                      "give the object a label, or let po give the user a folder"
                                    : "let po run quadhsm rights grant USER USES PATTERN");
}

/* Each answer that has a data object also has its value, which may be a password or a key. */
static unsigned uses_to_see(const struct object *object)
{
    return object->object_class == CKO_DATA && object->is_private && !named_is_head(object)
               ? KEY_RIGHT_EXPORT
               : LIMITED_ANY_USE;
}

static bool is_enough(unsigned allowed, unsigned uses)
{
    return allowed != 0 && (uses & ~allowed) == 0;
}

QH_RESULT limited_require(const struct request *request, const struct object *object, unsigned uses,
                          const char **ret_why)
{
    struct key_rights_target target = limited_target(object);
    unsigned allowed = key_rights_allow(limited_rights(request), target);

    uses |= uses_to_see(object);
    if (is_enough(allowed, uses)) {
        return QH_OK;
    }
    *ret_why = detail_mark(DETAIL_REASON_RIGHT_MISSING,
                           explain_missing(request->user_name, target, uses & ~allowed));
    return QH_EPOLICY;
}

bool limited_sees(const struct key_rights *rights, const struct object *object)
{
    struct key_rights_target target = limited_target(object);
    bool is_shared = !limited_guards(object) && target.folder.size == 0 &&
                     (rights->folder[0] == '\0' || object_flag(object, CKA_TRUSTED));

    return is_shared || is_enough(key_rights_allow(rights, target), uses_to_see(object));
}

QH_RESULT limited_refuse(const char *what, const char **ret_why)
{
    *ret_why = detail_mark(DETAIL_REASON_RIGHT_MISSING,
                           explain_text("a limited user cannot %s: ask an unlimited co", what));
    return QH_EPOLICY;
}
