# Writes a program that osslsigncode and sbsign can sign. Sourced by bash, not run.
# shellcheck shell=bash

# COUNT bytes, little endian.
number() { # COUNT VALUE
    local byte

    for ((byte = 0; byte < $1; byte++)); do
        # shellcheck disable=SC2059 # the format is the byte
        printf "\\x$(printf %02x $(($2 >> 8 * byte & 255)))"
    done
}

numbers() { # COUNT VALUE...
    local count=$1 value

    shift
    for value in "$@"; do
        number "$count" "$value"
    done
}

zeros() { # COUNT
    head -c "$1" /dev/zero
}

# The smallest that firmware and Windows take for a program: a section of code that returns at once.
# Subsystem 10 is EFI's.
make_program() { # SUBSYSTEM
    printf MZ && zeros 58 && number 4 64
    printf 'PE\0\0' && numbers 2 0x8664 1 && zeros 12 && numbers 2 240 0x22e
    number 2 0x20b && zeros 2 && numbers 4 512 0 0 0x1000 0x1000 && number 8 0x400000
    numbers 4 0x1000 512 && numbers 2 6 0 0 0 6 0 && numbers 4 0 0x2000 512 0
    numbers 2 "$1" 0x160 && numbers 8 0x10000 0x1000 0x10000 0x1000 && numbers 4 0 16 && zeros 128
    printf '.text\0\0\0' && numbers 4 512 0x1000 512 512 && zeros 12 && number 4 0x60000020
    zeros 144 && printf '\xc3' && zeros 511
}
