# src/crypto
CRYPTO_LIBS = libqh-crypto.la $(UNIT_LIBS) $(OPENSSL_LIBS) $(SODIUM_LIBS)
UNIT_TESTS += tests/unit/crypto/test_password tests/unit/crypto/test_pki tests/unit/crypto/test_seal

tests_unit_crypto_test_password_SOURCES = tests/unit/crypto/test_password.c
tests_unit_crypto_test_password_LDADD = $(CRYPTO_LIBS)
tests_unit_crypto_test_pki_SOURCES = tests/unit/crypto/test_pki.c
tests_unit_crypto_test_pki_LDADD = $(CRYPTO_LIBS)
UNIT_TESTS += tests/unit/crypto/test_signer
tests_unit_crypto_test_signer_SOURCES = tests/unit/crypto/test_signer.c
tests_unit_crypto_test_signer_LDADD = $(CRYPTO_LIBS)
tests_unit_crypto_test_seal_SOURCES = tests/unit/crypto/test_seal.c
tests_unit_crypto_test_seal_LDADD = $(CRYPTO_LIBS)

UNIT_TESTS += tests/unit/crypto/test_der tests/unit/crypto/test_key tests/unit/crypto/test_key_import tests/unit/crypto/test_library \
	tests/unit/crypto/mech/test_mech tests/unit/crypto/mech/test_mech_aes \
	tests/unit/crypto/mech/test_mech_digest tests/unit/crypto/mech/test_mech_ec tests/unit/crypto/mech/test_mech_mac tests/unit/crypto/mech/test_mech_rsa \
	tests/unit/crypto/mech/test_mech_derive tests/unit/crypto/mech/test_mech_known tests/unit/crypto/mech/test_mech_wrap
tests_unit_crypto_test_library_SOURCES = tests/unit/crypto/test_library.c tests/unit/fixture/crypto_fixture.h
tests_unit_crypto_test_library_LDADD = $(CRYPTO_LIBS)
tests_unit_crypto_mech_test_mech_known_SOURCES = tests/unit/crypto/mech/test_mech_known.c tests/unit/fixture/crypto_fixture.h
tests_unit_crypto_mech_test_mech_known_LDADD = libqh-batch.la $(CRYPTO_LIBS)
tests_unit_crypto_mech_test_mech_derive_SOURCES = tests/unit/crypto/mech/test_mech_derive.c tests/unit/fixture/crypto_fixture.h \
	tests/unit/fixture/memory_scan.h
tests_unit_crypto_mech_test_mech_derive_LDADD = $(CRYPTO_LIBS)
tests_unit_crypto_mech_test_mech_wrap_SOURCES = tests/unit/crypto/mech/test_mech_wrap.c tests/unit/fixture/crypto_fixture.h \
	tests/unit/fixture/memory_scan.h
tests_unit_crypto_mech_test_mech_wrap_LDADD = $(CRYPTO_LIBS)
tests_unit_crypto_test_der_SOURCES = tests/unit/crypto/test_der.c tests/unit/fixture/crypto_fixture.h
tests_unit_crypto_test_der_LDADD = $(CRYPTO_LIBS)
tests_unit_crypto_mech_test_mech_SOURCES = tests/unit/crypto/mech/test_mech.c tests/unit/fixture/crypto_fixture.h
tests_unit_crypto_mech_test_mech_LDADD = $(CRYPTO_LIBS)
tests_unit_crypto_mech_test_mech_aes_SOURCES = tests/unit/crypto/mech/test_mech_aes.c tests/unit/fixture/crypto_fixture.h
tests_unit_crypto_mech_test_mech_aes_LDADD = $(CRYPTO_LIBS)
tests_unit_crypto_mech_test_mech_digest_SOURCES = tests/unit/crypto/mech/test_mech_digest.c tests/unit/fixture/crypto_fixture.h
tests_unit_crypto_mech_test_mech_digest_LDADD = $(CRYPTO_LIBS)
tests_unit_crypto_mech_test_mech_ec_SOURCES = tests/unit/crypto/mech/test_mech_ec.c tests/unit/fixture/crypto_fixture.h
tests_unit_crypto_mech_test_mech_ec_LDADD = $(CRYPTO_LIBS)
tests_unit_crypto_mech_test_mech_mac_SOURCES = tests/unit/crypto/mech/test_mech_mac.c tests/unit/fixture/crypto_fixture.h
tests_unit_crypto_mech_test_mech_mac_LDADD = $(CRYPTO_LIBS)
tests_unit_crypto_mech_test_mech_rsa_SOURCES = tests/unit/crypto/mech/test_mech_rsa.c tests/unit/fixture/crypto_fixture.h
tests_unit_crypto_mech_test_mech_rsa_LDADD = $(CRYPTO_LIBS)
tests_unit_crypto_test_key_SOURCES = tests/unit/crypto/test_key.c tests/unit/fixture/crypto_fixture.h \
	tests/unit/fixture/memory_scan.h
