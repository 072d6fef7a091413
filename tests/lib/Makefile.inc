# Child processes, without Check: drivers that are no unit tests use them, too.
check_LTLIBRARIES += libqh-driver.la
libqh_driver_la_SOURCES = tests/lib/driver.c tests/lib/driver.h
libqh_driver_la_LIBADD = libqh-process.la libqh-base.la

check_LTLIBRARIES += libqh-test.la
libqh_test_la_SOURCES = \
	tests/lib/certs.c tests/lib/certs.h \
	tests/lib/errors.c tests/lib/errors.h \
	tests/lib/public_half.h \
	tests/lib/stopwatch.c tests/lib/stopwatch.h \
	tests/lib/suite.c \
	tests/lib/test.c tests/lib/test.h
libqh_test_la_LIBADD = libqh-driver.la $(CHECK_LIBS) $(OPENSSL_LIBS)

# A throw-away authority and certificates from the shell: make-certs DIR NAME...
check_PROGRAMS += tests/lib/make-certs
tests_lib_make_certs_SOURCES = tests/lib/make-certs.c
tests_lib_make_certs_LDADD = libqh-test.la $(OPENSSL_LIBS)

# cluster.sh needs this wherever it needs the daemon, so `make` builds it too.
if NODE
noinst_PROGRAMS = tests/lib/qh-await
tests_lib_qh_await_SOURCES = tests/lib/await.c
tests_lib_qh_await_LDADD = $(COMMAND_LIBS)
endif

# A module for LD_PRELOAD, also in processes that have no sanitizer.
check_LTLIBRARIES += tests/lib/quickhash.la
tests_lib_quickhash_la_SOURCES = tests/lib/quickhash.c
tests_lib_quickhash_la_CFLAGS = $(QH_LANGUAGE)
tests_lib_quickhash_la_LDFLAGS = -module -avoid-version -shared -rpath /nowhere -Wl,-z,relro -Wl,-z,now

check_LTLIBRARIES += tests/lib/faulty_rsa.la
tests_lib_faulty_rsa_la_SOURCES = tests/lib/faulty_rsa.c
tests_lib_faulty_rsa_la_CFLAGS = $(QH_LANGUAGE)
tests_lib_faulty_rsa_la_LDFLAGS = $(tests_lib_quickhash_la_LDFLAGS)

check_LTLIBRARIES += tests/lib/loaded_dice.la
tests_lib_loaded_dice_la_SOURCES = tests/lib/loaded_dice.c
tests_lib_loaded_dice_la_CFLAGS = $(QH_LANGUAGE)
tests_lib_loaded_dice_la_LDFLAGS = $(tests_lib_quickhash_la_LDFLAGS)

check_LTLIBRARIES += tests/lib/other_heap.la
tests_lib_other_heap_la_SOURCES = tests/lib/other_heap.c
tests_lib_other_heap_la_CFLAGS = $(QH_LANGUAGE)
tests_lib_other_heap_la_LDFLAGS = $(tests_lib_quickhash_la_LDFLAGS)

# Scripts source it, cluster.sh among them.
EXTRA_DIST += tests/lib/clock.sh tests/lib/doctor.sh tests/lib/sftp.sh tests/lib/guide.awk tests/lib/guide.sh
EXTRA_DIST += tests/lib/guide-keys.sh tests/lib/guide_keys.py
EXTRA_DIST += tests/lib/launch.sh tests/lib/own-hosts.sh tests/lib/production.sh tests/lib/scenario.sh
EXTRA_DIST += tests/lib/small-tree.sh tests/lib/standin.c tests/lib/standin.sh tests/lib/unit.sh
