/* Watches the calling thread from a thread of its own. */
#include "node/disk/boot_watch.h"

#include "base/clock.h"
#include "base/log.h"

#define LOOK_MS 100u
#define STACK_SIZE (256u << 10)

static void *run(void *data)
{
    struct boot_watch *watch = data;
    unsigned wait_ms = 0;
    bool told = false;

    thread_set_name("boot-watch");
    while (!semaphore_wait_until(&watch->ended, clock_monotonic_ms() + LOOK_MS)) {
        wait_ms = pulse_look(&watch->pulse, LOOK_MS);
        if (wait_ms >= BOOT_WATCH_LIMIT_MS && !told) {
            told = true;
            log_event(LOG_LEVEL_ERROR, LOG_EVENT_DISK_STALLED,
                      LOG_FIELDS(LOG_TEXT("dir", watch->dir), LOG_NUMBER("wait_ms", wait_ms)),
                      "disk stalled: opening the data directory has waited for %u ms dir=%s; the "
                      "node continues when its disk does; check the disk",
                      wait_ms, watch->dir);
        }
    }
    if (told) {
        log_event(LOG_LEVEL_INFO, LOG_EVENT_DISK_RECOVERED,
                  LOG_FIELDS(LOG_TEXT("dir", watch->dir), LOG_NUMBER("wait_ms", wait_ms)),
                  "disk recovered: the longest wait was %u ms dir=%s", wait_ms, watch->dir);
    }
    return NULL;
}

void boot_watch_begin(struct boot_watch *watch, const char *dir)
{
    *watch = (struct boot_watch){.dir = dir};
    pulse_beat(&watch->pulse);
    semaphore_init(&watch->ended);
    watch->running = thread_start(run, watch, STACK_SIZE, &watch->thread) == QH_OK;
}

void boot_watch_end(struct boot_watch *watch)
{
    if (watch->running) {
        semaphore_post(&watch->ended);
        thread_join(&watch->thread);
    }
}
