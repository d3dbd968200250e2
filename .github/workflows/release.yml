# A tag vVERSION builds, tests and publishes a release. A manual run does all but publish.
# docs/contributing/releasing.md describes the jobs.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

concurrency: release-${{ github.ref }}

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
      - if: github.event_name == 'push'
        run: deno task release check-tag "$GITHUB_REF_NAME"
      - run: deno task audit --strict
      - run: deno task test:published
      - uses: actions/setup-go@v7
        with: { go-version: "1.27", cache: false }
      - uses: actions/setup-node@v7
        with: { node-version: "26" }
      - uses: actions/setup-python@v7
        with: { python-version-file: .python-version }
      - uses: actions/setup-java@v6
        with: { distribution: temurin, java-version: "25" }
      - uses: mamba-org/setup-micromamba@v3
      - name: Run every test at full size, as root for the network namespaces
        run: sudo env "PATH=$PATH" deno task test:all

  binary:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { runner: ubuntu-24.04, target: x86_64-unknown-linux-gnu, image: amd64 }
          - { runner: ubuntu-24.04-arm, target: aarch64-unknown-linux-gnu, image: arm64 }
          - { runner: macos-15-intel, target: x86_64-apple-darwin }
          - { runner: macos-15, target: aarch64-apple-darwin }
          - { runner: windows-2025, target: x86_64-pc-windows-msvc, extension: .exe }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      - uses: denoland/setup-deno@v2
        with: { deno-version-file: .deno-version }
      - run: deno task compile --target ${{ matrix.target }}
      - run: deno task smoke dist/pinnace${{ matrix.extension }}
      - if: runner.os == 'Linux'
        uses: actions/setup-go@v7
        with: { go-version: "1.27", cache: false }
      - if: runner.os == 'Linux'
        name: Run the binary against Istio's MCP sinks and an ADS client
        env: { TEST_EXECUTABLE: dist/pinnace }
        run: deno run --allow-all tests/interop/core_job.ts
      - run: deno task release stage ${{ matrix.target }}
      - if: matrix.image
        run: scripts/image.sh build "$(deno task --quiet release version)" ${{ matrix.image }}
      - uses: actions/upload-artifact@v7
        with: { name: "part-${{ matrix.target }}", path: dist/release, if-no-files-found: error }

  assemble:
    needs: binary
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      - uses: denoland/setup-deno@v2
        with: { deno-version-file: .deno-version }
      - uses: actions/download-artifact@v8
        with: { pattern: part-*, merge-multiple: true, path: dist/release }
      - run: deno task package dist/release
      - name: Install and smoke-test the tarball
        run: |
          npm install --global --prefix "$RUNNER_TEMP/npm" ./dist/release/pinnace-*.tgz
          deno task smoke "$RUNNER_TEMP/npm/bin/pinnace"
      - run: deno task sbom
      - run: deno task release finish
      - uses: actions/upload-artifact@v7
        with: { name: release, path: dist/release, if-no-files-found: error }

  # Only this job can write, and it runs no code from a package registry.
  publish:
    if: github.event_name == 'push'
    needs: [test, assemble]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      - uses: actions/download-artifact@v8
        with: { name: release, path: dist/release }
      - run: sha256sum --check SHA256SUMS
        working-directory: dist/release
      - name: Push the image
        env: { GH_TOKEN: "${{ github.token }}" }
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          scripts/image.sh push "${GITHUB_REF_NAME#v}" "ghcr.io/${GITHUB_REPOSITORY,,}"
      - name: Create the release
        env: { GH_TOKEN: "${{ github.token }}" }
        run: gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes dist/release/*
