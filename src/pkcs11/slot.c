/* C_GetSlotList, C_GetSlotInfo, C_GetTokenInfo, C_WaitForSlotEvent. */
#include "pkcs11/slot.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/explain.h"
#include "base/limits.h"
#include "base/number.h"
#include "base/scoped.h"
#include "client/api/client.h"
#include "client/core/call_options.h"
#include "client/core/reason.h"
#include "pkcs11/client/cluster.h"
#include "pkcs11/offline.h"
#include "pkcs11/template.h"

#define LIST_FRESH_MS 1000u  /* how long the list of partitions is cached */
#define EVENT_EVERY_MS 2000u /* how often a blocking C_WaitForSlotEvent looks */
#define ID_MASK 0x7fffffffu  /* of the end of a partition's id, which is its preferred slot id */
#define BRIEF_MS 1800u       /* keeps a call below 2 s, and covers a first call 400 ms away */
#define BRIEF_AGAIN_MS 250u  /* for the further calls of a program that has just waited in vain */

/* The partition that has OFFLINE_SPARE_ID, also after C_Finalize. The module's lock protects it. */
static uint8_t spare_partition[QUADHSM_PARTITION_ID_SIZE];

/* ---- the list ---- */

static struct slot *find_partition(const uint8_t *partition_id)
{
    for (size_t i = 0; i < module_slots()->count; i++) {
        struct slot *slot = module_slots()->list[i];

        if (memcmp(slot->partition.id, partition_id, sizeof slot->partition.id) == 0) {
            return slot;
        }
    }
    return NULL;
}

static CK_SLOT_ID preferred_id(const struct quadhsm_partition *partition)
{
    return (CK_SLOT_ID)number_get_big(partition->id + QUADHSM_PARTITION_ID_SIZE - 4, 4) & ID_MASK;
}

/* The partition with the spare number still answers to its usual one. */
static struct slot *find_id(CK_SLOT_ID id)
{
    struct slot *spare = NULL;

    for (size_t i = 0; i < module_slots()->count; i++) {
        struct slot *slot = module_slots()->list[i];

        if (slot->id == id) {
            return slot;
        }
        spare = slot->id == OFFLINE_SPARE_ID && preferred_id(&slot->partition) == id ? slot : spare;
    }
    return spare;
}

static bool is_configured(CK_SLOT_ID id)
{
    return client_config_slot_numbered(&cluster_current()->slots, id) != NULL;
}

/* The first partition gets the spare number, unless another one has had it and still exists. */
static void choose_spare(const struct token_partition *list, size_t count)
{
    bool has_holder = false;

    module_lock();
    for (size_t i = 0; i < count; i++) {
        has_holder |= memcmp(list[i].public.id, spare_partition, sizeof spare_partition) == 0;
    }
    if (count > 0 && !has_holder) {
        memcpy(spare_partition, list[0].public.id, sizeof spare_partition);
    }
    module_unlock();
}

/* A deleted or renamed partition keeps its configured number until C_Finalize, because sessions and
 * handles may refer to it. */
static CK_SLOT_ID choose_id(const struct quadhsm_partition *partition)
{
    const struct client_config_slots *configured = &cluster_current()->slots;
    CK_SLOT_ID id = preferred_id(partition);

    if (offline_was_empty(OFFLINE_SPARE_ID) && !is_configured(OFFLINE_SPARE_ID) &&
        find_id(OFFLINE_SPARE_ID) == NULL &&
        memcmp(partition->id, spare_partition, sizeof spare_partition) == 0) {
        return OFFLINE_SPARE_ID;
    }
    for (unsigned i = 0; i < configured->count; i++) {
        if (strcmp(configured->list[i].partition, partition->name) == 0 &&
            find_id(configured->list[i].number) == NULL) {
            return configured->list[i].number;
        }
    }
    /* Slots are added in the order of the partitions' ids, so the lower id wins a collision. */
    while (find_id(id) != NULL || is_configured(id)) {
        id = (id + 1) & ID_MASK;
    }
    return id;
}

