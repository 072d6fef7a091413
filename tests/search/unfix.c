/* The guards that can be taken out. */
#include "tests/search/unfix.h"

#include <string.h>

#include "client/policy/classify.h"
#include "hsm/gate/fixed.h"
#include "hsm/lifecycle.h"
#include "hsm/object_inherit.h"
#include "node/approval/gate.h"
#include "node/approval/judge.h"
#include "node/audit/event.h"
#include "node/change/duties.h"
#include "node/change/invariants_gate.h"
#include "node/change/rights.h"
#include "node/change/sources.h"
#include "node/control/trash.h"
#include "node/control/trash_index.h"
#include "node/control/witnesses.h"
#include "node/object/parts.h"
#include "node/request/limited.h"
#include "node/view/view_named.h"
#include "node/usage/event.h"
#include "node/view/view_origin.h"
#include "tests/search/must.h"
#include "tests/search/rig.h"
#include "wire/basis.h"

#define OP(name) QUADHSM__REQUEST__OP_##name

enum guard {
    GUARD_NONE,
    GUARD_ORIGIN,    /* a derived key knows the keys whose bytes it holds */
    GUARD_MARK,      /* the mark of a key binds its earlier copies */
    GUARD_RETENTION, /* one officer can neither end the period for undoing nor reset PINs */
    GUARD_DESTROY,   /* destroying a marked key needs an approval */
    GUARD_CLIENTS,   /* revoking an administrator needs an approval */
    GUARD_RECOVERY,  /* every policy implies the kind "recover" */
    GUARD_ASKER,     /* an approval belongs to the client and user who asked */
    GUARD_DUTIES,    /* a partition can forbid resets */
    GUARD_WITNESSES, /* witnesses are not more than data nodes */
    GUARD_EVENTS,    /* destroying a key is an event */
    GUARD_USES,      /* the use of a session copy is an event */
    GUARD_IDS,       /* the parts of versions have ids of their own */
    GUARD_TRASH,     /* also with equal ids, the trash overwrites no record */
    GUARD_PARTS,     /* the parts of a version share their state, and obey their key */
    GUARD_NAME,      /* a name object that has keys cannot be zeroized */
    GUARD_ZEROIZE,   /* zeroizing a marked key in the trash needs an approval */
    /* The world of rights has the following ones. */
    GUARD_TO_USE,    /* a use needs its right */
    GUARD_TO_CHANGE, /* a change needs its right */
    GUARD_TO_SEE,    /* a list omits the keys of others */
    GUARD_RELABEL,   /* a limited user cannot change which rights apply to a key */
    GUARD_FIXED,     /* a fixed key keeps its bytes */
    GUARD_GRANT,     /* widening rights needs an approval */
    GUARD_RULE,      /* switching fixed-keys off needs an approval */
    /* The twin test has the following ones. */
    GUARD_RIGHTS,    /* a change checks and compares the rights of its caller */
    GUARD_LEADER,    /* a leader also confirms its refusals */
    GUARD_SOURCES,   /* a new key compares the keys that it was made from */
    GUARD_NO,        /* the dispatcher holds back each "no" */
    GUARD_ALONE,     /* a node that is alone marks its answers */
    GUARD_RESTRICTS, /* a client waits until all nodes have a restriction */
    GUARD_COUNT
};

