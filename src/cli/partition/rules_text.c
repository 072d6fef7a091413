/* Prints the rules of a partition, and reads them from options. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/duration.h"
#include "cli/partition/policy.h"
#include "cli/partition/rules.h"
#include "crypto/mech/name.h"

#define NUMBER_ROOM 64u
#define NAME_ROOM 64u

static const char *const details[] = {
    [QUADHSM__USE_DETAIL__USE_DETAIL_COUNTS] = "counts",
    [QUADHSM__USE_DETAIL__USE_DETAIL_NONE] = "nothing",
    [QUADHSM__USE_DETAIL__USE_DETAIL_FAILURES] = "failures",
    [QUADHSM__USE_DETAIL__USE_DETAIL_ALL] = "all",
};
#define DETAILS (sizeof(details) / sizeof(details[0]))

/* ---- shown ---- */

static const char *detail_name(Quadhsm__UseDetail detail)
{
    return (unsigned)detail < DETAILS ? details[detail] : "unknown";
}

/* A mechanism of a later version has only its number here. */
static void name_mechanism(uint64_t type, char ret_text[NAME_ROOM])
{
    const char *name = mech_name((CK_MECHANISM_TYPE)type);

    if (name != NULL) {
        (void)snprintf(ret_text, NAME_ROOM, "%s", name);
    } else {
        (void)snprintf(ret_text, NAME_ROOM, "0x%" PRIx64, type);
    }
}

static json_t *number_json(uint32_t number)
{
    return number > 0 ? json_integer((json_int_t)number) : json_null();
}

static json_t *mechanisms_json(const Quadhsm__Rules *rules)
{
    json_t *list = rules->n_mechanisms > 0 ? json_array() : json_null();
    char name[NAME_ROOM];

    for (size_t i = 0; i < rules->n_mechanisms; i++) {
        name_mechanism(rules->mechanisms[i], name);
        (void)json_array_append_new(list, json_string(name));
    }
    return list;
}

json_t *partition_rules_json(const Quadhsm__Rules *rules)
{
    static const Quadhsm__Rules none = QUADHSM__RULES__INIT;

    if (rules == NULL) {
        rules = &none;
    }
    return json_pack(
        "{s:b, s:o, s:o, s:o, s:o, s:s, s:b, s:o, s:o}", "fips", (int)rules->fips, "mechanisms",
        mechanisms_json(rules), "rsa_bits_min", number_json(rules->rsa_bits_min), "ec_bits_min",
        number_json(rules->ec_bits_min), "login_s", number_json(rules->login_s), "audit",
        detail_name(rules->uses), "audit_required", (int)rules->uses_required, "objects_max",
        number_json(rules->objects_max), "operations_max", number_json(rules->operations_max));
}

int partition_rules_count(const Quadhsm__Rules *rules)
{
    if (rules == NULL) {
        return 0;
    }
    return (rules->fips != 0) + (rules->n_mechanisms > 0) + (rules->rsa_bits_min > 0) +
           (rules->ec_bits_min > 0) + (rules->login_s > 0) +
           (rules->uses != QUADHSM__USE_DETAIL__USE_DETAIL_COUNTS) + (rules->uses_required != 0) +
           (rules->objects_max > 0) + (rules->operations_max > 0);
}

static void row(struct table *table, const char *name, const char *value)
{
    table_cell(table, STYLE_BOLD, "%s", name);
    table_cell(table,
               strcmp(value, "none") == 0 || strcmp(value, "off") == 0 ? STYLE_DIM : STYLE_PLAIN,
               "%s", value);
}

static void row_number(struct table *table, const char *name, uint32_t number, const char *unit)
{
    char text[NUMBER_ROOM] = "none";

    if (number > 0) {
        (void)snprintf(text, sizeof text, "%" PRIu32 "%s", number, unit);
    }
    row(table, name, text);
}

static void rows_mechanisms(struct table *table, const Quadhsm__Rules *rules)
{
    char name[NAME_ROOM];

    if (rules->n_mechanisms == 0) {
        row(table, "mechanisms", "any");
    }
    for (size_t i = 0; i < rules->n_mechanisms; i++) {
        name_mechanism(rules->mechanisms[i], name);
        row(table, i == 0 ? "mechanisms" : "", name);
    }
}

static void rows_rules(struct table *table, const Quadhsm__Rules *rules)
{
    char login[DURATION_TEXT_ROOM] = "none";

    if (rules->login_s > 0) {
        duration_text(rules->login_s, login);
    }
    row(table, "fips", rules->fips ? "on" : "off");
    rows_mechanisms(table, rules);
    row_number(table, "rsa-min", rules->rsa_bits_min, " bits");
    row_number(table, "ec-min", rules->ec_bits_min, " bits");
    row(table, "login", login);
    row(table, "audit", detail_name(rules->uses));
    row(table, "audit-required", rules->uses_required ? "on" : "off");
    row_number(table, "objects", rules->objects_max, "");
    row_number(table, "operations", rules->operations_max, " in a second, at each node");
}

void partition_rules_print(const struct cli *cli, const Quadhsm__PartitionInfo *info)
{
    static const char *const heads[] = {"rule", "value", NULL};
    static const Quadhsm__Rules none = QUADHSM__RULES__INIT;
    struct partition_policy_text policy;
    struct table table;

    partition_policy_describe(info, &policy);
    table_init(&table, heads);
    rows_rules(&table, info->rules != NULL ? info->rules : &none);
    row(&table, "export", policy.export);
    row(&table, "max-staleness", policy.max_staleness);
    row(&table, "legacy", policy.legacy);
    table_print(&table, &cli->output, 0, true);
}

