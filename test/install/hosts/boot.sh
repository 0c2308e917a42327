#!/usr/bin/env bash
# Boots the system in a folder with systemd: boot.sh SYSTEM FOLDER. What it changes goes to FOLDER. It must be the first process of namespaces of
# its own (pid, mount, net, cgroup, uts, ipc); it gets no disks, and cannot change the kernel's settings outside its network.
set -euo pipefail
[ $$ = 1 ] || { echo "not in a PID namespace of its own" >&2; exit 1; }
cd "$2"
mkdir -p upper work root docker
mount -t overlay overlay -o "lowerdir=$1,upperdir=$2/upper,workdir=$2/work" root
cd root
mkdir -p var/lib/docker old
mount --bind ../docker var/lib/docker
mount -t proc proc proc
mount --bind proc/sys/net proc/sys/net
mount --rbind proc/sys proc/sys
mount -o remount,bind,ro proc/sys
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs dev
cp -a /dev/{null,zero,full,random,urandom,tty} dev/
mkdir dev/pts
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
for unit in systemd-{sysctl,binfmt,modules-load,remount-fs}.service {getty,timers}.target sys-{kernel-{debug,tracing,config},fs-fuse-connections}.mount; do
  ln -sf /dev/null "etc/systemd/system/$unit"
done

# A host that is on no network gets one address, and no way out.
if ! ip link show eth0 >/dev/null 2>&1; then
  ip link add eth0 type veth peer name peer0
  ip address add 192.0.2.10/24 dev eth0
  ip link set peer0 up
  ip link set eth0 up
fi

pivot_root . old
umount --lazy /old
exec env -i container=test /usr/bin/setpriv --bounding-set -sys_boot,-sys_module,-sys_time,-sys_rawio,-syslog /lib/systemd/systemd
