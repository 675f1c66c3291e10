#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: the manual stays short, describes only today's version, and its transcripts are of a real network.
# Method: counts and text searches. The manual is what the table in docs/README.md lists.
. "$(dirname "$0")/lib.sh"
cd "${CRETO_ROOT:?set it to the folder of the sources}" || exit 1
at_most() { [ "$1" -le "$2" ] || { echo "      $1, more than $2"; false; }; }
words() { cat "$@" | wc -w; }
mapfile -t manual < <(grep '^|' docs/README.md | grep -oP '\]\(\K[^)]+' | sed 's|^|docs/|')

check 'the index lists every guide' \
    equal "$(printf '%s\n' docs/guides/* "${manual[@]}" "${manual[@]}" | sort | uniq -u)" ''
check "the manual has ${#manual[@]} pages" at_most ${#manual[@]} 40
check "and $(words "${manual[@]}") words" at_most "$(words "${manual[@]}")" 35000
check "the internals have $(words docs/internals/*.md) words" at_most "$(words docs/internals/*.md)" 18000
check "the README has $(words README.md) words" at_most "$(words README.md)" 700
check 'the index fits on one screen' at_most "$(wc -l <docs/README.md)" 30
check 'only the upgrade guide may name an old version or protocol' \
    equal "$(grep -nE '\b0\.[1-4]\.0\b|[Pp]rotocols? [1-3]\b' "${manual[@]}" | grep -v ^docs/guides/upgrade.md)" ''
check 'a local network is only for the first steps' \
    equal "$(grep -l localnet "${manual[@]}" | xargs)" 'docs/start.md docs/guides/install.md'
check 'no guide waits in a loop' equal "$(grep -nE '\bsleep [0-9]' "${manual[@]}")" ''
for page in README.md docs/start.md; do check "$page has a transcript" grep -qx '```console' $page; done

indexed() {
    local index
    for index in docs/README.md docs/*/README.md; do
        echo "$index"
        grep -oP '\]\(\K[^)#:]+(?=[)#])' "$index" | sed "s|^|${index%README.md}|" | xargs realpath --relative-to=.
    done
}
check 'every page is in an index' equal "$(find docs -name '*.md' | grep -vxFf <(indexed))" ''
