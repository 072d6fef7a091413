/* Describes the partitions that a client may use. */
#include "node/object/slot_list.h"

#include "base/clock.h"
#include "hsm/formats.h"
#include "node/request/node.h"
#include "node/usage/usage.h"
#include "wire/frame.h"

static uint32_t tries_left(const struct request *request,
                           const struct directory_partition *partition, enum hsm_role role)
{
    struct logins_rule rule = {role, partition->tries, partition->tries_total};

    return logins_tries_left(&partition->roles[role].logins, &rule, request->client,
                             clock_monotonic_ms());
}

/* Can anybody log in as @role? */
static bool has_pin(const struct request *request, const struct directory_partition *partition,
                    enum hsm_role role)
{
    return partition->roles[role].verifier[0] != '\0' ||
           directory_role_has_users(view_directory(request->node->view), partition->id, role);
}

/* PKCS#11 has only one kind of user. That user is the crypto officer, unless the client may be the
 * crypto user but not the crypto officer. */
static Quadhsm__Role user_role(unsigned roles)
{
    bool limited = (roles & (1u << HSM_ROLE_CO)) == 0 && (roles & (1u << HSM_ROLE_CU)) != 0;

    return limited ? QUADHSM__ROLE__ROLE_CU : QUADHSM__ROLE__ROLE_CO;
}

/* @roles are the roles that the client may log in as. */
static void fill_slot(const struct request *request, const struct directory_partition *partition,
                      unsigned roles, Quadhsm__Slot *slot)
{
    slot->partition = wire_bytes((struct bytes){partition->id, PARTITION_ID_SIZE});
    slot->name = wire_string(partition->name);
    slot->serial = wire_string(partition->serial);
    slot->po_ready = has_pin(request, partition, HSM_ROLE_PO);
    slot->co_ready = has_pin(request, partition, HSM_ROLE_CO);
    slot->cu_ready = has_pin(request, partition, HSM_ROLE_CU);
    slot->user_role = user_role(roles);
    slot->roles = roles;
    slot->claimable =
        partition->claimable && view_object_count(request->node->view, partition->id) == 0;
    slot->abilities = formats_usable_abilities(view_directory(request->node->view));
    (void)rules_write(&partition->rules, &slot->base); /* omitted if memory runs out */
    slot->unrecorded = request->node->usage != NULL &&
                       usage_judge(request->node->usage, &partition->rules) != QH_OK;
    slot->po_tries = slot->co_tries = slot->cu_tries = partition->tries;
    slot->po_tries_left = tries_left(request, partition, HSM_ROLE_PO);
    slot->co_tries_left = tries_left(request, partition, HSM_ROLE_CO);
    slot->cu_tries_left = tries_left(request, partition, HSM_ROLE_CU);
}

QH_RESULT slot_list_fill(const struct request *request, Quadhsm__SlotList *list)
{
    const struct directory *directory = view_directory(request->node->view);
    const struct directory_client *client = directory_client(directory, request->fingerprint);

    list->slots = wire_zalloc((directory->partition_count + 1) * sizeof(Quadhsm__Slot *));
    if (list->slots == NULL) {
        return QH_ENOMEM;
    }
    for (unsigned i = 0; client != NULL && i < directory->partition_count; i++) {
        const struct directory_partition *partition = &directory->partitions[i];
        unsigned roles = directory_client_roles(client, partition->id);

        if (roles != 0) {
            Quadhsm__Slot *slot = wire_message_new(&quadhsm__slot__descriptor);

            if (slot == NULL) {
                return QH_ENOMEM;
            }
            list->slots[list->n_slots++] = slot;
            fill_slot(request, partition, roles, slot);
        }
    }
    return QH_OK;
}
