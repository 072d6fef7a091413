# Checks of the tree and of what was built from it. They need no cluster and no
# network; selftest.sh shows that each can fail.
TREE_CHECKS = \
	tests/checks/layers.sh \
	tests/checks/loops.sh \
	tests/checks/names.sh \
	tests/checks/production.sh \
	tests/checks/style.sh \
	tests/checks/docs.sh \
	tests/checks/built.sh \
	tests/checks/counting.sh \
	tests/checks/parts.sh \
	tests/checks/selftest.sh

# It takes minutes, so it is not among the quick tests.
LINT = tests/checks/lint.sh

dist_check_SCRIPTS += $(TREE_CHECKS) $(LINT)
TESTS += $(TREE_CHECKS) $(LINT)
EXTRA_DIST += tests/checks/code.awk tests/checks/exports.txt
