/* Reads the record of the last checked copy. See last_copy.h. */
#include "node/control/last_copy.h"

#include <stdlib.h>

#include "crypto/recovery/recovery.h"
#include "node/control/control.h"
#include "wire/frame.h"

#define FAILURE_LASTS_S (2 * INT64_C(86400))

static int64_t age_s(const struct node *node, uint64_t unix_s)
{
    return (int64_t)(node_unix_ms(node) / 1000 - unix_s);
}

static void *load(const struct node *node, struct record_key key,
                  const ProtobufCMessageDescriptor *type)
{
    ProtobufCMessage *message = NULL;

    if (control_keyring(node->control) == NULL ||
        control_load_record(node->control, &key, type, &message) != QH_OK) {
        return NULL;
    }
    return message;
}

Qhrec__LastCopy *last_copy_load(const struct node *node)
{
    return load(node, record_key_copy(), &qhrec__last_copy__descriptor);
}

bool last_copy_opens(const struct node *node, ProtobufCBinaryData key_id)
{
    const struct directory *directory = view_directory(node->view);
    uint8_t present[RECOVERY_ID_SIZE];

    recovery_id(directory->backup_key, present);
    return directory->has_backup_key &&
           bytes_compare(wire_span(key_id), (struct bytes){present, sizeof present}) == 0;
}

bool last_copy_failure_lasts(const struct node *node, const Qhrec__CopyFailure *failure)
{
    return llabs(age_s(node, failure->unix_s)) < FAILURE_LASTS_S;
}

struct facts_copy last_copy_facts(const struct node *node)
{
    MESSAGE_SCOPED Qhrec__LastCopy *copy = last_copy_load(node);
    MESSAGE_SCOPED Qhrec__LastBackup *backup = NULL;
    struct facts_copy facts = {.superseded = copy != NULL && copy->made_unix_s != 0};

    if (copy != NULL && last_copy_opens(node, copy->key_id)) {
        return (struct facts_copy){.unix_s = copy->made_unix_s,
                                   .age_s = age_s(node, copy->made_unix_s)};
    }
    backup = load(node, record_key_backup(), &qhrec__last_backup__descriptor);
    if (backup != NULL && backup->first_unix_s != 0) {
        facts.uncopied_s = age_s(node, backup->first_unix_s);
    }
    return facts;
}

void last_copy_say_failure(const struct node *node, struct text *text)
{
    MESSAGE_SCOPED Qhrec__LastCopy *copy = last_copy_load(node);

    for (size_t i = 0; copy != NULL && i < copy->n_failures; i++) {
        if (last_copy_failure_lasts(node, copy->failures[i])) {
            text_add(text, "%s could not copy a backup: ", copy->failures[i]->job);
            text_add(text, "%s", copy->failures[i]->problem);
            return;
        }
    }
}
