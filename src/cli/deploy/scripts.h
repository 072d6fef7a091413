/* The scripts that `quadhsm deploy` runs on hosts, as root in dash or bash (ssh.h).
 *
 * For each deploy_script_NAME below, scripts.awk embeds scripts/NAME.sh, with the files of
 * scripts/lib/ that it sources. A script begins by describing its variables and its input. */
#ifndef QH_CLI_DEPLOY_SCRIPTS_H
#define QH_CLI_DEPLOY_SCRIPTS_H

extern const char deploy_script_back[];
extern const char deploy_script_copies[];
extern const char deploy_script_gateway_authority[];
extern const char deploy_script_gateway_client[];
extern const char deploy_script_gateway_endpoints[];
extern const char deploy_script_gateway_identity[];
extern const char deploy_script_gateway_look[];
extern const char deploy_script_gateway_probe[];
extern const char deploy_script_gateway_request[];
extern const char deploy_script_gateway_start[];
extern const char deploy_script_hold[];
extern const char deploy_script_install_deb[];
extern const char deploy_script_install_rpm[];
extern const char deploy_script_install_tarball[];
extern const char deploy_script_job[];
extern const char deploy_script_join[];
extern const char deploy_script_look[];
extern const char deploy_script_missing_key[];
extern const char deploy_script_old_data_back[];
extern const char deploy_script_old_data_finish[];
extern const char deploy_script_old_data_move[];
extern const char deploy_script_package_format[];
extern const char deploy_script_recover[];
extern const char deploy_script_relay[];
extern const char deploy_script_restore[];
extern const char deploy_script_start[];
extern const char deploy_script_systemctl[];
extern const char deploy_script_wipe[];

#endif
