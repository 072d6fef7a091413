# shellcheck shell=sh
# Chooses the $folder for the data of a former node.
#
# The folder is inside the data directory, which may be a mount point. So files are only renamed, they stay on their
# disk, and `quadhsm zeroize node` destroys them. The node's user owns that directory, so root acts there as that user.
#
# Key files stay where they are, and the next node uses them too. Beside the data, a key would be open to the thief of
# one disk, and under another name `zeroize` would miss it.
#
# The file "identity" has a name in both places until all else is done. An interrupted run therefore leaves a host that
# still shows its former node, and the next run finds the same folder.
. ./node.sh

exists() { # PATH
    [ -e "$1" ] || [ -L "$1" ]
}

is_same_file() { # PATH PATH
    [ -e "$1" ] && [ -e "$2" ] && [ "$(stat -Lc %d:%i "$1")" = "$(stat -Lc %d:%i "$2")" ]
}

# Prints the folder of an interrupted run, or else the first free name.
choose_folder() {
    for folder in "$data"/set-aside-*; do
        [ -d "$folder" ] || continue
        if [ ! -e "$folder/report.txt" ] && [ ! -e "$folder/identity" ] || is_same_file "$folder/identity" "$data/identity"; then
            echo "$folder"
            return
        fi
    done
    number=1
    while exists "$data/set-aside-$number"; do
        number=$((number + 1))
    done
    echo "$data/set-aside-$number"
}

cd / || exit
umask 077
make_lock
folder=$(choose_folder)
