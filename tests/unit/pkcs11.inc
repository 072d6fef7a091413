# src/pkcs11
PKCS11_LIBS = libqh-pkcs11.la libqh-client.la libqh-crypto.la libqh-base.la libqh-test.la \
	$(CHECK_LIBS) $(OPENSSL_LIBS) $(SODIUM_LIBS)
UNIT_TESTS += tests/unit/pkcs11/test_ckr tests/unit/pkcs11/test_digest_state \
	tests/unit/pkcs11/test_handle tests/unit/pkcs11/test_mechanism tests/unit/pkcs11/test_template

tests_unit_pkcs11_test_ckr_SOURCES = tests/unit/pkcs11/test_ckr.c
tests_unit_pkcs11_test_ckr_LDADD = $(PKCS11_LIBS)
tests_unit_pkcs11_test_digest_state_SOURCES = tests/unit/pkcs11/test_digest_state.c
tests_unit_pkcs11_test_digest_state_LDADD = $(PKCS11_LIBS)
tests_unit_pkcs11_test_handle_SOURCES = tests/unit/pkcs11/test_handle.c
tests_unit_pkcs11_test_handle_LDADD = $(PKCS11_LIBS)
tests_unit_pkcs11_test_mechanism_SOURCES = \
	tests/unit/pkcs11/test_mechanism.c tests/unit/fixture/attributes.h
tests_unit_pkcs11_test_mechanism_LDADD = $(PKCS11_LIBS)
tests_unit_pkcs11_test_template_SOURCES = \
	tests/unit/pkcs11/test_template.c tests/unit/fixture/attributes.h
tests_unit_pkcs11_test_template_LDADD = $(PKCS11_LIBS)

# The whole module, on a cluster inside the test program.
POCKET = tests/unit/fixture/pkcs11_fixture.h tests/unit/fixture/pocket_cluster.c tests/unit/fixture/pocket_cluster.h \
	tests/unit/fixture/pocket_cluster_private.h tests/unit/fixture/pocket_objects.c tests/unit/fixture/pocket_wrap_derive.c
POCKET_LIBS = $(PKCS11_LIBS) libqh-hsm.la libqh-config.la libqh-crypto.la libqh-wire.la \
	libqh-base.la $(PROTOBUF_LIBS) $(CYAML_LIBS) $(OPENSSL_LIBS) $(SODIUM_LIBS)
UNIT_TESTS += tests/unit/pkcs11/test_module

tests_unit_pkcs11_test_module_SOURCES = tests/unit/pkcs11/test_module.c $(POCKET)
tests_unit_pkcs11_test_module_LDADD = $(POCKET_LIBS)
UNIT_TESTS += tests/unit/pkcs11/test_between

tests_unit_pkcs11_test_between_SOURCES = tests/unit/pkcs11/test_between.c $(POCKET)
tests_unit_pkcs11_test_between_LDADD = $(POCKET_LIBS)
UNIT_TESTS += tests/unit/pkcs11/test_cipher tests/unit/pkcs11/test_object tests/unit/pkcs11/test_use

tests_unit_pkcs11_test_cipher_SOURCES = tests/unit/pkcs11/test_cipher.c $(POCKET)
tests_unit_pkcs11_test_cipher_LDADD = $(POCKET_LIBS)
tests_unit_pkcs11_test_object_SOURCES = tests/unit/pkcs11/test_object.c $(POCKET)
tests_unit_pkcs11_test_object_LDADD = $(POCKET_LIBS)
tests_unit_pkcs11_test_use_SOURCES = tests/unit/pkcs11/test_use.c $(POCKET)
tests_unit_pkcs11_test_use_LDADD = $(POCKET_LIBS)

# Random calls of every function; also what fuzz_pkcs11 is made of.
PKCS11_CALLS = tests/unit/fixture/pkcs11_args.c tests/unit/fixture/pkcs11_args.h \
	tests/unit/fixture/pkcs11_calls.c tests/unit/fixture/pkcs11_calls.h \
	tests/unit/fixture/pkcs11_codes.c tests/unit/fixture/pkcs11_codes.h
UNIT_TESTS += tests/unit/pkcs11/test_race
THREAD_TESTS += tests/unit/pkcs11/test_race

tests_unit_pkcs11_test_race_SOURCES = tests/unit/pkcs11/test_race.c $(PKCS11_CALLS) $(POCKET)
tests_unit_pkcs11_test_race_LDADD = $(POCKET_LIBS)
UNIT_TESTS += tests/unit/pkcs11/test_message tests/unit/pkcs11/test_token \
	tests/unit/pkcs11/test_wrap_derive

tests_unit_pkcs11_test_message_SOURCES = tests/unit/pkcs11/test_message.c $(POCKET)
tests_unit_pkcs11_test_message_LDADD = $(POCKET_LIBS)
tests_unit_pkcs11_test_token_SOURCES = tests/unit/pkcs11/test_token.c $(POCKET)
tests_unit_pkcs11_test_token_LDADD = $(POCKET_LIBS)
tests_unit_pkcs11_test_wrap_derive_SOURCES = tests/unit/pkcs11/test_wrap_derive.c $(POCKET)
tests_unit_pkcs11_test_wrap_derive_LDADD = $(POCKET_LIBS)

UNIT_TESTS += tests/unit/client/test_allowed
tests_unit_client_test_allowed_SOURCES = tests/unit/client/test_allowed.c
tests_unit_client_test_allowed_LDADD = $(PKCS11_LIBS)

UNIT_TESTS += tests/unit/client/test_parameter_set tests/unit/pkcs11/test_version32
tests_unit_client_test_parameter_set_SOURCES = \
	tests/unit/client/test_parameter_set.c tests/unit/fixture/attributes.h
tests_unit_client_test_parameter_set_LDADD = $(PKCS11_LIBS)
tests_unit_pkcs11_test_version32_SOURCES = tests/unit/pkcs11/test_version32.c $(POCKET)
tests_unit_pkcs11_test_version32_LDADD = $(POCKET_LIBS)
