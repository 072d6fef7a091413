# The master key is replaced.
RESEAL_SCENARIOS =
RESEAL_SCENARIOS += tests/reseal/run-authority.sh tests/reseal/run-released.sh
RESEAL_SCENARIOS += tests/reseal/run-removed.sh tests/reseal/run-trail.sh
RESEAL_SCENARIOS += tests/reseal/run-freeze.sh
RESEAL_SCENARIOS += tests/reseal/run-guide.sh
RESEAL_SCENARIOS += tests/reseal/run-exposure.sh
dist_check_SCRIPTS += $(RESEAL_SCENARIOS)
TESTS += $(RESEAL_SCENARIOS)
EXTRA_DIST += tests/reseal/lib.sh
