name: Pull request
on: pull_request
permissions:
  contents: read
concurrency:
  group: pull-request-${{ github.ref }}
  cancel-in-progress: true
jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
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
      - run: .ci/run
