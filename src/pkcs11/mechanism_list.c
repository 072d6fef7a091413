/* C_GetMechanismList, C_GetMechanismInfo. */
#include <string.h>

#include "pkcs11/allowed_info.h"
#include "pkcs11/client/cluster.h"
#include "pkcs11/mechanism.h"
#include "pkcs11/slot.h"
#include "pkcs11/template.h"

/* Use the cached list of partitions, so that a program that queries every mechanism does not wait
 * for the cluster each time. */
static CKR_RESULT find_allowed(CK_SLOT_ID id, struct allowed *ret_allowed)
{
    struct slot *slot;
    CK_RV rv = slot_find_briefly(id, &slot);

    if (rv == CKR_OK) {
        module_lock();
        *ret_allowed = slot->allowed;
        module_unlock();
    }
    return rv;
}

/* Describe the application's @number. The flags are 0 if the partition does not offer it. */
static CK_MECHANISM_INFO describe(const struct allowed *allowed, CK_MECHANISM_TYPE number)
{
    const struct dialect_mechanism *vendor = dialect_find(cluster_dialect(), number);
    const struct mech_info *found = mech_find(dialect_standard(cluster_dialect(), number));
    struct mech_info info;

    if (found == NULL) {
        return (CK_MECHANISM_INFO){0};
    }
    info = *found;
    if (vendor != NULL &&
        (vendor->iv == DIALECT_IV_PREPENDED || vendor->iv == DIALECT_IV_APPENDED)) {
        info.approved |= CKF_ENCRYPT; /* with an IV from the node */
    }
    info = allowed_info(allowed, &info);
    return (CK_MECHANISM_INFO){info.key_min, info.key_max, mechanism_flags(&info)};
}

struct listing {
    struct allowed allowed;
    CK_MECHANISM_TYPE *list; /* NULL: only count */
    CK_ULONG room, count;
};

static void offer(struct listing *listing, CK_MECHANISM_TYPE number)
{
    if (describe(&listing->allowed, number).flags == 0) {
        return;
    }
    if (listing->list != NULL && listing->count < listing->room) {
        template_set_ulong(listing->list + listing->count, number);
    }
    listing->count++;
}

CK_RV impl_C_GetMechanismList(CK_SLOT_ID id, CK_MECHANISM_TYPE_PTR list, CK_ULONG_PTR count)
{
    unsigned table_count = 0;
    const struct mech_info *table = mech_table(&table_count);
    struct listing listing = {.list = list};
    CK_RV rv = count != NULL ? find_allowed(id, &listing.allowed) : CKR_ARGUMENTS_BAD;

    if (rv != CKR_OK) {
        return rv;
    }
    listing.room = template_get_ulong(count);
    for (unsigned i = 0; i < table_count; i++) {
        offer(&listing, table[i].type);
    }
    for (const struct dialect_mechanism *row = cluster_dialect()->mechanisms; row->name != NULL;
         row++) {
        if (mech_find(row->number) == NULL) {
            offer(&listing, row->number);
        }
    }
    template_set_ulong(count, listing.count);
    return list != NULL && listing.room < listing.count ? CKR_BUFFER_TOO_SMALL : CKR_OK;
}

CK_RV impl_C_GetMechanismInfo(CK_SLOT_ID id, CK_MECHANISM_TYPE type, CK_MECHANISM_INFO_PTR ret_info)
{
    struct allowed allowed;
    CK_MECHANISM_INFO info;
    CK_RV rv = ret_info != NULL ? find_allowed(id, &allowed) : CKR_ARGUMENTS_BAD;

    if (rv != CKR_OK) {
        return rv;
    }
    info = describe(&allowed, type);
    if (info.flags == 0) {
        return CKR_MECHANISM_INVALID; /* This is not logged, because programs probe with it. */
    }
    info.flags |= cluster_current()->hardware ? CKF_HW : 0;
    memcpy((void *)ret_info, &info, sizeof info);
    return CKR_OK;
}
