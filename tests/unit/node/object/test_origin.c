/* Tests that everything with bytes of a stored key is judged by that key, as the key is now. */
#include "node/request/used_keys.h"
#include "node/view/view_origin.h"
#include "tests/unit/fixture/handler_fixture.h"

#define ORIGINS_ATTRIBUTE (CKA_VENDOR_DEFINED | 0x51480001UL)
#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static const uint8_t zeroes[32];

static Quadhsm__Mechanism of_type(CK_MECHANISM_TYPE type)
{
    Quadhsm__Mechanism mechanism;

    quadhsm__mechanism__init(&mechanism);
    mechanism.type = type;
    return mechanism;
}

static bool is_token(struct bytes key)
{
    return key.size == OBJECT_ID_SIZE;
}

static struct bytes keep_any(struct kept *kept)
{
    return answer_object(0)->ref->id.len > 0 ? keep_id(kept) : keep_session(kept);
}

/* An extractable generic secret that may derive. */
static void begin_secret(struct template *template, bool token)
{
    static const uint8_t value[32] = {7, 7, 7};

    begin(template, CKO_SECRET_KEY, CKK_GENERIC_SECRET);
    with(template, CKA_VALUE, span(value, sizeof value));
    with_flag(template, CKA_TOKEN, token);
    with_flag(template, CKA_EXTRACTABLE, true);
    with_flag(template, CKA_DERIVE, true);
    with_text(template, CKA_LABEL, "first");
}

static struct bytes make_secret(struct kept *kept, bool token)
{
    struct template template;

    begin_secret(&template, token);
    run_create(HSM_ROLE_CO, &template, QH_OK);
    return keep_any(kept);
}

static void try_copy(struct bytes key, bool token, enum qh_err err)
{
    struct template template = empty;

    with_flag(&template, CKA_TOKEN, token);
    with_text(&template, CKA_LABEL, "copy");
    run_copy(HSM_ROLE_CO, is_token(key) ? key : none, is_token(key) ? none : key, &template, err);
}

static struct bytes copy(struct kept *kept, struct bytes key, bool token)
{
    try_copy(key, token, QH_OK);
    return keep_any(kept);
}

static void try_derive(CK_MECHANISM_TYPE type, struct bytes base, struct bytes other, bool token,
                       enum qh_err err)
{
    Quadhsm__Mechanism mechanism = of_type(type);
    struct template template;

    if (type == CKM_HKDF_DERIVE) {
        mechanism.hash = CKM_SHA256;
        mechanism.extract = true;
    } else if (type != CKM_CONCATENATE_BASE_AND_KEY && type != CKM_EXTRACT_KEY_FROM_KEY) {
        mechanism.shared_data = (ProtobufCBinaryData){sizeof zeroes, (uint8_t *)(uintptr_t)zeroes};
    }
    begin(&template, CKO_SECRET_KEY, CKK_GENERIC_SECRET);
    with_flag(&template, CKA_TOKEN, token);
    with_flag(&template, CKA_EXTRACTABLE, true);
    with_flag(&template, CKA_DERIVE, true);
    if (type == CKM_EXTRACT_KEY_FROM_KEY) {
        with_ulong(&template, CKA_VALUE_LEN, 32);
    }
    run_derive(HSM_ROLE_CO, base, other, &mechanism, &template, err);
}

static struct bytes derive(struct kept *kept, CK_MECHANISM_TYPE type, struct bytes base,
                           struct bytes other, bool token)
{
    try_derive(type, base, other, token, QH_OK);
    return keep_any(kept);
}

static void set_flag(struct bytes key, CK_ATTRIBUTE_TYPE type, bool value)
{
    struct template template = empty;

    with_flag(&template, type, value);
    run_set(HSM_ROLE_CO, key, none, &template, QH_OK);
}

static void try_mark(struct bytes key, enum qh_err err)
{
    struct template template = empty;

    with_flag(&template, CKA_EXTRACTABLE, false);
    with_flag(&template, CKA_QUADHSM_APPROVAL, true);
    run_set(HSM_ROLE_CO, key, none, &template, err);
}

static void destroy(struct bytes key)
{
    run_destroy(HSM_ROLE_CO, key.base, key.size, QH_OK);
}

/* Use a key by a one-way derivation. */
static void try_use(struct bytes key, enum qh_err err)
{
    try_derive(CKM_HKDF_DERIVE, key, none, false, err);
}