tests_unit_crypto_test_key_LDADD = $(CRYPTO_LIBS)
tests_unit_crypto_test_key_import_SOURCES = tests/unit/crypto/test_key_import.c tests/unit/fixture/crypto_fixture.h
tests_unit_crypto_test_key_import_LDADD = $(CRYPTO_LIBS)

UNIT_TESTS += tests/unit/crypto/test_pki_authority
tests_unit_crypto_test_pki_authority_SOURCES = tests/unit/crypto/test_pki_authority.c
tests_unit_crypto_test_pki_authority_LDADD = $(CRYPTO_LIBS)

UNIT_TESTS += tests/unit/crypto/test_curve tests/unit/crypto/mech/test_mech_ccm tests/unit/crypto/mech/test_mech_des \
	tests/unit/crypto/test_stream tests/unit/crypto/mech/test_mech_simple tests/unit/crypto/mech/test_mech_sp800
tests_unit_crypto_test_curve_SOURCES = tests/unit/crypto/test_curve.c tests/unit/fixture/crypto_fixture.h
tests_unit_crypto_test_curve_LDADD = $(CRYPTO_LIBS)
tests_unit_crypto_mech_test_mech_ccm_SOURCES = tests/unit/crypto/mech/test_mech_ccm.c tests/unit/fixture/crypto_fixture.h
tests_unit_crypto_mech_test_mech_ccm_LDADD = $(CRYPTO_LIBS)
tests_unit_crypto_mech_test_mech_des_SOURCES = tests/unit/crypto/mech/test_mech_des.c tests/unit/fixture/crypto_fixture.h
tests_unit_crypto_mech_test_mech_des_LDADD = $(CRYPTO_LIBS)
tests_unit_crypto_test_stream_SOURCES = tests/unit/crypto/test_stream.c tests/unit/fixture/crypto_fixture.h
tests_unit_crypto_test_stream_LDADD = $(CRYPTO_LIBS)
tests_unit_crypto_mech_test_mech_simple_SOURCES = tests/unit/crypto/mech/test_mech_simple.c tests/unit/fixture/crypto_fixture.h
tests_unit_crypto_mech_test_mech_simple_LDADD = $(CRYPTO_LIBS)
tests_unit_crypto_mech_test_mech_sp800_SOURCES = tests/unit/crypto/mech/test_mech_sp800.c tests/unit/fixture/crypto_fixture.h
tests_unit_crypto_mech_test_mech_sp800_LDADD = $(CRYPTO_LIBS)

UNIT_TESTS += tests/unit/crypto/mech/test_mech_fips tests/unit/crypto/mech/test_mech_name tests/unit/crypto/test_pki_signed tests/unit/crypto/test_shamir
tests_unit_crypto_mech_test_mech_fips_SOURCES = tests/unit/crypto/mech/test_mech_fips.c
tests_unit_crypto_mech_test_mech_fips_LDADD = $(CRYPTO_LIBS)
tests_unit_crypto_mech_test_mech_name_SOURCES = tests/unit/crypto/mech/test_mech_name.c
tests_unit_crypto_mech_test_mech_name_LDADD = $(CRYPTO_LIBS)
tests_unit_crypto_test_pki_signed_SOURCES = tests/unit/crypto/test_pki_signed.c
tests_unit_crypto_test_pki_signed_LDADD = $(CRYPTO_LIBS)
tests_unit_crypto_test_shamir_SOURCES = tests/unit/crypto/test_shamir.c
tests_unit_crypto_test_shamir_LDADD = libqh-split.la $(CRYPTO_LIBS)

