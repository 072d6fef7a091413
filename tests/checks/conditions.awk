# Names each line of a scenario that begins with a check and has && or | outside all quotes and brackets. The shell ends the
# check's command there, and nobody judges the rest. This is no parser: it reads only as far as backslashes continue the line.

function has_operator(text,    i, letter, inside, open) {
    for (i = 1; i <= length(text); i++) {
        letter = substr(text, i, 1)
        inside = substr(open, 1, 1) # the innermost quote or bracket comes first
        if (inside != "'" && letter == "\\") {
            i++
        } else if (letter == (inside == "(" ? ")" : inside)) {
            open = substr(open, 2)
        } else if (inside == "'" || inside == "\"") {
            if (inside == "\"" && substr(text, i, 2) == "$(") {
                open = substr(text, ++i, 1) open
            }
        } else if (letter ~ /["'(]/) {
            open = letter open
        } else if (open == "" && substr(text, i, 2) ~ /^(;| #|\|\|)/) {
            return 0
        } else if (open == "" && substr(text, i, 2) ~ /^(&&|\|)/) {
            return 1
        }
    }
    return 0
}

/^ *check(_refused)? / {
    line = FNR
    text = $0
    while (sub(/\\$/, "", text) && (getline) > 0) {
        text = text $0
    }
    if (has_operator(text)) {
        print FILENAME ":" line ": the check ends at && or |: put the whole condition into a function"
    }
}