/* Wrap @key by a session key that the application knows. */
static void try_wrap(struct bytes key, enum qh_err err)
{
    Quadhsm__Mechanism kwp = of_type(CKM_AES_KEY_WRAP_KWP);
    struct template template;
    struct kept own;

    begin_aes(&template);
    with_flag(&template, CKA_WRAP, true);
    run_create(HSM_ROLE_CO, &template, QH_OK);
    run_wrap(HSM_ROLE_CU, keep_session(&own), key, &kwp, err);
}

/* The keys that the last request has noted for its event include @key. */
static const struct used_key *noted(struct bytes key)
{
    for (unsigned i = 0; asked.used_keys != NULL && i < asked.used_keys->count; i++) {
        if (memcmp(asked.used_keys->list[i].object, key.base, OBJECT_ID_SIZE) == 0) {
            return &asked.used_keys->list[i];
        }
    }
    return NULL;
}

static void put(const struct record_key *key, const ProtobufCMessage *record, struct bytes old)
{
    struct txn_builder builder;
    struct buffer value;

    ck_assert_int_eq(record_seal(keyring, key, old, record, &value), QH_OK);
    txn_build_plain(&builder, partition, 0);
    txn_build_put(&builder, record_key_bytes(key), buffer_bytes(value), 0);
    ck_assert_int_eq(apply(&builder), STORE_APPLIED);
    buffer_free(&value);
}

static void approve_exports(void)
{
    struct record_key key = record_key_settings();
    Qhrec__Settings settings;
    Qhrec__RoleAuth so;

    qhrec__settings__init(&settings);
    qhrec__role_auth__init(&so);
    settings.so = &so;
    so.role = HSM_ROLE_SO;
    settings.approvals_needed = 2;
    settings.approval_kinds = 1u << QUADHSM__APPROVAL_KIND__APPROVAL_EXPORT;
    put(&key, &settings.base, none);
}

/* Change the partition's record with @edit, which may lend it static memory. */
static void edit_partition(void (*edit)(Qhrec__Partition *record))
{
    struct record_key key = record_key_partition(partition);
    ProtobufCMessage *record;
    Qhrec__Partition changed;
    struct store_record old;

    ck_assert_int_eq(
        record_load(keyring, store, &key, &qhrec__partition__descriptor, &record, &old), QH_OK);
    changed = *(Qhrec__Partition *)record;
    edit(&changed);
    put(&key, &changed.base, old.value);
    wire_message_free(record);
}

static void begin_case(void)
{
    setup();
    set_format(FORMAT_CURRENT);
}

/* ---- every way to a key's bytes ---- */

#define WAYS 18

/* Make something with the bytes of @key in way number @way. Odd ways end in the token. */
static struct bytes descend(struct kept *kept, struct bytes key, int way)
{
    static const CK_MECHANISM_TYPE types[] = {CKM_CONCATENATE_BASE_AND_DATA,
                                              CKM_CONCATENATE_DATA_AND_BASE, CKM_XOR_BASE_AND_DATA,
                                              CKM_EXTRACT_KEY_FROM_KEY};
    bool token = way % 2 == 1;
    struct kept between;

    switch (way / 2) {
    case 0:
        return copy(kept, key, token);
    case 1:
        return copy(kept, copy(&between, key, false), token);
    case 2:
        return copy(kept, derive(&between, CKM_XOR_BASE_AND_DATA, key, none, true), token);
    case 3:
        return derive(kept, CKM_CONCATENATE_BASE_AND_KEY, key, make_secret(&between, false), token);
    case 4:
        return derive(kept, CKM_CONCATENATE_BASE_AND_KEY, make_secret(&between, false), key, token);
    default:
        return derive(kept, types[way / 2 - 5], key, none, token);
    }
}

START_TEST(the_export_of_any_descendant_needs_officers)
{
    struct kept first, made;
    struct bytes key = make_secret(&first, true), descendant = descend(&made, key, _i);

    try_wrap(descendant, QH_OK);
    ck_assert_ptr_nonnull(noted(key));
    approve_exports();
    try_wrap(descendant, QH_EAPPROVAL);
    destroy(key);
    try_wrap(descendant, QH_EAPPROVAL);
    try_use(descendant, QH_OK);
    ck_assert_mem_eq(noted(key)->label, "first", 5);
}
END_TEST