/* The caller holds the lock. */
static QH_RESULT add_slot(struct slot *slot)
{
    struct slot_table *slots = module_slots();

    if (slots->count >= MODULE_SLOTS_MAX) {
        return explain_limit(
            NULL, "the module has at most %u slots: call C_Finalize to forget deleted partitions",
            MODULE_SLOTS_MAX);
    }
    slot->id = choose_id(&slot->partition);
    slot->index = slots->count;
    slots->list[slots->count++] = slot;
    return QH_OK;
}

static CKR_RESULT make_slot(const struct token_partition *listed)
{
    const struct quadhsm_partition *partition = &listed->public;
    struct slot *slot = calloc(1, sizeof *slot);
    enum qh_err err = QH_OK;
    int error;

    if (slot == NULL) {
        return CKR_HOST_MEMORY;
    }
    slot->partition = *partition;
    slot->user_role = listed->user_role;
    slot->allowed = listed->allowed;
    slot->position = SIZE_MAX;
    error = quadhsm_token_open(module_client(), partition->id, &slot->token);
    if (error != QUADHSM_OK) {
        free(slot);
        return ckr_from_error(error, ABOUT_TOKEN);
    }
    module_lock();
    /* Another thread may have been quicker. */
    if (find_partition(partition->id) == NULL) {
        err = add_slot(slot);
        slot = err == QH_OK ? NULL : slot;
    }
    module_unlock();
    if (slot != NULL) {
        quadhsm_token_close(slot->token);
        free(slot);
    }
    return ckr_from_error((int)err, ABOUT_TOKEN);
}

/* The slots in the first list that is read cause no events, unless the program has seen empty slots
 * in their place. The caller holds the lock. */
static void note_events(void)
{
    bool follows = module_slots()->read_at_ms != 0 ||
                   (offline_has_listed_empty() && module_slots()->failed_at_ms != 0);

    for (size_t i = 0; i < module_slots()->count; i++) {
        struct slot *slot = module_slots()->list[i];
        bool present = slot->position != SIZE_MAX;

        slot->event = (slot->event || present != slot->was_present) && follows;
    }
}

/* Some programs take a slot's number for its index in the list. */
static int compare_slots(const void *left, const void *right)
{
    const struct slot *const *a = left;
    const struct slot *const *b = right;
    bool a_first = (*a)->position != SIZE_MAX && is_configured((*a)->id);
    bool b_first = (*b)->position != SIZE_MAX && is_configured((*b)->id);

    if (a_first != b_first) {
        return a_first ? -1 : 1;
    }
    if (a_first) {
        return (*a)->id < (*b)->id ? -1 : (*a)->id > (*b)->id;
    }
    return (*a)->position < (*b)->position ? -1 : (*a)->position > (*b)->position;
}

static void place_slots(const struct token_partition *list, size_t count)
{
    module_lock();
    for (size_t i = 0; i < module_slots()->count; i++) {
        module_slots()->list[i]->was_present = module_slots()->list[i]->position != SIZE_MAX;
        module_slots()->list[i]->position = SIZE_MAX;
    }
    for (size_t i = 0; i < count; i++) {
        struct slot *slot = find_partition(list[i].public.id);

        if (slot != NULL) {
            slot->partition = list[i].public;
            slot->user_role = list[i].user_role;
            slot->allowed = list[i].allowed;
            slot->position = i;
        }
    }
    note_events();
    qsort(module_slots()->list, module_slots()->count, sizeof(struct slot *), compare_slots);
    offline_remember();
    module_slots()->read_at_ms = clock_monotonic_ms();
    module_slots()->failed_at_ms = 0;
    module_unlock();
}

static CKR_RESULT read_list(void)
{
    MEMORY_SCOPED struct token_partition *list = NULL;
    size_t count = 0;
    CK_RV rv = CKR_OK;
    int error = token_partitions(module_client(), &list, &count);

    if (error != QUADHSM_OK) {
        return ckr_from_error(error, ABOUT_TOKEN);
    }
    choose_spare(list, count);
    for (size_t i = 0; i < count && rv == CKR_OK; i++) {
        bool known;

        module_lock();
        known = find_partition(list[i].public.id) != NULL;
        module_unlock();
        if (!known) {
            rv = make_slot(&list[i]);
        }
    }
    if (rv == CKR_OK) {
        place_slots(list, count);
    }
    return rv;
}

