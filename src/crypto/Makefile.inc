noinst_LTLIBRARIES += libqh-crypto.la
libqh_crypto_la_SOURCES = \
	src/crypto/approval.c src/crypto/approval.h \
	src/crypto/audit_chain.c src/crypto/audit_chain.h \
	src/crypto/audit_uses.c src/crypto/audit_uses.h \
	src/crypto/backup_file.c src/crypto/backup_file.h \
	src/crypto/backup_file_private.h \
	src/crypto/backup_reader.c \
	src/crypto/curve.c src/crypto/curve.h \
	src/crypto/der.c src/crypto/der.h \
	src/crypto/des_key.c src/crypto/des_key.h \
	src/crypto/key.c src/crypto/key.h \
	src/crypto/key_generate.c \
	src/crypto/key_id.c src/crypto/key_id.h \
	src/crypto/key_import.c \
	src/crypto/key_ops.c \
	src/crypto/key_parts.h \
	src/crypto/key_pkcs8.c \
	src/crypto/key_pq.c src/crypto/key_pq.h \
	src/crypto/key_private.h \
	src/crypto/key_rsa.c src/crypto/key_rsa.h \
	src/crypto/library.c src/crypto/library.h \
	src/crypto/material.c src/crypto/material.h \
	src/crypto/material_load.c \
	src/crypto/mech.c src/crypto/mech.h \
	src/crypto/mech_aes.c \
	src/crypto/mech_ccm.c \
	src/crypto/mech_check_value.c \
	src/crypto/mech_derive.c \
	src/crypto/mech_des.c \
	src/crypto/mech_digest.c \
	src/crypto/mech_ec.c src/crypto/mech_ec.h \
	src/crypto/mech_fips.c src/crypto/mech_fips.h \
	src/crypto/mech_kem.c \
	src/crypto/mech_kw.c \
	src/crypto/mech_long.c src/crypto/mech_long.h \
	src/crypto/mech_long_ed25519.c \
	src/crypto/mech_long_gcm.c \
	src/crypto/mech_long_mac.c \
	src/crypto/mech_long_private.h \
	src/crypto/mech_mac.c src/crypto/mech_mac.h \
	src/crypto/mech_masks.h \
	src/crypto/mech_name.c src/crypto/mech_name.h \
	src/crypto/mech_pkcs1.c src/crypto/mech_pkcs1.h \
	src/crypto/mech_pq.c \
	src/crypto/mech_private.h \
	src/crypto/mech_rsa.c \
	src/crypto/mech_rsa_plan.c src/crypto/mech_rsa_plan.h \
	src/crypto/mech_simple.c \
	src/crypto/mech_sp800.c \
	src/crypto/mech_standin.c src/crypto/mech_standin.h \
	src/crypto/mech_table.c \
	src/crypto/mech_wrap.c \
	src/crypto/password.c src/crypto/password.h \
	src/crypto/pki.c src/crypto/pki.h \
	src/crypto/pki_authority.c \
	src/crypto/pki_pem.c \
	src/crypto/pki_private.h \
	src/crypto/pki_signed.c src/crypto/pki_signed.h \
	src/crypto/pki_dates.h src/crypto/pki_witness.h \
	src/crypto/pq_set.c src/crypto/pq_set.h \
	src/crypto/recovery.c src/crypto/recovery.h \
	src/crypto/seal.c src/crypto/seal.h \
	src/crypto/signer.c src/crypto/signer.h \
	src/crypto/typed.c src/crypto/typed.h
libqh_crypto_la_LIBADD = $(OPENSSL_LIBS) $(SODIUM_LIBS)

# Shares of secrets. They are a library of their own, so that the client library does not need
# libgfshare.
noinst_LTLIBRARIES += libqh-split.la
libqh_split_la_SOURCES = src/crypto/pasted.c src/crypto/pasted.h src/crypto/split.c src/crypto/split.h
libqh_split_la_CFLAGS = $(AM_CFLAGS) $(GFSHARE_CFLAGS)
libqh_split_la_LIBADD = $(GFSHARE_LIBS)

# Operations with RSA and P-256 keys that wait together. Only the node does them.
noinst_LTLIBRARIES += libqh-batch.la
libqh_batch_la_SOURCES = \
	src/crypto/key_ready.c src/crypto/key_ready.h \
	src/crypto/mech_batch.c src/crypto/mech_batch.h \
	src/crypto/mech_p256.c src/crypto/mech_p256.h \
	src/crypto/mech_rsa_encode.c src/crypto/mech_rsa_encode.h \
	src/crypto/p256x8.c src/crypto/p256x8.h \
	src/crypto/p256x8_private.h \
	src/crypto/rsa8.c src/crypto/rsa8.h \
	src/crypto/rsa8_number.c src/crypto/rsa8_number.h \
	src/crypto/rsa8_private.h
libqh_batch_la_LIBADD = $(OPENSSL_LIBS) $(SODIUM_LIBS)

# Code for AVX-512 IFMA is apart, because it has the compiler's flags for it. rsa8.c asks the processor
# before it calls it.
if RSA8
noinst_LTLIBRARIES += libqh-rsa8.la
libqh_rsa8_la_SOURCES = \
	src/crypto/lanes.h \
	src/crypto/p256x8_math.h \
	src/crypto/p256x8_sign.c \
	src/crypto/rsa8_2048.c \
	src/crypto/rsa8_3072.c \
	src/crypto/rsa8_4096.c \
	src/crypto/rsa8_math.h \
	src/crypto/rsa8_size.h
libqh_rsa8_la_CFLAGS = $(AM_CFLAGS) $(RSA8_CFLAGS)
libqh_batch_la_CPPFLAGS = $(AM_CPPFLAGS) -DQH_RSA8=1
libqh_batch_la_LIBADD += libqh-rsa8.la
endif
