# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# Prints the candidates for the last word, one per line, for bash and zsh. No output means a file name or free text.

# __starling_names PROGRAM SOCKET STATUS...: prints the names of the members that the daemon knows.
__starling_names() {
    local program=$1 socket=$2 wanted # zsh has a variable "status" of its own
    shift 2
    for wanted in "$@"; do
        [ "$wanted" != any ] || wanted=
        "$program" members --names --timeout 1s ${socket:+--socket "$socket"} ${wanted:+--status "$wanted"} 2>/dev/null
    done
}

# __starling_option_values PROGRAM SOCKET OPTION
__starling_option_values() {
    case $3 in
    --member) __starling_names "$1" "$2" any ;;
    --zone)
        "$1" members --json --timeout 1s ${2:+--socket "$2"} 2>/dev/null |
            sed -n 's/.*"zone": "\([^"\\]*\)".*/\1/p' | sort -u
        ;;
    *)
        # shellcheck disable=SC2046 # a list of words
        printf '%s\n' $(__starling_values "$3")
        ;;
    esac
}

# __starling_subcommands WORDS: prints the words that can follow in a command's name.
__starling_subcommands() {
    local prefix=${1:+$1 }
    __starling_commands | awk -v prefix="${prefix#help }" \
        'substr($0, 1, length(prefix)) == prefix { $0 = substr($0, length(prefix) + 1); if (!seen[$1]++) print $1 }'
}

# __starling_needs_value OPTIONS WORD
__starling_needs_value() {
    case " $1 " in
    *" $2= "*) return 0 ;;
    esac
    return 1
}

# __starling_candidates PROGRAM WORD...
__starling_candidates() {
    [ -z "${ZSH_VERSION-}" ] || emulate -L sh
    local program=$1 command='' before='' socket='' action='' options
    options=$(__starling_options '')
    shift
    while [ $# -gt 1 ]; do
        if [ "$1" = = ]; then # bash makes it a word of its own
            shift
            continue
        elif __starling_needs_value "$options" "$before"; then
            [ "$before" != --socket ] || socket=$1
            before=
        else
            before=$1
            case $1 in
            -*) ;;
            *)
                if [ -n "$(__starling_subcommands "$command")" ]; then
                    command=${command:+$command }$1
                else
                    action=${action:-$1}
                fi
                options=$(__starling_options "$command")
                ;;
            esac
        fi
        shift
    done
    if __starling_needs_value "$options" "$before"; then
        __starling_option_values "$program" "$socket" "$before"
        return
    fi
    # shellcheck disable=SC2046,SC2086 # lists of words
    case $1 in
    -*) printf '%s\n' ${options//=/} ;;
    *)
        [ -n "$action" ] || printf '%s\n' $(__starling_subcommands "$command") $(__starling_words "$command")
        __starling_names "$program" "$socket" $(__starling_statuses "$command:$action")
        ;;
    esac
}

# __starlingd_candidates PROGRAM WORD...
__starlingd_candidates() {
    [ -z "${ZSH_VERSION-}" ] || emulate -L sh
    local before='' options
    options=$(__starlingd_options)
    while [ $# -gt 1 ]; do
        [ "$1" = = ] || before=$1
        shift
    done
    # shellcheck disable=SC2046,SC2086 # lists of words
    if __starling_needs_value "$options" "$before"; then
        printf '%s\n' $(__starlingd_choices "$before")
    else
        printf '%s\n' ${options//=/}
    fi
}
