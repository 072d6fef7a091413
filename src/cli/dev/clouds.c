/* Prepares the external key stores for `quadhsm dev --gateway`. It adds these files to the
 * gateway's subfolder:
 *
 *   azure.key, azure.crt    the identity that stands for the user "azure"
 *   xks.json                the access key of the user "aws"; without it, both users are made anew
 *   xks-port.json, azure-port.json */
#include <unistd.h>

#include "base/os/folder.h"
#include "cli/dev/dev.h"

static int keep_access_key(const struct dev *dev)
{
    JSON_SCOPED json_t *answer = dev_folder_json(dev, DEV_STEP_OUT);
    const char *id = json_string_value(json_object_get(answer, "access_key_id"));
    const char *secret = json_string_value(json_object_get(answer, "secret_access_key"));

    return id != NULL && secret != NULL
               ? dev_folder_write(dev, DEV_XKS_KEY, "{\"id\": \"%s\", \"secret\": \"%s\"}\n", id,
                                  secret)
               : dev_fail_step(dev, "making the access key for XKS");
}

static int add_users(struct dev *dev)
{
    const char *const *const *leftovers =
        STEPS(WORDS("user", "remove", "azure", AS_PO("cu"), "--yes"),
              WORDS("user", "remove", "aws", AS_PO("cu"), "--yes"));
    const char *const *const steps[] = {
        WORDS("user", "add", "azure", AS_PO("cu"), "--gateway", DEV_GATEWAY_CLIENT),
        WORDS("credential", "add", "azure", AS_PO("cu"), "--certificate", (DEV_AZURE_STEM ".crt")),
        WORDS("user", "add", "aws", AS_PO("cu"), "--gateway", DEV_GATEWAY_CLIENT),
        WORDS("credential", "add", "aws", AS_PO("cu"), "--access-key", "--json"),
    };
    bool again = folder_has(dev->home, DEV_AZURE_STEM ".crt");
    int status;

    (void)unlinkat(dev->home_fd, DEV_XKS_KEY, 0);
    status = dev_make_certificate(dev, DEV_AZURE_STEM, NULL);
    if (status == EXIT_DONE && again) {
        status = dev_run_steps(dev, NULL, leftovers);
    }
    for (size_t i = 0; i < sizeof steps / sizeof *steps && status == EXIT_DONE; i++) {
        status = dev_run_new_step(dev, "making the users for the clouds", steps[i]);
    }
    return status == EXIT_DONE ? keep_access_key(dev) : status;
}

int dev_clouds_prepare(struct dev *dev, bool anew)
{
    int status =
        anew || !dev_has_certificate(dev, DEV_AZURE_STEM, DEV_XKS_KEY) ? add_users(dev) : EXIT_DONE;

    if (status == EXIT_DONE) {
        status = dev_choose_port(dev, DEV_GATEWAY "/xks-port.json", 0, &dev->xks_port);
    }
    return status == EXIT_DONE
               ? dev_choose_port(dev, DEV_AZURE_STEM "-port.json", 0, &dev->azure_port)
               : status;
}
