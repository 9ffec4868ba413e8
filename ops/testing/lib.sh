# shellcheck shell=bash
# What the test rigs and the benchmarks share: messages and waiting. clusters.sh starts clusters.

say() { printf '%4d s  %s\n' "$SECONDS" "$*"; }

# Ends a run in which a check has failed.
fail() {
    echo "error: $*" >&2
    exit 1
}

# Ends a run that cannot begin.
die() { # PROBLEM [REMEDY]
    printf '%s\n' "error: $1" ${2:+"remedy: $2"} >&2
    exit 2
}

# Prints the comment at the top of the script, and ends it.
usage() {
    sed -n '1d; /^# shellcheck/d; /^#/!q; s/^# \?//p' "$0" >&2
    exit 2
}

require() { # PROGRAM...
    local program
    for program; do command -v "$program" >/dev/null || die "there is no $program in PATH" 'install it'; done
}

# Repeats the command until it succeeds, for at most $patience seconds. Its last output stays in the file 'answer'.
# A rig may set $between_tries to a command that checks what must hold meanwhile.
await_that() { # FACT COMMAND...
    local deadline=$((SECONDS + ${patience:-180}))
    until "${@:2}" >answer 2>&1; do
        ${between_tries:-}
        ((SECONDS < deadline)) || fail "timed out waiting until $1: $(cat answer)"
        sleep "${retry_seconds:-0.5}"
    done
}

await() { await_that "'$*' succeeds" "$@"; } # COMMAND...

# The command must fail, and say why. Its output stays in the file 'answer'.
refused() { # PATTERN COMMAND...
    ! "${@:2}" >answer 2>&1 || fail "not refused: ${*:2}"
    grep -qE -- "$1" answer || fail "${*:2} does not say '$1': $(cat answer)"
}

# slowest_requests VOLUME-PATTERN LOG: the three longest that a gateway has explained.
slowest_requests() {
    sed -nE "s/^([^ ]+ [^ ]+) .* slow request: ($1: .* took ([0-9.]+) s: .*)/\\3 \\1 \\2/p" "$2" | sort -rn | sed -n '1,3s/^[^ ]* /    /p'
}
