# The examples for other languages than C, on real nodes.
dist_check_SCRIPTS += tests/languages/run-examples.sh
TESTS += tests/languages/run-examples.sh
EXTRA_DIST += tests/languages/verify.py
