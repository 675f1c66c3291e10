#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: the totals of `make test` are true, and each skipped test is named with its reason.
# Method: ctest runs small scripts that end in each possible way, and tools/count-tests.awk counts them.
. "$(dirname "$0")/e2e/lib.sh"
cd "$home" || exit 1

totals() { # totals SCRIPT: of a run with one test that passes, and this one
    printf '. %q\n%s\n' "$CRETO_ROOT/tests/e2e/lib.sh" "$1" >script
    printf '%s\n' 'add_test(good true)' 'add_test(tried bash script)' \
        'set_tests_properties(tried PROPERTIES SKIP_RETURN_CODE 77)' >CTestTestfile.cmake
    ctest >said 2>&1
    awk -v ctest_code=$? -f "$CRETO_ROOT/tools/count-tests.awk" said Testing/Temporary/LastTest.log | paste -sd '|'
    echo "exit $?"
}
counts() { equal "$(totals "$1")" "$2"$'\n'"exit $3"; } # counts SCRIPT OUTPUT EXIT_CODE
plain='trap - EXIT; rm -r "$home";' # a test that is not a script with checks

check 'each check counts' counts 'check a true; check b true' '3 passed, 0 failed' 0
check 'a failed check fails the run' counts 'check a true; check b false' '2 passed, 1 failed' 1
check 'a script that dies fails' counts 'check a true; echo $typo; check b true' '2 passed, 1 failed' 1
check 'a test without a check fails' counts true '1 passed, 1 failed' 1
check 'a skipped test says why' counts 'skip_rest "no root"' 'skipped tried: no root|1 skipped|1 passed, 0 failed' 0
check 'so does a skipped part' counts 'skip "no root"; check a true' \
    'skipped tried: no root|1 skipped|2 passed, 0 failed' 0
check 'a skip hides no failure' counts 'check a false; skip_rest "no root"' \
    'skipped tried: no root|1 skipped|1 passed, 1 failed' 1
silent='FAIL  tried skips without a line "skipped: WHY"|1 passed, 1 failed'
check 'a skip without a reason fails' counts "$plain exit 77" "$silent" 1
check 'also in a unit test' counts "$plain echo '[  SKIPPED ] 1 test(s), listed below:'" "$silent" 1
check 'a unit test that exits before its end fails' counts "$plain echo '[==========] Running 2 test(s).'" \
    'FAIL  tried exits with code 0 before its last case|1 passed, 1 failed' 1
