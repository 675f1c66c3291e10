#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a user with only the installed product gets from each message or alert to the page that it names.
# Method: install while the site's tools are missing, move the installation, and ask for all these names.
. "$(dirname "$0")/lib.sh"
mkdir "$home/path"
ln -s /bin/false "$home/path/python3-bare" # It can import nothing.
echo "#!$home/path/python3-bare" >"$home/path/mkdocs"
chmod +x "$home/path/mkdocs"
said=$(PATH=$home/path:$PATH "$CRETO_ROOT/tools/install" "$home/usr" "$(basename "$(dirname "$CRETO_BIN_DIR")")")
must 'it installs without the tools of the site' equal $? 0
check 'and names them' contains "$said" 'missing: python3-markdown-it, python3-pygments'

check 'a checkout has its manual' cmp <("$creto" help docs/start.md) "$CRETO_ROOT/docs/start.md"
prefix="$home/moved #1"
manual=$prefix/share/doc/creto
mv "$home/usr" "$prefix"
ln -s "$prefix/bin/creto" "$home/creto"
cd "$home" || exit

name_of_page='(?<![\w./-])(docs/[\w./-]+\.json|(docs|bridges|contracts)/[\w./-]+\.md(#[\w-]+)?)'
names=$(grep -rIhE '(docs|bridges|contracts)/' "$prefix"/share/{creto,man} \
    "$CRETO_ROOT"/{src,ops,bridges/evm/src,clients/js/{src,page},clients/python/creto} |
    sed 's/\\-/-/g' | grep -oP "$name_of_page" | sort -u) # man pages escape their hyphens
check 'the names of messages are found' contains "$names" docs/guides/recovery.md
check 'and those of alerts' contains "$names" docs/guides/runbooks.md#cretonodedown
all_are_printed() {
    local name
    for name in $names; do
        ./creto help "$name" >page || return
        case $name in
            *'#'*) equal "$(sed 's/^#* //; s/[^[:alnum:] _-]//g; s/ /-/g; s/.*/\L&/; q' page)" "${name#*#}" ;;
            *) cmp page "$CRETO_ROOT/$name" ;;
        esac || return
    done
}
check "all $(wc -l <<<"$names") names lead to their page or section" all_are_printed

all_are_found() { # the names that it reads
    local name status=0
    while read -r name; do ./creto help "$name" >page && [ -s page ] || status=1; done
    return $status
}
check 'each name that a release has used still leads somewhere' \
    all_are_found < <(grep -v '^#' "$CRETO_ROOT/tests/manual/released.txt")
check 'and so does each line of the table of moved pages' \
    all_are_found < <(grep -v '^#' "$manual/docs/moved.txt" | xargs -n 1)
for pair in 'runbooks-chain.md#cretoclockwrong:## CretoClockWrong' 'groups.md:## Groups' \
    'disk.md#full-disk:## Full disk' 'network.md#adding-an-organisation:## Adding a validator'; do
    check "${pair%:*} has moved" equal "$(./creto help "docs/guides/${pair%:*}" | head -n 1)" "${pair#*:}"
done
check 'a moved page keeps its short name' cmp <(./creto help evm) "$CRETO_ROOT/bridges/evm/README.md"
missing_links() {
    find "$manual" -name '*.md' -exec grep -HoP '\]\(\K[^)#:\s]+(?=[)#])' {} + | sed 's|[^/]*:||' |
        while read -r file; do [ -e "$file" ] || echo "$file"; done
}
check 'all that a page links to is installed' equal "$(missing_links)" ''
check 'and so are the examples' works ls "$manual"/examples/{pay.c,nats/package.json}
check 'a name may have the end of a sentence' cmp <(./creto help 'docs/start.md).') "$manual/docs/start.md"
check 'also one beside the code' works ./creto help 'contracts/kits/README.md).'

section=$'## B, `c`\n```\n# a comment\n```\n### Below'
printf '# A\n%s\n## Next\n' "$section" >"$manual/docs/start.md"
check 'a section ends at the next one' equal "$(./creto help docs/start.md'#b-c')" "$section"
check 'a part of an anchor is no section' fails_with 3 "no section '#b'" ./creto help docs/start.md'#b'
for name in none.md guides . start.md/x "$(printf '%05000d' 0)"; do
    check "${name:0:10} is no page" fails_with 3 'help docs/README.md' ./creto help "docs/$name"
done

check 'a missing site is not promised' contains "$(./creto help docs)" 'not built'
install -D /dev/null "$manual/html/index.html"
check 'help says where the site is' contains "$(./creto help docs)" "$manual/html/index.html"
check 'and so does man' grep -q html/index.html "$prefix/share/man/man1/creto.1"
rm -r "$manual"
check 'a program without its manual says so' fails_with 3 share/doc/creto ./creto help docs/start.md