/* Only a lack of memory or of room is an error. Otherwise the old list stays, and the call's log
 * has the reason. */
static CKR_RESULT read_list_briefly(void)
{
    struct call_options usual = call_options_of_thread(), brief = usual;
    uint64_t now_ms = clock_monotonic_ms();
    bool again;
    CK_RV rv;

    module_lock();
    again =
        module_slots()->failed_at_ms != 0 && now_ms < module_slots()->failed_at_ms + LIST_FRESH_MS;
    module_unlock();
    brief.end_ms = now_ms + (again ? BRIEF_AGAIN_MS : BRIEF_MS);
    call_options_set(brief);
    rv = read_list();
    call_options_set(usual);
    if (rv != CKR_OK && !again) {
        module_lock();
        module_slots()->failed_at_ms = clock_monotonic_ms();
        module_unlock();
    }
    return rv == CKR_HOST_MEMORY || rv == CKR_DEVICE_MEMORY ? rv : CKR_OK;
}

static bool list_is_fresh(void)
{
    uint64_t read_at_ms;

    module_lock();
    read_at_ms = module_slots()->read_at_ms;
    module_unlock();
    return read_at_ms != 0 && clock_monotonic_ms() - read_at_ms < LIST_FRESH_MS;
}

/* Mark the list as stale with 1, because 0 means that it was never read. */
void slot_list_changed(void)
{
    module_lock();
    if (module_slots()->read_at_ms != 0) {
        module_slots()->read_at_ms = 1;
    }
    module_unlock();
}

/* The caller holds the lock. */
static enum quadhsm_role user_role(const struct slot *slot)
{
    return cluster_current()->user != QUADHSM_ROLE_NONE ? cluster_current()->user : slot->user_role;
}

enum quadhsm_role slot_user_role(struct slot *slot)
{
    enum quadhsm_role role;

    module_lock();
    role = user_role(slot);
    module_unlock();
    return role;
}

enum quadhsm_role slot_user_role_now(struct slot *slot)
{
    (void)!read_list(); /* on failure, the old list stays */
    return slot_user_role(slot);
}

bool slot_has_rule_fips(const struct slot *slot)
{
    bool fips;

    module_lock();
    fips = slot->allowed.fips;
    module_unlock();
    return fips;
}

/* Has a list been read? A child has its parent's slots. The caller holds the lock. */
static bool has_list(void)
{
    return module_slots()->read_at_ms != 0 || module_slots()->count > 0;
}

/* What the last list says about a slot's number. */
struct finding {
    struct slot *slot; /* or NULL */
    bool present;
    bool was_empty;
    struct slot *offline; /* describes the token if there is no list, or is NULL */
};

static struct finding look_up(CK_SLOT_ID id)
{
    struct finding found;

    module_lock();
    found.slot = find_id(id);
    found.was_empty = offline_was_empty(id);
    found.offline = has_list() ? NULL : offline_token(id);
    found.present = found.slot != NULL && found.slot->position != SIZE_MAX;
    module_unlock();
    return found;
}

static CKR_RESULT judge(CK_SLOT_ID id, struct finding found, struct slot **ret_slot)
{
    if (found.present) {
        *ret_slot = found.slot;
        return CKR_OK;
    }
    if (found.slot != NULL) {
        reason_give(
            "%s", client_refusal(module_client(),
                                 "the partition was deleted, or this client may no longer use it"));
        return CKR_TOKEN_NOT_PRESENT;
    }
    if (found.was_empty && !list_is_fresh()) {
        return CKR_TOKEN_NOT_PRESENT; /* The read that has failed has given the reason. */
    }
    reason_give(is_configured(id)
                    ? "client.yaml gives the slot %lu to a partition that this client does not "
                      "see; compare `slots` with `quadhsm partition list`"
                    : "no partition has the slot %lu; choose one with `slots` below `pkcs11:` "
                      "in client.yaml",
                id);
    return found.was_empty ? CKR_TOKEN_NOT_PRESENT : CKR_SLOT_ID_INVALID;
}

