# shellcheck shell=sh
# Stops a node, and moves its configuration and data aside. old_data_finish.sh must follow.
# Prints a line with the folder, and then the data's later changes as JSON, or else "older" or "unreadable".
: "${fork?}" # for `quadhsmd --changes-after`, or empty
. ./lib/node.sh
. ./lib/old_data.sh

check_layout() {
    named=$(sed -n 's/^data: *//p' "$file" 2>/dev/null)
    [ ! -d "$named" ] || is_same_file "$named" "$data" || fail "its data is in $named; move that away by hand"
    ! mountpoint -q --nofollow "$data/raft" || fail "$data/raft is a mount point; move the data away by hand"
}

# Without its configuration the unit does not start, not even after a power failure.
move_configuration() {
    exists "$file" || return 0
    mv -T --backup=numbered "$file" "$file.${folder##*/}" || exit
    sync "${file%/*}" || exit
}

move_data() {
    as_node mkdir -p "$folder" || exit
    [ ! -e "$data/identity" ] || [ -e "$folder/identity" ] || as_node ln "$data/identity" "$folder/identity" || exit
    for path in "$data"/* "$data"/.[!.]*; do
        name=${path##*/}
        case $name in
        identity | lost+found | set-aside-*) continue ;;
        esac
        exists "$path" || continue
        # A start after an interrupted run makes some files again.
        while exists "$folder/$name"; do
            name=$name.later
        done
        as_node mv -T "$path" "$folder/$name" || exit
    done
    sync "$folder" "$data" || exit
}

check_layout
stop_node
move_configuration
move_data

echo "$folder"
[ -n "$fork" ] || exit 0
as_node quadhsmd --changes-after "$fork" "$folder" 2>/dev/null
case $? in
0) ;;
2) echo older ;; # This build lacks the option.
*) echo unreadable ;;
esac
