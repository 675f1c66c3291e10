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
check 'zsh: files' contains "$(in_zsh "creto tx submit $home/pag")" "GOT creto tx submit $home/pages END"
