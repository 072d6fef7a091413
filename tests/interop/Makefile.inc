# Other people's PKCS#11 clients against nodes of ours.
INTEROP_TESTS = \
	tests/interop/run-calls.sh \
	tests/interop/run-conform.sh \
	tests/interop/run-database.sh \
	tests/interop/run-deepbind.sh \
	tests/interop/run-dialects.sh \
	tests/interop/run-ejbca.sh \
	tests/interop/run-go.sh \
	tests/interop/run-hostile.sh \
	tests/interop/run-long.sh \
	tests/interop/run-mechanisms.sh \
	tests/interop/run-openssl-engine.sh \
	tests/interop/run-outage.sh \
	tests/interop/run-p11tool.sh \
	tests/interop/run-pkcs11-tool.sh \
	tests/interop/run-postquantum.sh \
	tests/interop/run-tls-rotation.sh \
	tests/interop/run-tools.sh
dist_check_SCRIPTS += $(INTEROP_TESTS)
TESTS += $(INTEROP_TESTS)
EXTRA_DIST += conf/openvpn-pin tests/interop/README.md tests/interop/Authority.java \
	tests/interop/always.go tests/interop/conform_faulty.c tests/interop/signer.go tests/interop/calls \
	tests/interop/cryptoki.py tests/interop/dialects.py \
	tests/interop/go-build.sh tests/interop/lib.sh tests/interop/network.sh tests/interop/steady.sh

clean-local:
	rm -rf tests/interop/go

check_PROGRAMS += tests/interop/qh-handshakes
tests_interop_qh_handshakes_SOURCES = tests/interop/handshakes.c
tests_interop_qh_handshakes_LDADD = libqh-base.la $(OPENSSL_LIBS)

check_PROGRAMS += tests/interop/qh-database
tests_interop_qh_database_SOURCES = tests/interop/database.c
tests_interop_qh_database_LDADD = libqh-base.la

# A host that has none of the module's libraries.
check_PROGRAMS += tests/interop/qh-signers
tests_interop_qh_signers_SOURCES = tests/ports/signers.c tests/ports/loader_linux.c

# An application with much data, while a node dies.
check_PROGRAMS += tests/interop/qh-long
tests_interop_qh_long_SOURCES = tests/interop/long.c
tests_interop_qh_long_LDADD = $(OPENSSL_LIBS)

# Runs only the scenario of the conformance program.
conform: all tools/conform/qh-conform
	top_srcdir='$(abs_top_srcdir)' top_builddir='$(abs_top_builddir)' \
		QH_SANITIZE='$(QH_SANITIZE)' $(srcdir)/tests/interop/run-conform.sh
.PHONY: conform