# Operations that are computed together. RSA's arithmetic is built for each size of keys.
UNIT_TESTS += tests/unit/crypto/test_mech_batch tests/unit/crypto/test_rsa8
tests_unit_crypto_test_mech_batch_SOURCES = tests/unit/crypto/test_mech_batch.c tests/unit/fixture/crypto_fixture.h
tests_unit_crypto_test_mech_batch_LDADD = libqh-batch.la $(CRYPTO_LIBS)
tests_unit_crypto_test_rsa8_SOURCES = tests/unit/crypto/test_rsa8.c tests/unit/fixture/crypto_fixture.h
tests_unit_crypto_test_rsa8_LDADD = libqh-batch.la $(CRYPTO_LIBS)
UNIT_TESTS += tests/unit/crypto/test_mech_p256 tests/unit/crypto/test_p256x8
tests_unit_crypto_test_mech_p256_SOURCES = tests/unit/crypto/test_mech_p256.c tests/unit/fixture/crypto_fixture.h
tests_unit_crypto_test_mech_p256_LDADD = libqh-batch.la $(CRYPTO_LIBS)
tests_unit_crypto_test_p256x8_SOURCES = tests/unit/crypto/test_p256x8.c tests/unit/fixture/crypto_fixture.h
tests_unit_crypto_test_p256x8_LDADD = libqh-batch.la $(CRYPTO_LIBS)
if RSA8
UNIT_TESTS += tests/unit/crypto/test_p256x8_math
tests_unit_crypto_test_p256x8_math_SOURCES = tests/unit/crypto/test_p256x8_math.c
tests_unit_crypto_test_p256x8_math_CFLAGS = $(AM_CFLAGS) $(RSA8_CFLAGS)
tests_unit_crypto_test_p256x8_math_LDADD = libqh-batch.la $(CRYPTO_LIBS)
UNIT_TESTS += tests/unit/test_rsa8_2048 tests/unit/test_rsa8_3072 tests/unit/test_rsa8_4096
endif
tests_unit_test_rsa8_2048_SOURCES = tests/unit/crypto/test_rsa8_math.c
tests_unit_test_rsa8_2048_CPPFLAGS = $(AM_CPPFLAGS) -DRSA8_BITS=2048
tests_unit_test_rsa8_2048_CFLAGS = $(AM_CFLAGS) $(RSA8_CFLAGS)
tests_unit_test_rsa8_2048_LDADD = libqh-batch.la $(CRYPTO_LIBS)
tests_unit_test_rsa8_3072_SOURCES = tests/unit/crypto/test_rsa8_math.c
tests_unit_test_rsa8_3072_CPPFLAGS = $(AM_CPPFLAGS) -DRSA8_BITS=3072
tests_unit_test_rsa8_3072_CFLAGS = $(AM_CFLAGS) $(RSA8_CFLAGS)
tests_unit_test_rsa8_3072_LDADD = libqh-batch.la $(CRYPTO_LIBS)
tests_unit_test_rsa8_4096_SOURCES = tests/unit/crypto/test_rsa8_math.c
tests_unit_test_rsa8_4096_CPPFLAGS = $(AM_CPPFLAGS) -DRSA8_BITS=4096
tests_unit_test_rsa8_4096_CFLAGS = $(AM_CFLAGS) $(RSA8_CFLAGS)
tests_unit_test_rsa8_4096_LDADD = libqh-batch.la $(CRYPTO_LIBS)

# Post-quantum keys. Without OpenSSL 3.5 most of these tests say that they are skipped.
UNIT_TESTS += tests/unit/crypto/test_key_pq tests/unit/crypto/mech/test_mech_kem tests/unit/crypto/mech/test_mech_pq tests/unit/crypto/test_pq_set
PQ_FIXTURE = tests/unit/fixture/crypto_fixture.h tests/unit/fixture/pq_fixture.h tests/unit/fixture/pq_known.h
tests_unit_crypto_test_key_pq_SOURCES = tests/unit/crypto/test_key_pq.c $(PQ_FIXTURE)
tests_unit_crypto_test_key_pq_LDADD = $(CRYPTO_LIBS)
tests_unit_crypto_mech_test_mech_kem_SOURCES = tests/unit/crypto/mech/test_mech_kem.c $(PQ_FIXTURE)
tests_unit_crypto_mech_test_mech_kem_LDADD = $(CRYPTO_LIBS)
tests_unit_crypto_mech_test_mech_pq_SOURCES = tests/unit/crypto/mech/test_mech_pq.c $(PQ_FIXTURE)
tests_unit_crypto_mech_test_mech_pq_LDADD = $(CRYPTO_LIBS)
tests_unit_crypto_test_pq_set_SOURCES = tests/unit/crypto/test_pq_set.c tests/unit/fixture/crypto_fixture.h
tests_unit_crypto_test_pq_set_LDADD = $(CRYPTO_LIBS)
