#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a program can embed the core with nothing but what is installed (docs/embedding.md).
# Method: install into a folder, build examples/embed.c by the line in its head, run it.
. "$(dirname "$0")/lib.sh"
root=$(cd "$(dirname "$0")/../.." && pwd)
preset=$(basename "$(dirname "$CRETO_BIN_DIR")")

said=$("$root/tools/install" "$home/usr" "$preset")
must 'it installs, and says what' contains "$said" 'manual pages: man creto'
check 'a manual page' grep -q 'creto validator bond' "$home/usr/share/man/man1/creto-validator.1"
check 'a completion' grep -q compdef "$home/usr/share/zsh/site-functions/_creto"
check 'the program runs from there' contains "$("$home/usr/bin/creto" version)" 'ML-DSA is verified by'

cp "$root/examples/embed.c" "$home/"
export PKG_CONFIG_PATH="$home/usr/lib/pkgconfig"
warnings=(-Wall -Wextra -Wconversion -Werror)
build() { (cd "$home" && cc -std=c17 "${warnings[@]}" embed.c $(pkg-config --cflags --libs creto) -o embed); }
must 'the example builds, without a warning' build
"$home/embed" >"$home/out"
check 'four nodes order all lines' equal "$(grep -c '^node . *40 lines' "$home/out")" 4
check 'each line once' equal "$(grep '^commit' "$home/out" | cut -c 12- | sort -u | wc -l)" 40

# Every header can be included alone.
for header in "$home"/usr/include/creto/{base,wire,dag,consensus,ledger,core}/*.h; do
    name=${header#"$home"/usr/include/creto/}
    echo "#include \"$name\"" | cc -std=c17 "${warnings[@]}" -fsyntax-only -x c - \
        $(pkg-config --cflags creto) || { check "$name stands alone" false; }
done
check 'headers stand alone' true

check 'a prefix that is not absolute is refused' eval '! "$root/tools/install" usr "$preset" 2>/dev/null'

echo mine >"$home/usr/include/creto/mine.h"
check 'it is removed' works "$root/tools/install" --remove "$home/usr"
check 'all of it, and nothing else' equal "$(find "$home/usr" -type f)" "$home/usr/include/creto/mine.h"
