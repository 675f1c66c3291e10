# SPDX-License-Identifier: Apache-2.0
"""A model of docs/spec/economy.md that shares nothing with the ledger.

python3 -B tests/models/economy FIRST COUNT

prints the random histories of COUNT seeds as JSON lines, and then how often they have reached each case of
cases.py. src/ledger/staking/economy_oracle_test.c runs these lines through the ledger. A failure there names its
CR_FIRST_SEED. The model runs protocol 2, and has no groups, quotas or PROFILE.
"""
import json
import signal
import sys

import cases
import examples
from histories import History


def write(line):
    print(json.dumps(line))


def main(arguments):
    if len(arguments) != 2 or not all(word.isdecimal() for word in arguments):
        sys.exit(__doc__)
    first, count = map(int, arguments)
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)  # the reader stops at the first difference
    for seed in range(first, first + count):
        History(seed, write).run()
    write({"op": "cases", "counts": cases.counts})
    examples.check()  # last, so that the examples count for no case


if __name__ == "__main__":
    main(sys.argv[1:])
