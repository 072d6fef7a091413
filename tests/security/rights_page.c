/* Writes doc/roles.md. */
#include <ctype.h>
#include <string.h>

#include "base/text.h"
#include "tests/security/rights.h"

static const struct {
    Quadhsm__Role role;
    const char *title;
} logins[RIGHTS_ROLES] = {
    {QUADHSM__ROLE__ROLE_NONE, "no login"},   {QUADHSM__ROLE__ROLE_SO, "so"},
    {QUADHSM__ROLE__ROLE_AUDITOR, "auditor"}, {QUADHSM__ROLE__ROLE_MONITOR, "monitor"},
    {QUADHSM__ROLE__ROLE_PO, "po"},           {QUADHSM__ROLE__ROLE_CO, "co"},
    {QUADHSM__ROLE__ROLE_CU, "cu"},
};

static const char head[] =
    "# Who may do what\n\n"
    "<!-- Generated in the build directory:\n"
    "make tests/security/qh-roles && tests/security/qh-roles >../doc/roles.md -->\n\n"
    "This page is generated from the nodes' table of operations, and a test checks each row "
    "against a "
    "real node.\n\n"
    "## Roles\n\n"
    "| role | of | what for |\n"
    "| --- | --- | --- |\n"
    "| so | the cluster | security officer: nodes, clients, partitions, policies |\n"
    "| auditor | the cluster | reads the audit trail; lists keys, users and credentials |\n"
    "| monitor | the cluster | sees health and metrics |\n"
    "| po | a partition | partition officer, the SO of PKCS#11: PINs, and which keys are trusted "
    "|\n"
    "| co | a partition | crypto officer, the user of PKCS#11: makes, uses and destroys keys |\n"
    "| cu | a partition | crypto user: uses keys |\n\n"
    "## Requests of clients\n\n"
    "A client authenticates with an enrolled certificate. For a request about a partition, it "
    "must be admitted to\n"
    "that partition, and can log in only with the roles that it was granted. Any other client is "
    "told that the\n"
    "partition does not exist.\n\n"
    "Under *clients*, \"all\" leaves out those enrolled only as monitors. Under *logins*, \"any\" "
    "includes no login.\n"
    "The last column names the kind of approval; [Effects](#effects) says when it is needed.\n\n";

static const char control_head[] =
    "\n## Requests at a node's control socket\n\n"
    "Only root and the service's own user can open the socket. Some requests demand more.\n"
    "A security officer can log in there, and the login ends with its connection.\n"
    "Reading the audit trail and the node's own uses of keys needs no login there.\n\n"
    "| operation | demands | on a locked node |\n"
    "| --- | --- | --- |\n";

static const char joiner_head[] =
    "\n## Requests of nodes that join or have no valid certificate\n\n"
    "They come to the client port, over TLS without a client's certificate.\n\n"
    "| operation | demands |\n"
    "| --- | --- |\n";

static const char effects_head[] =
    "\n## Effects\n\n"
    "A change needs an [approval](guides/approvals.md#the-policy) if the cluster's policy guards "
    "one of its effects.\n\n"
    "| effect | meaning | guarded by |\n"
    "| --- | --- | --- |\n";

static const char changes_head[] =
    "\nThe next table has each operation that changes something, with the worst that it can lead "
    "to. If a row has effects and a\n"
    "reason, the operation needs no approval where the reason is true.\n\n"
    "| operation | can lead to | why or when it is harmless |\n"
    "| --- | --- | --- |\n";

/* ---- requests of clients ---- */

static const char *clients_of(const struct operation *operation, unsigned about)
{
    if (operation->admin || (about & ABOUT_ADMIN) != 0) {
        return "administrators";
    }
    return operation->monitors ? "all, and monitors" : "all";
}

/* APPROVAL_DELETE is "delete". */
static void print_approval(FILE *page, const struct operation *operation)
{
    const ProtobufCEnumValue *kind = protobuf_c_enum_descriptor_get_value(
        &quadhsm__approval_kind__descriptor, (int)operation->approval);

    if (operation->approval != QUADHSM__APPROVAL_KIND__APPROVAL_NONE && kind != NULL) {
        for (const char *letter = kind->name + strlen("APPROVAL_"); *letter != '\0'; letter++) {
            (void)fputc(tolower((unsigned char)*letter), page);
        }
    }
}

