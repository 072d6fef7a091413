#!/bin/sh
# Print the newest format version that this tree's node reads. Its packages state it, so that `quadhsm deploy` can check them.
sed -n 's/^#define FORMAT_CURRENT (\([0-9][0-9]*\)u .*/\1/p' "$(dirname "$0")/../../src/hsm/formats.h" | grep . && exit
echo "src/hsm/formats.h does not define FORMAT_CURRENT as $0 expects: change one of them" >&2
exit 1
