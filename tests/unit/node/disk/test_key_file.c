/* Tests which key files a node accepts: links, owners, groups and ACLs. */
#include "node/disk/key_file.h"

#include <endian.h>
#include <grp.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/log.h"
#include "tests/lib/test.h"

#define KEY "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f\n"

/* Users, and groups with the same numbers. */
#define NODE 700u
#define OTHER 701u
/* Further groups of the node. */
#define UNLISTED 702u /* has no entry */
#define SHARED 703u   /* OTHER is a member */
#define PRIMARY 704u  /* is the primary group of a third user */
#define OURS 705u     /* root and the node are its members */

static char dir[256], logged[1200];

static void keep_line(void *data, enum log_level level, const char *line)
{
    (void)data;
    (void)level;
    (void)snprintf(logged, sizeof logged, "%s", line);
}

static void put(const char *name, const char *text, mode_t mode)
{
    FILE *file = fopen(name, "we");

    ck_assert_ptr_nonnull(file);
    ck_assert_int_ge(fputs(text, file), 0);
    ck_assert_int_eq(fclose(file), 0);
    ck_assert_int_eq(chmod(name, mode), 0);
}

static void setup(void)
{
    log_set_sink(keep_line, NULL);
    ck_assert_int_eq(secret_setup(), QH_OK);
    test_make_dir(dir, sizeof dir);
    ck_assert_int_eq(chdir(dir), 0);
    put("key", KEY, 0400);
}

static void teardown(void)
{
    test_remove_dir(dir);
}

static enum qh_err obtain(const char *path)
{
    SECRET_SCOPED struct secret *key = NULL;
    enum qh_err err = key_file_obtain(path, &key);

    ck_assert(err != QH_OK || secret_view(key)[KEY_FILE_KEY_SIZE - 1] == 0x1f);
    return err;
}

static void check_logged(const char *text)
{
    ck_assert_msg(strstr(logged, text) != NULL, "the log has: %s", logged);
}

/* ---- links and content ---- */

START_TEST(links_are_followed_as_in_a_secret_of_kubernetes)
{
    ck_assert_int_eq(mkdir("..2026", 0755), 0);
    ck_assert_int_eq(rename("key", "..2026/key"), 0);
    ck_assert_int_eq(symlink("..2026", "..data"), 0);
    ck_assert_int_eq(symlink("..data/key", "key"), 0);
    ck_assert_int_eq(obtain("key"), QH_OK);
    ck_assert_int_eq(chmod("..2026/key", 0644), 0);
    ck_assert_int_eq(obtain("key"), QH_EPERM);
    check_logged("open to others: all users");
}
END_TEST

START_TEST(a_broken_link_is_named_and_gets_no_new_key)
{
    ck_assert_int_eq(symlink("missing", "link"), 0);
    ck_assert_int_eq(obtain("link"), QH_ENOTFOUND);
    check_logged("symbolic link");
    check_logged("target=missing");
    ck_assert_int_ne(access("missing", F_OK), 0);
}
END_TEST

START_TEST(a_pipe_is_refused_without_waiting)
{
    ck_assert_int_eq(mkfifo("pipe", 0600), 0);
    ck_assert_int_eq(obtain("pipe"), QH_EMALFORMED);
    check_logged("not a regular file");
}
END_TEST

#define HALF "000102030405060708090A0B0C0D0E0F"
#define REST "101112131415161718191A1B1C1D1E1F"

START_TEST(a_key_is_read_as_editors_save_it)
{
    static const char *const texts[] = {"\xef\xbb\xbf" HALF REST "\r\n", HALF REST,
                                        "  " HALF "\n  " REST " \n\n"};
    FILE *file = fopen("wide", "we");

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        put("saved", texts[i], 0600);
        ck_assert_int_eq(obtain("saved"), QH_OK);
    }
    ck_assert_ptr_nonnull(file);
    (void)fputs("\xff\xfe", file);
    for (const char *at = KEY; *at != '\0'; at++) {
        (void)fprintf(file, "%c%c", *at, 0);
    }
    ck_assert_int_eq(fclose(file), 0);
    ck_assert_int_eq(chmod("wide", 0600), 0);
    ck_assert_int_eq(obtain("wide"), QH_OK);
}
END_TEST

