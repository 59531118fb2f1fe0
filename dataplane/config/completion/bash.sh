# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash

# Calls the completion function of the program, and keeps the candidates that begin with the last word.
_starling() {
    local name=${1##*/} word=${COMP_WORDS[COMP_CWORD]} candidate
    [[ $word != = ]] || word=
    COMPREPLY=()
    while IFS= read -r candidate; do
        [[ -z $candidate || $candidate != "$word"* ]] || COMPREPLY+=("$(printf '%q' "$candidate")")
    done < <("__${name}_candidates" "${COMP_WORDS[@]:0:COMP_CWORD}" "$word")
}
complete -o default -F _starling starling starlingd
