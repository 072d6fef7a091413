# shellcheck shell=sh
# Prints the newest format that the node in a package reads, or nothing if the package does not state it. It installs nothing.
. ./lib/install.sh

for path in "$folder"/*; do
    case $path in
    *.deb) dpkg-deb -f "$path" Provides | sed -n 's/.*quadhsm-format (= \([0-9]*\)).*/\1/p' ;;
    *.rpm) rpm -qp --provides "$path" | sed -n 's/^quadhsm-format = //p' ;;
    *.tar.gz) tar -xzOf "$path" --wildcards --no-wildcards-match-slash '*/FORMAT' ;;
    esac </dev/null 2>/dev/null
done
exit 0