START_TEST(a_wrong_content_is_named)
{
    static const char *const rows[][2] = {{"", "is empty"},
                                          {HALF "\n", "has 32 hex digits"},
                                          {HALF REST "0\n", "has 65 hex digits"},
                                          {"key=" KEY, "something other than"}};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        put("wrong", rows[i][0], 0600);
        ck_assert_int_eq(obtain("wrong"), QH_EMALFORMED);
        check_logged(rows[i][1]);
    }
}
END_TEST

START_TEST(a_file_has_at_most_512_bytes)
{
    char text[514] = KEY;

    memset(text + strlen(KEY), '\n', 512 - strlen(KEY));
    put("long", text, 0600);
    ck_assert_int_eq(obtain("long"), QH_OK);
    text[512] = '\n';
    put("long", text, 0600);
    ck_assert_int_eq(obtain("long"), QH_EMALFORMED);
}
END_TEST

/* ---- other users; these tests need root ---- */

static bool enter_namespace(void)
{
    return unshare(CLONE_NEWNS) == 0 && mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0;
}

/* Only the test's process sees this user database. */
static void setup_users(void)
{
    static const gid_t groups[] = {UNLISTED, SHARED, PRIMARY, OURS};

    setup();
    put("passwd",
        "root:x:0:0::/:/bin/sh\nnode:x:700:700::/:/bin/sh\nother:x:701:701::/:/bin/sh\n"
        "third:x:704:704::/:/bin/sh\n",
        0644);
    put("group",
        "root:x:0:\nnode:x:700:\nother:x:701:\nshared:x:703:node,other\nprimary:x:704:node\n"
        "ours:x:705:root,node\n",
        0644);
    ck_assert(enter_namespace());
    ck_assert_int_eq(mount("passwd", "/etc/passwd", NULL, MS_BIND, NULL), 0);
    ck_assert_int_eq(mount("group", "/etc/group", NULL, MS_BIND, NULL), 0);
    ck_assert_int_eq(chmod(".", 0755), 0);
    ck_assert_int_eq(setgroups(sizeof groups / sizeof groups[0], groups), 0);
    ck_assert_int_eq(setegid(NODE), 0);
}

/* @refusal is a part of the log, or NULL if the node must accept the file. */
static void check_as_node(const char *refusal)
{
    SECRET_SCOPED struct secret *key = NULL;
    enum qh_err err;

    ck_assert_int_eq(seteuid(NODE), 0);
    err = key_file_read("key", &key);
    ck_assert_int_eq(seteuid(0), 0);
    check_logged(refusal != NULL ? refusal : "");
    ck_assert_msg(err == (refusal != NULL ? QH_EPERM : QH_OK), "the log has: %s", logged);
}

static const struct {
    uid_t user;
    gid_t group;
    mode_t mode;
    const char *refusal;
} owners[] = {
    {0, NODE, 0440, NULL},
    {0, UNLISTED, 0440, NULL}, /* fsGroup in Kubernetes */
    {0, OURS, 0640, NULL},
    {NODE, 0, 0440, NULL},
    {NODE, SHARED, 0400, NULL},
    {0, NODE, 0444, "all users"},
    {OTHER, NODE, 0440, "user 701"},
    {NODE, OTHER, 0440, "group 701"},
    {0, SHARED, 0440, "user other of group 703"},
    {NODE, SHARED, 0420, "user other of group 703"},
    {0, PRIMARY, 0440, "user third of group 704"},
};

START_TEST(a_group_may_have_access_if_it_has_no_other_user)
{
    ck_assert_int_eq(chown("key", owners[_i].user, owners[_i].group), 0);
    ck_assert_int_eq(chmod("key", owners[_i].mode), 0);
    check_as_node(owners[_i].refusal);
}
END_TEST

