/* Prepares KMIP for `quadhsm dev --gateway`. It adds these files to the gateway's subfolder:
 *
 *   kmip.key, kmip.crt    the identity of KMIP's clients, which stands for the user "kmip"
 *   pykmip.conf           without it, the identity and the user are made anew
 *   kmip-port.json */
#include <unistd.h>

#include "base/os/folder.h"
#include "cli/dev/dev.h"

#define USER "kmip"
#define STEM DEV_GATEWAY "/kmip"

static int add_user(struct dev *dev)
{
    const char *const *const *steps =
        STEPS(WORDS("user", "add", USER, AS_PO("co"), "--gateway", DEV_GATEWAY_CLIENT),
              WORDS("credential", "add", USER, AS_PO("co"), "--certificate", (STEM ".crt")));
    bool again = folder_has(dev->home, STEM ".crt");
    int status;

    (void)unlinkat(dev->home_fd, DEV_KMIP_CONF, 0);
    status =
        dev_run_new_step(dev, "allowing the partition to hand out keys",
                         WORDS("partition", "rules", DEV_PARTITION, "--hand-out", "on", AS_SO));
    status = status == EXIT_DONE ? dev_make_certificate(dev, STEM, NULL) : status;
    if (status == EXIT_DONE && again) {
        status = dev_run_step(dev, NULL, WORDS("user", "remove", USER, AS_PO("co"), "--yes"));
    }
    return status == EXIT_DONE ? dev_run_steps(dev, "making the user for KMIP", steps) : status;
}

/* Python's reader of such files takes "%" for the start of a variable. */
static void escape(const char *text, char ret_escaped[2 * PATH_MAX])
{
    size_t length = 0;

    for (; *text != '\0' && length < 2 * PATH_MAX - 2; text++) {
        ret_escaped[length++] = *text;
        if (*text == '%') {
            ret_escaped[length++] = '%';
        }
    }
    ret_escaped[length] = '\0';
}

int dev_kmip_prepare(struct dev *dev, bool anew)
{
    int status = anew || !dev_has_certificate(dev, STEM, DEV_KMIP_CONF) ? add_user(dev) : EXIT_DONE;
    char home[2 * PATH_MAX];

    if (status == EXIT_DONE) {
        status = dev_choose_port(dev, STEM "-port.json", DEV_KMIP_PORT_FIXED, &dev->kmip_port);
    }
    escape(dev->home, home);
    return status == EXIT_DONE
               ? dev_folder_write(dev, DEV_KMIP_CONF,
                                  "# `quadhsm dev` writes this file at each start.\n"
                                  "[client]\nhost = %s\nport = %u\n"
                                  "certfile = %s/" STEM ".crt\nkeyfile = %s/" STEM ".key\n"
                                  "ca_certs = %s/" DEV_GATEWAY_CA "\n"
                                  "cert_reqs = CERT_REQUIRED\nssl_version = PROTOCOL_SSLv23\n",
                                  dev->host, dev->kmip_port, home, home, home)
               : status;
}
