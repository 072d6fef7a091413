# The Debian packages, installed into systems of their own. The scenarios of deploy use those that run-package.sh made.
PACKAGE_SCENARIOS = \
	tests/package/run-package.sh tests/package/run-quickstart.sh \
	tests/package/run-deploy-production.sh \
	tests/package/run-deploy-disasters.sh \
	tests/package/run-deploy-reseal.sh \
	tests/package/run-deploy.sh \
	tests/package/run-deploy-interrupted.sh \
	tests/package/run-deploy-mixed.sh \
	tests/package/run-deploy-pair.sh
dist_check_SCRIPTS += $(PACKAGE_SCENARIOS)
TESTS += $(PACKAGE_SCENARIOS)
EXTRA_DIST += tests/package/hosts.sh tests/package/system.sh
