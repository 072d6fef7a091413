# Scenarios that run the text of doc/guides/ on the installed Debian packages.
dist_check_SCRIPTS += $(GUIDES_BASICS) $(GUIDES_APPLICATIONS) $(GUIDES_OPERATIONS)
TESTS += $(GUIDES_BASICS) $(GUIDES_APPLICATIONS) $(GUIDES_OPERATIONS)

# The basics: clients, keys and backups.
GUIDES_BASICS = tests/guides/run-applications.sh tests/guides/run-deploy-file.sh \
	tests/guides/run-developing.sh tests/guides/run-import.sh tests/guides/run-keys.sh \
	tests/guides/run-library.sh tests/guides/run-rules.sh
EXTRA_DIST += tests/guides/lib.sh

# Other people's applications on the PKCS#11 module.
GUIDES_APPLICATIONS = \
	tests/guides/run-apache.sh \
	tests/guides/run-ca.sh \
	tests/guides/run-codesign.sh \
	tests/guides/run-databases.sh \
	tests/guides/run-dnssec.sh \
	tests/guides/run-gnutls.sh \
	tests/guides/run-java.sh \
	tests/guides/run-luks.sh \
	tests/guides/run-luna-cloudhsm.sh \
	tests/guides/run-nginx.sh \
	tests/guides/run-nss.sh \
	tests/guides/run-openssh.sh \
	tests/guides/run-openvpn.sh \
	tests/guides/run-powerdns.sh \
	tests/guides/run-strongswan.sh \
	tests/guides/run-stunnel.sh \
	tests/guides/run-wpa.sh
EXTRA_DIST += tests/guides/TokenServer.java tests/guides/interop.sh tests/guides/program.sh tests/guides/tls.sh tests/guides/units.py

# Operations, and the gateway.
GUIDES_OPERATIONS = tests/guides/run-approvals.sh tests/guides/run-chaos.sh tests/guides/run-clouds.sh \
	tests/guides/run-gateway.sh tests/guides/run-kubernetes.sh tests/guides/run-layouts.sh tests/guides/run-monitoring.sh \
	tests/guides/run-operating.sh tests/guides/run-people.sh tests/guides/run-tutorial.sh tests/guides/run-unlock.sh
EXTRA_DIST += tests/guides/machines.sh tests/guides/operator.sh tests/guides/typist.py
