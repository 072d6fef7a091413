/* Tests the answers of Transit when the cluster fails between a change and the next read. */
#include <string.h>

#include "client/api/token.h"
#include "client/call/confirm.h"
#include "gateway/transit/field.h"
#include "gateway/transit/router.h"
#include "tests/lib/test.h"

static struct {
    bool exists;
    int read_error; /* of the versions, and of the name after a change */
    unsigned changes;
} cluster;
static struct wipe_buffer output;

TEST_WRAPS(quadhsm_find_name);
TEST_WRAPS(quadhsm_find_versions);
TEST_WRAPS(quadhsm_generate);
TEST_WRAPS(quadhsm_rotate);
TEST_WRAPS(quadhsm_set_attributes_if);
TEST_WRAPS(quadhsm_object_free);
TEST_WRAPS(confirm_wait_names);
TEST_WRAPS(token_fixes_keys);

static struct quadhsm_object *the_name(void)
{
    static const uint8_t seven[8] = {7};
    static const struct quadhsm_attribute version = {QUADHSM_CKA_VERSION, seven, sizeof seven};
    static struct quadhsm_object name = {.attributes = &version, .attribute_count = 1};

    return &name;
}

static int change(struct quadhsm_object **ret_object)
{
    cluster.changes++;
    *ret_object = the_name();
    return QUADHSM_OK;
}

int __wrap_quadhsm_find_name(struct quadhsm_token *token, const char *name,
                             struct quadhsm_object **ret_name)
{
    (void)token;
    (void)name;
    if (!cluster.exists) {
        return cluster.changes > 0 ? cluster.read_error : QUADHSM_ENOTFOUND;
    }
    *ret_name = the_name();
    return QUADHSM_OK;
}

int __wrap_quadhsm_find_versions(struct quadhsm_token *token, const char *name,
                                 struct quadhsm_object ***ret_list, size_t *ret_count)
{
    (void)token;
    (void)name;
    *ret_list = NULL;
    *ret_count = 0;
    return cluster.read_error;
}

int __wrap_quadhsm_generate(struct quadhsm_token *token, const struct quadhsm_mechanism *mechanism,
                            const struct quadhsm_attribute *attributes, size_t count,
                            struct quadhsm_object **ret_key)
{
    (void)token;
    (void)mechanism;
    (void)attributes;
    (void)count;
    return change(ret_key);
}

int __wrap_quadhsm_rotate(struct quadhsm_token *token, const char *name, uint64_t revision,
                          struct quadhsm_object **ret_name)
{
    (void)token;
    (void)name;
    (void)revision;
    return change(ret_name);
}

int __wrap_quadhsm_set_attributes_if(struct quadhsm_token *token,
                                     const struct quadhsm_object *object,
                                     const struct quadhsm_attribute *attributes, size_t count,
                                     struct quadhsm_object **ret_object)
{
    (void)token;
    (void)object;
    (void)attributes;
    (void)count;
    return change(ret_object);
}

void __wrap_quadhsm_object_free(struct quadhsm_object *object)
{
    (void)object;
}

enum qh_err __wrap_confirm_wait_names(struct quadhsm *handle, char *ret_names, size_t room)
{
    (void)handle;
    memset(ret_names, 0, room);
    return QH_OK;
}

int __wrap_token_fixes_keys(struct quadhsm_token *token, bool *ret_fixes)
{
    (void)token;
    *ret_fixes = false;
    return QUADHSM_OK;
}

static void tear_down(void)
{
    wipe_clear(&output);
    memset(&cluster, 0, sizeof cluster);
}

/* The call keeps no error after a success, because an ended ticket would repeat the request. */
static unsigned post(const char *target)
{
    static const struct login login;
    static const struct gateway_config config;
    static const struct gateway gateway = {.config = &config};
    struct route route;
    struct call call = {.gateway = &gateway, .route = &route, .login = &login};

    router_find(&config, "POST", target, &route);
    ck_assert(field_parse(&call, (struct bytes){0}));
    route.run(&call);
    ck_assert(call.failed || call.err == QUADHSM_OK);
    return call_finish(&call, &output);
}

START_TEST(a_change_that_was_made_is_answered_as_made)
{
    static const int errors[] = {QUADHSM_EBUSY, QUADHSM_ECONN, QUADHSM_ETICKET};
    static const struct {
        const char *target, *data;
    } changes[] = {{"/v1/transit/keys/app", "{\"name\":\"app\",\"latest_version\":1}"},
                   {"/v1/transit/keys/app/rotate", "{\"name\":\"app\",\"latest_version\":7}"},
                   {"/v1/transit/keys/app/config", "{\"name\":\"app\",\"latest_version\":7}"}};

    cluster.exists = _i % 3 > 0;
    cluster.read_error = errors[_i / 3];
    ck_assert_uint_eq(post(changes[_i % 3].target), 200);
    ck_assert_uint_eq(cluster.changes, 1);
    ck_assert_ptr_nonnull(strstr((const char *)output.base, changes[_i % 3].data));
    ck_assert_ptr_nonnull(strstr((const char *)output.base, "\"warnings\":[\"the change was made"));
}
END_TEST

START_TEST(a_failed_read_without_a_change_is_an_error)
{
    cluster.exists = true;
    cluster.read_error = QUADHSM_ECONN;
    ck_assert_uint_eq(post("/v1/transit/keys/app"), 503);
    ck_assert_uint_eq(cluster.changes, 0);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("keys");
    TCase *tcase = tcase_create("keys");

    tcase_add_checked_fixture(tcase, NULL, tear_down);
    tcase_add_loop_test(tcase, a_change_that_was_made_is_answered_as_made, 0, 9);
    tcase_add_test(tcase, a_failed_read_without_a_change_is_an_error);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