START_TEST(a_later_restriction_of_the_origin_binds_any_descendant)
{
    struct kept first, made, last;
    struct bytes key = make_secret(&first, true), descendant = descend(&made, key, _i);

    set_flag(key, CKA_WRAP_WITH_TRUSTED, true);
    try_wrap(descendant, QH_ENOTWRAPPABLE);
    set_flag(key, CKA_EXTRACTABLE, false);
    try_wrap(descendant, QH_EUNEXTRACTABLE);
    try_derive(CKM_XOR_BASE_AND_DATA, descendant, none, false, QH_ETEMPLATE);
    (void)copy(&last, descendant, false);
    destroy(key);
    try_wrap(span(last.base, last.size), QH_EUNEXTRACTABLE);
    try_wrap(descendant, QH_EUNEXTRACTABLE);
}
END_TEST

START_TEST(a_later_mark_binds_any_descendant_also_when_the_origin_is_gone)
{
    struct kept first, made, own;
    struct bytes key = make_secret(&first, true), descendant = descend(&made, key, _i);

    try_use(descendant, QH_OK);
    try_mark(key, QH_OK);
    for (unsigned round = 0; round < 2; round++) {
        try_use(descendant, QH_EAPPROVAL);
        try_wrap(descendant, is_token(descendant) ? QH_EUNEXTRACTABLE : QH_EAPPROVAL);
        try_copy(descendant, false, is_token(descendant) ? QH_ETEMPLATE : QH_EAPPROVAL);
        try_derive(CKM_HKDF_DERIVE, make_secret(&own, false), descendant, false,
                   is_token(descendant) ? QH_EKEYUSE : QH_EAPPROVAL);
        if (round == 0) {
            destroy(key);
        }
    }
}
END_TEST

START_TEST(the_value_of_a_descendant_is_hidden_with_that_of_its_origin)
{
    struct template rename = empty, by_label = empty;
    struct kept first, made;
    struct bytes key = make_secret(&first, true), descendant;

    set_export(OBJECT_EXPORT_CLEAR);
    descendant = descend(&made, key, _i);
    with_text(&rename, CKA_LABEL, "read");
    with_text(&by_label, CKA_LABEL, "read");
    for (unsigned step = 0; step < 3; step++) {
        set_export(step == 1 ? OBJECT_EXPORT_WRAPPED : OBJECT_EXPORT_CLEAR);
        if (step == 2) {
            set_flag(key, CKA_SENSITIVE, true);
        }
        if (step > 0 && is_token(descendant)) {
            run_find(HSM_ROLE_CU, &by_label, none, 0, QH_OK);
            ck_assert_ptr_null(answer_attribute(0, CKA_VALUE));
        }
        run_set(HSM_ROLE_CO, is_token(descendant) ? descendant : none,
                is_token(descendant) ? none : descendant, &rename, QH_OK);
        ck_assert((answer_attribute(0, CKA_VALUE) != NULL) == (step == 0));
        ck_assert_ptr_null(answer_attribute(0, ORIGINS_ATTRIBUTE));
    }
}
END_TEST

/* ---- what has no origin ---- */

START_TEST(a_one_way_derivation_and_an_applications_own_key_are_free)
{
    struct kept first, own, made, joined;
    struct bytes key = make_secret(&first, true), session = make_secret(&own, false);
    struct bytes derived = derive(&made, CKM_HKDF_DERIVE, key, none, false);

    ck_assert_ptr_nonnull(noted(key));
    approve_exports();
    try_mark(key, QH_OK);
    try_wrap(derived, QH_OK);
    try_wrap(derive(&joined, CKM_CONCATENATE_BASE_AND_KEY, session, derived, false), QH_OK);
    ck_assert_ptr_null(asked.used_keys);
}
END_TEST

