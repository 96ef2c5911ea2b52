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
      jobs: ${{ steps.list.outputs.jobs }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - id: list
        run: |
          check=$(tests/run parts | sed 's/.*/{"target":"check","part":"&"}/')
          extended=$(tests/run extended-parts | sed 's/.*/{"target":"check-extended","part":"&"}/')
          echo "jobs=[$(printf '%s\n' "$check" "$extended" | paste -sd,)]" >>"$GITHUB_OUTPUT"
        shell: bash # enables pipefail

  check:
    name: ${{ matrix.target }} ${{ matrix.part }}
    needs: parts
    strategy:
      fail-fast: false
      matrix:
        include: ${{ fromJSON(needs.parts.outputs.jobs) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 240 # a part first builds the tools that it needs
    # The tests need Debian 12's packages. .github/prepare-container explains the options and the volume.
    container:
      image: golang:1.27-bookworm
      options: --privileged --init --cgroupns=host --shm-size=4g
      volumes: ["/lib/modules:/lib/modules:ro"]
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the upgrade tests build older commits
          persist-credentials: false
      - run: .github/prepare-container
      - run: make "$GOAL" PART="$NAME"
        env:
          GOAL: ${{ matrix.target }}
          NAME: ${{ matrix.part }}
          USHER_ROTATION: ${{ github.run_number }} # four consecutive runs cover every etcd version

  other-charts:
    name: ${{ matrix.version }} charts of other projects
    strategy:
      fail-fast: false
      matrix:
        version: [pinned, newest]
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: golang:1.27-bookworm
      options: --privileged --init --cgroupns=host --shm-size=4g
      volumes: ["/lib/modules:/lib/modules:ro"]
    env:
      USHER_DROPIN_CHARTS: /tmp/charts
      CHART_VERSION: ${{ matrix.version }}
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - run: .github/prepare-container
      - run: tests/tools/download-charts "$CHART_VERSION" "$USHER_DROPIN_CHARTS"
      - run: make test-charts
      - run: make test-kube-all KUBE=tests/kube/test_guide_inject.py

  fuzz:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: golang:1.27-bookworm
      options: --init --cap-add SYS_PTRACE # for LeakSanitizer
    env:
      CORPUS_KEY: fuzz-corpus-${{ github.run_id }}-${{ github.run_attempt }} # a cache entry cannot be overwritten
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/cache/restore@v5
        with:
          path: build/fuzz/corpus
          key: ${{ env.CORPUS_KEY }}
          restore-keys: fuzz-corpus-
      - run: make -j4 fuzz-explore FUZZ=600
      - uses: actions/cache/save@v5
        if: always()
        with:
          path: build/fuzz/corpus
          key: ${{ env.CORPUS_KEY }}
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: fuzz-${{ github.run_attempt }}
          path: build/fuzz

  images:
    uses: ./.github/workflows/images.yaml

  release:
    needs: images
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: golang:1.27-bookworm
      options: --privileged --init --cgroupns=host --shm-size=4g
      volumes: ["/lib/modules:/lib/modules:ro"]
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: .github/prepare-container
      - uses: actions/download-artifact@v8
        with:
          name: images
          path: build/images
      - run: make deps
      - run: make test-release test-release-kube
