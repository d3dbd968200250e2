#!/usr/bin/env bash
# Checks the format, lint and types of the example scripts and the tests' database clients, with
# tools from PyPI.
set -euo pipefail
cd "$(dirname "$0")/../docs/examples"

tools=$(mktemp -d)
trap 'rm -rf "$tools"' EXIT
python3 -m venv "$tools"
"$tools/bin/pip" install --quiet --disable-pip-version-check ruff==0.17.9 mypy==2.5.0

options=(--isolated --no-cache --line-length 100)

# cron and systemd run these scripts with the system's own Python, so the manual promises 3.9.
"$tools/bin/ruff" format --check "${options[@]}" --target-version py39 .
"$tools/bin/ruff" check "${options[@]}" --target-version py39 .
"$tools/bin/mypy" --strict --cache-dir "$tools/cache" inventory git

# The clients' libraries are installed only with the interop peers, so their types are not known here.
cd ../../tests/interop/databases
"$tools/bin/ruff" format --check "${options[@]}" --target-version py315 .
"$tools/bin/ruff" check "${options[@]}" --target-version py315 .
"$tools/bin/mypy" --strict --ignore-missing-imports --cache-dir "$tools/cache" .