CKR_RESULT slot_find(CK_SLOT_ID id, struct slot **ret_slot)
{
    struct finding found = look_up(id);

    if (!found.present && !list_is_fresh()) {
        CK_RV rv = read_list();

        if (rv != CKR_OK) {
            return rv;
        }
        found = look_up(id);
    }
    return judge(id, found, ret_slot);
}

/* With @refresh, the description of a present token is renewed too. A number that was never listed
 * has no other source than the cluster, and gets the whole time-out. */
static CKR_RESULT find_briefly(CK_SLOT_ID id, bool refresh, struct slot **ret_slot)
{
    struct finding found = look_up(id);

    if (found.slot == NULL && !found.was_empty && found.offline == NULL) {
        return slot_find(id, ret_slot);
    }
    if ((refresh || !found.present) && !list_is_fresh()) {
        CK_RV rv = read_list_briefly();

        if (rv != CKR_OK) {
            return rv;
        }
        found = look_up(id);
    }
    if (found.offline != NULL) {
        *ret_slot = found.offline;
        return CKR_OK;
    }
    return judge(id, found, ret_slot);
}

CKR_RESULT slot_find_briefly(CK_SLOT_ID id, struct slot **ret_slot)
{
    return find_briefly(id, false, ret_slot);
}

/* The caller holds the lock. */
static CKR_RESULT copy_offline_slots(CK_SLOT_ID *list, CK_ULONG *count)
{
    CK_SLOT_ID ids[OFFLINE_SLOTS_MAX];
    CK_ULONG room = template_get_ulong(count);
    unsigned id_count = offline_list(ids);

    module_slots()->sized_offline = list == NULL;
    template_set_ulong(count, id_count);
    if (list != NULL && room < id_count) {
        return CKR_BUFFER_TOO_SMALL;
    }
    if (list != NULL) {
        memcpy((void *)list, ids, id_count * sizeof ids[0]);
    }
    return CKR_OK;
}

/* The caller holds the lock. */
static CKR_RESULT copy_list(CK_SLOT_ID *list, CK_ULONG *count)
{
    CK_ULONG room = template_get_ulong(count);
    CK_ULONG present = 0;

    while (present < module_slots()->count && module_slots()->list[present]->position != SIZE_MAX) {
        present++;
    }
    if (present == 0) {
        reason_give("%s", client_refusal(module_client(),
                                         "this client may use no partition; an administrator can "
                                         "run `quadhsm client grant NAME --partition P`"));
    }
    template_set_ulong(count, present);
    if (list != NULL && room < present) {
        return CKR_BUFFER_TOO_SMALL;
    }
    for (size_t i = 0; list != NULL && i < present; i++) {
        template_set_ulong(list + i, module_slots()->list[i]->id);
    }
    return CKR_OK;
}

/* A size query refreshes the slots. A call with @list returns the slots of the last refresh, if
 * there was one, so that they fit. The known slots remain while no node answers. */
CK_RV impl_C_GetSlotList(CK_BBOOL token_present, CK_SLOT_ID_PTR list, CK_ULONG_PTR count)
{
    bool sized;
    CK_RV rv = CKR_OK;

    if (count == NULL) {
        return CKR_ARGUMENTS_BAD;
    }
    module_lock();
    sized = module_slots()->read_at_ms != 0 || (module_slots()->sized_offline && !token_present);
    module_slots()->sized_offline = false;
    module_unlock();
    if (list == NULL || !sized) {
        rv = token_present ? read_list() : read_list_briefly();
    }
    module_lock();
    if (has_list()) {
        rv = copy_list(list, count);
    } else if (rv == CKR_OK) {
        rv = copy_offline_slots(list, count);
    }
    module_unlock();
    return rv;
}

/* ---- one slot, its token ---- */

