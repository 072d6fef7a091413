/* `quadhsm client grant` and `client deny`: the partitions and roles of a client. */
#include "cli/access/grant.h"

#include <stdio.h>
#include <string.h>

#include "cli/core/cli.h"
#include "cli/core/unreached.h"
#include "wire/frame.h"

#define TEXT_ROOM 1024u /* bytes */
#define PARTITION_ROLES \
    (1u << QUADHSM__ROLE__ROLE_PO | 1u << QUADHSM__ROLE__ROLE_CO | 1u << QUADHSM__ROLE__ROLE_CU)

static const enum quadhsm_role roles_in_order[] = {QUADHSM_PO, QUADHSM_CO, QUADHSM_CU};
#define ROLE_COUNT (sizeof(roles_in_order) / sizeof(roles_in_order[0]))

/* ---- what a client may do ---- */

/* Return the client's roles in the partition at @index, or in all partitions if it has no list. An
 * older node sends no roles, which means every role. */
static unsigned roles_at(const Quadhsm__ClientInfo *info, size_t index)
{
    unsigned roles = index < info->n_roles ? info->roles[index] : 0;

    return roles == 0 ? PARTITION_ROLES : roles & PARTITION_ROLES;
}

static void append(char *text, size_t room, const char *first, const char *second)
{
    size_t length = strlen(text);

    (void)snprintf(text + length, room - length, "%s%s", first, second);
}

