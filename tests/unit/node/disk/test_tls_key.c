/* Tests the node's TLS key on disk: how it is sealed and opened, and its state after a crash. */
#include "node/disk/tls_key.h"

#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/log.h"
#include "base/os/folder.h"
#include "crypto/pki/pki.h"
#include "node/disk/key_file.h"
#include "tests/lib/test.h"
#include "tests/unit/fixture/disk_calls.h"

#define CRASHED 9 /* exit status */

/* A node with a key file, a node with a passphrase, a witness. */
enum { BY_FILE, BY_PASSPHRASE, WITNESS, MODES };

static const uint8_t cluster[16] = {1}, other_cluster[16] = {2};
static char dir[256], data[300], tls[320], path[300], unlock_file[300], outside[300], logged[4096];
static struct node_config config;
static struct secret *key;

/* ---- system calls between which a process can die ---- */

static unsigned calls_left; /* the process exits before this call; 0: never */

static void count_call(int synced_fd)
{
    (void)synced_fd;
    if (calls_left > 0 && --calls_left == 0) {
        _exit(CRASHED);
    }
}

/* ---- a node's directory ---- */

static void on_line(void *unused, enum log_level level, const char *line)
{
    (void)unused;
    (void)level;
    (void)snprintf(logged, sizeof logged, "%s", line);
}

static void set_mode(int mode)
{
    config.kind = mode == WITNESS ? NODE_KIND_WITNESS : NODE_KIND_HSM;
    config.unlock = mode == BY_FILE ? CONFIG_UNLOCK_FILE : CONFIG_UNLOCK_PASSPHRASE;
    config.unlock_file = mode == BY_FILE ? unlock_file : NULL;
    (void)snprintf(outside, sizeof outside, "%s/%s", dir,
                   mode == BY_FILE ? "unlock.key" : "alpha.tls-key");
}

/* Creates the unlock file, as boot_seal() would have done earlier. */
static void make_unlock_file(void)
{
    SECRET_SCOPED struct secret *made = NULL;

    if (config.unlock_file != NULL) {
        ck_assert_int_eq(key_file_obtain(config.unlock_file, &made), QH_OK);
    }
}

static void setup(void)
{
    struct buffer request;

    test_make_dir(dir, sizeof dir);
    (void)snprintf(data, sizeof data, "%s/data", dir);
    (void)snprintf(tls, sizeof tls, "%s/tls", data);
    (void)snprintf(path, sizeof path, "%s/node.yaml", dir);
    (void)snprintf(unlock_file, sizeof unlock_file, "%s/unlock.key", dir);
    ck_assert_int_eq(mkdir(data, 0700), 0);
    ck_assert_int_eq(mkdir(tls, 0700), 0);
    config.data = data;
    config.path = path;
    (void)snprintf(config.node, sizeof config.node, "alpha");
    set_mode(BY_FILE);
    ck_assert_int_eq(secret_setup(), QH_OK);
    ck_assert_int_eq(pki_request_new("alpha", &key, &request), QH_OK);
    buffer_free(&request);
    logged[0] = '\0';
    log_set_sink(on_line, NULL);
}

static void teardown(void)
{
    log_set_sink(NULL, NULL);
    secret_free(key);
    test_remove_dir(dir);
}

static bool exists(const char *name)
{
    char file[400];

    (void)snprintf(file, sizeof file, "%s/%s", tls, name);
    return access(file, F_OK) == 0;
}

static void write_file(const char *name, struct bytes content)
{
    int fd;

    ck_assert_int_eq(folder_open(tls, NULL, &fd), QH_OK);
    ck_assert_int_eq(folder_replace_at(fd, name, content), QH_OK);
    (void)close(fd);
}

/* Writes the key in clear, as the release did. */
static void write_plain(void)
{
    SECRET_SCOPED struct secret *pem = NULL;

    ck_assert_int_eq(pki_key_to_pem(key, &pem), QH_OK);
    write_file(TLS_KEY_PLAIN,
               (struct bytes){secret_view(pem), strlen((const char *)secret_view(pem))});
}

static void write_sealed(void)
{
    make_unlock_file();
    ck_assert_int_eq(tls_key_store(&config, cluster, key), QH_OK);
}

/* QH_OK only if the right key was loaded. */
static enum qh_err load(void)
{
    SECRET_SCOPED struct secret *loaded = NULL;
    enum qh_err err = tls_key_load(&config, cluster, &loaded);

