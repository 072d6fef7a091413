# The master key is replaced.
RESEAL_SCENARIOS =
RESEAL_SCENARIOS += tests/reseal/run-authority.sh tests/reseal/run-released.sh
RESEAL_SCENARIOS += tests/reseal/run-removed.sh tests/reseal/run-trail.sh
RESEAL_SCENARIOS += tests/reseal/run-freeze.sh
RESEAL_SCENARIOS += tests/reseal/run-guide.sh
RESEAL_SCENARIOS += tests/reseal/run-exposure.sh
RESEAL_SCENARIOS += tests/reseal/run-grace.sh tests/reseal/run-thief.sh
RESEAL_SCENARIOS += tests/reseal/run-file.sh tests/reseal/run-like.sh
RESEAL_SCENARIOS += tests/reseal/run-stolen.sh tests/reseal/run-stolen-upgrade.sh
dist_check_SCRIPTS += $(RESEAL_SCENARIOS)
TESTS += $(RESEAL_SCENARIOS)
EXTRA_DIST += tests/reseal/lib.sh
EXTRA_DIST += tests/reseal/holder.py

check_PROGRAMS += tests/reseal/qh-thief
tests_reseal_qh_thief_SOURCES = tests/reseal/thief.c
tests_reseal_qh_thief_LDADD = $(COMMAND_LIBS)