CK_RV impl_C_GetSlotInfo(CK_SLOT_ID id, CK_SLOT_INFO_PTR ret_info)
{
    CK_SLOT_INFO info;
    char text[sizeof info.slotDescription + 1];
    struct slot *slot;
    struct finding found;
    CK_RV rv = ret_info != NULL ? slot_find_briefly(id, &slot) : CKR_ARGUMENTS_BAD;

    if (rv != CKR_OK && rv != CKR_TOKEN_NOT_PRESENT) {
        return rv;
    }
    found = look_up(id);
    memset(&info, 0, sizeof info);
    if (rv == CKR_OK) {
        module_lock();
        snprintf(text, sizeof text, "Quadhsm partition %s", slot->partition.name);
        module_unlock();
        info.flags = CKF_TOKEN_PRESENT;
    } else {
        snprintf(text, sizeof text, "Quadhsm partition, %s",
                 found.slot != NULL ? "deleted" : "not available");
    }
    module_pad(info.slotDescription, sizeof info.slotDescription, text);
    module_pad(info.manufacturerID, sizeof info.manufacturerID, MODULE_MANUFACTURER);
    info.flags |= cluster_current()->hardware ? CKF_HW_SLOT : 0;
    info.flags |= found.was_empty ? CKF_REMOVABLE_DEVICE : 0; /* Java and NSS poll such slots. */
    info.hardwareVersion = module_version();
    info.firmwareVersion = module_version();
    memcpy((void *)ret_info, &info, sizeof info);
    return CKR_OK;
}

static CK_FLAGS tries_flags(bool ready, unsigned left, unsigned tries, CK_FLAGS low, CK_FLAGS final,
                            CK_FLAGS locked)
{
    if (!ready || tries == 0) {
        return 0;
    }
    if (left == 0) {
        return locked;
    }
    return (left < tries ? low : 0) | (left < tries && left == 1 ? final : 0);
}

void slot_note_pin(struct slot *slot, enum quadhsm_role role, int error)
{
    CK_FLAGS flag = role == QUADHSM_PO ? CKF_SO_PIN_COUNT_LOW : CKF_USER_PIN_COUNT_LOW;

    module_lock();
    if (error == QUADHSM_EPIN) {
        slot->wrong_pins |= flag;
    } else if (error == QUADHSM_OK) {
        slot->wrong_pins &= ~flag;
    }
    module_unlock();
}

/* The flags CKF_USER_PIN_* and CKF_SO_PIN_* of a partition. The counters of wrong PINs are those of
 * this client, so another client's mistakes raise a flag only when the role is nearly locked. */
static CK_FLAGS slot_pin_flags(const struct quadhsm_partition *partition)
{
    return tries_flags(partition->co_ready, partition->co_tries_left, partition->co_tries,
                       CKF_USER_PIN_COUNT_LOW, CKF_USER_PIN_FINAL_TRY, CKF_USER_PIN_LOCKED) |
           tries_flags(partition->po_ready, partition->po_tries_left, partition->po_tries,
                       CKF_SO_PIN_COUNT_LOW, CKF_SO_PIN_FINAL_TRY, CKF_SO_PIN_LOCKED);
}

/* PKCS#11 describes only one user PIN, which is that of cu if CKU_USER is cu. The caller holds the
 * lock. */
static struct quadhsm_partition as_user_sees(const struct slot *slot)
{
    struct quadhsm_partition partition = slot->partition;

    if (user_role(slot) == QUADHSM_CU) {
        partition.co_ready = partition.cu_ready;
        partition.co_tries = partition.cu_tries;
        partition.co_tries_left = partition.cu_tries_left;
    }
    /* The counts are those of the shared PIN, which a configured user does not use. */
    if (slot->token != NULL && token_configured_user(slot->token) != NULL) {
        partition.co_tries_left = partition.co_tries;
    }
    return partition;
}

