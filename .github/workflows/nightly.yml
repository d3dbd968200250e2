# Runs every test at full size, with a random seed that the log names.
name: Nightly

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
    inputs:
      seed:
        description: The SEED of a run to repeat. Leave it empty for a random one.

permissions:
  contents: read

concurrency: nightly

defaults:
  run:
    shell: bash

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v7
        # The tests build earlier releases from the history.
        with: { persist-credentials: false, fetch-depth: 0 }
      - uses: denoland/setup-deno@v2
        with: { deno-version-file: .deno-version }
      - uses: actions/setup-go@v7
        with: { go-version: "1.27", cache: false }
      - uses: actions/setup-node@v7
        with: { node-version: "26" }
      - uses: actions/setup-python@v7
        with: { python-version-file: .python-version }
      - uses: actions/setup-java@v6
        with: { distribution: temurin, java-version: "25" }
      - uses: mamba-org/setup-micromamba@v3
      # The peers are not cached, so this also shows that they can still be built.
      - name: Run every test at full size, as root for the network namespaces
        env: { SEED: "${{ inputs.seed }}" }
        run: sudo env "PATH=$PATH" "SEED=$SEED" deno task test:all
