# SPDX-License-Identifier: BSD-3-Clause
_starling() {
    local -a candidates
    candidates=(${(f)"$(__${service}_candidates "${(@)words[1,CURRENT]}")"})
    if (($#candidates)); then
        compadd -a candidates
    else
        _files
    fi
}
_starling "$@"
