name: Release
on:
  push:
    tags: ["v*.*.*"]
permissions:
  contents: read
jobs:
  # Every share of `.ci/run full`.
  full:
    uses: ./.github/workflows/ci.yml

  package:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # The package carries SQLite for the Node that it is built with, and only Node 20 has none of its own.
      - uses: actions/setup-node@v7
        with:
          node-version: 20.20.2
          package-manager-cache: false
      - name: Check the tag
        run: test "$GITHUB_REF_NAME" = "v$(node --print 'require("./package.json").version')"
      - run: npm run release -- package windows page
      - run: tar -tzf release/drydock-*.tgz | grep better_sqlite3.node
      - uses: actions/upload-artifact@v7
        with:
          name: package
          path: release/drydock*

  # Hosts get the newest Node 24, for its security updates. It is chosen once, so that both processors get the same.
  node:
    runs-on: ubuntu-24.04
    outputs:
      version: ${{ steps.newest.outputs.node-version }}
    steps:
      - id: newest
        uses: actions/setup-node@v7
        with:
          node-version: 24
          # Otherwise it takes the version that the runner's image has.
          check-latest: true
          package-manager-cache: false

  # The archive, the Debian package and the image, each built and tried on its own processor, from the same package.
  hosts:
    needs: [package, node]
    strategy:
      matrix:
        include:
          - { architecture: x64, runner: ubuntu-24.04 }
          - { architecture: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: ${{ needs.node.outputs.version }}
          package-manager-cache: false
      - uses: actions/download-artifact@v8
        with:
          name: package
          path: ${{ runner.temp }}/package
      - run: npm run release -- --package "$RUNNER_TEMP"/package/drydock-*.tgz archive deb image
      - name: Try it
        run: |
          docker run --rm "drydock:${GITHUB_REF_NAME#v}" --version
          sudo apt-get update
          sudo apt-get install --yes ./release/*.deb
          sudo systemctl start drydock
          docker -H unix:///run/drydock.sock swarm init --advertise-addr 127.0.0.1
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.architecture }}
          path: release/drydock*

  # From the latest release, if there is one, on the hosts of the installation tests.
  upgrade:
    needs: hosts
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
      - name: Download the latest release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          apt-get update -qq
          apt-get install -y -qq gh
          releases=$(gh release list --exclude-drafts --limit 1)
          [ -n "$releases" ] || exit 0
          gh release download --pattern '*_amd64.deb' --output /tmp/previous.deb
          echo DRYDOCK_PREVIOUS_DEB=/tmp/previous.deb >> "$GITHUB_ENV"
      - run: .ci/run hosts

  publish:
    needs: [full, node, hosts, upgrade]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          path: release
          merge-multiple: true
      - run: sha256sum drydock* > SHA256SUMS
        working-directory: release
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
          BUNDLED_NODE: ${{ needs.node.outputs.version }}
        run: |
          awk '/^## / { sections++; next } sections == 1' CHANGELOG.md > "$RUNNER_TEMP/notes.md"
          printf '\nThe archives, Debian packages and images include Node %s.\n' "$BUNDLED_NODE" >> "$RUNNER_TEMP/notes.md"
          gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file "$RUNNER_TEMP/notes.md" release/*
