/* Limits the processor time of a fuzz target under both drivers. The linker puts this file between
 * the driver and the target. libFuzzer's own limits use the clock, and a fuzzer at the lowest
 * priority can wait minutes for a processor.
 *
 * FUZZ_INPUT_SECONDS replaces the limit for one input. With FUZZ_SECONDS, libFuzzer stops in order
 * when the process has used that much. */
#include <signal.h>
#include <stdlib.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include "tests/fuzz/fuzz.h"

#define INPUT_SECONDS_MAX 120

/* Only libFuzzer defines this function. */
__attribute__((weak)) size_t LLVMFuzzerMutate(uint8_t *data, size_t size, size_t size_max);

__typeof__(LLVMFuzzerTestOneInput) __real_LLVMFuzzerTestOneInput, __wrap_LLVMFuzzerTestOneInput;

static struct itimerval input_limit;
static long total_seconds; /* 0 means no limit */

/* Both drivers keep the input at which a target aborts. */
static void on_limit(int number)
{
    static const char text[] = "the time for this input or for the whole run is used up\n";

    (void)number;
    (void)!write(STDERR_FILENO, text, sizeof text - 1);
    abort();
}

static long seconds_from_env(const char *name, long otherwise)
{
    const char *text = getenv(name);
    long seconds = text != NULL ? strtol(text, NULL, 10) : 0;

    return seconds > 0 ? seconds : otherwise;
}

__attribute__((constructor)) static void limits_read(void)
{
    input_limit.it_value.tv_sec = seconds_from_env("FUZZ_INPUT_SECONDS", INPUT_SECONDS_MAX);
    (void)signal(SIGPROF, on_limit);
    if (LLVMFuzzerMutate != NULL) {
        total_seconds = seconds_from_env("FUZZ_SECONDS", 0);
        (void)signal(SIGTERM, on_limit); /* The runner ends a target that sleeps. */
    }
}

int __wrap_LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (total_seconds != 0 && clock() / CLOCKS_PER_SEC >= total_seconds) {
        total_seconds = 0;
        (void)raise(SIGUSR1);
    }
    (void)setitimer(ITIMER_PROF, &input_limit, NULL);
    return __real_LLVMFuzzerTestOneInput(data, size);
}
