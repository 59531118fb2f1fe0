#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# archive.sh LD OBJCOPY AR OUT MAP PUBLIC... -- OTHERS...: makes one static library of the archives PUBLIC and what they need of
# OTHERS. Only the functions of MAP can be seen in it, so that its inner names clash with no others. The first three are the
# programs for the processor that the library is for.
set -eu
ld=$1 objcopy=$2 ar=$3 out=$4 map=$5
shift 5
whole=
while [ "$1" != -- ]; do
    whole="$whole $1"
    shift
done
shift
# shellcheck disable=SC2086  # paths of the build folder, without blanks
"$ld" -r -o "$out.o" --whole-archive $whole --no-whole-archive --start-group "$@" --end-group
sed -n 's/^ *\(sl_[a-z0-9_]*\);$/\1/p' "$map" >"$out.names"
"$objcopy" --keep-global-symbols="$out.names" --remove-section='.gnu.*lto_*' "$out.o"
rm -f "$out"
"$ar" rcs "$out" "$out.o"
rm "$out.o" "$out.names"
