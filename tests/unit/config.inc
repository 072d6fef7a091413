# src/config
UNIT_TESTS += tests/unit/config/test_address tests/unit/config/test_client_config tests/unit/config/test_conf \
	tests/unit/config/test_node_config
CONFIG_LIBS = libqh-config.la $(UNIT_LIBS)

tests_unit_config_test_address_SOURCES = tests/unit/config/test_address.c
tests_unit_config_test_address_LDADD = $(CONFIG_LIBS)
tests_unit_config_test_client_config_SOURCES = tests/unit/config/test_client_config.c
tests_unit_config_test_client_config_LDADD = $(CONFIG_LIBS)
tests_unit_config_test_node_config_SOURCES = tests/unit/config/test_node_config.c
tests_unit_config_test_node_config_LDADD = $(CONFIG_LIBS)
tests_unit_config_test_conf_SOURCES = tests/unit/config/test_conf.c
tests_unit_config_test_conf_LDADD = $(CONFIG_LIBS)

UNIT_TESTS += tests/unit/config/test_deploy_config
tests_unit_config_test_deploy_config_SOURCES = tests/unit/config/test_deploy_config.c
tests_unit_config_test_deploy_config_LDADD = $(CONFIG_LIBS)
