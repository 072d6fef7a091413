/* Makes a node draw each encryption as a sample (src/node/control/wear.h), so that 2,048 of them
 * count as 2^31. This library is for LD_PRELOAD, so the daemon needs no switch for tests. */
#include <dlfcn.h>
#include <sodium.h>

#define SAMPLE (1u << 20) /* WEAR_SAMPLE */

__attribute__((visibility("default"))) uint32_t randombytes_uniform(const uint32_t upper_bound)
{
    __typeof__(&randombytes_uniform) draw;

    *(void **)&draw = dlsym(RTLD_NEXT, "randombytes_uniform");
    return upper_bound == SAMPLE || upper_bound == 2 * SAMPLE - 1 ? 0 : draw(upper_bound);
}
