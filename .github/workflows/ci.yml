name: CI
on:
  push:
    branches: [main]
  pull_request:
  # The release workflow publishes only what has passed.
  workflow_call:
permissions:
  contents: read
jobs:
  check:
    name: share ${{ matrix.share }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        share: [1/6, 2/6, 3/6, 4/6, 5/6, 6/6]
    # .ci/run installs Debian's packages, and its tests start engines in network namespaces.
    container:
      image: node:20.20.2-bookworm
      options: --privileged --init
      # An engine's overlay file system cannot lie on the container's own.
      volumes: [/tmp]
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: git config --global --add safe.directory "$PWD"
      - run: tools/container-cgroups.sh
      - run: .ci/run full ${{ matrix.share }}
  platforms:
    name: library and demo on ${{ matrix.os }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        os: [macos-15, windows-2025]
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 24
      - run: node tools/ensure.mjs build
      - run: node tools/try-platform.mjs
