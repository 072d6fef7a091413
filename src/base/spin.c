/* Backs off from polling that does not pay. */
#include "base/spin.h"

bool spin_begin(struct spin *spin)
{
    if (spin->left > 0) {
        spin->left--;
        return false;
    }
    return true;
}

void spin_end(struct spin *spin, bool came)
{
    if (!came) {
        spin->pause = spin->pause < SPIN_SKIPS_MAX ? 2 * spin->pause + 1 : SPIN_SKIPS_MAX;
        spin->left = spin->pause;
        spin->series = 0;
    } else if (spin->series < SPIN_SERIES && ++spin->series == SPIN_SERIES) {
        spin->pause = 0;
    }
}
