# SPDX-License-Identifier: Apache-2.0
# For operator.sh: compares $answers of a node with those of the $archive, one for each line of $paths.
# Prints a line for each that differs: "wrong", "unavailable", or "pruned" if it leaves out only what it says.

# Without what depends on the moment, or on the log of a node.
def agreed:
    del(.detail) | if .records then del(.commit_index)
    elif .commits then del(.next, .commits[].leaders, .commits[].leader_round, .commits[].state_root)
    elif .status == 404 then del(.outcome) else . end;

def is_part_of($whole; $first):
    . as $part
    | if type != ($whole | type) then false
    elif type == "object" then all((keys - ["first_commit"])[]; . as $k | $part[$k] | is_part_of($whole[$k]; $first))
    elif type == "array" then all(keys[]; . as $i | $part[$i] | is_part_of($whole[$i]; $first)) and
        all($whole[length:][]; type == "object" and (.version // .commit_index // infinite) < $first)
    else . == $whole end;

# A page ends when its time is up.
def is_cut_unlike($right):
    if .commits then (.commits | length) != ($right.commits | length) else .next != $right.next end;

def verdict($right):
    if . == null or .status == 503 or $right == null or $right.status == 503 then "unavailable"
    elif $right.status and $right.type != "urn:creto:problem:no-such-key" then "wrong"
    elif agreed == $right then empty
    elif .status == 410 or .type == "urn:creto:problem:unknown-transaction" then "pruned"
    elif agreed | is_part_of($right; .first_commit // 0) then "pruned"
    elif is_cut_unlike($right) then "unavailable"
    else "wrong" end;

$paths | rtrimstr("\n") | split("\n") | to_entries[] | .value as $path | ($archive[.key] | agreed) as $right
| $answers[.key] | "\(verdict($right)) \($path): \(tojson[:2000]), but the archive says \($right | tojson[:2000])"
