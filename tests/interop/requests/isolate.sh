#!/usr/bin/env bash
# Usage: isolate.sh STATE LOGS COMMAND…
# Runs COMMAND in new namespaces with no route out, in children of the caller's cgroups (v1).
# The folders STATE and LOGS take what it writes to /var/lib and /var/log. Its changes to /etc, /run
# and /var/cache stay in memory. The root mount, /sys and every sysctl outside net/ are read-only.
# When COMMAND exits, or on SIGTERM, all its processes, mounts and cgroups end.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/cgroups.sh"

protect_sysctls() {
  for folder in /proc/sys/*; do
    [[ $folder == /proc/sys/net ]] || mount --bind -o ro "$folder" "$folder"
  done
  # The kubelet exits unless it can set these. It gets plain files, and the machine keeps its values.
  for name in vm/{overcommit_memory,panic_on_oom} kernel/{panic,panic_on_oops,keys/root_max{keys,bytes}}; do
    cat "/proc/sys/$name" > "/run/sysctl-${name##*/}"
    mount --bind "/run/sysctl-${name##*/}" "/proc/sys/$name"
  done
}

run_inside() {
  local state=$1 logs=$2
  shift 2
  mount -t tmpfs -o mode=755 tmpfs /run
  mount_cgroups
  protect_sysctls
  mkdir /run/etc /run/etc-work "$state/tmp"
  mount -t overlay -o lowerdir=/etc,upperdir=/run/etc,workdir=/run/etc-work overlay /etc
  mount --bind "$state" /var/lib
  mount --bind "$logs" /var/log
  mount -t tmpfs tmpfs /var/cache
  mount -o remount,bind,ro /
  # unshare has made the mounts private, so they are shared only with the pods.
  mount --make-rshared /
  hostname pinnace-node
  ip link set lo up
  # This shell stays as PID 1, to reap the orphans that containerd leaves.
  TMPDIR=/var/lib/tmp "$@"
}

clean_up() {
  trap '' TERM INT
  for child in $(jobs -pr); do kill -KILL "$child" || true; done
  for group in "${groups[@]}"; do
    for _ in {1..100}; do
      find "$group" -depth -type d -exec rmdir {} + 2> /dev/null && break
      sleep 0.3
    done
    [[ ! -d $group ]] || echo "cannot remove the cgroup $group" >&2
  done
}

if [[ $$ == 1 && $1 == --inside ]]; then
  run_inside "${@:2}"
else
  trap clean_up EXIT
  trap 'exit 143' TERM INT
  create_cgroups
  (
    enter_cgroups
    exec unshare --net --mount --pid --uts --ipc --cgroup --kill-child --mount-proc "$0" --inside "$@"
  ) &
  wait $!
fi
