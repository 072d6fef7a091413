# Calls the scripts, and decides nothing itself. It is checked with actionlint, but has never run.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  run:
    name: ${{ matrix.script }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - {name: quickstart, script: scripts/quickstart}
          - {name: tests, script: .ci/run}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:12
      # The tests make namespaces and mounts, lock memory, and need somebody who reaps orphans.
      options: --privileged --init --ulimit memlock=-1
    env:
      QH_CACHE: /var/cache/quadhsm
    steps:
      # Without git, the checkout has no history, and the tests build the releases from it.
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git zstd
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with:
          fetch-depth: 0
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # These hold objects and the verdicts of linters, but no result of a test.
      - uses: actions/cache@5a3ec84eff668545956fd18022155c47e93e2684 # v4.2.3
        if: matrix.name == 'tests'
        with:
          path: |
            ${{ env.QH_CACHE }}/*
            ${{ env.QH_CACHE }}/.quadhsm
            !${{ env.QH_CACHE }}/failures
          key: caches-${{ github.sha }}
          restore-keys: caches-
      - run: ${{ matrix.script }}
      # The kept folders have sockets, which the upload cannot read.
      - if: failure()
        run: tar -czf evidence.tar.gz --ignore-failed-read build/log "$QH_CACHE/failures"
      - if: failure()
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: evidence-${{ matrix.name }}
          path: evidence.tar.gz
