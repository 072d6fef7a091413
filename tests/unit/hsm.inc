# src/hsm
HSM_LIBS = libqh-hsm.la libqh-crypto.la libqh-wire.la $(UNIT_LIBS) $(OPENSSL_LIBS) $(SODIUM_LIBS) \
	$(PROTOBUF_LIBS)
UNIT_TESTS += tests/unit/test_directory tests/unit/test_formats tests/unit/test_hsm_record tests/unit/test_keyring \
	tests/unit/test_receipt tests/unit/test_ticket

tests_unit_test_directory_SOURCES = tests/unit/test_directory.c tests/unit/hsm_fixture.h
tests_unit_test_directory_LDADD = $(HSM_LIBS)
tests_unit_test_formats_SOURCES = tests/unit/test_formats.c tests/unit/hsm_fixture.h
tests_unit_test_formats_LDADD = $(HSM_LIBS)
tests_unit_test_hsm_record_SOURCES = tests/unit/test_hsm_record.c tests/unit/hsm_fixture.h
tests_unit_test_hsm_record_LDADD = $(HSM_LIBS)
tests_unit_test_keyring_SOURCES = tests/unit/test_keyring.c tests/unit/hsm_fixture.h
tests_unit_test_keyring_LDADD = $(HSM_LIBS)
tests_unit_test_receipt_SOURCES = tests/unit/test_receipt.c tests/unit/hsm_fixture.h
tests_unit_test_receipt_LDADD = $(HSM_LIBS)
tests_unit_test_ticket_SOURCES = tests/unit/test_ticket.c tests/unit/hsm_fixture.h
tests_unit_test_ticket_LDADD = $(HSM_LIBS)

UNIT_TESTS += tests/unit/test_cmk tests/unit/test_join_token
tests_unit_test_cmk_SOURCES = tests/unit/test_cmk.c tests/unit/hsm_fixture.h
tests_unit_test_cmk_LDADD = $(HSM_LIBS)
tests_unit_test_join_token_SOURCES = tests/unit/test_join_token.c
tests_unit_test_join_token_LDADD = $(HSM_LIBS)
UNIT_TESTS += tests/unit/test_logins
tests_unit_test_logins_SOURCES = tests/unit/test_logins.c tests/unit/hsm_fixture.h
tests_unit_test_logins_LDADD = $(HSM_LIBS)
UNIT_TESTS += tests/unit/test_invariants
tests_unit_test_invariants_SOURCES = tests/unit/test_invariants.c tests/unit/hsm_fixture.h
tests_unit_test_invariants_LDADD = $(HSM_LIBS)
# Objects
UNIT_TESTS += tests/unit/test_object tests/unit/test_object_change tests/unit/test_object_codec tests/unit/test_object_split \
	tests/unit/test_object_generate tests/unit/test_object_underkey \
	tests/unit/test_object_nested tests/unit/test_object_use

tests_unit_test_object_nested_SOURCES = \
	tests/unit/test_object_nested.c tests/unit/object_fixture.h
tests_unit_test_object_nested_LDADD = $(HSM_LIBS)
tests_unit_test_object_underkey_SOURCES = \
	tests/unit/test_object_underkey.c tests/unit/object_fixture.h
tests_unit_test_object_underkey_LDADD = $(HSM_LIBS)
tests_unit_test_object_SOURCES = tests/unit/test_object.c tests/unit/object_fixture.h
tests_unit_test_object_LDADD = $(HSM_LIBS)
tests_unit_test_object_change_SOURCES = tests/unit/test_object_change.c tests/unit/object_fixture.h
tests_unit_test_object_change_LDADD = $(HSM_LIBS)
tests_unit_test_object_split_SOURCES = tests/unit/test_object_split.c tests/unit/object_fixture.h
tests_unit_test_object_split_LDADD = $(HSM_LIBS)
tests_unit_test_object_codec_SOURCES = tests/unit/test_object_codec.c tests/unit/object_fixture.h
tests_unit_test_object_codec_LDADD = $(HSM_LIBS)
tests_unit_test_object_generate_SOURCES = \
	tests/unit/test_object_generate.c tests/unit/object_fixture.h
tests_unit_test_object_generate_LDADD = $(HSM_LIBS)
tests_unit_test_object_use_SOURCES = tests/unit/test_object_use.c tests/unit/object_fixture.h
tests_unit_test_object_use_LDADD = $(HSM_LIBS)

UNIT_TESTS += tests/unit/test_object_inherit tests/unit/test_object_kind
tests_unit_test_object_inherit_SOURCES = tests/unit/test_object_inherit.c tests/unit/object_fixture.h
tests_unit_test_object_inherit_LDADD = $(HSM_LIBS)
tests_unit_test_object_kind_SOURCES = tests/unit/test_object_kind.c tests/unit/object_fixture.h
tests_unit_test_object_kind_LDADD = $(HSM_LIBS)

UNIT_TESTS += tests/unit/test_rules
tests_unit_test_rules_SOURCES = tests/unit/test_rules.c
tests_unit_test_rules_LDADD = $(HSM_LIBS)

UNIT_TESTS += tests/unit/test_object_pq
tests_unit_test_object_pq_SOURCES = tests/unit/test_object_pq.c tests/unit/object_fixture.h
tests_unit_test_object_pq_LDADD = $(HSM_LIBS)

UNIT_TESTS += tests/unit/test_restored
tests_unit_test_restored_SOURCES = tests/unit/test_restored.c tests/unit/hsm_fixture.h
tests_unit_test_restored_LDADD = $(HSM_LIBS)
