/* Remembers and lists revoked gateways. See revoked.h. */
#include "node/access/revoked.h"

#include "node/access/access.h"
#include "node/request/descriptor.h"
#include "wire/frame.h"

QH_RESULT revoked_keep(const struct node *node, const struct directory_client *client,
                       struct change_list *list)
{
    const struct directory *directory = view_directory(node->view);
    Qhrec__RevokedGateway revoked = QHREC__REVOKED_GATEWAY__INIT;
    struct record_key key = record_key_client(client->id);
    MESSAGE_SCOPED Qhrec__Client *record = NULL;
    enum qh_err err;

    if (!client->gateway) {
        return QH_OK;
    }
    err = control_load_record(node->control, &key, &qhrec__client__descriptor, &record);
    if (err != QH_OK) {
        return err;
    }
    revoked.client = record;
    revoked.number = succession_next_number(directory);
    if (directory->succession_count >= SUCCESSIONS_MAX) {
        key = record_key_succession(succession_to_drop(directory)->revoked.id);
        change_delete(list, record_key_bytes(&key));
    }
    key = record_key_succession(client->id);
    return change_update_record(list, node->control, &key, &revoked.base);
}

void revoked_limit_successor(const struct directory *directory, Qhrec__Client *gateway)
{
    const struct succession *last = succession_last(directory, gateway->name);

    if (last == NULL) {
        return;
    }
    if (gateway->n_partitions == 0 && succession_name_is_awaited(directory, gateway->name)) {
        for (unsigned i = 0; i < last->revoked.partition_count; i++) {
            gateway->partitions[gateway->n_partitions++] =
                wire_lend((struct bytes){last->revoked.partitions[i], PARTITION_ID_SIZE});
        }
    }
    /* A partition that the officer adds gets 0, which means all roles. */
    for (size_t i = 0; i < gateway->n_partitions; i++) {
        gateway->roles[gateway->n_roles++] =
            directory_client_roles(&last->revoked, gateway->partitions[i].data);
    }
}

bool revoked_list_wait(const struct succession_wait *wait, void *list)
{
    Quadhsm__ClientInfoList *answer = list;
    Quadhsm__GatewayWait *told = request_append_message(&answer->waits, &answer->n_waits,
                                                        &quadhsm__gateway_wait__descriptor);

    if (told == NULL) {
        return false;
    }
    told->gateway = wire_string(wait->gateway);
    told->partition = wire_string(wait->partition->name);
    told->user_count = wait->user_count;
    told->users = wire_string(wait->users);
    return told->gateway != NULL && told->partition != NULL && told->users != NULL;
}

QH_RESULT revoked_list(const struct directory *directory, Quadhsm__ClientInfoList *list)
{
    for (unsigned i = 0; i < directory->succession_count; i++) {
        const struct succession *succession = &directory->successions[i];
        Quadhsm__ClientInfo *info;

        if (succession_last(directory, succession->revoked.name) != succession) {
            continue;
        }
        info = request_append_message(&list->revoked_gateways, &list->n_revoked_gateways,
                                      &quadhsm__client_info__descriptor);
        if (info == NULL || access_describe(directory, &succession->revoked, info) != QH_OK) {
            return QH_ENOMEM;
        }
    }
    return succession_each_wait(directory, revoked_list_wait, list) ? QH_OK : QH_ENOMEM;
}
