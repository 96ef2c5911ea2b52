name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
concurrency: release-${{ github.ref }}
jobs:
  images:
    uses: ./.github/workflows/images.yaml

  publish:
    needs: images
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    # The Debian package must link against Debian 12's libraries.
    container: golang:1.27-bookworm
    permissions:
      contents: write # the GitHub release
      packages: write # the image and the charts
      id-token: write # keyless signatures
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # includes the tags
          persist-credentials: false
      - run: git config --system safe.directory "$PWD"
      - run: make release-check
      - uses: actions/download-artifact@v8
        with:
          name: images
          path: build/images
      - run: apt-get update && apt-get install -y --no-install-recommends gh
      - run: make release-login
        env:
          GH_TOKEN: ${{ github.token }}
      - run: make release-publish
      - run: make release-github
        env:
          GH_TOKEN: ${{ github.token }}

  site:
    needs: publish
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    # The site is built with Debian 12's mkdocs.
    container: golang:1.27-bookworm
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # includes the tags
          persist-credentials: false
      - run: git config --system safe.directory "$PWD"
      - run: make release-site
      - uses: actions/upload-pages-artifact@v5
        with:
          path: build/site

  deploy-site:
    needs: site
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      pages: write
      id-token: write # proves to GitHub Pages where the deployment comes from
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    steps:
      - id: deploy
        uses: actions/deploy-pages@v5
