# Fixed keys and limited users, where they meet other features. doc/internals/rights.md has the table.
RIGHTS_SCENARIOS = \
	tests/rights/run-commands.sh \
	tests/rights/run-cut-off.sh \
	tests/rights/run-exact.sh \
	tests/rights/run-fixed.sh \
	tests/rights/run-folders.sh \
	tests/rights/run-guide.sh \
	tests/rights/run-interfaces.sh \
	tests/rights/run-names.sh \
	tests/rights/run-objects.sh \
	tests/rights/run-officers.sh \
	tests/rights/run-patterns.sh \
	tests/rights/run-places.sh \
	tests/rights/run-plaintext.sh \
	tests/rights/run-released.sh \
	tests/rights/run-restore-older.sh
dist_check_SCRIPTS += $(RIGHTS_SCENARIOS)
TESTS += $(RIGHTS_SCENARIOS)
EXTRA_DIST += tests/rights/lib.sh tests/rights/bed.py tests/rights/fixed.py tests/rights/interfaces.py tests/rights/objects.py \
	tests/rights/plaintext.py tests/rights/released.py
EXTRA_DIST += tests/rights/names.py
