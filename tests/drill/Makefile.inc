# The product at work on one machine: regions by a delay proxy, an application under load, faults.
check_LTLIBRARIES += libqh-delay.la
libqh_delay_la_SOURCES = \
	tests/drill/delay.c tests/drill/delay.h tests/drill/delay_private.h \
	tests/drill/delay_control.c \
	tests/drill/delay_map.c tests/drill/delay_map.h \
	tests/drill/delay_pair.c
libqh_delay_la_LIBADD = $(LIBUV_LIBS)

check_PROGRAMS += tests/drill/qh-delay
tests_drill_qh_delay_SOURCES = \
	tests/drill/delay_main.c tests/drill/delay_tell.c tests/drill/delay_tell.h
tests_drill_qh_delay_LDADD = libqh-delay.la libqh-base.la $(LIBUV_LIBS)

check_PROGRAMS += tests/drill/test_delay
TESTS += tests/drill/test_delay
tests_drill_test_delay_SOURCES = tests/drill/test_delay.c tests/drill/delay_fixture.c tests/drill/delay_fixture.h
tests_drill_test_delay_LDADD = libqh-delay.la libqh-cluster.la libqh-test.la libqh-base.la $(CHECK_LIBS)
# It runs that program.
EXTRA_tests_drill_test_delay_DEPENDENCIES = tests/drill/qh-delay$(EXEEXT)

# The application: any PKCS#11 module.
check_LTLIBRARIES += libqh-load.la
libqh_load_la_SOURCES = \
	tests/drill/load.c tests/drill/load.h \
	tests/drill/p11.c tests/drill/p11.h tests/drill/p11_private.h \
	tests/drill/p11_public.c
libqh_load_la_LIBADD = $(OPENSSL_LIBS)

check_PROGRAMS += tests/drill/qh-load
tests_drill_qh_load_SOURCES = tests/drill/load_main.c
tests_drill_qh_load_LDADD = libqh-load.la libqh-cluster.la libqh-base.la $(OPENSSL_LIBS)

# More load than a cluster can serve, for the drill and for bench-overload.
check_PROGRAMS += tests/drill/qh-flood
tests_drill_qh_flood_SOURCES = \
	tests/drill/flood.c tests/drill/flood.h tests/drill/flood_module.c tests/drill/flood_transit.c
tests_drill_qh_flood_LDADD = libqh-load.la libqh-cluster.la libqh-base.la $(OPENSSL_LIBS) $(HTTP_PARSER_LIBS)

# All of it together. It runs the daemon, the command, the module, quadhsm-history and the programs above.
check_PROGRAMS += tests/drill/qh-drill
tests_drill_qh_drill_SOURCES = \
	tests/drill/drill.c tests/drill/drill.h \
	tests/drill/drill_check.c tests/drill/drill_history.c tests/drill/drill_phases.c \
	tests/drill/drill_report.c tests/drill/drill_verdict.c \
	tests/drill/stage.c tests/drill/stage.h tests/drill/stage_disks.c \
	tests/drill/stage_proxy.c tests/drill/stage_setup.c tests/drill/stage_status.c
tests_drill_qh_drill_LDADD = libqh-load.la libqh-cluster.la $(CHAOS_LIBS)
EXTRA_tests_drill_qh_drill_DEPENDENCIES = tests/drill/qh-flood$(EXEEXT)
# Made at the beginning of "make all"; this is for who makes the program alone.
tests/drill/stage_status.$(OBJEXT): proto/quadhsm.pb-c.h

check_PROGRAMS += tests/drill/test_load
TESTS += tests/drill/test_load
tests_drill_test_load_SOURCES = tests/drill/test_load.c
tests_drill_test_load_LDADD = \
	libqh-load.la libqh-cluster.la libqh-base.la libqh-test.la $(OPENSSL_LIBS) $(CHECK_LIBS)

check_PROGRAMS += tests/drill/test_verdict
TESTS += tests/drill/test_verdict
tests_drill_test_verdict_SOURCES = tests/drill/test_verdict.c tests/drill/drill_verdict.c
tests_drill_test_verdict_LDADD = libqh-base.la libqh-test.la $(CHECK_LIBS)

dist_check_SCRIPTS += tests/drill/run-drill.sh tests/drill/run-full-quad.sh
TESTS += tests/drill/run-drill.sh tests/drill/run-full-quad.sh
