# Signatures of releases, and the tests that scripts/release runs on its files.
RELEASE_SCENARIOS = \
	tests/release/run-debian-12.sh \
	tests/release/run-debian-13.sh \
	tests/release/run-files.sh \
	tests/release/run-portable.sh \
	tests/release/run-signatures.sh
dist_check_SCRIPTS += $(RELEASE_SCENARIOS)
TESTS += $(RELEASE_SCENARIOS)
EXTRA_DIST += tests/release/debian.sh tests/release/lib.sh
