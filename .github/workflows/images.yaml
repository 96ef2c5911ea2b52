# A job of its own, because it needs the runner's Docker, and the other jobs run in a Debian container.
name: Images
on: workflow_call
permissions:
  contents: read
jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: make release-images
      - uses: actions/upload-artifact@v7
        with:
          name: images
          path: build/images
          overwrite: true # for a repeated run
          retention-days: 7
