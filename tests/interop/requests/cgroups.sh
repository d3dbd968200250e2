# shellcheck shell=bash
# The cgroups (v1) of isolate.sh and boot.sh.

# The folders that create_cgroups has made.
groups=()

# Prints "FOLDER CONTROLLERS PATH" for each cgroup v1 hierarchy, and for the v2 one beside them.
hierarchies() {
  local controllers path folder
  while IFS=: read -r _ controllers path; do
    folder=${controllers#name=}
    echo "/sys/fs/cgroup/${folder:-unified} ${controllers:-v2} $path"
  done < /proc/self/cgroup
}

mount_cgroups() {
  # runc would find the inherited mounts in mountinfo.
  umount --recursive /sys/fs/cgroup
  mount -t sysfs -o ro sysfs /sys
  mount -t tmpfs -o mode=755 tmpfs /sys/fs/cgroup
  while read -r folder controllers _; do
    mkdir "$folder"
    case $controllers in
      v2) mount -t cgroup2 cgroup2 "$folder" ;;
      name=*) mount -t cgroup -o "none,$controllers" cgroup "$folder" ;;
      *) mount -t cgroup -o "$controllers" cgroup "$folder" ;;
    esac
  done < <(hierarchies)
  mount -o remount,ro /sys/fs/cgroup
}

create_cgroups() {
  while read -r folder controllers path; do
    [[ -d $folder ]] || continue
    group=$folder${path%/}/pinnace-node-$$
    mkdir "$group"
    groups+=("$group")
    case ,$controllers, in
      *,cpuset,*) for file in cpuset.{cpus,mems}; do cat "$group/../$file" > "$group/$file"; done ;;
      # By default, the node's 20 processes together would get the CPU share of one.
      *,cpu,*) echo 8192 > "$group/cpu.shares" ;;
    esac
  done < <(hierarchies)
}

enter_cgroups() {
  for group in "${groups[@]}"; do echo 0 > "$group/cgroup.procs"; done
}