START_TEST(no_template_sets_or_removes_an_origin)
{
    Quadhsm__Mechanism xor = of_type(CKM_XOR_BASE_AND_DATA);
    struct template forged = empty, template;
    struct kept first, made;
    struct bytes session = copy(&made, make_secret(&first, true), false);

    with(&forged, ORIGINS_ATTRIBUTE, none);
    run_set(HSM_ROLE_CO, none, session, &forged, QH_EATTRIBUTE);
    run_copy(HSM_ROLE_CO, none, session, &forged, QH_EATTRIBUTE);
    xor.shared_data = (ProtobufCBinaryData){
        sizeof zeroes, (uint8_t *)(uintptr_t)zeroes};
    with_flag(&forged, CKA_EXTRACTABLE, true);
    run_derive(HSM_ROLE_CO, session, none, &xor, &forged, QH_EATTRIBUTE);
    begin_secret(&template, false);
    with(&template, ORIGINS_ATTRIBUTE, none);
    run_create(HSM_ROLE_CO, &template, QH_EATTRIBUTE);
}
END_TEST

/* An older build has marked a copy, but has not said of which key. */
START_TEST(a_copy_by_an_older_build_still_counts_as_stored)
{
    const struct origins unknown = {.count = 0};
    struct object *plain, *old = NULL;
    struct template template;
    struct buffer sealed;
    struct kept made;

    begin_secret(&template, false);
    plain = created(&template);
    ck_assert_int_eq(object_with_origins(plain, &unknown, 0, &old), QH_OK);
    assert_value(old, ORIGINS_ATTRIBUTE, none);
    view_enter();
    ck_assert_int_eq(object_seal(directory_partition(view_directory(view), partition)->seal_key,
                                 keyring_cluster(keyring), partition, NULL, 0, old, OBJECT_WIDE,
                                 &sealed),
                     QH_OK);
    view_leave();
    approve_exports();
    try_use(buffer_bytes(sealed), QH_OK);
    try_wrap(derive(&made, CKM_XOR_BASE_AND_DATA, buffer_bytes(sealed), none, false), QH_EAPPROVAL);
    buffer_free(&sealed);
    object_free(plain);
    object_free(old);
}
END_TEST

/* ---- several origins ---- */

START_TEST(each_stored_key_of_a_chain_or_a_pair_is_an_origin)
{
    struct kept kept[4];
    struct bytes keys[3] = {make_secret(&kept[0], true), make_secret(&kept[1], true)}, both;

    keys[2] = copy(&kept[2], keys[1], true);
    both = derive(&kept[3], CKM_CONCATENATE_BASE_AND_KEY, keys[0], keys[2], false);
    try_use(both, QH_OK);
    ck_assert_uint_eq(asked.used_keys->count, 3);
    try_mark(keys[_i], QH_OK);
    try_use(both, QH_EAPPROVAL);
}
END_TEST

START_TEST(a_key_has_at_most_eight_origins_and_forgets_only_destroyed_copies)
{
    struct kept first, chain[ORIGINS_MAX], next;
    struct bytes root = make_secret(&first, true), last = root;

    for (unsigned i = 0; i < ORIGINS_MAX; i++) {
        last = copy(&chain[i], last, true);
    }
    try_copy(last, false, QH_ELIMIT);
    destroy(root);
    try_copy(last, false, QH_ELIMIT);
    destroy(span(chain[0].base, chain[0].size));
    for (unsigned i = 0; i < 3 * ORIGINS_MAX; i++) {
        (void)copy(&next, last, true);
        destroy(last);
        chain[0] = next;
        last = span(chain[0].base, chain[0].size);
    }
    try_use(last, QH_OK);
    ck_assert_ptr_nonnull(noted(root));
    ck_assert_ptr_nonnull(noted(span(chain[1].base, chain[1].size)));
}
END_TEST

/* QH_EAPPROVAL means that the request has come as far as spending an approval. */
START_TEST(a_marked_key_refuses_a_forbidden_use_before_an_approval_is_spent)
{
    Quadhsm__Mechanism kwp = of_type(CKM_AES_KEY_WRAP_KWP), rsa = of_type(CKM_RSA_PKCS);
    struct bytes key, wrong = span(zeroes, sizeof zeroes);
    struct template template;
    struct kept first;

    begin_aes(&template);
    with_flag(&template, CKA_TOKEN, true);
    with_flag(&template, CKA_UNWRAP, true);
    run_create(HSM_ROLE_CO, &template, QH_OK);
    key = keep_id(&first);
    begin(&template, CKO_SECRET_KEY, CKK_GENERIC_SECRET);
    run_unwrap(HSM_ROLE_CU, key, wrong, &kwp, &template, QH_EWRAPPED);
    try_mark(key, QH_OK);
    run_unwrap(HSM_ROLE_CU, key, wrong, &rsa, &template, QH_EKEYTYPE);
    run_decapsulate(HSM_ROLE_CU, key, &kwp, wrong, &template, QH_EMECHANISM);
    try_derive(CKM_AES_ECB_ENCRYPT_DATA, key, none, false, QH_EKEYUSE);
    /* Only an approved use may tell whether wrapped bytes are right. */
    run_unwrap(HSM_ROLE_CU, key, wrong, &kwp, &template, QH_EAPPROVAL);
}
END_TEST

