/* The compares and writes of a change. */
#include <stdlib.h>

#include "hsm/record.h"
#include "node/control/change_list_private.h"

void change_list_close(struct change_list *list)
{
    for (unsigned i = 0; i < list->count; i++) {
        buffer_free(&list->items[i].key);
        buffer_free(&list->items[i].value);
    }
    free(list->items);
}

void change_list_clear(struct change_list *list)
{
    change_list_close(list);
    *list = (struct change_list){.err = QH_OK};
}

static void list_add(struct change_list *list, struct change_item item, struct bytes key,
                     struct bytes value)
{
    if (list->err != QH_OK) {
        return;
    }
    if (list->count == list->room) {
        unsigned room = list->room == 0 ? 8 : list->room * 2;
        struct change_item *items;

        if (room > 2 * (STORE_COMPARES_MAX + STORE_WRITES_MAX)) {
            list->err = QH_ELIMIT;
            return;
        }
        items = realloc(list->items, room * sizeof *items);
        if (items == NULL) {
            list->err = QH_ENOMEM;
            return;
        }
        list->items = items;
        list->room = room;
    }
    list->err = buffer_copy(key, &item.key);
    if (list->err == QH_OK) {
        list->err = buffer_copy(value, &item.value);
        if (list->err != QH_OK) {
            buffer_free(&item.key);
        }
    }
    if (list->err == QH_OK) {
        list->items[list->count++] = item;
    }
}

void change_compare(struct change_list *list, enum txn_compare_kind kind, struct bytes key,
                    uint64_t argument)
{
    list_add(list, (struct change_item){.step = CHANGE_COMPARE, .kind = kind, .argument = argument},
             key, (struct bytes){NULL, 0});
}

void change_put(struct change_list *list, struct bytes key, struct bytes value)
{
    list_add(list, (struct change_item){.step = CHANGE_PUT}, key, value);
}

void change_delete(struct change_list *list, struct bytes key)
{
    list_add(list, (struct change_item){.step = CHANGE_DELETE}, key, (struct bytes){NULL, 0});
}

/* All compares precede the first write, regardless of the order in which they were added. */
void change_list_fill(const struct change_list *list, struct txn_builder *builder)
{
    for (unsigned i = 0; i < list->count; i++) {
        const struct change_item *item = &list->items[i];

        if (item->step == CHANGE_COMPARE) {
            txn_build_compare(builder, item->kind, buffer_bytes(item->key), item->argument);
        }
    }
    for (unsigned i = 0; i < list->count; i++) {
        const struct change_item *item = &list->items[i];

        if (item->step == CHANGE_PUT) {
            txn_build_put(builder, buffer_bytes(item->key), buffer_bytes(item->value), 0);
        } else if (item->step == CHANGE_DELETE) {
            txn_build_delete(builder, buffer_bytes(item->key));
        }
    }
}

QH_RESULT change_put_record(struct change_list *list, const struct keyring *keyring,
                            const struct record_key *key, const struct store_record *old,
                            const ProtobufCMessage *message)
{
    struct bytes before = old != NULL ? old->value : (struct bytes){NULL, 0};
    struct buffer value;
    enum qh_err err = record_seal(keyring, key, before, message, &value);

    if (err != QH_OK) {
        return err;
    }
    change_compare(list, old != NULL ? TXN_AT_REVISION : TXN_ABSENT, record_key_bytes(key),
                   old != NULL ? old->mod_revision : 0);
    change_put(list, record_key_bytes(key), buffer_bytes(value));
    buffer_free(&value);
    return QH_OK;
}
