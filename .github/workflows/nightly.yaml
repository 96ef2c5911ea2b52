name: Nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  parts:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - id: list
        run: echo "names=$(tests/run parts | jq -Rnc '[inputs]')" >>"$GITHUB_OUTPUT"

  check:
    needs: parts
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.parts.outputs.names) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120 # a part first builds the tools that it needs
    # The tests need Debian 12's packages, and create namespaces and cgroups.
    container:
      image: golang:1.26-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the upgrade tests build older commits
          persist-credentials: false
      - run: git config --system safe.directory "$PWD"
      - run: make check PART="$NAME"
        env:
          NAME: ${{ matrix.part }}

  images:
    uses: ./.github/workflows/images.yaml

  release:
    needs: images
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: golang:1.26-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: git config --system safe.directory "$PWD"
      - uses: actions/download-artifact@v4
        with:
          name: images
          path: build/images
      - run: make deps
      - run: make test-release test-release-kube
