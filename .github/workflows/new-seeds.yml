# CI uses fixed seeds, so that a commit always gets the same result. This workflow tries new ones every night.
name: New seeds
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
env:
  # Each run has its own million seeds.
  FIRST_SEED: ${{ github.run_number }}000000
jobs:
  chaos:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        suite: [raft, cluster, dependencies, volumes, shipping, advice]
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 20.20.2
          package-manager-cache: false
      # A failure prints the command that replays it.
      - run: npm run chaos -- ${{ matrix.suite }} --seed "$FIRST_SEED" --minutes 30

  daemons:
    runs-on: ubuntu-24.04
    timeout-minutes: 80
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 20.20.2
          package-manager-cache: false
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq libfaketime
      # Partitions need root.
      - run: sudo env "PATH=$PATH" CI=true npm run chaos -- live --seed "$FIRST_SEED" --minutes 60 --workers 1 --writers 1
      - if: failure()
        run: sudo tar -czf histories.tar.gz /tmp/drydock-live-*
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: histories
          path: histories.tar.gz

  releases:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 20.20.2
          package-manager-cache: false
      - run: npm ci --ignore-scripts
      - run: DRYDOCK_SEED="$FIRST_SEED" DRYDOCK_SEEDS=1000 npx vitest run test/nodes/manager/stacks/scenarios/outcomes/property.test.ts

  properties:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: node:20.20.2-bookworm
      options: --privileged --init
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
      - run: DRYDOCK_SEED="$FIRST_SEED" DRYDOCK_PROPERTY_SEED="$FIRST_SEED" .ci/run seeds