/* The token is write-protected for the crypto user. The caller holds the lock. */
static void describe_token(const struct slot *slot, CK_TOKEN_INFO *ret_info)
{
    struct quadhsm_partition partition = as_user_sees(slot);

    memset(ret_info, 0, sizeof *ret_info);
    module_pad(ret_info->label, sizeof ret_info->label, slot->partition.name);
    module_pad(ret_info->manufacturerID, sizeof ret_info->manufacturerID, MODULE_MANUFACTURER);
    module_pad(ret_info->model, sizeof ret_info->model, "Quadhsm");
    module_pad(ret_info->serialNumber, sizeof ret_info->serialNumber, slot->partition.serial);
    module_pad(ret_info->utcTime, sizeof ret_info->utcTime, "");
    ret_info->flags = CKF_RNG | CKF_LOGIN_REQUIRED | CKF_DUAL_CRYPTO_OPERATIONS |
                      (partition.claimable ? 0 : CKF_TOKEN_INITIALIZED) |
                      (partition.co_ready ? CKF_USER_PIN_INITIALIZED : 0) |
                      (user_role(slot) == QUADHSM_CU ? CKF_WRITE_PROTECTED : 0) |
                      slot_pin_flags(&partition) | slot->wrong_pins;
    ret_info->ulMaxSessionCount = CK_EFFECTIVELY_INFINITE;
    ret_info->ulSessionCount = slot->session_count;
    ret_info->ulMaxRwSessionCount = CK_EFFECTIVELY_INFINITE;
    ret_info->ulRwSessionCount = slot->writable_count;
    ret_info->ulMaxPinLen = PIN_SIZE_MAX;
    ret_info->ulMinPinLen = PIN_SIZE_MIN;
    ret_info->ulTotalPublicMemory = CK_UNAVAILABLE_INFORMATION;
    ret_info->ulFreePublicMemory = CK_UNAVAILABLE_INFORMATION;
    ret_info->ulTotalPrivateMemory = CK_UNAVAILABLE_INFORMATION;
    ret_info->ulFreePrivateMemory = CK_UNAVAILABLE_INFORMATION;
    ret_info->hardwareVersion = module_version();
    ret_info->firmwareVersion = module_version();
}

CK_RV impl_C_GetTokenInfo(CK_SLOT_ID id, CK_TOKEN_INFO_PTR ret_info)
{
    CK_TOKEN_INFO info;
    struct slot *slot;
    CK_RV rv = ret_info != NULL ? find_briefly(id, true, &slot) : CKR_ARGUMENTS_BAD;

    if (rv != CKR_OK) {
        return rv;
    }
    module_lock();
    describe_token(slot, &info);
    module_unlock();
    memcpy((void *)ret_info, &info, sizeof info);
    return CKR_OK;
}

/* ---- events ---- */

/* Find a slot that has appeared or disappeared since it was last reported. Returns false if there
 * is none. */
static bool take_event(CK_SLOT_ID *ret_id)
{
    bool found = false;

    module_lock();
    for (size_t i = 0; i < module_slots()->count && !found; i++) {
        struct slot *slot = module_slots()->list[i];

        found = slot->event;
        if (found) {
            slot->event = false;
            *ret_id = slot->id;
        }
    }
    module_unlock();
    return found;
}

/* No new event is reported while no node answers. */
static bool look_for_event(CK_SLOT_ID *ret_id)
{
    return take_event(ret_id) || (!list_is_fresh() && read_list() == CKR_OK && take_event(ret_id));
}

static CKR_RESULT wait_for_event(CK_FLAGS flags, CK_SLOT_ID *ret_slot)
{
    CK_SLOT_ID id = 0;

    if (ret_slot == NULL) {
        return CKR_ARGUMENTS_BAD;
    }
    if (!look_for_event(&id)) {
        if ((flags & CKF_DONT_BLOCK) != 0) {
            return CKR_NO_EVENT;
        }
        return module_wait_stopping(EVENT_EVERY_MS) ? CKR_CRYPTOKI_NOT_INITIALIZED
                                                    : MODULE_CALL_AGAIN;
    }
    template_set_ulong(ret_slot, id);
    return CKR_OK;
}

CK_RV impl_C_WaitForSlotEvent(CK_FLAGS flags, CK_SLOT_ID_PTR slot, CK_VOID_PTR reserved)
{
    CK_RV rv = reserved == NULL ? module_enter() : CKR_ARGUMENTS_BAD;

    if (rv == CKR_OK) {
        rv = wait_for_event(flags, slot);
        module_leave();
    }
    return rv;
}
