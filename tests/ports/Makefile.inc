# The client on other systems and processors (doc/platforms.md). scripts/testing/parts.sh says which of these tests
# belong to --all, and which only to --long.
PORT_SCENARIOS = tests/ports/run-conda.sh

dist_check_SCRIPTS += $(PORT_SCENARIOS)
TESTS += $(PORT_SCENARIOS)
