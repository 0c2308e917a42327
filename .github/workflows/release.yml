name: Release
on:
  push:
    tags: ["v*.*.*"]
permissions:
  contents: write
jobs:
  release:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # Hosts get a Node that has security updates.
      - uses: actions/setup-node@v5
        with:
          node-version: 24.16.0
          package-manager-cache: false
      - run: echo "HOST_NODE=$(command -v node)" >> "$GITHUB_ENV"
      # The package carries SQLite for the Node that it is built with, and only Node 20 has none of its own.
      - uses: actions/setup-node@v5
        with:
          node-version: 20.20.2
          package-manager-cache: false
      - name: Check the tag
        run: test "$GITHUB_REF_NAME" = "v$(node --print 'require("./package.json").version')"
      - run: npm run release -- --node "$HOST_NODE"
      - name: Try it
        run: |
          tar -tzf release/drydock-*.tgz | grep better_sqlite3.node
          docker run --rm "drydock:${GITHUB_REF_NAME#v}" --version
          sudo apt-get update
          sudo apt-get install --yes ./release/*.deb
          sudo systemctl start drydock
          docker -H unix:///run/drydock.sock swarm init --advertise-addr 127.0.0.1
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          awk '/^## / { sections++; next } sections == 1' CHANGELOG.md > "$RUNNER_TEMP/notes.md"
          gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file "$RUNNER_TEMP/notes.md" release/*