    ck_assert_int_eq(loaded != NULL, err == QH_OK);
    ck_assert(loaded == NULL || secret_equal(loaded, key));
    return err;
}

/* The private number of an EC key has 32 bytes. In PKCS#8 it begins 36 bytes into the DER. */
static void check_hidden(const char *name)
{
    char file[400];
    struct buffer content;

    (void)snprintf(file, sizeof file, "%s/%s", tls, name);
    ck_assert_int_eq(folder_read(NULL, file, 65536, &content), QH_OK);
    ck_assert_ptr_null(memmem(content.base, content.size, secret_view(key) + 36, 32));
    ck_assert_ptr_null(memmem(content.base, content.size, "PRIVATE", 7));
    buffer_free(&content);
}

START_TEST(a_sealed_key_opens_with_the_key_file_only)
{
    char away[320];
    struct stat status;

    set_mode(_i);
    write_sealed();
    ck_assert_int_eq(load(), QH_OK);
    check_hidden(TLS_KEY_SEALED);
    ck_assert(!exists(TLS_KEY_PLAIN));
    ck_assert_int_eq(stat(outside, &status), 0);
    ck_assert_uint_eq(status.st_mode & 07777, 0400);

    (void)snprintf(away, sizeof away, "%s.away", outside);
    ck_assert_int_eq(rename(outside, away), 0);
    ck_assert_int_eq(load(), QH_ENOTFOUND);
    ck_assert_ptr_nonnull(strstr(logged, outside));
    ck_assert_ptr_nonnull(strstr(logged, "restore the file"));
    ck_assert_ptr_nonnull(
        strstr(logged, _i == BY_PASSPHRASE ? "--restore-tls-key" : "join as a new node"));
    {
        SECRET_SCOPED struct secret *other = NULL;

        ck_assert_int_eq(key_file_obtain(outside, &other), QH_OK);
    }
    ck_assert_int_eq(load(), QH_EPIN);
    ck_assert_int_eq(rename(away, outside), 0);
    /* Only root can give the file to another user's group. */
    ck_assert_int_eq(chmod(outside, chown(outside, geteuid(), 4000) == 0 ? 0440 : 0404), 0);
    ck_assert_int_eq(load(), QH_EPERM);
    ck_assert_int_eq(chmod(outside, 0400), 0);
    ck_assert_int_eq(load(), QH_OK);
}
END_TEST

START_TEST(damage_is_not_taken_for_a_wrong_key_file)
{
    SECRET_SCOPED struct secret *loaded = NULL;
    char file[400];
    struct buffer content;

    write_sealed();
    ck_assert_int_eq(tls_key_load(&config, other_cluster, &loaded), QH_ECORRUPT);
    (void)snprintf(file, sizeof file, "%s/" TLS_KEY_SEALED, tls);
    ck_assert_int_eq(folder_read(NULL, file, 65536, &content), QH_OK);
    for (size_t i = 0; i < content.size; i++) {
        content.base[i] ^= 1u;
        write_file(TLS_KEY_SEALED, buffer_bytes(content));
        ck_assert_int_eq(load(), i < 8 ? QH_EMALFORMED : i == 8 ? QH_EVERSION : QH_ECORRUPT);
        content.base[i] ^= 1u;
    }
    for (size_t cut = 0; cut < content.size; cut++) {
        write_file(TLS_KEY_SEALED, (struct bytes){content.base, cut});
        ck_assert_int_ne(load(), QH_OK);
    }
    write_file(TLS_KEY_SEALED, buffer_bytes(content));
    ck_assert_int_eq(load(), QH_OK);
    buffer_free(&content);
    ck_assert_int_eq(unlink(file), 0);
    ck_assert_int_eq(load(), QH_ENOTFOUND);
    ck_assert_ptr_nonnull(strstr(logged, TLS_KEY_SEALED));
}
END_TEST

START_TEST(a_key_in_clear_is_used_until_it_is_sealed)
{
    set_mode(_i);
    write_plain();
    ck_assert_int_eq(load(), QH_OK);
    make_unlock_file();
    tls_key_hide(&config, cluster);
    ck_assert_int_eq(load(), QH_OK);
    ck_assert(!exists(TLS_KEY_PLAIN));
    check_hidden(TLS_KEY_SEALED);
}
END_TEST

