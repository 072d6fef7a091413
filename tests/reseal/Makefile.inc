# The master key is replaced.
RESEAL_SCENARIOS =
dist_check_SCRIPTS += $(RESEAL_SCENARIOS)
TESTS += $(RESEAL_SCENARIOS)
EXTRA_DIST += tests/reseal/lib.sh
