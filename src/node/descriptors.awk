# Writes the table of descriptors.h. It reads the operations from quadhsm.pb-c.h.
$1 ~ /^QUADHSM__REQUEST__OP_[A-Z]/ && $2 == "=" {
    name = "descriptor_" tolower(substr($1, length("QUADHSM__REQUEST__OP_") + 1))
    declarations = declarations "extern const struct descriptor " name ";\n"
    rows = rows "    [" $1 "] = &" name ",\n"
}
END {
    print "#include \"node/descriptors.h\"\n\n" declarations
    print "const struct descriptor *const descriptors[DESCRIPTORS_MAX] = {\n" rows "};"
}