static const char *const names[GUARD_COUNT] = {[GUARD_ORIGIN] = "origin",
                                               [GUARD_MARK] = "mark",
                                               [GUARD_RETENTION] = "retention",
                                               [GUARD_DESTROY] = "destroy",
                                               [GUARD_CLIENTS] = "clients",
                                               [GUARD_RECOVERY] = "recovery",
                                               [GUARD_ASKER] = "asker",
                                               [GUARD_DUTIES] = "duties",
                                               [GUARD_WITNESSES] = "witnesses",
                                               [GUARD_EVENTS] = "events",
                                               [GUARD_USES] = "uses",
                                               [GUARD_IDS] = "ids",
                                               [GUARD_TRASH] = "trash",
                                               [GUARD_PARTS] = "parts",
                                               [GUARD_NAME] = "name",
                                               [GUARD_ZEROIZE] = "zeroize",
                                               [GUARD_RIGHTS] = "rights",
                                               [GUARD_LEADER] = "leader",
                                               [GUARD_SOURCES] = "sources",
                                               [GUARD_NO] = "no",
                                               [GUARD_ALONE] = "alone",
                                               [GUARD_RESTRICTS] = "restricts",
                                               [GUARD_TO_USE] = "right-to-use",
                                               [GUARD_TO_CHANGE] = "right-to-change",
                                               [GUARD_TO_SEE] = "right-to-see",
                                               [GUARD_RELABEL] = "relabel",
                                               [GUARD_FIXED] = "fixed",
                                               [GUARD_GRANT] = "grant",
                                               [GUARD_RULE] = "rule"};

static enum guard chosen, out;

bool unfix_choose(const char *name)
{
    for (enum guard guard = GUARD_NONE + 1; guard < GUARD_COUNT; guard++) {
        chosen = strcmp(name, names[guard]) == 0 ? guard : chosen;
    }
    return chosen != GUARD_NONE;
}

void unfix_enable(bool on)
{
    out = on ? chosen : GUARD_NONE;
}

/* ---- copies of keys ---- */

WRAPS(object_inherit);
QH_RESULT __wrap_object_inherit(const struct object *base, const struct object *other,
                                enum object_export export, const struct mech_params *mechanism,
                                struct attributes template, struct object_inherited *ret_inherited)
{
    enum qh_err err =
        __real_object_inherit(base, other, export, mechanism, template, ret_inherited);

    if (out == GUARD_ORIGIN) {
        ret_inherited->history.origins = (struct bytes){NULL, 0};
    }
    return err;
}

WRAPS(view_origin_marks);
unsigned __wrap_view_origin_marks(const struct view *view,
                                  const uint8_t partition[PARTITION_ID_SIZE],
                                  const struct object *object)
{
    return out == GUARD_MARK ? object_marks(object)
                             : __real_view_origin_marks(view, partition, object);
}

/* ---- names and versions ---- */

WRAPS(parts_have_own_ids);
bool __wrap_parts_have_own_ids(const struct request *request)
{
    return out != GUARD_IDS && out != GUARD_TRASH && __real_parts_have_own_ids(request);
}

/* Without the guard, a destroyed object takes the place of this second, free or not. */
WRAPS(change_put);
void __wrap_change_put(struct change_list *list, struct bytes key, struct bytes value)
{
    struct record_trash trash;
    struct record_key place;

    if (out == GUARD_TRASH && record_key_is_trash(key, &trash) && trash.object != NULL) {
        place = record_key_destroyed(rig_unix_s() + rig_directory()->keep_s, trash.partition,
                                     trash.object);
        key = record_key_bytes(&place);
    }
    __real_change_put(list, key, value);
}

WRAPS(parts_share);
QH_RESULT __wrap_parts_share(struct edits *edits, const struct object *part,
                             struct attributes changes)
{
    return out == GUARD_PARTS ? QH_OK : __real_parts_share(edits, part, changes);
}

WRAPS(view_named_key_of);
const struct view_object *__wrap_view_named_key_of(const struct view *view,
                                                   const uint8_t partition[PARTITION_ID_SIZE],
                                                   const struct object *object)
{
    return out == GUARD_PARTS ? NULL : __real_view_named_key_of(view, partition, object);
}

/* The linker cannot redirect this function's call of view_named_key_of(), which is in its file. */
WRAPS(view_origin_may);
QH_RESULT __wrap_view_origin_may(const struct view *view,
                                 const struct directory_partition *partition,
                                 const struct object *key, enum object_use use, bool was_newest,
                                 uint64_t now_unix_s, const char **ret_why)
{
    const struct view_object *head =
        out == GUARD_PARTS ? view_named_head_of(view, partition, key) : NULL;
    enum qh_err err;

    if (head == NULL) {
        return __real_view_origin_may(view, partition, key, use, was_newest, now_unix_s, ret_why);
    }
    err = named_may(head->object, key, use, was_newest, ret_why);
    return err == QH_OK ? lifecycle_may(key, use, now_unix_s, ret_why) : err;
}

