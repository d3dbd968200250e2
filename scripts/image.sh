#!/usr/bin/env bash
# Builds or publishes the container image of a release, with Docker.
#
#   image.sh build VERSION ARCH        builds from the source, tests, and saves to dist/release
#   image.sh push VERSION REPOSITORY   pushes the saved images as REPOSITORY:VERSION
set -euo pipefail
cd "$(dirname "$0")/.."

build() {
  local image=pinnace:$version-$1
  docker build --file packaging/Containerfile --tag "$image" .
  check_health "$image"
  mkdir -p dist/release
  docker save "$image" | gzip > "dist/release/pinnace-$version-image-$1.tar.gz"
}

# Runs the image as docs/install.md does, and waits up to a minute for its own health check.
check_health() {
  config=$(mktemp -d)
  echo 'services: []' > "$config/pinnace.yaml"
  chmod -R a+rX "$config"
  container=$(docker run --detach --read-only --cap-drop=all --security-opt=no-new-privileges \
    --health-interval=1s --volume "$config:/etc/pinnace:ro" "$1")
  trap 'docker logs "$container"; docker rm --force --volumes "$container"; rm -r "$config"' EXIT
  local state
  for _ in {1..60}; do
    state=$(docker inspect --format '{{.State.Health.Status}}' "$container")
    [[ $state == starting ]] || break
    sleep 1
  done
  [[ $state == healthy ]] || { echo "error: the container is $state" >&2; exit 1; }
}

push() {
  local arch tags=()
  for arch in amd64 arm64; do
    docker load --input "dist/release/pinnace-$version-image-$arch.tar.gz"
    docker tag "pinnace:$version-$arch" "$1:$version-$arch"
    docker push "$1:$version-$arch"
    tags+=("$1:$version-$arch")
  done
  docker buildx imagetools create --tag "$1:$version" "${tags[@]}"
}

version=${2:-}
case $#:${1:-} in
  3:build) build "$3" ;;
  3:push) push "$3" ;;
  *)
    echo 'usage: image.sh build VERSION ARCH | push VERSION REPOSITORY' >&2
    exit 2
    ;;
esac
