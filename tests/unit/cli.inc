# src/cli
UNIT_TESTS += tests/unit/cli/test_control tests/unit/cli/test_main tests/unit/cli/test_password \
	tests/unit/cli/test_credentials tests/unit/cli/test_keyfile tests/unit/cli/test_keyfile_forms tests/unit/cli/test_keyinfo \
	tests/unit/cli/test_keyplan tests/unit/cli/test_latency tests/unit/cli/test_options \
	tests/unit/cli/test_output tests/unit/cli/test_status_view tests/unit/cli/test_unreached
CLI_LIBS = libqh-cli.la libqh-client.la libqh-hsm.la libqh-crypto.la libqh-base.la libqh-test.la \
	$(CHECK_LIBS) $(JANSSON_LIBS)

tests_unit_cli_test_control_SOURCES = tests/unit/cli/test_control.c
tests_unit_cli_test_control_LDADD = $(CLI_LIBS)
tests_unit_cli_test_main_SOURCES = tests/unit/cli/test_main.c
tests_unit_cli_test_main_LDADD = $(CLI_LIBS)
# It runs that program.
EXTRA_tests_unit_cli_test_main_DEPENDENCIES = quadhsm$(EXEEXT)
tests_unit_cli_test_password_SOURCES = tests/unit/cli/test_password.c
tests_unit_cli_test_password_LDADD = $(CLI_LIBS)
tests_unit_cli_test_credentials_SOURCES = tests/unit/cli/test_credentials.c
tests_unit_cli_test_credentials_LDADD = $(CLI_LIBS)
tests_unit_cli_test_keyfile_SOURCES = tests/unit/cli/test_keyfile.c tests/unit/fixture/keyfile_fixture.h
tests_unit_cli_test_keyfile_LDADD = $(CLI_LIBS)
tests_unit_cli_test_keyfile_forms_SOURCES = tests/unit/cli/test_keyfile_forms.c tests/unit/fixture/keyfile_fixture.h
tests_unit_cli_test_keyfile_forms_LDADD = $(CLI_LIBS)
tests_unit_cli_test_keyinfo_SOURCES = tests/unit/cli/test_keyinfo.c
tests_unit_cli_test_keyinfo_LDADD = $(CLI_LIBS)
tests_unit_cli_test_keyplan_SOURCES = tests/unit/cli/test_keyplan.c
tests_unit_cli_test_keyplan_LDADD = $(CLI_LIBS)
tests_unit_cli_test_latency_SOURCES = tests/unit/cli/test_latency.c
tests_unit_cli_test_latency_LDADD = $(CLI_LIBS)
tests_unit_cli_test_options_SOURCES = tests/unit/cli/test_options.c
tests_unit_cli_test_options_LDADD = $(CLI_LIBS)
tests_unit_cli_test_output_SOURCES = tests/unit/cli/test_output.c
tests_unit_cli_test_output_LDADD = $(CLI_LIBS)
tests_unit_cli_test_status_view_SOURCES = tests/unit/cli/test_status_view.c
tests_unit_cli_test_status_view_LDADD = $(CLI_LIBS)
tests_unit_cli_test_unreached_SOURCES = tests/unit/cli/test_unreached.c
tests_unit_cli_test_unreached_LDADD = $(CLI_LIBS)

UNIT_TESTS += tests/unit/cli/test_backup_make tests/unit/cli/test_access tests/unit/cli/test_deploy_packages \
	tests/unit/cli/test_deploy_plan tests/unit/cli/test_deploy_run
tests_unit_cli_test_backup_make_SOURCES = tests/unit/cli/test_backup_make.c
tests_unit_cli_test_backup_make_LDADD = $(CLI_LIBS)
tests_unit_cli_test_access_SOURCES = tests/unit/cli/test_access.c
tests_unit_cli_test_access_LDADD = $(CLI_LIBS)
tests_unit_cli_test_deploy_packages_SOURCES = tests/unit/cli/test_deploy_packages.c
tests_unit_cli_test_deploy_packages_LDADD = $(CLI_LIBS)
tests_unit_cli_test_deploy_plan_SOURCES = tests/unit/cli/test_deploy_plan.c
tests_unit_cli_test_deploy_plan_LDADD = $(CLI_LIBS)
tests_unit_cli_test_deploy_run_SOURCES = tests/unit/cli/test_deploy_run.c
tests_unit_cli_test_deploy_run_LDADD = $(CLI_LIBS)

if NODE
UNIT_TESTS += tests/unit/cli/test_audit_chains
tests_unit_cli_test_audit_chains_SOURCES = tests/unit/cli/test_audit_chains.c tests/unit/fixture/hsm_fixture.h
tests_unit_cli_test_audit_chains_LDADD = libqh-cli.la libqh-client.la $(NODE_LIBS) $(CYAML_LIBS) $(JANSSON_LIBS)
endif

UNIT_TESTS += tests/unit/cli/test_signer tests/unit/cli/test_share_input
tests_unit_cli_test_signer_SOURCES = tests/unit/cli/test_signer.c
tests_unit_cli_test_signer_LDADD = $(CLI_LIBS)
tests_unit_cli_test_share_input_SOURCES = tests/unit/cli/test_share_input.c
tests_unit_cli_test_share_input_LDADD = $(CLI_LIBS)

UNIT_TESTS += tests/unit/cli/test_keyfind
tests_unit_cli_test_keyfind_SOURCES = tests/unit/cli/test_keyfind.c $(CLIENT_RIG)
tests_unit_cli_test_keyfind_LDADD = $(CLI_LIBS) $(OPENSSL_LIBS)

UNIT_TESTS += tests/unit/cli/test_check_judge
tests_unit_cli_test_check_judge_SOURCES = tests/unit/cli/test_check_judge.c
tests_unit_cli_test_check_judge_LDADD = $(CLI_LIBS)

# src/base/log_journal
UNIT_TESTS += tests/unit/base/test_log_journal
tests_unit_base_test_log_journal_SOURCES = tests/unit/base/test_log_journal.c
tests_unit_base_test_log_journal_LDADD = $(UNIT_LIBS)

UNIT_TESTS += tests/unit/cli/test_capture tests/unit/cli/test_support_bundle tests/unit/cli/test_tarball
tests_unit_cli_test_capture_SOURCES = tests/unit/cli/test_capture.c
tests_unit_cli_test_capture_LDADD = $(CLI_LIBS)
tests_unit_cli_test_support_bundle_SOURCES = tests/unit/cli/test_support_bundle.c
tests_unit_cli_test_support_bundle_LDADD = $(CLI_LIBS)
tests_unit_cli_test_tarball_SOURCES = tests/unit/cli/test_tarball.c
tests_unit_cli_test_tarball_LDADD = $(CLI_LIBS)