static void fill_marked(Qhrec__Partition *record)
{
    static uint8_t ids[(VIEW_ORIGIN_MARKED_MAX - 1) * OBJECT_ID_SIZE];

    record->marked = (ProtobufCBinaryData){sizeof ids, ids};
}

START_TEST(a_partition_remembers_a_limited_number_of_later_marks)
{
    struct kept first, second, made;
    struct bytes key = make_secret(&first, true), other = make_secret(&second, true);
    struct bytes session = copy(&made, key, false);

    edit_partition(fill_marked);
    try_mark(key, QH_OK);
    try_mark(key, QH_OK); /* it has the mark already */
    try_mark(other, QH_ELIMIT);
    try_use(other, QH_OK);
    destroy(key);
    try_use(session, QH_EAPPROVAL);
    try_mark(other, QH_ELIMIT);
}
END_TEST

START_TEST(at_the_limit_of_later_marks_a_marked_copy_replaces_a_key)
{
    struct kept first, second, made, earlier;
    struct bytes key = make_secret(&first, true), session = copy(&earlier, key, false), marked;
    struct template template = empty;

    edit_partition(fill_marked);
    try_mark(make_secret(&second, true), QH_OK);
    with_flag(&template, CKA_EXTRACTABLE, false);
    with_flag(&template, CKA_QUADHSM_APPROVAL, true);
    run_copy(HSM_ROLE_CO, key, none, &template, QH_OK);
    marked = keep_id(&made);
    destroy(key);
    try_use(marked, QH_EAPPROVAL);
    try_use(session, QH_OK);
}
END_TEST

/* ---- parts, trust and rules ---- */

static void try_cut(struct bytes key, enum qh_err err)
{
    Quadhsm__Mechanism extract = of_type(CKM_EXTRACT_KEY_FROM_KEY);
    struct template template = empty;

    with_ulong(&template, CKA_VALUE_LEN, 1);
    run_derive(HSM_ROLE_CU, key, none, &extract, &template, err);
}

START_TEST(a_key_that_may_not_leave_is_not_cut_into_parts_that_can_be_guessed)
{
    struct kept first, own, made;
    struct bytes keys[3];

    for (unsigned i = 0; i < 2; i++) {
        struct template template;

        begin_secret(&template, i == 1);
        with_flag(&template, CKA_SENSITIVE, true);
        with_ulong(&template, CKA_ALLOWED_MECHANISMS, CKM_EXTRACT_KEY_FROM_KEY);
        run_create(HSM_ROLE_CO, &template, QH_OK);
        keys[i] = keep_any(i == 1 ? &first : &own);
    }
    keys[2] = copy(&made, keys[1], false);
    try_cut(keys[1], QH_OK);
    ck_assert_ptr_nonnull(noted(keys[1]));
    set_export(OBJECT_EXPORT_NEVER);
    for (unsigned i = 0; i < COUNT(keys); i++) {
        try_cut(keys[i], i == 0 ? QH_OK : QH_EPOLICY);
    }
    set_export(OBJECT_EXPORT_WRAPPED);
    approve_exports();
    for (unsigned i = 0; i < COUNT(keys); i++) {
        try_cut(keys[i], i == 0 ? QH_OK : QH_EKEYUSE);
    }
}
END_TEST

