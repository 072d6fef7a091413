/* The mark of a node that a recovery has left out. */
#include "node/control/left_out.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/log.h"
#include "node/control/control_private.h"
#include "raft-glue/base/diskio.h"

#define MARK_FILE "left-out"

static void enter(struct control *control)
{
    control->left_out = true;
    log_error("this node is left out: the cluster was recovered without it and has a newer "
              "generation, so it serves no clients; " LEFT_OUT_ADVICE);
}

bool left_out_is_marked(const char *dir)
{
    bool marked;
    int dir_fd;

    if (diskio_open_dir(dir, NULL, &dir_fd) != QH_OK) {
        return false;
    }
    marked = faccessat(dir_fd, MARK_FILE, F_OK, 0) == 0;
    (void)close(dir_fd);
    return marked;
}

void left_out_load(struct control *control)
{
    if (left_out_is_marked(control->node->config->data)) {
        enter(control);
    }
}

void left_out_note(struct control *control)
{
    static const uint8_t note[] = "the cluster was recovered without this node\n";
    const char *dir = control->node->config->data;
    enum qh_err err;
    int dir_fd;

    if (control->left_out) {
        return;
    }
    enter(control);
    err = diskio_open_dir(dir, NULL, &dir_fd);
    if (err == QH_OK) {
        err = diskio_replace(dir_fd, MARK_FILE, (struct bytes){note, sizeof note - 1});
        (void)close(dir_fd);
    }
    if (err != QH_OK) {
        log_error("cannot write that this node is left out: %s dir=%s; do not start it again",
                  err_message(err), dir);
    }
}

bool left_out_is(const struct control *control)
{
    return control->left_out;
}

QH_RESULT left_out_clear(const char *dir)
{
    int dir_fd;
    enum qh_err err = diskio_open_dir(dir, NULL, &dir_fd);

    if (err != QH_OK) {
        return err;
    }
    if (unlinkat(dir_fd, MARK_FILE, 0) == 0) {
        err = diskio_sync(dir_fd);
    } else if (errno != ENOENT) {
        err = err_from_errno(errno);
    }
    (void)close(dir_fd);
    return err;
}
