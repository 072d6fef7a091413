noinst_LTLIBRARIES += libqh-config.la
libqh_config_la_SOURCES = \
	src/config/address.c src/config/address.h \
	src/config/client_config.c src/config/client_config.h \
	src/config/compose.c src/config/compose.h \
	src/config/deploy_backups.c src/config/deploy_backups.h \
	src/config/deploy_config.c src/config/deploy_config.h \
	src/config/deploy_clients.c src/config/deploy_hosts.c \
	src/config/deploy_node.c src/config/deploy_config_private.h \
	src/config/document.c src/config/document.h \
	src/config/founding_file.c src/config/founding_file.h \
	src/config/gateway_config.c src/config/gateway_config.h \
	src/config/keys.c src/config/keys.h \
	src/config/node_config.c src/config/node_config.h \
	src/config/problems.c src/config/problems.h \
	src/config/rclone_config.c src/config/rclone_config.h \
	src/config/values.c src/config/values.h
libqh_config_la_LIBADD = $(YAML_LIBS)
