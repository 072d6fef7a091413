/* `quadhsm client grant` and `client deny`: the partitions and roles of a client. */
#include "cli/access/client.h"

#include <string.h>

#include "base/text.h"
#include "cli/core/ask.h"
#include "cli/reach/unreached.h"

#define TEXT_ROOM 1024u /* bytes */
#define OFFICER_ROLE (1u << QUADHSM__ROLE__ROLE_PO)
#define PARTITION_ROLES (OFFICER_ROLE | 1u << QUADHSM__ROLE__ROLE_CO | 1u << QUADHSM__ROLE__ROLE_CU)

/* ---- what a client may do ---- */

/* Return the client's roles in the partition at @index, or in all partitions if it has no list. An
 * older node sends no roles, which means every role. */
static unsigned roles_at(const Quadhsm__ClientInfo *info, size_t index)
{
    unsigned roles = index < info->n_roles ? info->roles[index] : 0;

    return roles == 0 ? PARTITION_ROLES : roles & PARTITION_ROLES;
}

static void append_roles(unsigned roles, char *text, size_t room)
{
    const char *between = "";

    for (int role = QUADHSM_PO; role <= QUADHSM_CU; role++) {
        if ((roles & (1u << role)) != 0) {
            (void)text_append(text, room, "%s%s", between, cli_role_name(role));
            between = ", ";
        }
    }
}

/* An empty list means all partitions. It counts as one entry, whose name is NULL. */
static size_t place_count(const Quadhsm__ClientInfo *info)
{
    return info->n_partitions > 0 ? info->n_partitions : 1;
}

static const char *place_name(const Quadhsm__ClientInfo *info, size_t index)
{
    return info->n_partitions > 0 ? info->partitions[index] : NULL;
}

/* Can an administrator other than @gone log in as the officer of @partition, or of every partition
 * if that is NULL? */
static bool has_other_admin(const Quadhsm__ClientInfoList *list, const Quadhsm__ClientInfo *gone,
                            const char *partition)
{
    for (size_t i = 0; i < list->n_clients; i++) {
        const Quadhsm__ClientInfo *info = list->clients[i];

        for (size_t k = 0; info != gone && info->admin && k < place_count(info); k++) {
            const char *place = place_name(info, k);

            if ((roles_at(info, k) & OFFICER_ROLE) != 0 &&
                (place == NULL || (partition != NULL && strcmp(place, partition) == 0))) {
                return true;
            }
        }
    }
    return false;
}

/* The cluster refuses this for `client deny`, but a stolen client must always be revocable. */
void access_warn_revoked(const struct cli *cli, const char *name,
                         const Quadhsm__ClientInfoList *before)
{
    for (size_t i = 0; i < before->n_clients; i++) {
        const Quadhsm__ClientInfo *info = before->clients[i];
        bool gone = info->admin && strcmp(info->name, name) == 0;

        for (size_t k = 0; gone && k < place_count(info); k++) {
            const char *place = place_name(info, k);

            if ((roles_at(info, k) & OFFICER_ROLE) != 0 && !has_other_admin(before, info, place)) {
                cli_notice(cli,
                           "no administrator's client can set the PINs of %s%s any more: enroll "
                           "one with --admin, or run `quadhsm client grant NAME --partition P`",
                           place != NULL ? "partition " : "every partition",
                           place != NULL ? place : "");
            }
        }
    }
}

/* Return the index of the entry that is the @rank-th in the order of names. */
static size_t place_at(const Quadhsm__ClientInfo *info, size_t rank)
{
    for (size_t i = 0; i < info->n_partitions; i++) {
        size_t before = 0;

        for (size_t k = 0; k < info->n_partitions; k++) {
            int order = strcmp(info->partitions[k], info->partitions[i]);

            before += order < 0 || (order == 0 && k < i);
        }
        if (before == rank) {
            return i;
        }
    }
    return 0;
}

void access_text(const Quadhsm__ClientInfo *info, bool every_role, char *ret_text, size_t room)
{
    const char *between = "";

    ret_text[0] = '\0';
    for (size_t rank = 0; rank < place_count(info); rank++) {
        size_t i = place_at(info, rank);
        const char *name = place_name(info, i);
        unsigned roles = roles_at(info, i);
        bool tell_roles = every_role || roles != PARTITION_ROLES;

        if (roles == 0) {
            continue;
        }
        (void)text_append(ret_text, room, "%s%s", between, name != NULL ? name : "all");
        if (tell_roles) {
            (void)text_append(ret_text, room, ": ");
            append_roles(roles, ret_text, room);
        }
        between = tell_roles ? "; " : ", ";
    }
    if (ret_text[0] == '\0') {
        (void)text_append(ret_text, room, "none");
    } else if (strlen(ret_text) == room - 1) {
        memcpy(ret_text + room - sizeof "...", "...", sizeof "...");
    }
}

static json_t *roles_json(unsigned roles)
{
    json_t *list = json_array();

    for (int role = QUADHSM_PO; role <= QUADHSM_CU; role++) {
        if ((roles & (1u << role)) != 0) {
            (void)json_array_append_new(list, json_string(cli_role_name(role)));
        }
    }
    return list;
}

json_t *access_json(const Quadhsm__ClientInfo *info)
{
    json_t *list = json_array();

    for (size_t i = 0; i < place_count(info); i++) {
        const char *name = place_name(info, i);
        unsigned roles = roles_at(info, i);

        if (roles != 0) {
            (void)json_array_append_new(list, json_pack("{s:o, s:o}", "partition",
                                                        cli_json_maybe_text(name), "roles",
                                                        roles_json(roles)));
        }
    }
    return list;
}

/* ---- the change ---- */

