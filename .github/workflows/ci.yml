# SPDX-License-Identifier: Apache-2.0
name: ci
on: {push: {branches: [main]}, pull_request: {}}
permissions: {contents: read}
jobs:
  ci:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with: {fetch-depth: 0, persist-credentials: false}
      - run: .github/run .ci/run
