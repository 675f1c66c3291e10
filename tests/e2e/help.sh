#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Help, manual pages, and completion in real shells.
. "$(dirname "$0")/lib.sh"
PATH=$CRETO_BIN_DIR:$PATH

check 'the overview fits one screen' test "$(creto --help | wc -l)" -le 60
check 'help explains a command' equal "$(creto help tx submit)" "$(creto tx submit --help)"
check 'with its shared options' contains "$(creto help tx submit)" --valid-until
for noun in tx account settings protocol keys; do
    check "the help of $noun lists verbs" contains "$(creto $noun --help)" "  $noun s"
done
check 'a noun alone is a mistake' fails_with 2 'tx submit' creto tx
check 'a wrong verb' fails_with 2 'did you mean: creto tx submit' creto tx sumbit
check 'a wrong noun' fails_with 2 'did you mean: creto validator' creto valdator bond a 1
overview=$(creto help)
check 'the overview begins with how to start' contains "$(head -n 4 <<<"$overview")" 'creto localnet up'
lists_all() {
    local word
    for word in $(creto completion -- '' | cut -f 1); do
        grep -qE " $word( |\$)" <<<"$overview" || { echo "      without $word"; return 1; }
    done
}
check 'and lists every subject' lists_all
for pair in 'verify:creto-verify' 'balance:creto account show' 'run:creto start' 'key generate:creto key new' \
    'localnet stop:creto localnet down' 'token rm:creto token remove' 'tx stop:creto tx '; do
    check "the guess '${pair%:*}' gets a hint" fails_with 2 "${pair#*:}" creto ${pair%:*}
done
for pair in tls:guides/tls.md glossary:glossary.md reference/mirror.md:reference/mirror.md sealed:guides/sealed.md \
    incidents#safety-halt:guides/incidents.md#safety-halt; do
    check "help ${pair%:*} prints the page" equal "$(creto help "${pair%:*}")" "$(creto help "docs/${pair#*:}")"
done
check 'a page is no command, but is named' fails_with 2 'creto help docs/guides/tls.md' creto tls
check 'a plural leads to both' fails_with 2 'creto group; see also docs/guides/groups.md' creto groups
check 'a command hides a page' contains "$(creto help backup)" 'usage: creto backup VERB'
for word in guides '' "$(printf '%05000d' 0)"; do
    check "'${word:0:10}' is neither" fails_with 2 'unknown command' creto help "$word"
done
check 'the variables have a place' contains "$(creto help options)" CRETO_KEY

# Each example of the reference is a command with options that exist.
examples_work() {
    local words option help
    while read -ra words; do
        help=$(creto help -- "${words[@]:0:2}" 2>/dev/null || creto help "${words[0]}") || return 1
        for option in "${words[@]}"; do
            [[ $option != --* ]] || contains "$help" " $option" || return 1
        done
    done < <(sed -n 's/^  \$ creto //p' "$(dirname "$0")/../../docs/reference/commands.md")
}
check 'examples use options that exist' examples_work

for word in '' $(creto completion -- '' | cut -f 1 | grep -vx 'help\|completion'); do
    creto help $word --man | groff -man -ww -Tascii -P-cbou
done >"$home/pages" 2>"$home/warnings"
check 'manual pages have no warnings' equal "$(cat "$home/warnings")" ''
check 'and name options as they are typed' contains "$(cat "$home/pages")" '--if-version N'

in_bash() {
    bash -c 'source <(creto completion bash); COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _creto
        echo "${COMPREPLY[*]}"' - creto "$@"
}
check 'bash: nouns' equal "$(in_bash val)" validator
check 'bash: verbs' equal "$(in_bash tx s)" 'submit show status sign send'
check 'bash: options' equal "$(in_bash put key --if-v)" '--if-version --if-value'
check 'bash: files are left to the shell' equal "$(in_bash tx submit '')" ''

in_fish() { HOME=$home fish --no-config -c "creto completion fish | source; complete -C '$1'" | cut -f 1; }
check 'fish: verbs' equal "$(in_fish 'creto validator unb')" unbond
check 'fish: options' equal "$(in_fish 'creto transfer --onc')" --once
check 'fish: files' equal "$(in_fish "creto tx submit $home/pag")" "$home/pages"

in_zsh() { # types into an interactive shell, presses Tab, and lets the line be printed
    HOME=$home timeout 20 zsh -f -c 'zmodload zsh/zpty; zpty z zsh -f -i
        zpty -w z "autoload -U compinit; compinit -u -D; source <(creto completion zsh); echo RE'"''"'ADY"
        zpty -r z line "*READY*"
        zpty -w z "$1"$'"'\\t\\001'"'"echo GOT "$'"'\\005'"'" E'"''"'ND"
        zpty -r z line "*END*"; print -r -- $line' - "$1"
}
check 'zsh: verbs' contains "$(in_zsh 'creto validator unb')" 'GOT creto validator unbond END'
# zsh lists each folder of a path, and the user may be unable to list those above $home.
check 'zsh: files' contains "$(cd "$home" && in_zsh 'creto tx submit pag')" 'GOT creto tx submit pages END'
