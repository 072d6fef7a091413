# The recorded workload and the checker of histories: all but the main function in a library, so that
# tests can link it.
noinst_LIBRARIES += libqh-history.a
libqh_history_a_SOURCES = \
	src/history/access.c src/history/access.h \
	src/history/access_kmip.c \
	src/history/access_module.c \
	src/history/access_transit.c \
	src/history/check.c src/history/check.h \
	src/history/faults.c src/history/faults.h \
	src/history/finding.c src/history/finding.h \
	src/history/goals.h \
	src/history/judge.c src/history/judge.h \
	src/history/known.c src/history/known.h \
	src/history/limits.h \
	src/history/line.c src/history/line.h \
	src/history/linear.c src/history/linear.h \
	src/history/own.c src/history/own.h \
	src/history/pins.c src/history/pins.h \
	src/history/record.c src/history/record.h \
	src/history/remote.c src/history/remote.h \
	src/history/report.c src/history/report.h \
	src/history/run.c src/history/run.h \
	src/history/signatures.c \
	src/history/splitmix.h \
	src/history/stats.c src/history/stats.h \
	src/history/tag.c src/history/tag.h \
	src/history/trace.c src/history/trace.h \
	src/history/work.c src/history/work.h

bin_PROGRAMS += quadhsm-history
quadhsm_history_SOURCES = src/history/main.c
quadhsm_history_LDADD = $(HISTORY_LIBS)
dist_man_MANS += doc/man/quadhsm-history.1
