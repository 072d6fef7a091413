# The manual in a browser. tests/checks/site.sh checks its links.
dist_check_SCRIPTS += tests/site/run-browser.sh
TESTS += tests/site/run-browser.sh
EXTRA_DIST += tests/site/browser.py
