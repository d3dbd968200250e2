# Previews each pull request in one comment, and waits for the sites after a merge.
# Copy this file to .github/workflows/pinnace.yml. docs/git.md explains its variable and its secret.
name: Pinnace

on:
  # Never use pull_request_target here: it would give the secret to a fork's pull request.
  pull_request:
    paths: [sites/**]
  push:
    branches: [main]
    paths: [sites/**]

permissions:
  contents: read

# An older run would overwrite the comment, or wait for files that a later merge has replaced.
concurrency:
  group: pinnace-${{ github.ref }}
  cancel-in-progress: true

defaults:
  run:
    shell: bash

jobs:
  sites:
    # The runner must reach the cluster's API server.
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: read
      pull-requests: write
    steps:
      - name: Refuse a fork
        if: github.event_name == 'pull_request' && github.event.pull_request.head.repo.full_name != github.repository
        run: |
          echo "::error::A fork gets no credentials. Push the change to a branch of this repository."
          exit 1

      - uses: actions/checkout@v7
        with: { persist-credentials: false }
      - uses: actions/setup-node@v7
        with: { node-version: "26" }
      - name: Install Pinnace
        env:
          TARBALL: ${{ vars.PINNACE_TARBALL }}
        run: npm install --global "${TARBALL:?set the variable PINNACE_TARBALL}"

      # The files can name any variable, so no secret may be in the environment of the preview.
      - name: Save the credentials
        env:
          CREDENTIALS: ${{ secrets.PINNACE_KUBECONFIG }}
        run: |
          umask 077
          echo "${CREDENTIALS:?set the secret PINNACE_KUBECONFIG}" > "$RUNNER_TEMP/kubeconfig"

      - name: Preview
        if: github.event_name == 'pull_request'
        run: |
          pinnace check --files sites/ --kubeconfig "$RUNNER_TEMP/kubeconfig" --format markdown |
            tee "$RUNNER_TEMP/preview.md"

      - name: Comment
        if: ${{ !cancelled() && github.event_name == 'pull_request' && github.event.pull_request.head.repo.full_name == github.repository }}
        env:
          GH_TOKEN: ${{ github.token }}
          NUMBER: ${{ github.event.number }}
        run: |
          cd "$RUNNER_TEMP"
          if [[ ! -s preview.md ]]; then
            echo "**Pinnace preview:** it did not run. The job's log has the cause." > preview.md
          fi
          issues=$GITHUB_API_URL/repos/$GITHUB_REPOSITORY/issues
          id=$(gh api --paginate "$issues/$NUMBER/comments" --jq '.[]
            | select(.user.login == "github-actions[bot]")
            | select(.body | startswith("**Pinnace preview:**")) | .id' | tail -n 1)
          if [[ -n $id ]]; then
            gh api --silent --method PATCH "$issues/comments/$id" --field body=@preview.md
          else
            gh api --silent --method POST "$issues/$NUMBER/comments" --field body=@preview.md
          fi

      - name: Wait for the sites
        if: github.event_name == 'push'
        run: pinnace fleet --files sites/ --kubeconfig "$RUNNER_TEMP/kubeconfig" --wait --timeout 5m
