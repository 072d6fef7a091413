# The image, the Compose file and the chart.
CONTAINER_TESTS = \
	tests/containers/run-foreign.sh tests/containers/run-source.sh \
	tests/containers/run-chart.sh tests/containers/run-compose.sh tests/containers/run-guide.sh \
	tests/containers/run-image.sh tests/containers/run-pair.sh tests/containers/run-podman.sh \
	tests/containers/run-quad.sh tests/containers/run-chart-reseal.sh tests/containers/run-regions.sh \
	tests/containers/run-released.sh tests/containers/run-roll.sh tests/containers/run-way-back.sh
dist_check_SCRIPTS += $(CONTAINER_TESTS)
TESTS += $(CONTAINER_TESTS)
EXTRA_DIST += tests/containers/foreign.sh \
	tests/containers/encrypt.py tests/containers/kubernetes.sh tests/containers/lib.sh \
	tests/containers/machine tests/containers/podman.sh tests/containers/release.sh \
	tests/containers/regions.sh tests/containers/site tests/containers/pods.py
