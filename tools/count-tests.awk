# SPDX-License-Identifier: Apache-2.0
# awk -f tools/count-tests.awk OUTPUT LOG: the totals of a run of ctest, from its output and its LastTest.log.
#
# A test that reports its cases (cmocka, or a line "N passed, N failed") counts as that many. Each line "skipped: WHY"
# counts as one skipped test, and is printed. Skipping without such a line is a failure.

# The output has a line " 3/17 Test  #5: unit.dag.vertex ....   Passed  0.01 sec" for each test.
FILENAME == ARGV[1] && /^ *[0-9]+\/[0-9]+ Test +#[0-9]+: / {
    name = $0
    sub(/^[^:]*: /, "", name)
    sub(/ .*/, "", name)
    names[++count] = name
    verdict[name] = /  Passed  / ? "pass" : /\*\*\*Skipped/ ? "skip" : "fail"
}
FILENAME == ARGV[1] { next }

# In the log, the output of that test follows "3/17 Testing: unit.dag.vertex".
/^[0-9]+\/[0-9]+ Testing: / { name = $3 }
/^\[==========\] Running / { unfinished[name]++ }
/^\[==========\] [0-9]+ test\(s\) run/ { unfinished[name]-- }
/^\[  PASSED  \] [0-9]+ test/ { good[name] += $4 }
/^\[  FAILED  \] [0-9]+ test/ { bad[name] += $4 }
/^\[  SKIPPED \] [0-9]+ test/ { left_out[name] += $4 }
/^[0-9]+ passed, [0-9]+ failed$/ { good[name] = $1; bad[name] = $3 }
/^skipped: ./ { reasons[name]++; print "skipped " name ": " substr($0, 10) }

END {
    for (i = 1; i <= count; i++) {
        name = names[i]
        if (verdict[name] == "skip") left_out[name]++
        if (left_out[name] > reasons[name]) {
            print "FAIL  " name " skips without a line \"skipped: WHY\""
            bad[name]++
        }
        if (verdict[name] == "pass" && unfinished[name] > 0) {
            print "FAIL  " name " exits with code 0 before its last case"
            bad[name]++
        }
        if (verdict[name] == "fail" && !bad[name]) bad[name] = 1
        if (!good[name] && !bad[name] && !left_out[name]) good[name] = 1
        passed += good[name]
        failed += bad[name]
        skipped += reasons[name]
    }
    if (ctest_code != 0 && !failed) failed = 1
    if (skipped) print skipped " skipped"
    print passed + 0 " passed, " failed + 0 " failed"
    exit failed > 0 || passed == 0
}