/* ---- read ---- */

/* Leaves *ret_value unchanged if the option is absent. */
static int read_switch(struct cli *cli, const char *option, protobuf_c_boolean *ret_value)
{
    const char *text = options_text(&cli->options, option);

    if (text == NULL) {
        return EXIT_DONE;
    }
    if (strcmp(text, "on") != 0 && strcmp(text, "off") != 0) {
        return output_misuse(&cli->output, "--%s is on or off", option);
    }
    *ret_value = strcmp(text, "on") == 0;
    return EXIT_DONE;
}

/* The node checks the range of each rule. */
static int read_number(struct cli *cli, const char *option, uint32_t *ret_number)
{
    const char *text = options_text(&cli->options, option);
    char *end = NULL;
    unsigned long number;

    if (text == NULL) {
        return EXIT_DONE;
    }
    if (strcmp(text, "none") == 0) {
        *ret_number = 0;
        return EXIT_DONE;
    }
    number = text[0] >= '0' && text[0] <= '9' ? strtoul(text, &end, 10) : 0;
    if (number == 0 || number > UINT32_MAX || *end != '\0') {
        return output_misuse(&cli->output, "--%s is a number above 0, or none", option);
    }
    *ret_number = (uint32_t)number;
    return EXIT_DONE;
}

static int read_login(struct cli *cli, uint32_t *ret_seconds)
{
    const char *text = options_text(&cli->options, "login");
    uint32_t seconds = 0;

    if (text == NULL) {
        return EXIT_DONE;
    }
    if (strcmp(text, "none") != 0 && (!duration_parse(text, &seconds) || seconds == 0)) {
        return output_misuse(&cli->output, "--login is none, or a time with a unit: 30m, 8h or 2d");
    }
    *ret_seconds = seconds;
    return EXIT_DONE;
}

static int read_detail(struct cli *cli, Quadhsm__UseDetail *ret_detail)
{
    const char *text = options_text(&cli->options, "audit");

    for (unsigned i = 0; text != NULL && i < DETAILS; i++) {
        if (strcmp(text, details[i]) == 0) {
            *ret_detail = (Quadhsm__UseDetail)i;
            return EXIT_DONE;
        }
    }
    return text == NULL
               ? EXIT_DONE
               : output_misuse(&cli->output, "--audit is nothing, failures, counts or all");
}

static bool has_mechanism(const Quadhsm__Rules *rules, uint64_t type)
{
    for (size_t i = 0; i < rules->n_mechanisms; i++) {
        if (rules->mechanisms[i] == type) {
            return true;
        }
    }
    return false;
}

/* @name points into a list and has @length characters. */
static int add_mechanism(struct cli *cli, const char *name, size_t length, Quadhsm__Rules *rules)
{
    char text[NAME_ROOM];
    CK_MECHANISM_TYPE type;

    (void)snprintf(text, sizeof text, "%.*s", (int)(length < NAME_ROOM ? length : NAME_ROOM - 1),
                   name);
    if (!mech_by_name(text, &type)) {
        return output_misuse(
            &cli->output,
            "there is no mechanism \"%s\": doc/mechanisms.md and pkcs11-tool -M list them", text);
    }
    if (has_mechanism(rules, type)) {
        return EXIT_DONE;
    }
    if (rules->n_mechanisms == RULES_MECHANISMS_ROOM) {
        return output_misuse(&cli->output, "--mechanisms takes at most %u names",
                             RULES_MECHANISMS_ROOM);
    }
    rules->mechanisms[rules->n_mechanisms++] = type;
    return EXIT_DONE;
}

static int read_mechanisms(struct cli *cli, Quadhsm__Rules *rules,
                           uint64_t mechanisms[RULES_MECHANISMS_ROOM])
{
    const char *text = options_text(&cli->options, "mechanisms");
    int status = EXIT_DONE;

    if (text == NULL) {
        return EXIT_DONE;
    }
    rules->mechanisms = mechanisms;
    rules->n_mechanisms = 0;
    if (strcmp(text, "any") == 0) {
        return EXIT_DONE;
    }
    while (status == EXIT_DONE && text != NULL) {
        size_t length = strcspn(text, ",");

        status = add_mechanism(cli, text, length, rules);
        text = text[length] == ',' ? text + length + 1 : NULL;
    }
    return status;
}

int partition_rules_apply(struct cli *cli, Quadhsm__Rules *rules,
                          uint64_t mechanisms[RULES_MECHANISMS_ROOM])
{
    const struct {
        const char *option;
        uint32_t *number;
    } numbers[] = {
        {"rsa-min", &rules->rsa_bits_min},
        {"ec-min", &rules->ec_bits_min},
        {"objects", &rules->objects_max},
        {"operations", &rules->operations_max},
    };
    int status = read_switch(cli, "fips", &rules->fips);

    for (size_t i = 0; status == EXIT_DONE && i < sizeof(numbers) / sizeof(numbers[0]); i++) {
        status = read_number(cli, numbers[i].option, numbers[i].number);
    }
    if (status == EXIT_DONE) {
        status = read_switch(cli, "audit-required", &rules->uses_required);
    }
    if (status == EXIT_DONE) {
        status = read_login(cli, &rules->login_s);
    }
    if (status == EXIT_DONE) {
        status = read_detail(cli, &rules->uses);
    }
    return status == EXIT_DONE ? read_mechanisms(cli, rules, mechanisms) : status;
}
