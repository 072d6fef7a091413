/* Tests the mounts and the ports of gateway.yaml. */
#include "config/gateway_config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "tests/lib/test.h"

#define SIXTEEN "a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p"
#define HALF "0123456789012345678901234567890123456789012345678901234567890123"

static const struct {
    const char *listen, *mounts, *metrics, *complaint;
} rows[] = {
    {"10.0.0.1:8200", SIXTEEN, "10.0.0.2:8200", NULL},
    {"10.0.0.1:8200", SIXTEEN ",q", "10.0.0.1:8202", "mounts"},
    {"10.0.0.1:8200", "team/keys," HALF HALF, "10.0.0.1:8202", NULL},
    {"10.0.0.1:8200", HALF HALF "x", "10.0.0.1:8202", "mounts"},
    {"10.0.0.1:8200", "team/", "10.0.0.1:8202", "not a mount path"},
    {"10.0.0.1:8200", "transit/keys", "10.0.0.1:8202", "inside another"},
    {"10.0.0.1:8200", "team/keys,team", "10.0.0.1:8202", "inside another"},
    {"10.0.0.1:8200", "sys", "10.0.0.1:8202", "inside another"},
    {"10.0.0.1:8200", "auth/x", "10.0.0.1:8202", "inside another"},
    {"10.0.0.1:8200", "a/../b", "10.0.0.1:8202", "not a mount path"},
    {":8200", "a", "10.0.0.1:8202", "such as 0.0.0.0:8200"},
    {"gw.example:8200", "a", "10.0.0.1:8202", "such as 0.0.0.0:8200"},
    {"10.0.0.1:8200", "a", "10.0.0.1:8200", "another section"},
    {"0.0.0.0:8200", "a", "10.0.0.1:8200", "another section"},
};

START_TEST(mounts_and_ports_are_checked)
{
    struct gateway_config *config = NULL;
    char text[512], *error = NULL;
    enum qh_err err;

    (void)snprintf(text, sizeof text,
                   "client: c\ntransit: {listen: '%s', certificate: c, key: k, mounts: [%s]}\n"
                   "metrics: {listen: '%s'}\n",
                   rows[_i].listen, rows[_i].mounts, rows[_i].metrics);
    err = gateway_config_parse("g.yaml", text_bytes(text), &config, &error);
    ck_assert_msg(rows[_i].complaint == NULL
                      ? err == QH_OK && !config->allow_deletion && !config->kmip.legacy_ciphers
                      : err == QH_ECONFIG && strstr(error, rows[_i].complaint) != NULL,
                  "%s", error != NULL ? error : "no error");
    gateway_config_free(config);
    free(error);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("gateway_config");
    TCase *tcase = tcase_create("gateway_config");

    tcase_add_loop_test(tcase, mounts_and_ports_are_checked, 0, sizeof rows / sizeof *rows);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
