#!/usr/bin/env bash
# Usage, inside isolate.sh and a site's network namespace: boot.sh ROOT
# Boots systemd in the folder ROOT, with namespaces and cgroups of its own. It sees the machine's /usr
# through an overlay, ROOT/local as /usr/local, and no service but the journal. /sys and every sysctl
# are read-only.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/cgroups.sh"
[[ $(hostname) == pinnace-node ]] || { echo "run this inside isolate.sh" >&2; exit 2; }

mount_programs() {
  mount -t tmpfs tmpfs /run
  mkdir /run/usr /run/usr-work
  mount -t overlay -o lowerdir=/usr,upperdir=/run/usr,workdir=/run/usr-work overlay usr
  mount --bind local usr/local
  cp --no-dereference /bin /sbin /lib* .
  for folder in system system-generators; do
    mount -t tmpfs -o mode=755 tmpfs "usr/lib/systemd/$folder"
  done
  cp -a /usr/lib/systemd/system/{*.target,systemd-journald{.service,.socket,-dev-log.socket}} usr/lib/systemd/system
  mkdir -p etc/systemd/system/sysinit.target.wants
  ln -s /usr/lib/systemd/system/systemd-journald.service etc/systemd/system/sysinit.target.wants
  printf '[Journal]\nReadKMsg=no\nAudit=\n' > etc/systemd/journald.conf
}

mount_kernel_files() {
  mount_cgroups
  mount --bind -o ro /proc/sys /proc/sys
  for folder in proc sys; do mount --rbind "/$folder" "$folder"; done
  mount -t tmpfs -o mode=755 tmpfs dev
  cp -a /dev/{null,zero,full,random,urandom,tty} dev
  mkdir dev/pts
  mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
  ln -s pts/ptmx dev/ptmx
}

if [[ $$ != 1 ]]; then
  create_cgroups
  enter_cgroups
  exec unshare --mount --pid --uts --ipc --cgroup --kill-child --mount-proc "$0" "$@"
fi

mount --bind "$1" "$1"
cd "$1"
mkdir -p dev etc mnt proc root run sys usr var/{lib,log}
mkdir -m 1777 tmp var/tmp
mount_programs
mount_kernel_files
cp /etc/resolv.conf etc
echo '127.0.0.1 localhost' > etc/hosts
echo 'root:x:0:0::/root:/bin/sh' > etc/passwd
echo 'root:x:0:' > etc/group
: > etc/machine-id
pivot_root . mnt
umount --lazy /mnt
mount --make-rshared /
exec env -i container=other /usr/bin/setpriv \
  --bounding-set -sys_time,-sys_module,-sys_rawio,-audit_control,-audit_read,-syslog \
  /usr/lib/systemd/systemd