START_TEST(an_earlier_copy_of_a_trusted_key_does_not_open_what_that_key_wraps)
{
    Quadhsm__Mechanism kwp = of_type(CKM_AES_KEY_WRAP_KWP);
    struct template template, unwraps = empty, trust = empty;
    struct kept first, made, secret, blob;
    struct bytes key, session, wrapped;

    begin_aes(&template);
    with_flag(&template, CKA_TOKEN, true);
    with_flag(&template, CKA_PRIVATE, false);
    with_flag(&template, CKA_WRAP, true);
    with_flag(&template, CKA_DECRYPT, false);
    run_create(HSM_ROLE_CO, &template, QH_OK);
    key = keep_id(&first);
    with_flag(&unwraps, CKA_TOKEN, false);
    with_flag(&unwraps, CKA_UNWRAP, true);
    run_copy(HSM_ROLE_CU, key, none, &unwraps, QH_OK);
    session = keep_session(&made);
    run_wrap(HSM_ROLE_CU, key, make_secret(&secret, true), &kwp, QH_OK);
    wrapped = keep(&blob, asked.response->output->data);
    begin(&template, CKO_SECRET_KEY, CKK_GENERIC_SECRET);
    run_unwrap(HSM_ROLE_CU, session, wrapped, &kwp, &template, QH_OK);
    with_flag(&trust, CKA_TRUSTED, true);
    run_set(HSM_ROLE_PO, key, none, &trust, QH_OK);
    run_unwrap(HSM_ROLE_CU, session, wrapped, &kwp, &template, QH_EKEYUSE);
    trust = empty;
    with_flag(&trust, CKA_TRUSTED, false);
    run_set(HSM_ROLE_PO, key, none, &trust, QH_OK);
    run_unwrap(HSM_ROLE_CU, session, wrapped, &kwp, &template, QH_EKEYUSE);
}
END_TEST

static struct bytes make_trusted(struct kept *kept)
{
    struct template template, trust = empty;

    begin_aes(&template);
    with_flag(&template, CKA_TOKEN, true);
    with_flag(&template, CKA_PRIVATE, false);
    with_flag(&template, CKA_WRAP, true);
    with_flag(&template, CKA_DERIVE, true);
    with_flag(&template, CKA_DECRYPT, false);
    with_flag(&template, CKA_EXTRACTABLE, true);
    run_create(HSM_ROLE_CO, &template, QH_OK);
    with_flag(&trust, CKA_TRUSTED, true);
    run_set(HSM_ROLE_PO, keep_id(kept), none, &trust, QH_OK);
    return span(kept->base, kept->size);
}

START_TEST(no_derived_key_contains_a_trusted_key)
{
    struct kept first, second;
    struct bytes key = make_trusted(&first);

    try_derive(CKM_XOR_BASE_AND_DATA, key, none, false, QH_EKEYUSE);
    try_copy(key, false, QH_EKEYUSE);
    try_derive(CKM_CONCATENATE_BASE_AND_KEY, make_secret(&second, true), key, false, QH_EKEYUSE);
    try_derive(CKM_AES_ECB_ENCRYPT_DATA, key, none, false, QH_OK);
}
END_TEST

/* The second run withdraws the trust. The results of earlier wraps still exist then. */
START_TEST(nobody_gets_the_bytes_or_the_decryption_of_a_key_that_was_trusted)
{
    Quadhsm__Mechanism kwp = of_type(CKM_AES_KEY_WRAP_KWP);
    struct template distrust = empty, opens = empty;
    struct kept first, second, third;
    struct bytes key = make_trusted(&first), guarded = make_secret(&second, true);

    set_flag(guarded, CKA_WRAP_WITH_TRUSTED, true);
    with_flag(&distrust, CKA_TRUSTED, false);
    if (_i == 1) {
        run_set(HSM_ROLE_PO, key, none, &distrust, QH_OK);
    }
    run_wrap(HSM_ROLE_CU, key, guarded, &kwp, _i == 0 ? QH_OK : QH_ENOTWRAPPABLE);
    try_wrap(key, QH_ENOTWRAPPABLE);
    run_wrap(HSM_ROLE_CU, make_trusted(&third), key, &kwp, QH_OK);
    try_copy(key, true, QH_EKEYUSE);
    try_derive(CKM_XOR_BASE_AND_DATA, key, none, false, QH_EKEYUSE);
    set_export(OBJECT_EXPORT_CLEAR);
    set_flag(key, CKA_SIGN, false);
    ck_assert_ptr_null(answer_attribute(0, CKA_VALUE));
    with_flag(&opens, CKA_UNWRAP, true);
    run_set(HSM_ROLE_CO, key, none, &opens, QH_EREADONLY);
    run_set(HSM_ROLE_PO, key, none, &opens, QH_OK);
}
END_TEST

