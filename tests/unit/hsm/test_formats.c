/* Tests how the members' records determine which format version may be written. */
#include "hsm/formats.h"

#include "tests/unit/fixture/hsm_fixture.h"

static struct keyring *keyring;
static struct store *store;
static struct directory *directory;

static void setup(void)
{
    keyring = hsm_keyring(1);
    store = hsm_store();
    directory = NULL;
}

static void teardown(void)
{
    directory_free(directory);
    keyring_free(keyring);
    store_free(store);
}

static const struct directory *build(const struct keyring *with)
{
    directory_free(directory);
    directory = hsm_directory(with, store);
    return directory;
}

/* With @format 0, the record is that of a build that states no format. */
static void put_node(uint64_t raft_id, bool witness, unsigned format)
{
    struct record_key key = record_key_node(raft_id);
    Qhrec__Node node;

    qhrec__node__init(&node);
    node.raft_id = raft_id;
    node.witness = witness;
    node.format = format;
    hsm_put(store, keyring, &key, &node.base);
}

static void put_writable(unsigned version)
{
    struct record_key key = record_key_format();
    Qhrec__Format format;

    qhrec__format__init(&format);
    format.writable = version;
    hsm_put(store, keyring, &key, &format.base);
}

START_TEST(without_records_there_is_version_1)
{
    ck_assert_uint_eq(formats_common(build(keyring)), 1);
    ck_assert_uint_eq(formats_writable(directory), 1);
    ck_assert_uint_ge(formats_current(), 1);
}
END_TEST

START_TEST(members_have_in_common_what_the_oldest_reads)
{
    put_node(1, false, 3);
    ck_assert_uint_eq(formats_common(build(keyring)), 3);
    put_node(2, true, 2);
    ck_assert_uint_eq(formats_common(build(keyring)), 2);
    put_node(3, false, 0);
    ck_assert_uint_eq(formats_common(build(keyring)), 1);
    put_node(3, false, 4);
    ck_assert_uint_eq(formats_common(build(keyring)), 2);
}
END_TEST

START_TEST(newer_format_is_writable_once_the_cluster_says_so)
{
    put_node(1, false, 2);
    ck_assert_uint_eq(formats_writable(build(keyring)), 1);
    put_writable(2);
    ck_assert_uint_eq(formats_writable(build(keyring)), 2);
}
END_TEST

START_TEST(a_witness_reads_it_without_a_key)
{
    put_node(1, false, 2);
    put_writable(2);
    ck_assert_uint_eq(formats_writable(build(NULL)), 2);
    ck_assert_uint_eq(formats_common(directory), 2);
}
END_TEST

START_TEST(a_record_that_another_key_signed_allows_nothing)
{
    struct keyring *own = keyring;

    keyring = hsm_keyring(2);
    put_writable(2);
    keyring_free(keyring);
    keyring = own;
    ck_assert_uint_eq(formats_writable(build(keyring)), 1);
    ck_assert_uint_eq(directory->damaged, 1);
}
END_TEST

/* Stored data and released builds depend on these numbers. */
START_TEST(each_feature_is_allowed_from_its_version_on)
{
    static const enum feature first_of_version[] = {[2] = FEATURE_ENTRY_MACS,
                                                    [3] = FEATURE_AUDIT,
                                                    [4] = FEATURE_USERS,
                                                    [5] = FEATURE_POST_QUANTUM_KEYS,
                                                    [6] = FEATURE_COMPACT_OBJECTS,
                                                    [7] = FEATURE_CFRG_REJECTION,
                                                    [8] = FEATURE_CFRG_REJECTION + 1,
                                                    [9] = FEATURE_REPLICAS,
                                                    [10] = FEATURE_LIFECYCLE,
                                                    [11] = FEATURE_HAND_OUT,
                                                    [12] = FEATURE_VERSION_IDS,
                                                    [13] = FEATURE_FREEZE,
                                                    [14] = FEATURE_ISSUERS,
                                                    [15] = FEATURE_FIXED_KEYS,
                                                    [16] = FEATURE_STOLEN_HOSTS,
                                                    [17] = FEATURE_FORMER_LABELS,
                                                    [18] = FEATURE_COUNT};

    for (unsigned version = 2; version <= formats_current(); version++) {
        for (enum feature feature = first_of_version[version];
             feature < first_of_version[version + 1]; feature++) {
            ck_assert_uint_eq(formats_version(feature), version);
            put_writable(version - 1);
            ck_assert(!formats_allow(build(keyring), feature));
            put_writable(version);
            ck_assert(formats_allow(build(keyring), feature));
        }
    }
}
END_TEST

START_TEST(require_says_what_to_do_until_the_feature_is_allowed)
{
    const char *detail = NULL;

    put_writable(formats_version(FEATURE_RULES));
    ck_assert_int_eq(formats_require(build(keyring), FEATURE_RULES, &detail), QH_OK);
    ck_assert_ptr_null(detail);
    put_writable(formats_version(FEATURE_RULES) - 1);
    ck_assert_int_eq(formats_require(build(keyring), FEATURE_RULES, &detail), QH_EUNSUPPORTED);
    ck_assert_str_eq(detail, "all nodes must run the new version before a partition can have "
                             "rules: quadhsm cluster status names those that do not");
}
END_TEST

static void put_abilities(uint64_t raft_id, bool witness, unsigned abilities)
{
    struct record_key key = record_key_node(raft_id);
    Qhrec__Node node;

    qhrec__node__init(&node);
    node.raft_id = raft_id;
    node.witness = witness;
    node.abilities = abilities;
    hsm_put(store, keyring, &key, &node.base);
}

START_TEST(only_what_all_data_nodes_can_do_counts)
{
    ck_assert_uint_eq(formats_abilities(build(keyring)), 0);
    put_abilities(1, true, 0);
    ck_assert_uint_eq(formats_abilities(build(keyring)), 0);
    put_abilities(2, false, 3);
    ck_assert_uint_eq(formats_abilities(build(keyring)), 3);
    put_abilities(3, false, 1);
    ck_assert_uint_eq(formats_abilities(build(keyring)), 1);
    put_abilities(4, false, 0);
    ck_assert_uint_eq(formats_abilities(build(keyring)), 0);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("formats");
    TCase *tcase = tcase_create("formats");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, without_records_there_is_version_1);
    tcase_add_test(tcase, members_have_in_common_what_the_oldest_reads);
    tcase_add_test(tcase, newer_format_is_writable_once_the_cluster_says_so);
    tcase_add_test(tcase, each_feature_is_allowed_from_its_version_on);
    tcase_add_test(tcase, require_says_what_to_do_until_the_feature_is_allowed);
    tcase_add_test(tcase, a_witness_reads_it_without_a_key);
    tcase_add_test(tcase, only_what_all_data_nodes_can_do_counts);
    tcase_add_test(tcase, a_record_that_another_key_signed_allows_nothing);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
