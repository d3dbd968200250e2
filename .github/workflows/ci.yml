# Runs .ci/run on every push to a branch. CONTRIBUTING.md describes its steps.
name: CI

on:
  push:
    branches: ["**"]
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

defaults:
  run:
    shell: bash

jobs:
  test:
    runs-on: ubuntu-24.04
    # It takes about an hour with the peers cached. The first run also builds them.
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        # The tests build earlier releases from the history.
        with: { persist-credentials: false, fetch-depth: 0 }
      - uses: actions/setup-go@v7
        with: { go-version: "1.27", cache: false }
      - uses: actions/setup-node@v7
        with: { node-version: "26" }
      - uses: actions/setup-python@v7
        with: { python-version-file: .python-version }
      - uses: actions/setup-java@v6
        with: { distribution: temurin, java-version: "25" }
      - uses: mamba-org/setup-micromamba@v3
      # Each peer records what it was made from, so one from an older cache is rebuilt if need be.
      - uses: actions/cache@v6
        with:
          path: ${{ runner.temp }}/peers
          key: peers-${{ hashFiles('.deno-version', 'tests/interop/peers/**', 'tests/interop/lib/*.ts', 'tests/interop/**/go.sum') }}
          restore-keys: peers-
      - name: Run the checks and tests, as root for the network namespaces
        run: sudo env "PATH=$PATH" "PINNACE_PEER_CACHE=$RUNNER_TEMP/peers" bash .ci/run
      - name: Let the cache read the peers
        run: sudo chown -R "$USER" "$RUNNER_TEMP/peers"