static struct posix_acl_xattr_entry entry(uint16_t tag, uint16_t permissions, uint32_t id)
{
    return (struct posix_acl_xattr_entry){htole16(tag), htole16(permissions), htole32(id)};
}

/* Give the file the ACL of a credential of systemd, with @count further entries. The group of the
 * file has another user, but no permission. */
static void set_acl(uint16_t tag, uint16_t permissions, uint32_t id, unsigned count)
{
    struct {
        struct posix_acl_xattr_header header;
        struct posix_acl_xattr_entry entries[40];
    } acl = {.header = {htole32(POSIX_ACL_XATTR_VERSION)}};
    size_t used = 0;

    acl.entries[used++] = entry(ACL_USER_OBJ, ACL_READ, 0);
    acl.entries[used++] = entry(ACL_USER, ACL_READ, NODE);
    for (unsigned i = 0; tag == ACL_USER && i < count; i++) {
        acl.entries[used++] = entry(tag, permissions, id + i);
    }
    acl.entries[used++] = entry(ACL_GROUP_OBJ, tag == ACL_GROUP_OBJ ? permissions : 0, 0);
    if (tag == ACL_GROUP) {
        acl.entries[used++] = entry(tag, permissions, id);
    }
    acl.entries[used++] = entry(ACL_MASK, ACL_READ, 0);
    acl.entries[used++] = entry(ACL_OTHER, 0, 0);
    ck_assert_int_eq(chown("key", 0, SHARED), 0);
    ck_assert_int_eq(setxattr("key", "system.posix_acl_access", &acl,
                              sizeof acl.header + used * sizeof acl.entries[0], 0),
                     0);
}

static const struct {
    uint16_t tag, permissions;
    uint32_t id;
    unsigned count;
    const char *refusal;
} acls[] = {
    {ACL_USER, 0, 0, 0, NULL},
    {ACL_USER, ACL_WRITE, OTHER, 1, NULL}, /* the mask takes the permission away */
    {ACL_GROUP, ACL_READ, OURS, 1, NULL},
    {ACL_USER, 0, OTHER, 27, NULL}, /* 32 entries */
    {ACL_USER, 0, OTHER, 28, "too long"},
    {ACL_USER, ACL_READ, OTHER, 1, "user 701"},
    {ACL_GROUP, ACL_READ, OTHER, 1, "group 701"},
    {ACL_GROUP_OBJ, ACL_READ, 0, 1, "user other of group 703"},
};

START_TEST(an_acl_may_give_access_only_to_root_and_the_node)
{
    set_acl(acls[_i].tag, acls[_i].permissions, acls[_i].id, acls[_i].count);
    check_as_node(acls[_i].refusal);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("key_file");
    TCase *files = tcase_create("files");

    tcase_add_checked_fixture(files, setup, teardown);
    tcase_add_test(files, links_are_followed_as_in_a_secret_of_kubernetes);
    tcase_add_test(files, a_broken_link_is_named_and_gets_no_new_key);
    tcase_add_test(files, a_pipe_is_refused_without_waiting);
    tcase_add_test(files, a_key_is_read_as_editors_save_it);
    tcase_add_test(files, a_wrong_content_is_named);
    tcase_add_test(files, a_file_has_at_most_512_bytes);
    suite_add_tcase(suite, files);
    if (geteuid() == 0 && setegid(NODE) == 0 && setegid(0) == 0 && enter_namespace()) {
        TCase *users = tcase_create("users");

        tcase_add_checked_fixture(users, setup_users, teardown);
        tcase_add_loop_test(users, a_group_may_have_access_if_it_has_no_other_user, 0,
                            (int)(sizeof owners / sizeof owners[0]));
        tcase_add_loop_test(users, an_acl_may_give_access_only_to_root_and_the_node, 0,
                            (int)(sizeof acls / sizeof acls[0]));
        suite_add_tcase(suite, users);
    } else {
        (void)puts("skipped: root is needed");
    }
    return test_main(suite);
}