/* Seal what an older node made of @key: a public session twin, which is trusted if @trusted. */
static struct buffer old_twin(struct bytes key, bool trusted)
{
    struct origins origins = {.count = 1};
    struct object *plain, *old = NULL;
    struct template template;
    struct buffer sealed;

    memcpy(origins.list[0].id, key.base, OBJECT_ID_SIZE);
    begin_aes(&template);
    with_flag(&template, CKA_PRIVATE, false);
    with_flag(&template, CKA_WRAP, true);
    with_flag(&template, CKA_TRUSTED, trusted);
    ck_assert_int_eq(object_create(all_of(&template), true, &plain), QH_OK);
    ck_assert_int_eq(object_with_origins(plain, &origins, 0, &old), QH_OK);
    view_enter();
    ck_assert_int_eq(object_seal(directory_partition(view_directory(view), partition)->seal_key,
                                 keyring_cluster(keyring), partition, NULL, 0, old, OBJECT_WIDE,
                                 &sealed),
                     QH_OK);
    view_leave();
    object_free(plain);
    object_free(old);
    return sealed;
}

START_TEST(a_session_twin_by_an_older_build_has_no_trust_and_needs_a_login)
{
    Quadhsm__Mechanism kwp = of_type(CKM_AES_KEY_WRAP_KWP);
    struct kept first, second;
    struct bytes key = make_secret(&second, true);
    struct buffer twin = old_twin(_i == 0 ? make_trusted(&first) : key, _i == 0);

    if (_i == 0) {
        set_flag(key, CKA_WRAP_WITH_TRUSTED, true);
        run_wrap(HSM_ROLE_CU, buffer_bytes(twin), key, &kwp, QH_ENOTWRAPPABLE);
    } else {
        run_use(HSM_ROLE_CU, QUADHSM__USE_KIND__USE_ENCRYPT, buffer_bytes(twin), &kwp, key, QH_OK);
        run_use(HSM_ROLE_NONE, QUADHSM__USE_KIND__USE_ENCRYPT, buffer_bytes(twin), &kwp, key,
                QH_ENOLOGIN);
    }
    buffer_free(&twin);
}
END_TEST

START_TEST(cbc_wraps_a_guarded_key_but_not_behind_known_bytes)
{
    Quadhsm__Mechanism cbc = of_type(_i == 0 ? CKM_AES_CBC : CKM_AES_CBC_PAD);
    Quadhsm__Mechanism kwp = of_type(CKM_AES_KEY_WRAP_KWP);
    struct kept first, second, made;
    struct bytes trusted = make_trusted(&first), key = make_secret(&second, true), shifted;

    cbc.iv = (ProtobufCBinaryData){16, (uint8_t *)(uintptr_t)zeroes};
    shifted = derive(&made, CKM_CONCATENATE_DATA_AND_BASE, key, none, false);
    set_flag(key, CKA_WRAP_WITH_TRUSTED, true);
    run_wrap(HSM_ROLE_CU, trusted, key, &cbc, QH_OK);
    run_wrap(HSM_ROLE_CU, trusted, shifted, &cbc, QH_ENOTWRAPPABLE);
    run_wrap(HSM_ROLE_CU, trusted, shifted, &kwp, QH_OK);
}
END_TEST

START_TEST(no_known_bytes_come_before_a_guarded_key)
{
    struct template template;
    struct kept first, second;
    struct bytes key, known = make_secret(&second, true);

    begin_secret(&template, _i == 0);
    with_flag(&template, CKA_SENSITIVE, true);
    with_flag(&template, CKA_WRAP_WITH_TRUSTED, true);
    run_create(HSM_ROLE_CO, &template, QH_OK);
    key = keep_any(&first);
    try_derive(CKM_CONCATENATE_DATA_AND_BASE, key, none, false, QH_EKEYUSE);
    try_derive(CKM_CONCATENATE_BASE_AND_KEY, known, key, false, QH_EKEYUSE);
    try_derive(CKM_CONCATENATE_BASE_AND_KEY, key, known, false, QH_OK);
}
END_TEST

