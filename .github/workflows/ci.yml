# docs/internals/testing.md describes these checks.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:
    inputs:
      full:
        description: Also run the parts of .ci/full
        type: boolean
        default: false
      publish:
        description: Publish the manual on GitHub Pages
        type: boolean
        default: false

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  linux:
    strategy:
      fail-fast: false
      matrix:
        check: >-
          ${{ fromJSON(inputs.full
          && '["run", "full races", "full platforms", "full clients", "full faults"]'
          || '["run"]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the gates build earlier releases, and the linters look for new files
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Install the system's packages, which needs root
        run: sudo bash -c '. .ci/install && install_test_packages'
      - if: matrix.check != 'run'
        run: sudo bash -c '. .ci/install && install_full_packages'
      - run: .ci/${{ matrix.check }}

  core:
    strategy:
      fail-fast: false
      matrix:
        system: [macos-latest, windows-latest]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - name: The core's short tier
        run: .ci/core-packages | xargs go test -count=1 -short -timeout 40m

  # In the repository's settings, the source of Pages must be "GitHub Actions".
  publish:
    if: inputs.publish
    needs: linux
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    concurrency: pages
    permissions:
      contents: read
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6 # the Makefile reads Go's flags
        with:
          go-version-file: go.mod
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - run: make site
      - uses: actions/upload-pages-artifact@v4
        with:
          path: bin/site
      - id: deployment
        uses: actions/deploy-pages@v4
