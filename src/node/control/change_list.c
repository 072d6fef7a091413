/* The compares and writes of a change. */
#include <stdlib.h>

#include "base/array.h"
#include "base/explain.h"
#include "base/scoped.h"
#include "node/control/change_list_private.h"
#include "wire/frame.h"

void change_list_clear(struct change_list *list)
{
    for (unsigned i = 0; i < list->count; i++) {
        buffer_free(&list->items[i].key);
        buffer_free(&list->items[i].value);
    }
    free(list->items);
    *list = (struct change_list){.err = QH_OK};
}

static void list_add(struct change_list *list, struct change_item item, struct bytes key,
                     struct bytes value)
{
    if (list->err != QH_OK) {
        return;
    }
    if (list->count == 2 * (STORE_COMPARES_MAX + STORE_WRITES_MAX)) {
        list->err = explain_limit(NULL, "a change writes at most %u records: ask for less at once",
                                  STORE_WRITES_MAX);
    } else if (ARRAY_GROW(list->items, list->count) && buffer_copy(key, &item.key) == QH_OK &&
               buffer_copy(value, &item.value) == QH_OK) {
        list->items[list->count++] = item;
    } else {
        buffer_free(&item.key);
        list->err = QH_ENOMEM;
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

void change_recreate(struct change_list *list, const struct store_record *record)
{
    list_add(list, (struct change_item){.step = CHANGE_DELETE, .same_content = true}, record->key,
             (struct bytes){NULL, 0});
    list_add(list, (struct change_item){.step = CHANGE_PUT, .same_content = true}, record->key,
             record->value);
}

/* All compares precede the first write, regardless of the order in which they were added. */
static void fill(const struct change_list *list, struct txn_builder *builder)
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

QH_RESULT change_list_encode(const struct change_list *list, const uint8_t id[ONCE_ID_SIZE],
                             const struct store *store, struct bytes answer,
                             struct buffer *ret_transaction)
{
    struct txn_builder builder;

    if (list->err != QH_OK) {
        return list->err;
    }
    txn_build_once(&builder, id, store_revision(store), answer);
    fill(list, &builder);
    return txn_build_end(&builder, ret_transaction);
}

/* ---- records ---- */

static const struct store_record *find(const struct store *store, const struct record_key *key,
                                       struct store_record *ret_record)
{
    return store_get(store, record_key_bytes(key), ret_record) ? ret_record : NULL;
}

static void compare_with(struct change_list *list, const struct record_key *key,
                         const struct store_record *old)
{
    change_compare(list, old != NULL ? TXN_AT_REVISION : TXN_ABSENT, record_key_bytes(key),
                   old != NULL ? old->mod_revision : 0);
}

static QH_RESULT put_after(struct change_list *list, const struct keyring *keyring,
                           const struct record_key *key, const struct store_record *old,
                           const ProtobufCMessage *message)
{
    struct bytes before = old != NULL ? old->value : (struct bytes){NULL, 0};
    SCOPED(buffer_free) struct buffer value = {0};
    enum qh_err err = record_seal(keyring, key, before, message, &value);

    if (err == QH_OK) {
        change_put(list, record_key_bytes(key), buffer_bytes(value));
    }
    return err;
}

void change_compare_unchanged(struct change_list *list, const struct store *store,
                              const struct record_key *key)
{
    struct store_record record;

    compare_with(list, key, find(store, key, &record));
}

QH_RESULT change_put_record(struct change_list *list, const struct keyring *keyring,
                            const struct record_key *key, const struct store_record *old,
                            const ProtobufCMessage *message)
{
    compare_with(list, key, old);
    return put_after(list, keyring, key, old, message);
}

QH_RESULT change_update_record(struct change_list *list, const struct control *control,
                               const struct record_key *key, const ProtobufCMessage *message)
{
    struct store_record record;

    return change_put_record(list, control_keyring(control), key,
                             find(control_store(control), key, &record), message);
}

QH_RESULT change_put_sealed(struct change_list *list, const struct keyring *keyring,
                            const struct store *store, const struct record_key *key,
                            const ProtobufCMessage *message)
{
    struct store_record record;

    return put_after(list, keyring, key, find(store, key, &record), message);
}

QH_RESULT change_touch_record(struct change_list *list, const struct keyring *keyring,
                              const struct store *store, const struct record_key *key,
                              const ProtobufCMessageDescriptor *type)
{
    struct store_record record;
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    enum qh_err err = record_load(keyring, store, key, type, &message, &record);

    if (err != QH_OK) {
        return err;
    }
    err = change_put_record(list, keyring, key, &record, message);
    if (err == QH_OK && list->err == QH_OK) {
        list->items[list->count - 1].same_content = true;
    }
    return err;
}