WRAPS(parts_remove);
QH_RESULT __wrap_parts_remove(struct edits *edits, const uint8_t id[OBJECT_ID_SIZE],
                              const char **ret_detail)
{
    return out == GUARD_NAME && edits->request->message->op_case == OP(ZEROIZE)
               ? edits_remove(edits, id)
               : __real_parts_remove(edits, id, ret_detail);
}

/* ---- rights and fixed keys ---- */

WRAPS(limited_require);
QH_RESULT __wrap_limited_require(const struct request *request, const struct object *object,
                                 unsigned uses, const char **ret_why)
{
    if ((out == GUARD_TO_USE && (uses & KEY_RIGHT_USE) != 0) ||
        (out == GUARD_TO_CHANGE && (uses & (KEY_RIGHT_CREATE | KEY_RIGHT_MANAGE)) != 0)) {
        return QH_OK;
    }
    return __real_limited_require(request, object, uses, ret_why);
}

WRAPS(limited_sees);
bool __wrap_limited_sees(const struct key_rights *rights, const struct object *object)
{
    return out == GUARD_TO_SEE || __real_limited_sees(rights, object);
}

WRAPS(limited_refuse);
QH_RESULT __wrap_limited_refuse(const char *what, const char **ret_why)
{
    return out == GUARD_RELABEL ? QH_OK : __real_limited_refuse(what, ret_why);
}

WRAPS(fixed_may);
QH_RESULT __wrap_fixed_may(const struct object *key, enum purpose purpose,
                           const struct fixed_use *use, const char **ret_why)
{
    return out == GUARD_FIXED ? QH_OK : __real_fixed_may(key, purpose, use, ret_why);
}

/* ---- approvals ---- */

static bool is_judging;

WRAPS(trash_index_next);
bool __wrap_trash_index_next(const struct trash_index *index, const uint8_t id[OBJECT_ID_SIZE],
                             size_t *position, struct store_record *ret_record)
{
    return !(out == GUARD_ZEROIZE && is_judging) &&
           __real_trash_index_next(index, id, position, ret_record);
}

static bool is_unguarded(const Quadhsm__Request *message)
{
    switch ((int)message->op_case) {
    case OP(BACKUP_SETTINGS):
        return out == (message->backup_settings->key.len > 0 ? GUARD_RECOVERY : GUARD_RETENTION);
    case OP(ROLE_INIT):
        return out == GUARD_RETENTION;
    case OP(DESTROY):
        return out == GUARD_DESTROY;
    case OP(CLIENT_REVOKE):
        return out == GUARD_CLIENTS;
    case OP(RIGHTS_SET):
        return out == GUARD_GRANT;
    case OP(PARTITION_RULES):
        return out == GUARD_RULE;
    default:
        return false;
    }
}

WRAPS(approval_judge);
Quadhsm__ApprovalKind __wrap_approval_judge(const struct request *request,
                                            const struct store *store, struct change_list *list)
{
    Quadhsm__ApprovalKind kind;

    is_judging = true;
    kind = is_unguarded(request->message) ? QUADHSM__APPROVAL_KIND__APPROVAL_NONE
                                          : __real_approval_judge(request, store, list);
    is_judging = false;
    return kind;
}

WRAPS(trash_until_unix_s);
uint64_t __wrap_trash_until_unix_s(const struct node *node)
{
    return out == GUARD_RETENTION && rig_directory()->keep_s == 0 ? 0
                                                                  : __real_trash_until_unix_s(node);
}

