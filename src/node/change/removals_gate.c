/* The gate that notes removals. See removals_gate.h. */
#include "node/change/removals_gate.h"

#include <string.h>

#include "hsm/formats.h"
#include "hsm/reseal/removals.h"
#include "node/control/change_list_private.h"
#include "node/request/node.h"
#include "wire/frame.h"
#include "hsm/directory_credential.h"

struct noting {
    const struct request *request;
    const struct keyring *keyring;
    const struct directory *directory;
    struct removals *removals;
};

/* *ret_message stays NULL if @item deletes its record. Owns: wire_message_free(). */
static QH_RESULT open_written(const struct noting *noting, const struct change_item *item,
                              const ProtobufCMessageDescriptor *type,
                              ProtobufCMessage **ret_message)
{
    return item->step == CHANGE_PUT ? record_open(noting->keyring, buffer_bytes(item->key),
                                                  buffer_bytes(item->value), type, ret_message)
                                    : QH_OK;
}

static enum qh_err note_client(const struct noting *noting, const struct change_item *item)
{
    const struct directory_client *before =
        directory_credential_client(noting->directory, item->key.base + 2);
    MESSAGE_SCOPED ProtobufCMessage *after = NULL;
    enum qh_err err = open_written(noting, item, &qhrec__client__descriptor, &after);

    return err == QH_OK && before != NULL
               ? removals_add_losses(noting->removals, noting->directory, before,
                                     (const Qhrec__Client *)after)
               : err;
}

/* A partition also loses its name when it gets another one. */
static enum qh_err note_partition(const struct noting *noting, const struct change_item *item)
{
    const struct directory_partition *before =
        directory_partition(noting->directory, item->key.base + 2);
    MESSAGE_SCOPED ProtobufCMessage *after = NULL;
    enum qh_err err = open_written(noting, item, &qhrec__partition__descriptor, &after);

    if (err != QH_OK || before == NULL ||
        (after != NULL && strcmp(((const Qhrec__Partition *)after)->name, before->name) == 0)) {
        return err;
    }
    return removals_add(noting->removals, REMOVAL_KIND(PARTITION), before->name, "");
}

static enum qh_err note_user(const struct noting *noting, const struct change_item *item)
{
    const struct directory_user *before = directory_user(noting->directory, item->key.base + 2);

    return item->step == CHANGE_DELETE && before != NULL && before->role == HSM_ROLE_SO
               ? removals_add(noting->removals, REMOVAL_KIND(OFFICER), before->name, "")
               : QH_OK;
}

/* A replaced node is meant to return. A join ends the entry, because a restore drops all nodes, and
 * that is no removal. */
static enum qh_err note_node(const struct noting *noting, const struct change_item *item)
{
    const Quadhsm__Request *message = noting->request->message;

    (void)item;
    if (message->op_case == QUADHSM__REQUEST__OP_JOIN) {
        removals_drop(noting->removals, REMOVAL_KIND(NODE), message->join->node, "");
    }
    return message->op_case == QUADHSM__REQUEST__OP_NODE_REMOVE
               ? removals_add(noting->removals, REMOVAL_KIND(NODE), message->node_remove->node, "")
               : QH_OK;
}

static const struct noter {
    char letter;
    size_t id_size;
    enum qh_err (*note)(const struct noting *noting, const struct change_item *item);
} noters[] = {
    {'a', CLIENT_ID_SIZE, note_client},
    {'p', PARTITION_ID_SIZE, note_partition},
    {'w', USER_ID_SIZE, note_user},
    {'n', sizeof(uint64_t), note_node},
};

static const struct noter *find_noter(const struct change_item *item)
{
    for (size_t i = 0; item->step != CHANGE_COMPARE && i < sizeof noters / sizeof *noters; i++) {
        if (record_key_is_of(buffer_bytes(item->key), noters[i].letter, noters[i].id_size)) {
            return &noters[i];
        }
    }
    return NULL;
}

static bool has_noter(const struct change_list *list)
{
    for (unsigned i = 0; i < list->count; i++) {
        if (find_noter(&list->items[i]) != NULL) {
            return true;
        }
    }
    return false;
}

QH_RESULT removals_gate(const struct request *request, const struct store *store,
                        struct change_list *list)
{
    SCOPED(removals_close) struct removals removals = {.message = NULL};
    struct noting noting = {.request = request,
                            .removals = &removals,
                            .keyring = view_keyring(request->node->view),
                            .directory = view_directory(request->node->view)};
    struct record_key key = record_key_removals();
    enum qh_err err;

    if (!has_noter(list) || !formats_allow(noting.directory, FEATURE_REMOVALS)) {
        return QH_OK;
    }
    err = removals_load(noting.keyring, store, &removals);
    if (err != QH_OK) {
        return err;
    }
    for (unsigned i = 0; err == QH_OK && i < list->count; i++) {
        const struct noter *noter = find_noter(&list->items[i]);

        err = noter != NULL ? noter->note(&noting, &list->items[i]) : QH_OK;
    }
    return err == QH_OK && removals.changed
               ? change_update_record(list, request->node->control, &key, &removals.message->base)
               : err;
}
