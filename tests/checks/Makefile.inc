# Checks of the tree and of what was built from it. They need no cluster and no
# network; selftest.sh shows that each can fail.
TREE_CHECKS = \
	tests/checks/layers.sh \
	tests/checks/loops.sh \
	tests/checks/names.sh \
	tests/checks/gate.sh \
	tests/checks/production.sh \
	tests/checks/style.sh \
	tests/checks/docs.sh \
	tests/checks/guides.sh \
	tests/checks/texts.sh \
	tests/checks/findings.sh \
	tests/checks/advice.sh \
	tests/checks/reasons.sh \
	tests/checks/records.sh \
	tests/checks/manual.sh \
	tests/checks/site.sh \
	tests/checks/completion.sh \
	tests/checks/built.sh \
	tests/checks/runner.sh \
	tests/checks/parts.sh \
	tests/checks/budget.sh \
	tests/checks/selftest.sh

# These take longer, so they are not among the quick tests.
SLOW_CHECKS = tests/checks/caches.sh tests/checks/lint.sh tests/checks/schedule.sh tests/checks/tarball.sh

dist_check_SCRIPTS += $(TREE_CHECKS) $(SLOW_CHECKS)
TESTS += $(TREE_CHECKS) $(SLOW_CHECKS)
EXTRA_DIST += tests/weights.txt tests/checks/advice.py tests/checks/findings.py tests/checks/pages.py tests/checks/tables.py tests/checks/schedule_cases.py
EXTRA_DIST += tests/checks/code.awk tests/checks/conditions.awk tests/checks/exports.txt tests/checks/reasons.py tests/checks/texts.py tests/checks/verdicts.py
