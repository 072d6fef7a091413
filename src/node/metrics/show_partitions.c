/* Writes the metrics of partitions: their objects and their failed logins. A witness and a locked
 * node know no partitions. */
#include "base/clock.h"
#include "base/role.h"
#include "hsm/logins.h"
#include "node/login/user_list.h"
#include "node/metrics/show.h"

/* The credentials of a role, or of one of its users. */
struct holder {
    const struct directory *directory;
    const char *partition; /* "": the role belongs to the cluster */
    struct logins_rule rule;
    const struct directory_logins *logins;
};

typedef double (*holder_figure)(const struct holder *holder, uint64_t now_ms);

static double is_locked(const struct holder *holder, uint64_t now_ms)
{
    return logins_locked(holder->logins, &holder->rule, now_ms);
}

static double count_failed(const struct holder *holder, uint64_t now_ms)
{
    (void)now_ms;
    return holder->logins->failed;
}

static double count_locked_clients(const struct holder *holder, uint64_t now_ms)
{
    (void)now_ms;
    return holder->rule.role != HSM_ROLE_SO
               ? user_list_locked_clients(holder->directory, holder->logins, holder->rule.tries)
               : 0;
}

static struct holder holder_of(const struct directory *directory,
                               const struct directory_partition *partition, enum hsm_role role,
                               const struct directory_role *auth)
{
    return (struct holder){
        .directory = directory,
        .partition = partition != NULL ? partition->name : "",
        .rule = {.role = role,
                 .tries = partition != NULL ? partition->tries : LOGINS_TRIES,
                 .tries_total = partition != NULL ? partition->tries_total : LOGINS_TRIES_TOTAL},
        .logins = &auth->logins};
}

/* Write one sample for each role that has a PIN. */
static void show_roles(const struct show *show, const struct directory *directory,
                       holder_figure figure)
{
    struct holder holder = holder_of(directory, NULL, HSM_ROLE_SO, &directory->so);
    uint64_t now_ms = clock_monotonic_ms();

    promtext_value(show->text, figure(&holder, now_ms), "partition", "", "role", "so", NULL);
    for (unsigned i = 0; i < directory->partition_count; i++) {
        const struct directory_partition *partition = &directory->partitions[i];

        for (unsigned role = 0; role < HSM_ROLES; role++) {
            if (partition->roles[role].verifier[0] != '\0') {
                holder =
                    holder_of(directory, partition, (enum hsm_role)role, &partition->roles[role]);
                promtext_value(show->text, figure(&holder, now_ms), "partition", partition->name,
                               "role", role_word(role, ""), NULL);
            }
        }
    }
}

static void show_logins(const struct show *show, const struct directory *directory)
{
    promtext_family(show->text, "quadhsm_role_locked", PROMTEXT_GAUGE,
                    "1 if the role is locked for everybody after wrong PINs.");
    show_roles(show, directory, is_locked);
    promtext_family(show->text, "quadhsm_role_locked_clients", PROMTEXT_GAUGE,
                    "Clients for which the role is locked after wrong PINs of their own.");
    show_roles(show, directory, count_locked_clients);
    promtext_family(show->text, "quadhsm_role_wrong_pins", PROMTEXT_GAUGE,
                    "Wrong PINs of the role that stand on record; the right PIN clears them.");
    show_roles(show, directory, count_failed);
}

static void show_users(const struct show *show, const struct directory *directory)
{
    unsigned locked = 0;

    for (unsigned i = 0; i < directory->user_count; i++) {
        const struct directory_user *user = &directory->users[i];

        locked += user_list_is_locked(directory, directory_partition(directory, user->partition),
                                      user->role, &user->auth.logins);
    }
    show_gauge(show, "quadhsm_users", "Named users of all roles.", directory->user_count);
    show_gauge(show, "quadhsm_users_locked",
               "Users that are locked, for everybody or for a client.", locked);
}

static void show_objects(const struct show *show, const struct directory *directory)
{
    show_gauge(show, "quadhsm_partitions", "Partitions.", directory->partition_count);
    show_gauge(show, "quadhsm_partitions_limit", "How many partitions the cluster may have.",
               directory->partitions_max);
    show_gauge(show, "quadhsm_frozen", "1 if the cluster is frozen, and refuses changes.",
               directory->frozen);
    show_gauge(show, "quadhsm_store_limit_bytes",
               "The size of the store from which on new objects are refused.",
               (double)directory->store_size_max);
    promtext_family(show->text, "quadhsm_partition_objects", PROMTEXT_GAUGE,
                    "Keys and other objects in the partition.");
    for (unsigned i = 0; i < directory->partition_count; i++) {
        const struct directory_partition *partition = &directory->partitions[i];

        promtext_value(show->text, (double)view_object_count(show->node->view, partition->id),
                       "partition", partition->name, NULL);
    }
    promtext_family(show->text, "quadhsm_partition_objects_limit", PROMTEXT_GAUGE,
                    "How many objects the partition may have.");
    for (unsigned i = 0; i < directory->partition_count; i++) {
        uint32_t limit = directory->partitions[i].rules.objects_max;

        promtext_value(show->text, limit != 0 ? limit : OBJECTS_MAX, "partition",
                       directory->partitions[i].name, NULL);
    }
    promtext_family(show->text, "quadhsm_partition_closed", PROMTEXT_GAUGE,
                    "1 if no key can be used, because a restore from a backup has not ended.");
    for (unsigned i = 0; i < directory->partition_count; i++) {
        promtext_value(show->text, directory->partitions[i].incomplete, "partition",
                       directory->partitions[i].name, NULL);
    }
    show_gauge(show, "quadhsm_clients", "Clients that are enrolled.", directory->client_count);
    show_gauge(show, "quadhsm_damaged_records", "Records that this node cannot open.",
               (double)view_damaged(show->node->view));
}

void show_partitions(const struct show *show)
{
    VIEW_SCOPED;

    if (view_keyring(show->node->view) != NULL) {
        const struct directory *directory = view_directory(show->node->view);

        show_objects(show, directory);
        show_logins(show, directory);
        show_users(show, directory);
    }
}