START_TEST(a_copy_of_a_signing_key_does_not_sign_by_decrypting)
{
    static const uint8_t number[256] = {0, 1, 2};
    Quadhsm__Mechanism raw = of_type(CKM_RSA_X_509);
    struct template public = empty, private = empty, decrypts = empty;
    struct kept first, made;

    with_ulong(&public, CKA_MODULUS_BITS, 8 * sizeof number);
    with_flag(&private, CKA_TOKEN, true);
    with_flag(&private, CKA_DECRYPT, _i == 0);
    run_generate(HSM_ROLE_CO, CKM_RSA_PKCS_KEY_PAIR_GEN, &public, &private, QH_OK);
    with_flag(&decrypts, CKA_TOKEN, false);
    with_flag(&decrypts, CKA_DECRYPT, true);
    run_copy(HSM_ROLE_CU, keep(&first, answer_object(1)->ref->id), none, &decrypts, QH_OK);
    run_use(HSM_ROLE_CU, QUADHSM__USE_KIND__USE_DECRYPT, keep_session(&made), &raw,
            span(number, sizeof number), _i == 0 ? QH_OK : QH_EKEYUSE);
}
END_TEST

static void demand_fips(Qhrec__Partition *record)
{
    static Quadhsm__Rules rules;

    quadhsm__rules__init(&rules);
    rules.fips = true;
    record->rules = &rules;
}

START_TEST(known_bytes_do_not_make_a_key_strong_enough_for_a_rule)
{
    struct template template;
    struct kept first, made;
    struct bytes longer;

    begin_secret(&template, true);
    without(&template, CKA_VALUE);
    with_text(&template, CKA_VALUE, "short");
    run_create(HSM_ROLE_CO, &template, QH_OK);
    longer = derive(&made, CKM_CONCATENATE_BASE_AND_DATA, keep_id(&first), none, false);
    try_use(longer, QH_OK);
    edit_partition(demand_fips);
    try_use(make_secret(&first, true), QH_OK);
    try_use(longer, QH_EKEYSIZE);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("origin");
    TCase *tests = tcase_create("origin");

    tcase_add_checked_fixture(tests, begin_case, teardown);
    tcase_add_loop_test(tests, the_export_of_any_descendant_needs_officers, 0, WAYS);
    tcase_add_loop_test(tests, a_later_restriction_of_the_origin_binds_any_descendant, 0, WAYS);
    tcase_add_loop_test(tests, a_later_mark_binds_any_descendant_also_when_the_origin_is_gone, 0,
                        WAYS);
    tcase_add_loop_test(tests, the_value_of_a_descendant_is_hidden_with_that_of_its_origin, 0,
                        WAYS);
    tcase_add_test(tests, a_one_way_derivation_and_an_applications_own_key_are_free);
    tcase_add_test(tests, no_template_sets_or_removes_an_origin);
    tcase_add_test(tests, a_copy_by_an_older_build_still_counts_as_stored);
    tcase_add_loop_test(tests, each_stored_key_of_a_chain_or_a_pair_is_an_origin, 0, 3);
    tcase_add_test(tests, a_key_has_at_most_eight_origins_and_forgets_only_destroyed_copies);
    tcase_add_test(tests, a_marked_key_refuses_a_forbidden_use_before_an_approval_is_spent);
    tcase_add_test(tests, a_partition_remembers_a_limited_number_of_later_marks);
    tcase_add_test(tests, at_the_limit_of_later_marks_a_marked_copy_replaces_a_key);
    tcase_add_test(tests, a_key_that_may_not_leave_is_not_cut_into_parts_that_can_be_guessed);
    tcase_add_test(tests, an_earlier_copy_of_a_trusted_key_does_not_open_what_that_key_wraps);
    tcase_add_test(tests, no_derived_key_contains_a_trusted_key);
    tcase_add_loop_test(tests, nobody_gets_the_bytes_or_the_decryption_of_a_key_that_was_trusted, 0,
                        2);
    tcase_add_loop_test(tests, a_session_twin_by_an_older_build_has_no_trust_and_needs_a_login, 0,
                        2);
    tcase_add_loop_test(tests, cbc_wraps_a_guarded_key_but_not_behind_known_bytes, 0, 2);
    tcase_add_loop_test(tests, no_known_bytes_come_before_a_guarded_key, 0, 2);
    tcase_add_loop_test(tests, a_copy_of_a_signing_key_does_not_sign_by_decrypting, 0, 2);
    tcase_add_test(tests, known_bytes_do_not_make_a_key_strong_enough_for_a_rule);
    suite_add_tcase(suite, tests);
    return test_main(suite);
}
