/* Tests that each key of each table is complete, and that its man page and its commented file in
 * conf/ have it in the right section. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "chaos/plan.h"
#include "config/client_config.h"
#include "config/deploy_config.h"
#include "config/gateway_config.h"
#include "config/node_config.h"
#include "tests/lib/test.h"

#define DEPTH_MAX 8u
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyz0123456789_"

static const struct place {
    const struct config_key *root;
    const char *file;
    const char *heading; /* of the section of a man page; NULL: the whole file */
    bool yaml;           /* the keys are YAML, and not items of a man page's list */
} places[] = {
    {&node_config_root, "doc/man/quadhsm.yaml.5", ".Sh NODES\n", false},
    {&node_config_root, "conf/quad.yaml", NULL, true},
    {&client_config_root, "doc/man/quadhsm.yaml.5", ".Sh CLIENTS\n", false},
    {&client_config_root, "conf/client.yaml", NULL, true},
    {&deploy_config_root, "doc/man/quadhsm.yaml.5", ".Sh DEPLOY FILES\n", false},
    {&deploy_config_root, "conf/deploy/quad.yaml", NULL, true},
    {&gateway_config_root, "doc/man/quadhsm-gateway.8", ".Sh CONFIGURATION\n", false},
    {&plan_root, "doc/man/quadhsm-chaos.1", ".Sh THE FILE\n", true},
};

/* The keys that a document names. */
static struct {
    char paths[16384]; /* such as " .client .client.listen " */
    unsigned depth;
    struct {
        size_t indent;
        char path[DOCUMENT_PATH_ROOM];
    } open[DEPTH_MAX];
} found;

/* Add the key at @name, which belongs to the last key with a smaller indentation. */
static void add(size_t indent, const char *name)
{
    char path[DOCUMENT_PATH_ROOM];
    size_t length = strlen(found.paths);

    while (found.depth > 0 && found.open[found.depth - 1].indent >= indent) {
        found.depth--;
    }
    ck_assert_uint_lt(found.depth, DEPTH_MAX);
    (void)snprintf(path, sizeof(path), "%.200s.%.*s",
                   found.depth > 0 ? found.open[found.depth - 1].path : "",
                   (int)strspn(name, NAME_CHARACTERS), name);
    memcpy(found.open[found.depth].path, path, sizeof(path));
    found.open[found.depth++].indent = indent;
    (void)snprintf(found.paths + length, sizeof(found.paths) - length, " %s ", path);
}

/* A key that is commented out also counts. */
static void read_yaml_line(const char *line)
{
    size_t indent = strspn(line, " -");
    const char *name = line + indent;

    if (strncmp(name, "# ", 2) == 0) {
        indent += strspn(name + 2, " -");
        name = line + indent + 2;
    }
    if (name[0] != ':' && name[strspn(name, NAME_CHARACTERS)] == ':') {
        add(indent, name);
    }
}

static void read_man_line(const char *line, size_t *lists)
{
    *lists += strncmp(line, ".Bl", 3) == 0;
    *lists -= strncmp(line, ".El", 3) == 0;
    if (strncmp(line, ".It Cm ", 7) == 0) {
        add(*lists, line + 7);
    }
}

static void read_place(const struct place *place)
{
    const char *top = getenv("top_srcdir");
    bool inside = place->heading == NULL;
    size_t lists = 0;
    char line[4096];
    FILE *file;

    memset(&found, 0, sizeof(found));
    (void)snprintf(line, sizeof(line), "%s/%s", top != NULL ? top : ".", place->file);
    file = fopen(line, "r");
    ck_assert_msg(file != NULL, "%s cannot be read", place->file);
    while (fgets(line, sizeof(line), file) != NULL) {
        if (place->heading != NULL && strncmp(line, ".Sh ", 4) == 0) {
            inside = strcmp(line, place->heading) == 0;
        } else if (inside && place->yaml) {
            read_yaml_line(line);
        } else if (inside) {
            read_man_line(line, &lists);
        }
    }
    (void)fclose(file);
}

static void check_keys(const struct place *place, const struct config_key *section,
                       const char *prefix)
{
    for (const struct config_key *key = section->keys; key->name != NULL; key++) {
        char path[DOCUMENT_PATH_ROOM];
        char word[DOCUMENT_PATH_ROOM + 2];

        (void)snprintf(path, sizeof(path), "%.200s.%.63s", prefix, key->name);
        (void)snprintf(word, sizeof(word), " %s ", path);
        ck_assert_msg(strstr(found.paths, word) != NULL, "%s lacks the key %s", place->file,
                      path + 1);
        if (key->partial && key->entries_max == 0) {
            continue; /* The section is documented with the table that has all its keys. */
        }
        if (key->keys != NULL) {
            ck_assert_msg(key->keys->read != NULL && key->keys->entries_max == 0,
                          "%s must begin with a value, for its example", path + 1);
            check_keys(place, key, path);
        } else {
            ck_assert_msg(key->read != NULL && key->size > 0 && config_example(key) != NULL,
                          "%s needs a type, a field, and a preset or an example", path + 1);
        }
    }
}

START_TEST(every_key_is_complete_and_documented)
{
    read_place(&places[_i]);
    check_keys(&places[_i], places[_i].root, "");
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("documented");
    TCase *tcase = tcase_create("documented");

    tcase_add_loop_test(tcase, every_key_is_complete_and_documented, 0,
                        (int)(sizeof(places) / sizeof(places[0])));
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
