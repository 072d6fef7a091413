# The gateway's socket for Kubernetes, with a gRPC client.
KUBERNETES_TESTS = tests/kubernetes/run-kms.sh
dist_check_SCRIPTS += $(KUBERNETES_TESTS)
TESTS += $(KUBERNETES_TESTS)
EXTRA_DIST += tests/kubernetes/kms.py tests/kubernetes/lib.sh
