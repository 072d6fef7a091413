#!/bin/sh
# The style check: layout by clang-format, lengths, the width of folders, what a file begins with, that
# each test in bash can be run, and that no check loses a part of its condition.
#
# Reads top_srcdir. Prints each breach as FILE:LINE: what, then "N passed, N failed".
set -u
top_srcdir=${top_srcdir:-.}
checks=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d) || exit 1
trap 'rm -rf "$work"' EXIT
cd "$top_srcdir" || exit 1

function_lines_max=70
file_lines_max=800
folder_files_max=45 # .c files
# Whole words that announce unfinished work; written in halves, for this file is read too.
unfinished='TO''DO|FIX''ME|XX''X|HA''CK'

find src raft-glue proto tests tools -name '*.[ch]' 2>/dev/null | LC_ALL=C sort >"$work/c"
if [ ! -s "$work/c" ]; then
    echo "$top_srcdir: no source file found"
    exit 1
fi
: >"$work/breaches"

# The layout differs between versions of clang-format; Debian 12 has 14.
if clang-format --version 2>/dev/null | grep -q 'version 14\.'; then
    python3 "$checks/verdicts.py" --config .clang-format --config _clang-format -- \
        clang-format --dry-run -Werror {} <"$work/c" >"$work/layout" ||
        { grep 'error:' "$work/layout" || echo "clang-format failed: $(tail -n 3 "$work/layout")"; } |
        LC_ALL=C sort -t : -k 1,1 -k 2,2n | sort -s -u -t : -k 1,1 >>"$work/breaches"
else
    echo "skipped: the layout, because clang-format 14 is not installed"
fi

xargs awk -v max="$file_lines_max" '
    FNR == 1 && !/^\/\*/ {
        print FILENAME ":1: the file does not open with a comment that says what it is"
    }
    FNR == max + 1 { print FILENAME ":" FNR ": the file is longer than " max " lines" }
' <"$work/c" >>"$work/breaches"

xargs awk -f "$checks/code.awk" <"$work/c" | awk -v max="$function_lines_max" '
    {
        colon = index($0, ":")
        code = substr($0, colon + 1)
        if (substr($0, 1, colon - 1) != file) {
            file = substr($0, 1, colon - 1)
            line = start = 0
        }
        line++
    }
    code ~ /^\{/ { start = line; name = before }
    code ~ /^\}/ && start {
        if (line - start + 1 > max) {
            print file ":" start ": " line - start + 1 " lines, more than " max ": " name
        }
        start = 0
    }
    code ~ /[^ \t]/ { before = code }
' >>"$work/breaches"

sed -n 's|/[^/]*\.c$||p' "$work/c" | LC_ALL=C sort | uniq -c | awk -v max="$folder_files_max" '
    $1 > max { print $2 ":1: the folder has " $1 " C files, more than " max ": give it subfolders" }
' >>"$work/breaches"

{
    ls -d Makefile.am configure.ac .clang-format README.md HACKING.md m4/qh_*.m4 .ci/run
    find src raft-glue proto tests tools scripts conf doc -type f ! -path '*/corpus/*'
} 2>/dev/null | LC_ALL=C sort >"$work/text"
xargs grep -nEw "$unfinished" /dev/null <"$work/text" | sed 's/$/  <- finish it, or say what is so/' >>"$work/breaches"

find tests -name 'run-*.sh' ! -perm -u+x 2>/dev/null | LC_ALL=C sort |
    sed 's/$/:1: it cannot be run: chmod +x/' >>"$work/breaches"
find tests -name '*.sh' -exec awk -f "$checks/conditions.awk" {} + >>"$work/breaches" 2>&1

cat "$work/breaches"
echo "$(wc -l <"$work/c") source files read"
if [ -s "$work/breaches" ]; then
    echo "0 passed, 1 failed"
    exit 1
fi
echo "1 passed, 0 failed"