static void print_logins(FILE *page, unsigned roles)
{
    char list[80] = "";
    unsigned count = 0;

    for (unsigned i = 0; i < RIGHTS_ROLES; i++) {
        if ((roles & 1u << logins[i].role) != 0) {
            (void)text_join(list, sizeof list, ", ", "%s", logins[i].title);
            count++;
        }
    }
    (void)fprintf(page, " %s", count == RIGHTS_ROLES ? "any" : count == 0 ? "refused" : list);
}

static void print_row(FILE *page, const struct operation *operation, const struct right *right)
{
    unsigned roles = right != NULL ? right->roles : operation->roles != 0 ? operation->roles : ~0u;

    (void)fprintf(page, "| `%s`%s%s | %s |", operation->name, right != NULL ? ": " : "",
                  right != NULL ? right->what : "",
                  clients_of(operation, right != NULL ? right->about : 0));
    print_logins(page, roles);
    (void)fputs(" | ", page);
    print_approval(page, operation);
    (void)fputs(" |\n", page);
}

static void print_clients(FILE *page)
{
    const char *name;

    (void)fputs("| operation | clients | logins | approval |\n| --- | --- | --- | --- |\n", page);
    for (unsigned op = 0; (op = rights_next_operation(op, &name)) != 0;) {
        const struct operation *operation = operation_find(op);
        unsigned index = 0;
        const struct right *right = rights_next(op, &index);

        if ((operation->from & OPERATION_FROM_CLIENT) == 0) {
            continue;
        }
        do {
            print_row(page, operation, right);
        } while (right != NULL && (right = rights_next(op, &index)) != NULL);
    }
}

/* ---- all others ---- */

static void print_others(FILE *page, unsigned origin)
{
    const char *name;

    for (unsigned op = 0; (op = rights_next_operation(op, &name)) != 0;) {
        const struct operation *operation = operation_find(op);
        const struct right_proof *proof = rights_proof(op);

        if ((operation->from & origin) == 0) {
            continue;
        }
        (void)fprintf(page, "| `%s` | %s |", name, proof != NULL ? proof->proof : "");
        if (origin != OPERATION_FROM_JOINER) {
            (void)fprintf(page, " %s |", operation->locked ? "yes" : "");
        }
        (void)fputc('\n', page);
    }
}

/* ---- effects ---- */

static void print_guards(FILE *page, unsigned effect)
{
    const char *separator = "";

    if ((effect_guarded(0) & effect) != 0) {
        (void)fputs("every policy", page);
        return;
    }
    for (unsigned i = 0; i < EFFECT_KIND_COUNT; i++) {
        if ((effect_guarded(1u << effect_kinds[i].kind) & effect) != 0) {
            (void)fprintf(page, "%s`--for %s`", separator, effect_kinds[i].name);
            separator = ", ";
        }
    }
}

static void print_change(FILE *page, const struct operation *operation)
{
    const char *separator = "";

    (void)fprintf(page, "| `%s` | ", operation->name);
    for (unsigned i = 0; i < EFFECT_COUNT; i++) {
        if ((operation->effects & 1u << i) != 0) {
            (void)fprintf(page, "%s%s", separator, effect_words[i].name);
            separator = ", ";
        }
    }
    (void)fprintf(page, " | %s |\n", operation->harmless != NULL ? operation->harmless : "");
}

static void print_effects(FILE *page)
{
    const char *name;

    (void)fputs(effects_head, page);
    for (unsigned i = 0; i < EFFECT_COUNT; i++) {
        (void)fprintf(page, "| %s | %s | ", effect_words[i].name, effect_words[i].text);
        print_guards(page, 1u << i);
        (void)fputs(" |\n", page);
    }
    (void)fputs(changes_head, page);
    for (unsigned op = 0; (op = rights_next_operation(op, &name)) != 0;) {
        const struct operation *operation = operation_find(op);

        if (operation->effects != 0 || operation->harmless != NULL) {
            print_change(page, operation);
        }
    }
}

QH_RESULT rights_write_page(FILE *page)
{
    const char *name;

    for (unsigned op = 0; (op = rights_next_operation(op, &name)) != 0;) {
        if (operation_find(op) == NULL) {
            return QH_ENOTFOUND;
        }
    }
    (void)fputs(head, page);
    print_clients(page);
    (void)fputs(control_head, page);
    print_others(page, OPERATION_FROM_CONTROL | OPERATION_FROM_LOCAL_ADMIN);
    (void)fputs(joiner_head, page);
    print_others(page, OPERATION_FROM_JOINER);
    print_effects(page);
    return fflush(page) == 0 && ferror(page) == 0 ? QH_OK : QH_EIO;
}
