# SPDX-License-Identifier: Apache-2.0
name: weekly
on: {schedule: [{cron: '17 5 * * 1'}], workflow_dispatch: {}}
permissions: {contents: read}
jobs:
  versions:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with: {fetch-depth: 0, persist-credentials: false}
      - name: Debian has nothing newer than tools/deps.lock
        run: .github/run env CR_DEPS_LOCKED=1 tools/deps
      - name: Nor has unstable a newer ngtcp2
        run: .github/run sh -c 'rm -rf .deps && CR_DEPS_LOCKED=1 CR_DEPS_SOURCE=ngtcp2 tools/deps'
      - run: npm audit --omit=dev --prefix clients/js
  tests:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with: {fetch-depth: 0, persist-credentials: false}
      - run: .github/run make test-all
  last-release:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with: {fetch-depth: 0, persist-credentials: false}
      - run: .github/run make test-last-release
  mutants:
    runs-on: ubuntu-24.04
    strategy: # A job may take six hours, and a seeded bug some minutes.
      fail-fast: false
      matrix: {shard: [1, 2, 3, 4, 5, 6, 7, 8]}
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with: {persist-credentials: false}
      - run: .github/run make mutants ARGS='--shard ${{ matrix.shard }} ${{ strategy.job-total }}'