static void append_roles(unsigned roles, char *text, size_t room)
{
    const char *between = "";

    for (size_t i = 0; i < ROLE_COUNT; i++) {
        if ((roles & (1u << roles_in_order[i])) != 0) {
            append(text, room, between, cli_role_name((int)roles_in_order[i]));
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

void access_text(const Quadhsm__ClientInfo *info, bool every_role, char *ret_text, size_t room)
{
    const char *between = "";

    ret_text[0] = '\0';
    for (size_t i = 0; i < place_count(info); i++) {
        const char *name = place_name(info, i);
        unsigned roles = roles_at(info, i);
        bool tell_roles = every_role || roles != PARTITION_ROLES;

        if (roles == 0) {
            continue;
        }
        append(ret_text, room, between, name != NULL ? name : "all");
        if (tell_roles) {
            append(ret_text, room, ": ", "");
            append_roles(roles, ret_text, room);
        }
        between = tell_roles ? "; " : ", ";
    }
    if (ret_text[0] == '\0') {
        append(ret_text, room, "none", "");
    }
}

static json_t *roles_json(unsigned roles)
{
    json_t *list = json_array();

    for (size_t i = 0; i < ROLE_COUNT; i++) {
        if ((roles & (1u << roles_in_order[i])) != 0) {
            (void)json_array_append_new(list, json_string(cli_role_name((int)roles_in_order[i])));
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
            (void)json_array_append_new(list,
                                        json_pack("{s:o, s:o}", "partition",
                                                  name != NULL ? cli_json_text(name) : json_null(),
                                                  "roles", roles_json(roles)));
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

static int read_roles(struct cli *cli, uint32_t *ret_roles)
{
    const char *name;

    *ret_roles = 0;
    for (unsigned i = 0; (name = options_many(&cli->options, "role", i)) != NULL; i++) {
        size_t index = 0;

        while (index < ROLE_COUNT && strcmp(name, cli_role_name((int)roles_in_order[index])) != 0) {
            index++;
        }
        if (index == ROLE_COUNT) {
            return output_misuse(&cli->output,
                                 "\"%s\" is not a role of a client: po is the partition's officer, "
                                 "co makes and uses keys, cu uses them",
                                 name);
        }
        *ret_roles |= 1u << roles_in_order[index];
    }
    return EXIT_DONE;
}

/* Like cli_call(), but adds the advice to upgrade, which a node of the first release cannot
 * give. */
static int call(struct cli *cli, Quadhsm__Request *request, const char *doing,
                Quadhsm__Response **ret_response)
{
    enum qh_err err;

    request->ticket = (ProtobufCBinaryData){.data = cli->so_ticket, .len = cli->so_ticket_size};
    request->ticket_left_ms = cli->so_ticket_left_ms;
    err = client_call(cli->handle, request, ret_response);
    if (err == QH_EUNSUPPORTED) {
        return output_fail(&cli->output, err,
                           "all nodes must run the new version first: `quadhsm cluster status` "
                           "names those that do not",
                           "%s", doing);
    }
    return err == QH_OK ? EXIT_DONE : cli_fail(cli, (int)err, "%s", doing);
}

/* Send the change, or only preview it if @look is set. The response has the client before and after
 * the change. */
static int send(struct cli *cli, Quadhsm__ClientAccess *access, bool look,
                Quadhsm__Response **ret_response)
{
    const char *doing = "changing what the client may do";
    Quadhsm__Request request;
    int status;

    quadhsm__request__init(&request);
    access->look = look;
    request.op_case = QUADHSM__REQUEST__OP_CLIENT_ACCESS;
    request.client_access = access;
    status = call(cli, &request, doing, ret_response);
    if (status == EXIT_DONE && ((*ret_response)->result_case != QUADHSM__RESPONSE__RESULT_CLIENTS ||
                                (*ret_response)->clients->n_clients != 2)) {
        wire_message_free(&(*ret_response)->base);
        return output_fail(&cli->output, QH_EMALFORMED,
                           "use the same version of quadhsm as the nodes", "%s", doing);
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
    if (cli->output.json) {
        output_json(&cli->output,
                    json_pack("{s:o, s:b, s:o, s:o, s:o}", "client", cli_json_text(access->name),
                              "changed", (int)changes, "before", access_json(list->clients[0]),
                              "after", access_json(list->clients[1]), "unreached",
                              unreached_json(&unreached)));
    }
}

static int change(struct cli *cli, Quadhsm__ClientAccess *access)
{
    Quadhsm__Response *plan = NULL;
    Quadhsm__Response *done = NULL;
    bool changes = false;
    int status = send(cli, access, true, &plan);

    if (status != EXIT_DONE) {
        return status;
    }
    status = confirm(cli, access, plan->clients, &changes);
    if (status == EXIT_DONE && changes) {
        status = send(cli, access, false, &done);
    }
    if (status == EXIT_DONE) {
        say_changed(cli, access, done != NULL ? done->clients : plan->clients, changes);
    }
    wire_message_free(&plan->base);
    if (done != NULL) {
        wire_message_free(&done->base);
    }
    return status;
}

static int run_change(struct cli *cli, Quadhsm__ClientAccessChange kind)
{
    Quadhsm__ClientAccess access;
    int status;

    quadhsm__client_access__init(&access);
    access.change = kind;
    access.name = (char *)(uintptr_t)options_argument(&cli->options, 0);
    access.partition = (char *)(uintptr_t)options_text(&cli->options, "partition");
    status = read_roles(cli, &access.roles);
    if (status == EXIT_DONE) {
        status = cli_login_so(cli);
    }
    return status == EXIT_DONE ? change(cli, &access) : status;
}

static int run_grant(struct cli *cli)
{
    return run_change(cli, QUADHSM__CLIENT_ACCESS_CHANGE__CLIENT_ACCESS_GRANT);
}

static int run_deny(struct cli *cli)
{
    return run_change(cli, QUADHSM__CLIENT_ACCESS_CHANGE__CLIENT_ACCESS_DENY);
}

#define PARTITION_OPTION OPT_PARTITION
#define YES_OPTION OPT_FLAG("yes", "do not ask before logins end")

static const struct option_spec grant_options[] = {
    PARTITION_OPTION,
    OPT_MANY("role", "po|co|cu", "a role that the client may log in as (default: every role)"),
    YES_OPTION,
    OPT_END,
};
static const struct option_spec deny_options[] = {
    PARTITION_OPTION,
    OPT_MANY("role", "po|co|cu", "a role to take away (default: all access to P)"),
    YES_OPTION,
    OPT_END,
};

const struct command client_access_commands[] = {
    {"client", "grant", "NAME", 1, 1, "Let a client use a partition, in some or all roles.",
     "If the client has every role, --role limits it to the named roles. If it is limited\n"
     "already, --role adds them. cu uses keys, co also makes and destroys them, and po sets\n"
     "PINs. If a client has cu but not co, its PKCS#11 applications log in with the PIN of cu.",
     "quadhsm client grant www1 --partition web --role cu", grant_options, cli_so_options,
     run_grant},
    {"client", "deny", "NAME", 1, 1, "Withdraw a client's access to a partition or role.",
     "The affected logins end at once, including those of running applications. The command\n"
     "lists the nodes that have not received the change. To withdraw all access, use\n"
     "`quadhsm client revoke`.",
     "quadhsm client deny www1 --partition web --role co", deny_options, cli_so_options, run_deny},
    {.run = NULL},
};
