# src/hsm
HSM_LIBS = libqh-hsm.la libqh-crypto.la libqh-wire.la $(UNIT_LIBS) $(OPENSSL_LIBS) $(SODIUM_LIBS) \
	$(PROTOBUF_LIBS)
UNIT_TESTS += tests/unit/hsm/test_directory tests/unit/hsm/test_formats tests/unit/hsm/test_record tests/unit/hsm/test_keyring \
	tests/unit/hsm/test_revision_proof tests/unit/hsm/test_ticket

tests_unit_hsm_test_directory_SOURCES = tests/unit/hsm/test_directory.c tests/unit/fixture/hsm_fixture.h
tests_unit_hsm_test_directory_LDADD = $(HSM_LIBS)
tests_unit_hsm_test_formats_SOURCES = tests/unit/hsm/test_formats.c tests/unit/fixture/hsm_fixture.h
tests_unit_hsm_test_formats_LDADD = $(HSM_LIBS)
tests_unit_hsm_test_record_SOURCES = tests/unit/hsm/test_record.c tests/unit/fixture/hsm_fixture.h
tests_unit_hsm_test_record_LDADD = $(HSM_LIBS)
tests_unit_hsm_test_keyring_SOURCES = tests/unit/hsm/test_keyring.c tests/unit/fixture/hsm_fixture.h
tests_unit_hsm_test_keyring_LDADD = $(HSM_LIBS)
tests_unit_hsm_test_revision_proof_SOURCES = tests/unit/hsm/test_revision_proof.c tests/unit/fixture/hsm_fixture.h
tests_unit_hsm_test_revision_proof_LDADD = $(HSM_LIBS)
tests_unit_hsm_test_ticket_SOURCES = tests/unit/hsm/test_ticket.c tests/unit/fixture/hsm_fixture.h
tests_unit_hsm_test_ticket_LDADD = $(HSM_LIBS)

UNIT_TESTS += tests/unit/hsm/test_cmk tests/unit/hsm/test_join_token
tests_unit_hsm_test_cmk_SOURCES = tests/unit/hsm/test_cmk.c tests/unit/fixture/hsm_fixture.h
tests_unit_hsm_test_cmk_LDADD = $(HSM_LIBS)
tests_unit_hsm_test_join_token_SOURCES = tests/unit/hsm/test_join_token.c
tests_unit_hsm_test_join_token_LDADD = $(HSM_LIBS)
UNIT_TESTS += tests/unit/hsm/test_logins
tests_unit_hsm_test_logins_SOURCES = tests/unit/hsm/test_logins.c tests/unit/fixture/hsm_fixture.h
tests_unit_hsm_test_logins_LDADD = $(HSM_LIBS)
UNIT_TESTS += tests/unit/hsm/test_invariants
tests_unit_hsm_test_invariants_SOURCES = tests/unit/hsm/test_invariants.c tests/unit/fixture/hsm_fixture.h
tests_unit_hsm_test_invariants_LDADD = $(HSM_LIBS)
# Objects
UNIT_TESTS += tests/unit/hsm/test_object tests/unit/hsm/test_object_change tests/unit/hsm/test_object_codec tests/unit/hsm/test_object_split \
	tests/unit/hsm/test_object_generate tests/unit/hsm/test_object_wrap_derive \
	tests/unit/hsm/test_object_nested tests/unit/hsm/test_object_use

tests_unit_hsm_test_object_nested_SOURCES = \
	tests/unit/hsm/test_object_nested.c tests/unit/fixture/object_fixture.h
tests_unit_hsm_test_object_nested_LDADD = $(HSM_LIBS)
tests_unit_hsm_test_object_wrap_derive_SOURCES = \
	tests/unit/hsm/test_object_wrap_derive.c tests/unit/fixture/object_fixture.h
tests_unit_hsm_test_object_wrap_derive_LDADD = $(HSM_LIBS)
tests_unit_hsm_test_object_SOURCES = tests/unit/hsm/test_object.c tests/unit/fixture/object_fixture.h
tests_unit_hsm_test_object_LDADD = $(HSM_LIBS)
tests_unit_hsm_test_object_change_SOURCES = tests/unit/hsm/test_object_change.c tests/unit/fixture/object_fixture.h
tests_unit_hsm_test_object_change_LDADD = $(HSM_LIBS)
tests_unit_hsm_test_object_split_SOURCES = tests/unit/hsm/test_object_split.c tests/unit/fixture/object_fixture.h
tests_unit_hsm_test_object_split_LDADD = $(HSM_LIBS)
tests_unit_hsm_test_object_codec_SOURCES = tests/unit/hsm/test_object_codec.c tests/unit/fixture/object_fixture.h
tests_unit_hsm_test_object_codec_LDADD = $(HSM_LIBS)
tests_unit_hsm_test_object_generate_SOURCES = \
	tests/unit/hsm/test_object_generate.c tests/unit/fixture/object_fixture.h
tests_unit_hsm_test_object_generate_LDADD = $(HSM_LIBS)
tests_unit_hsm_test_object_use_SOURCES = tests/unit/hsm/test_object_use.c tests/unit/fixture/object_fixture.h
tests_unit_hsm_test_object_use_LDADD = $(HSM_LIBS)

UNIT_TESTS += tests/unit/hsm/test_object_inherit tests/unit/hsm/test_object_kind
tests_unit_hsm_test_object_inherit_SOURCES = tests/unit/hsm/test_object_inherit.c tests/unit/fixture/object_fixture.h
tests_unit_hsm_test_object_inherit_LDADD = $(HSM_LIBS)
tests_unit_hsm_test_object_kind_SOURCES = tests/unit/hsm/test_object_kind.c tests/unit/fixture/object_fixture.h
tests_unit_hsm_test_object_kind_LDADD = $(HSM_LIBS)

UNIT_TESTS += tests/unit/hsm/test_rules
tests_unit_hsm_test_rules_SOURCES = tests/unit/hsm/test_rules.c
tests_unit_hsm_test_rules_LDADD = $(HSM_LIBS)

UNIT_TESTS += tests/unit/hsm/test_object_pq
tests_unit_hsm_test_object_pq_SOURCES = tests/unit/hsm/test_object_pq.c tests/unit/fixture/object_fixture.h
tests_unit_hsm_test_object_pq_LDADD = $(HSM_LIBS)

UNIT_TESTS += tests/unit/hsm/test_restored
tests_unit_hsm_test_restored_SOURCES = tests/unit/hsm/test_restored.c tests/unit/fixture/hsm_fixture.h
tests_unit_hsm_test_restored_LDADD = $(HSM_LIBS)
