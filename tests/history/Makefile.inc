# Scenarios of recorded histories.
HISTORY = tests/history/run-gateways.sh tests/history/run-history.sh
dist_check_SCRIPTS += $(HISTORY)
TESTS += $(HISTORY)

# Long histories, to measure the checker.
check_PROGRAMS += tests/history/qh-make-history
tests_history_qh_make_history_SOURCES = tests/history/make_history.c \
	tests/unit/fixture/history_model.c tests/unit/fixture/history_model.h \
	tests/unit/fixture/history_signer.c tests/unit/fixture/history_signer.h
tests_history_qh_make_history_LDADD = $(HISTORY_LIBS)
EXTRA_DIST += tests/history/plant.py
