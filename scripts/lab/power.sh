#!/bin/sh
# `on NAME DISK ROOT` runs a host until it is shut down. `off NAME` cuts its power, and removes its cgroup.
# `cpu NAME` prints the CPU time that it has used, in microseconds.
# NAME is that of its network namespace and its cgroup. Run it in a mount namespace of its own, with which its mounts end.
set -eu
action=$1 name=$2
group=/sys/fs/cgroup/$name

# Hosts always get cgroup v2, which a machine with v1 has too, though without controllers.
[ -f /sys/fs/cgroup/cgroup.controllers ] || mount -t cgroup2 cgroup2 /sys/fs/cgroup

[ "$action" != cpu ] || exec sed -n 's/^usage_usec //p' "$group/cpu.stat"

if [ "$action" = off ]; then
  [ -d "$group" ] || exit 0
  echo 1 >"$group/cgroup.kill"
  while grep -q 'populated 1' "$group/cgroup.events"; do sleep 0.1; done
  exec find "$group" -depth -type d -exec rmdir {} +
fi

disk=$3 root=$4
mkdir "$group"
echo $$ >"$group/cgroup.procs"
mount -t overlay overlay -o "lowerdir=$root,upperdir=$disk/upper,workdir=$disk/work" "$disk/root"
mkdir -p /run/systemd/nspawn
mount -t tmpfs tmpfs /run/systemd/nspawn
export SYSTEMD_NSPAWN_API_VFS_WRITABLE=yes SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1
# nspawn mounts /sys before it enters the network namespace, which would show the links of the machine there.
exec nsenter --net="/run/netns/$name" systemd-nspawn --boot --directory="$disk/root" \
  --machine="$name" --keep-unit --register=no \
  --network-namespace-path="/run/netns/$name" --capability=all --system-call-filter='@keyring bpf' \
  --bind="$disk/docker:/var/lib/docker" --bind="$disk/containerd:/var/lib/containerd" \
  --resolv-conf=off --timezone=off --link-journal=no --console=pipe
