#!/bin/sh
# The node reaches the material of a key only through its gate (src/node/object/key_gate.h). Each row below has an expression
# that reaches material, and the files of src/node that may use it.
#
# Reads top_srcdir. Prints each breach as FILE:LINE: what, then "N passed, N failed".
set -u
cd "${top_srcdir:-.}" || exit 1

# Answers take a struct key_shown, which only the gate makes. The cache opens keys only for key_use.c. named_return_id()
# hashes a value, and object_seal() encrypts it, so both are free. stored_values.c repeats only what the gate has shown.
breaches=$(while read -r expression keepers; do
    grep -rnE --include='*.[ch]' -- "$expression" src/node | while IFS=: read -r file line _; do
        case " $keepers " in
        *" ${file#src/node/} "*) ;;
        *) echo "$file:$line: this gets at a key without the gate: use key_use.h or key_gate_show()" ;;
        esac
    done
done <<'END'
(->|\.)material\>                        object/key_gate.c object/key_use.c view/keycache.c
\<keycache_get(_session)?\([^)]          object/key_use.c view/keycache.c view/keycache.h
\<key_open\([^)]                         view/keycache.c
\<object_(read|encode)\([^)]             object/object_answer.c object/object_pack.c change/stored_values.c
key_shown(\)[[:space:]]*\{|.[a-z_]+.=)   object/key_gate.c
END
)
if [ -n "$breaches" ] || [ ! -d src/node ]; then
    echo "${breaches:-there is no folder src/node}"
    echo "0 passed, 1 failed"
    exit 1
fi
echo "1 passed, 0 failed"
