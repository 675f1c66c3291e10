# SPDX-License-Identifier: Apache-2.0
before() {
    case $1 in
        *edit.csv*--dry-run) sed -i 's/Austria/Österreich/; /Germany/d' edit.csv ;;
        *'--at COMMIT'*) placeholders[COMMIT]=$(creto get country/AT --json | jq .version) ;;
    esac
}
export CRETO_KEY=owner.key
printf '%s\n' code,name,dial AT,Austria,0043 CH,Switzerland,0041 DE,Germany,0049 >countries.csv
found