static unsigned roles_in(const Quadhsm__ClientInfo *info, const char *partition)
{
    for (size_t i = 0; i < info->n_partitions; i++) {
        if (strcmp(info->partitions[i], partition) == 0) {
            return roles_at(info, i);
        }
    }
    return info->n_partitions == 0 ? roles_at(info, 0) : 0;
}

int access_read_roles(struct cli *cli, uint32_t *ret_roles)
{
    const char *name;

    *ret_roles = 0;
    for (unsigned i = 0; (name = options_many(&cli->options, "role", i)) != NULL; i++) {
        Quadhsm__Role role = cli_role_of(name);

        if (!cli_role_is_of_partition(role)) {
            return output_misuse(&cli->output,
                                 "\"%s\" is not a role of a client: po is the partition's officer, "
                                 "co makes and uses keys, cu uses them",
                                 name);
        }
        *ret_roles |= 1u << role;
    }
    return EXIT_DONE;
}

/* Send the change, or only preview it if @look is set. The response has the client before and after
 * the change. */
static int send(struct cli *cli, Quadhsm__ClientAccess *access, bool look,
                Quadhsm__Response **ret_answer)
{
    const char *doing = "changing what the client may do";
    struct cli_request request = CLI_OP(client_access, access);
    int status;

    access->look = look;
    request.if_unsupported = "all nodes must run the new version first: `quadhsm cluster status` "
                             "names those that do not";
    status = cli_ask(cli, request, CLI_RESULT(CLIENTS), doing, ret_answer);
    if (status == EXIT_DONE && (*ret_answer)->clients->n_clients != 2) {
        return cli_malformed(cli, doing);
    }
    return status;
}

/* Say what changes, and ask if something is taken away. */
static int confirm(struct cli *cli, const Quadhsm__ClientAccess *access,
                   const Quadhsm__ClientInfoList *list, bool *ret_changes)
{
    const Quadhsm__ClientInfo *before = list->clients[0];
    const Quadhsm__ClientInfo *after = list->clients[1];
    unsigned had = roles_in(before, access->partition);
    unsigned has = roles_in(after, access->partition);
    char text[TEXT_ROOM];

    *ret_changes = had != has;
    access_text(before, true, text, sizeof(text));
    output_say(&cli->output, "%s", access->name);
    output_say(&cli->output, "  now     %s", text);
    access_text(after, true, text, sizeof(text));
    output_say(&cli->output, "  after   %s", text);
    if (before->n_partitions == 0 && after->n_partitions > 0) {
        output_say(&cli->output, "  partitions that are made later have to be granted to it");
    }
    if ((had & ~has) == 0) {
        return EXIT_DONE;
    }
    text[0] = '\0';
    append_roles(had & ~has, text, sizeof(text));
    cli_notice(cli, "the logins of %s as %s in %s end at once, also in running applications",
               access->name, text, access->partition);
    return cli_confirm(cli, "end them now");
}

static void say_changed(struct cli *cli, const Quadhsm__ClientAccess *access,
                        const Quadhsm__ClientInfoList *list, bool changes)
{
    const char *const partitions[] = {access->partition, NULL};
    unsigned has = roles_in(list->clients[1], access->partition);
    struct unreached unreached = {.known = true};
    char roles[64] = "";

    append_roles(has, roles, sizeof(roles));
    if (!changes) {
        output_say(&cli->output, "nothing had to be changed");
    } else if (has == 0) {
        output_say(&cli->output, "%s may not use %s any more", access->name, access->partition);
    } else {
        output_say(&cli->output, "%s may log in to %s as %s", access->name, access->partition,
                   roles);
    }
    if (changes) {
        unreached_ask(cli, partitions, &unreached);
        unreached_say(cli, &unreached);
    }
    output_json_only(&cli->output,
                     json_pack("{s:o, s:b, s:o, s:o, s:o}", "client", cli_json_text(access->name),
                               "changed", (int)changes, "before", access_json(list->clients[0]),
                               "after", access_json(list->clients[1]), "unreached",
                               unreached_json(&unreached)));
}

static int run_change(struct cli *cli, Quadhsm__ClientAccessChange kind)
{
    Quadhsm__ClientAccess access = {
        .change = kind,
        .name = wire_borrow(options_argument(&cli->options, 0)),
        .partition = wire_borrow(options_text(&cli->options, "partition")),
    };
    ANSWER_SCOPED Quadhsm__Response *plan = NULL;
    ANSWER_SCOPED Quadhsm__Response *done = NULL;
    Quadhsm__ClientList list = {0};
    bool changes = false;
    int status = access_read_roles(cli, &access.roles);

    if (status == EXIT_DONE) {
        status = cli_login_so(cli);
    }
    /* An older node asks no majority for the preview, but then has what this read has seen. */
    if (status == EXIT_DONE) {
        status =
            cli_ask(cli, CLI_OP(client_list, &list), CLI_ANY_RESULT, "listing the clients", NULL);
    }
    if (status == EXIT_DONE) {
        status = send(cli, &access, true, &plan);
    }
    if (status == EXIT_DONE) {
        status = confirm(cli, &access, plan->clients, &changes);
    }
    if (status == EXIT_DONE && changes) {
        status = send(cli, &access, false, &done);
    }
    if (status == EXIT_DONE) {
        say_changed(cli, &access, done != NULL ? done->clients : plan->clients, changes);
    }
    return status;
}

int access_run_grant(struct cli *cli)
{
    return run_change(cli, QUADHSM__CLIENT_ACCESS_CHANGE__CLIENT_ACCESS_GRANT);
}

int access_run_deny(struct cli *cli)
{
    return run_change(cli, QUADHSM__CLIENT_ACCESS_CHANGE__CLIENT_ACCESS_DENY);
}
