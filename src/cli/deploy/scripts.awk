# Reads scripts.h, and defines the strings that it declares. The variable "folder" says where the scripts are.
# A line ". ./FILE" is replaced by FILE, which is relative to the file of that line, and comes once in each script.
function embed(path,    here, line, got) {
    if (path in embedded)
        return
    embedded[path] = 1
    here = path
    sub("[^/]*$", "", here)
    while ((got = (getline line <path)) > 0) {
        if (line ~ /^\. \.\//) {
            embed(here substr(line, length(". ./") + 1))
        } else {
            gsub(/[\\"?]/, "\\\\&", line)
            print "    \"" line "\\n\""
        }
    }
    if (got < 0) {
        print "cannot read " path >"/dev/stderr"
        exit 1
    }
    close(path)
}
BEGIN { print "#include \"cli/deploy/scripts.h\"" }
/^extern const char deploy_script_[a-z0-9_]+\[\];/ {
    name = $4
    gsub(/^deploy_script_|\[\];$/, "", name)
    split("", embedded)
    print "\nconst char deploy_script_" name "[] ="
    embed(folder "/" name ".sh")
    print "    ;"
}
