# src/history
HISTORY_LIBS = libqh-history.la libqh-client.la libqh-test.la $(CHECK_LIBS) $(JANSSON_LIBS)
# They verify signatures in threads.
THREAD_TESTS += tests/unit/history/test_check tests/unit/history/test_random tests/unit/history/test_report \
	tests/unit/history/test_work
UNIT_TESTS += tests/unit/history/test_check tests/unit/history/test_faults tests/unit/history/test_line tests/unit/history/test_linear \
	tests/unit/history/test_random tests/unit/history/test_record \
	tests/unit/history/test_report tests/unit/history/test_tag \
	tests/unit/history/test_trace tests/unit/history/test_work

tests_unit_history_test_check_SOURCES = tests/unit/history/test_check.c tests/unit/fixture/history_fixture.h
tests_unit_history_test_check_LDADD = $(HISTORY_LIBS)
tests_unit_history_test_faults_SOURCES = tests/unit/history/test_faults.c
tests_unit_history_test_faults_LDADD = $(HISTORY_LIBS)
tests_unit_history_test_line_SOURCES = tests/unit/history/test_line.c
tests_unit_history_test_line_LDADD = $(HISTORY_LIBS)
tests_unit_history_test_linear_SOURCES = tests/unit/history/test_linear.c
tests_unit_history_test_linear_LDADD = $(HISTORY_LIBS)
tests_unit_history_test_random_SOURCES = tests/unit/history/test_random.c tests/unit/fixture/history_fixture.h \
	tests/unit/fixture/history_model.c tests/unit/fixture/history_model.h
tests_unit_history_test_random_LDADD = $(HISTORY_LIBS)
tests_unit_history_test_record_SOURCES = tests/unit/history/test_record.c
tests_unit_history_test_record_LDADD = $(HISTORY_LIBS)
tests_unit_history_test_report_SOURCES = tests/unit/history/test_report.c tests/unit/fixture/history_fixture.h
tests_unit_history_test_report_LDADD = $(HISTORY_LIBS)
tests_unit_history_test_tag_SOURCES = tests/unit/history/test_tag.c
tests_unit_history_test_tag_LDADD = $(HISTORY_LIBS)
tests_unit_history_test_trace_SOURCES = tests/unit/history/test_trace.c tests/unit/fixture/history_fixture.h
tests_unit_history_test_trace_LDADD = $(HISTORY_LIBS)
tests_unit_history_test_work_SOURCES = tests/unit/history/test_work.c tests/unit/fixture/history_fixture.h \
	tests/unit/fixture/history_signer.c tests/unit/fixture/history_signer.h
tests_unit_history_test_work_LDADD = $(HISTORY_LIBS)
