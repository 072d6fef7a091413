# Scenarios of faults on real clusters.
CHAOS = tests/chaos/run-chaos.sh tests/chaos/run-faults.sh tests/chaos/run-hosts.sh tests/chaos/run-outages.sh \
	tests/chaos/run-rounds.sh tests/chaos/run-layout-pair.sh tests/chaos/run-layout-pair-witness.sh \
	tests/chaos/run-layout-quad.sh tests/chaos/run-layout-quad-witness.sh tests/chaos/run-pair.sh
dist_check_SCRIPTS += $(CHAOS)
TESTS += $(CHAOS)
EXTRA_DIST += tests/chaos/lib.sh tests/chaos/echo.py tests/chaos/uses.py tests/chaos/layout.sh tests/chaos/status.py

check_PROGRAMS += tests/chaos/qh-distance
tests_chaos_qh_distance_SOURCES = tests/chaos/distance.c
tests_chaos_qh_distance_LDADD = $(CHAOS_LIBS)

FUZZ_TESTS += tests/fuzz/fuzz_chaos
tests_fuzz_fuzz_chaos_SOURCES = tests/fuzz/fuzz_chaos.c
tests_fuzz_fuzz_chaos_LDADD = $(FUZZ_DRIVER) $(CHAOS_LIBS)
