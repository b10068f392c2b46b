#!/bin/sh
# Makes the root file system that the hosts of a lab share: Debian with systemd, Docker and sshd. Firewalls, etcd and HAProxy are off.
# Arguments: the folder, Debian's suite, the backend of iptables, and further packages. Run it in a mount namespace of its own.
set -eu
root=$1 suite=$2 backend=$3
shift 3
export DEBIAN_FRONTEND=noninteractive LC_ALL=C

# A release that is newer than debootstrap has no script of its own.
debootstrap --variant=minbase "$suite" "$root" "${DEBIAN_MIRROR:-}" sid

touch "$root/etc/hosts"
for path in /etc/hosts /dev /proc; do mount --bind "$path" "$root$path"; done
printf '#!/bin/sh\nexit 101\n' >"$root/usr/sbin/policy-rc.d"
chmod 755 "$root/usr/sbin/policy-rc.d"
chroot "$root" apt-get install -y --no-install-recommends -o Dpkg::Options::=--force-unsafe-io \
  systemd systemd-sysv dbus openssh-server sudo docker.io iproute2 iptables curl procps kmod ufw firewalld \
  busybox etcd-server etcd-client haproxy "$@"

chroot "$root" sh -es "$backend" <<'INSIDE'
apt-get clean
update-alternatives --set iptables "/usr/sbin/iptables-$1"
update-alternatives --set ip6tables "/usr/sbin/ip6tables-$1"
systemctl disable ufw firewalld etcd haproxy
# The first three would change the kernel that all hosts share, and the others only cost time.
systemctl mask systemd-sysctl.service systemd-modules-load.service systemd-binfmt.service timers.target getty.target
useradd -m -s /bin/bash ops
echo 'ops ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/ops
chmod 440 /etc/sudoers.d/ops
echo 'AuthorizedKeysFile /etc/ssh/authorized_keys' >/etc/ssh/sshd_config.d/lab.conf
rm -f /etc/ssh/ssh_host_* /etc/machine-id /var/lib/dbus/machine-id /etc/hostname /etc/resolv.conf
touch /etc/resolv.conf
mkdir -p /etc/docker
echo '{"storage-driver": "overlay2"}' >/etc/docker/daemon.json
INSIDE

if ! setpriv --dump | grep -q 'bounding set:.*sys_resource'; then
  install "$(dirname "$0")/runc.sh" "$root/usr/local/sbin/runc"
fi
