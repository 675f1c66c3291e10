# SPDX-License-Identifier: Apache-2.0
name: release
on: {push: {tags: ['v*']}}
permissions: {contents: read}
jobs:
  release:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with: {fetch-depth: 0, persist-credentials: false}
      - run: .github/run env CR_DEPS_LOCKED=1 make test-all test-ops dist
      - name: The tag names the version of the files
        run: test -e "build/dist/creto-${GITHUB_REF_NAME#v}-source.tar.gz"
      - name: Add the packages and the image to the downloads
        run: |
          cp -r build/dist dist
          cp build/deb/*.deb build/deb/tree/creto.cdx.json build/image/creto.tar dist
          cd dist
          sha256sum -- *.deb creto.cdx.json creto.tar >>SHA256SUMS
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4
        with: {name: dist, path: dist}
  publish:
    needs: release
    runs-on: ubuntu-24.04
    permissions: {contents: write, id-token: write, attestations: write}
    steps:
      - uses: actions/download-artifact@d3f86a106a0bac45b974a628896c90dbdf5c8093 # v4.3.0
        with: {name: dist, path: dist}
      - run: cd dist && sha256sum --check --strict SHA256SUMS
      - uses: actions/attest-build-provenance@e8998f949152b193b063cb0ec769d69d929409be # v2.4.0
        with: {subject-path: 'dist/*'}
      - run: gh release create "$GITHUB_REF_NAME" dist/* --repo "$GITHUB_REPOSITORY" --draft --generate-notes
        env: {GH_TOKEN: '${{ github.token }}'}
