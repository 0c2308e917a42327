# .github/workflows/rehearse.yml. Set the variable DRYDOCK_REPOSITORY to the repository that you get Drydock from.
name: Rehearse
on: pull_request
permissions:
  contents: read
  pull-requests: write
# An earlier run must not overwrite the comment of a later one.
concurrency:
  group: rehearse-${{ github.ref }}
  cancel-in-progress: true
jobs:
  rehearse:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/checkout@v7
        with:
          repository: ${{ vars.DRYDOCK_REPOSITORY }}
          ref: v0.16.0
          path: .drydock
          persist-credentials: false
      - uses: ./.drydock
        with:
          file: docker-stack.yml
