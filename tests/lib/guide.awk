# Lists what a Markdown document tells its reader to run or to write. tests/lib/guide.sh describes the rules.
#
# Prints "LINE<tab>KIND<tab>PLACE<tab>SECTION<tab>TEXT" for each. PLACE is the nearest heading.
# SECTION is the nearest "##" heading, or "-". These are the kinds:
#
#   command   TEXT is the command, in one line
#   block     a block with a language. TEXT has the language and the lines, each followed by \001.
#   marked    a command or a block that the page marks as not tested
#   mention   a code span that begins with "quadhsm"
#   heading   TEXT is the heading
#   stray     a mark that follows neither a block nor a heading, or that lacks its reason

function add(line, kind, place, text) {
    if (marked_level && (kind == "command" || kind == "block")) kind = "marked"
    kinds[++count] = kind
    lines[count] = line
    rests[count] = place OFS section OFS text
}

function mentions_add(text,    parts, part, i) {
    parts = split(text, part, "`")
    for (i = 2; i < parts; i += 2)
        if (part[i] ~ /^quadhsm /) add(NR, "mention", heading, part[i])
}

function quote_is_open(text) {
    sub(/(^| +)# .*/, "", text)
    gsub(/\\"/, "", text)
    gsub(/'[^']*'|"[^"]*"/, "", text)
    return text ~ /"/
}

function commands_add(    i, text) {
    for (i = first; i < NR; i++) sub(/^ +/, "", block[i])
    for (i = first; i < NR; i++) {
        text = block[i]
        if (prompts && !sub(prompt, "", text)) continue
        while (i + 1 < NR && (sub(/ *\\$/, "", text) || quote_is_open(text))) text = text " " block[++i]
        sub(/(^| +)# .*/, "", text)
        if (text != "") add(i, "command", heading, text)
    }
}

function block_add(    i, text) {
    for (i = first; i < NR; i++) text = text substr(block[i], indent) "\001"
    add(first - 1, "block", heading, language "\001" text)
}

function mark(    i) {
    if (after == "heading") {
        if (!marked_level) marked_level = level
    } else if (after == "block") {
        for (i = block_begin; i <= count; i++) kinds[i] = "marked"
    }
    if (after == "" || $0 !~ /^ *\*Not tested: [^*]+\.\*$/) add(NR, "stray", heading, $0)
}

BEGIN { OFS = "\t"; prompt = "^([a-z0-9]+[$#]|[$]) +"; heading = section = "-" }
/^ *```/ {
    if (fenced) {
        block_begin = count + 1
        if (language == "") commands_add()
        else if (language != "text") block_add()
    }
    fenced = !fenced; indent = index($0, "`"); language = substr($0, indent + 3); first = NR + 1; prompts = 0; after = "block"
    next
}
fenced { block[NR] = $0; sub(/^ +/, ""); if ($0 ~ prompt) prompts = 1; next }
/^#+ / {
    level = index($0, " ") - 1; heading = substr($0, level + 2); after = "heading"
    if (level <= marked_level) marked_level = 0
    if (level == 2) section = heading
    add(NR, "heading", heading, heading)
}
/^ *\*Not tested/ { mark() }
/[^ ]/ && !/^#+ / { after = "" }
# A span may continue in the next line.
{ prose = prose $0 " " }
gsub(/`/, "`", prose) % 2 == 0 { mentions_add(prose); prose = "" }
END { for (i = 1; i <= count; i++) print lines[i], kinds[i], rests[i] }
