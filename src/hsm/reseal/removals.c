/* Keeps the list of what officers have removed. See removals.h. */
#include "hsm/reseal/removals.h"

#include <string.h>

#include "hsm/reseal/opener.h"
#include "wire/frame.h"

/* An entry has 8 bytes of tags and lengths. */
_Static_assert(REMOVALS_MAX *(NODE_NAME_LENGTH_MAX + PARTITION_NAME_LENGTH_MAX + 8u) <
                   STORE_VALUE_SIZE_MAX - 1024u,
               "a full list fits into a record");

static size_t index_of(const Quadhsm__Removals *list, Quadhsm__RemovalKind kind, const char *name,
                       const char *partition)
{
    for (size_t i = 0; i < list->n_removals; i++) {
        const Quadhsm__Removal *removal = list->removals[i];

        if (removal->kind == kind && strcmp(removal->name, name) == 0 &&
            strcmp(removal->partition, partition) == 0) {
            return i;
        }
    }
    return list->n_removals;
}

bool removals_has(const Quadhsm__Removals *list, Quadhsm__RemovalKind kind, const char *name,
                  const char *partition)
{
    return index_of(list, kind, name, partition) < list->n_removals;
}

QH_RESULT removals_load(const struct keyring *keyring, const struct store *store,
                        struct removals *ret_removals)
{
    struct record_key key = record_key_removals();
    ProtobufCMessage *message = NULL;
    enum qh_err err =
        record_load(keyring, store, &key, &quadhsm__removals__descriptor, &message, NULL);

    if (opener_is_damage(err)) {
        message = wire_message_new(&quadhsm__removals__descriptor);
        err = message != NULL ? QH_OK : QH_ENOMEM;
    }
    if (err == QH_OK) {
        *ret_removals = (struct removals){.message = (Quadhsm__Removals *)message};
    }
    return err;
}

void removals_close(struct removals *removals)
{
    wire_message_cleanup(&removals->message);
}

static void drop_at(Quadhsm__Removals *list, size_t index)
{
    wire_message_free(&list->removals[index]->base);
    list->n_removals--;
    memmove(&list->removals[index], &list->removals[index + 1],
            (list->n_removals - index) * sizeof(Quadhsm__Removal *));
}

void removals_drop(struct removals *removals, Quadhsm__RemovalKind kind, const char *name,
                   const char *partition)
{
    size_t index = index_of(removals->message, kind, name, partition);

    if (index < removals->message->n_removals) {
        drop_at(removals->message, index);
        removals->changed = true;
    }
}

QH_RESULT removals_add(struct removals *removals, Quadhsm__RemovalKind kind, const char *name,
                       const char *partition)
{
    MESSAGE_SCOPED Quadhsm__Removal *removal = wire_message_new(&quadhsm__removal__descriptor);
    Quadhsm__Removals *list = removals->message;
    Quadhsm__Removal **longer = NULL;

    if (removal == NULL) {
        return QH_ENOMEM;
    }
    removal->kind = kind;
    removal->name = wire_string(name);
    removal->partition = wire_string(partition);
    if (removal->name != NULL && removal->partition != NULL) {
        longer = wire_zalloc((list->n_removals + 1) * sizeof(Quadhsm__Removal *));
    }
    if (longer == NULL) {
        return QH_ENOMEM;
    }
    removals_drop(removals, kind, name, partition);
    while (list->n_removals >= REMOVALS_MAX) {
        drop_at(list, 0);
    }
    for (size_t i = 0; i < list->n_removals; i++) {
        longer[i] = list->removals[i];
    }
    wire_allocator.free(wire_allocator.allocator_data, list->removals);
    list->removals = longer;
    list->removals[list->n_removals++] = removal;
    removals->changed = true;
    removal = NULL;
    return QH_OK;
}

static bool keeps(const Qhrec__Client *client, const uint8_t partition[PARTITION_ID_SIZE])
{
    for (size_t i = 0; i < client->n_partitions; i++) {
        if (bytes_compare(wire_span(client->partitions[i]),
                          (struct bytes){partition, PARTITION_ID_SIZE}) == 0) {
            return true;
        }
    }
    return client->n_partitions == 0;
}

QH_RESULT removals_add_losses(struct removals *removals, const struct directory *directory,
                              const struct directory_client *client, const Qhrec__Client *after)
{
    enum qh_err err = QH_OK;

    for (unsigned i = 0; err == QH_OK && !client->monitor && i < directory->partition_count; i++) {
        const struct directory_partition *partition = &directory->partitions[i];

        if (directory_client_may(client, partition->id) &&
            (after == NULL || !keeps(after, partition->id))) {
            err = removals_add(removals, REMOVAL_KIND(GRANT), client->name, partition->name);
        }
    }
    if (err == QH_OK && after == NULL) {
        err = removals_add(removals, REMOVAL_KIND(CLIENT), client->name, "");
    }
    return err;
}

const char *removals_kind_name(Quadhsm__RemovalKind kind)
{
    static const char *const names[] = {"other", "node", "officer", "partition", "client", "grant"};

    return names[(unsigned)kind < sizeof names / sizeof names[0] ? kind : 0];
}