/* Returns false if the process did not live long enough to make @calls system calls. */
static bool hide_and_crash(unsigned calls)
{
    pid_t pid = fork();
    int status;

    ck_assert_int_ge(pid, 0);
    if (pid == 0) {
        calls_left = calls;
        tls_key_hide(&config, cluster);
        _exit(0);
    }
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert(WIFEXITED(status));
    ck_assert(WEXITSTATUS(status) == 0 || WEXITSTATUS(status) == CRASHED);
    return WEXITSTATUS(status) == CRASHED;
}

START_TEST(a_crash_while_a_key_is_sealed_does_not_lose_it)
{
    unsigned calls = 0;
    bool crashed = true;

    set_mode(_i);
    while (crashed) {
        test_remove_dir(tls);
        ck_assert_int_eq(mkdir(tls, 0700), 0);
        (void)unlink(outside);
        make_unlock_file();
        write_plain();
        crashed = hide_and_crash(++calls);
        ck_assert_int_eq(load(), QH_OK);
        tls_key_hide(&config, cluster); /* the next start */
        ck_assert_int_eq(load(), QH_OK);
        ck_assert(!exists(TLS_KEY_PLAIN));
        ck_assert(!exists(TLS_KEY_PLAIN ".tmp"));
    }
    ck_assert_uint_gt(calls, 6);
}
END_TEST

START_TEST(a_key_stays_in_clear_where_no_key_file_can_be_made)
{
    char nowhere[300];

    (void)snprintf(nowhere, sizeof nowhere, "%s/missing/node.yaml", dir);
    set_mode(WITNESS);
    config.path = nowhere;
    write_plain();
    tls_key_hide(&config, cluster);
    ck_assert_ptr_nonnull(strstr(logged, "still in clear"));
    ck_assert_int_eq(load(), QH_OK);
    ck_assert(!exists(TLS_KEY_SEALED));
}
END_TEST

START_TEST(a_missing_unlock_file_is_not_replaced)
{
    write_plain();
    tls_key_hide(&config, cluster);
    ck_assert_ptr_nonnull(strstr(logged, "still in clear"));
    ck_assert_int_ne(access(unlock_file, F_OK), 0);
    ck_assert_int_eq(load(), QH_OK);
}
END_TEST

START_TEST(a_key_file_in_the_data_directory_is_told)
{
    char inside[320];

    (void)snprintf(inside, sizeof inside, "%s/unlock.key", data);
    write_sealed();
    ck_assert_str_eq(logged, "");
    config.unlock_file = inside;
    write_sealed();
    ck_assert_ptr_nonnull(strstr(logged, "in the data directory"));
}
END_TEST

START_TEST(a_node_that_joined_an_older_cluster_can_go_back)
{
    set_mode(BY_PASSPHRASE);
    write_sealed();
    tls_key_show(&config, cluster);
    ck_assert(exists(TLS_KEY_PLAIN));
    ck_assert_int_eq(unlink(outside), 0); /* the release does not know it */
    ck_assert_int_eq(load(), QH_OK);
    tls_key_hide(&config, cluster);
    ck_assert(!exists(TLS_KEY_PLAIN));
    ck_assert_int_eq(load(), QH_OK);
}
END_TEST

START_TEST(a_key_that_needs_a_password_is_refused)
{
    static const uint8_t text[] = "-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n"
                                  "-----END ENCRYPTED PRIVATE KEY-----\n";

    write_file(TLS_KEY_PLAIN, (struct bytes){text, sizeof text - 1});
    ck_assert_int_eq(load(), QH_EMALFORMED);
    ck_assert_ptr_nonnull(strstr(logged, TLS_KEY_PLAIN));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("node_key");
    TCase *tcase = tcase_create("node_key");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 60);
    tcase_add_loop_test(tcase, a_sealed_key_opens_with_the_key_file_only, 0, MODES);
    tcase_add_test(tcase, damage_is_not_taken_for_a_wrong_key_file);
    tcase_add_loop_test(tcase, a_key_in_clear_is_used_until_it_is_sealed, 0, MODES);
    tcase_add_loop_test(tcase, a_crash_while_a_key_is_sealed_does_not_lose_it, 0, MODES);
    tcase_add_test(tcase, a_key_stays_in_clear_where_no_key_file_can_be_made);
    tcase_add_test(tcase, a_missing_unlock_file_is_not_replaced);
    tcase_add_test(tcase, a_key_file_in_the_data_directory_is_told);
    tcase_add_test(tcase, a_node_that_joined_an_older_cluster_can_go_back);
    tcase_add_test(tcase, a_key_that_needs_a_password_is_refused);
    suite_add_tcase(suite, tcase);
    disk_calls_before = count_call;
    return test_main(suite);
}