/* Without the guard, the gate cannot tell Anna from Ben. */
WRAPS(approval_gate);
QH_RESULT __wrap_approval_gate(struct request *request, const struct store *store,
                               struct change_list *list, const char **ret_detail)
{
    if (out == GUARD_ASKER && request->message->op_case == OP(TOKEN_CREATE)) {
        const struct directory_client *client = directory_client_by_name(rig_directory(), "bens");
        const struct directory_user *user =
            directory_user_by_name(rig_directory(), HSM_ROLE_SO, request->ticket.partition, "ben");

        memcpy(request->client, client->id, sizeof request->client);
        memcpy(request->client_name, client->name, sizeof request->client_name);
        memcpy(request->ticket.user, user->id, sizeof request->ticket.user);
        memcpy(request->user_name, user->name, sizeof request->user_name);
    }
    return __real_approval_gate(request, store, list, ret_detail);
}

/* ---- the other gates ---- */

WRAPS(duties_gate);
QH_RESULT __wrap_duties_gate(const struct request *request, const struct store *store,
                             struct change_list *list, const char **ret_detail)
{
    return out == GUARD_DUTIES ? QH_OK : __real_duties_gate(request, store, list, ret_detail);
}

WRAPS(invariants_gate);
QH_RESULT __wrap_invariants_gate(const struct keyring *keyring, const struct store *store,
                                 struct change_list *list, const char **ret_detail)
{
    return out == GUARD_WITNESSES ? QH_OK
                                  : __real_invariants_gate(keyring, store, list, ret_detail);
}

WRAPS(witnesses_check_token);
QH_RESULT __wrap_witnesses_check_token(const struct directory *directory, enum node_kind kind,
                                       const struct directory_node *replaced,
                                       const char **ret_detail)
{
    return out == GUARD_WITNESSES
               ? QH_OK
               : __real_witnesses_check_token(directory, kind, replaced, ret_detail);
}

/* ---- the trail ---- */

WRAPS(audit_event_put);
QH_RESULT __wrap_audit_event_put(struct change_list *list, const struct request *request,
                                 const char **ret_detail)
{
    return out == GUARD_EVENTS && request->message->op_case == OP(DESTROY)
               ? QH_OK
               : __real_audit_event_put(list, request, ret_detail);
}

WRAPS(usage_event_describe);
bool __wrap_usage_event_describe(const struct request *request, struct use *ret_use)
{
    const Quadhsm__Request *message = request->message;

    return !(out == GUARD_USES && message->op_case == OP(USE) && message->use->ref->id.len == 0) &&
           __real_usage_event_describe(request, ret_use);
}

/* ---- a node that lags ---- */

WRAPS(rights_check);
QH_RESULT __wrap_rights_check(const struct request *request, const char **ret_detail)
{
    return out == GUARD_RIGHTS ? QH_OK : __real_rights_check(request, ret_detail);
}

WRAPS(rights_compare);
bool __wrap_rights_compare(const struct request *request, struct change_list *list)
{
    return out == GUARD_RIGHTS || __real_rights_compare(request, list);
}

WRAPS(control_is_sole_voter);
bool __wrap_control_is_sole_voter(const struct control *control)
{
    return out == GUARD_LEADER ? control_is_leader(control) : __real_control_is_sole_voter(control);
}

WRAPS(sources_compare);
bool __wrap_sources_compare(const struct sources *sources, const struct request *request,
                            const struct store *store, struct change_list *list)
{
    return out == GUARD_SOURCES || __real_sources_compare(sources, request, store, list);
}

WRAPS(basis_is_no);
bool __wrap_basis_is_no(const Quadhsm__Request *request, enum qh_err err,
                        const Quadhsm__Response *response)
{
    return out != GUARD_NO && __real_basis_is_no(request, err, response);
}

WRAPS(control_is_alone);
bool __wrap_control_is_alone(const struct node *node)
{
    return out != GUARD_ALONE && __real_control_is_alone(node);
}

WRAPS(kind_restricts);
bool __wrap_kind_restricts(const Quadhsm__Request *request)
{
    return out != GUARD_RESTRICTS && __real_kind_restricts(request);
}
