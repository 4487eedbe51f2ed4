#!/bin/bash
# The first process of a test host, in new namespaces. It prints its id on this machine, and ends the host when its input ends.
#
#   boot-host.sh NAME IMAGE DISK SHARED [FROM TO]…   FROM appears at TO, and is read-only
set -euo pipefail
name=$1 image=$2 disk=$3 shared=$4
shift 4
umask 022
read -r pid _ </proc/self/stat

mkdir -p "$disk"/{changes,work,root}
mount -t overlay overlay -o "lowerdir=$image,upperdir=$disk/changes,workdir=$disk/work" "$disk/root"
cd "$disk/root"
while [ $# -gt 0 ]; do
  if [ -d "$1" ]; then mkdir -p ".$2"; else install -D /dev/null ".$2"; fi
  mount --bind -o ro "$1" ".$2"
  shift 2
done
mount --bind "$shared" shared
mount -t proc proc proc
mount -t sysfs -o ro sysfs sys
mount -t tmpfs -o mode=755 tmpfs run
mount -t tmpfs -o mode=755 tmpfs dev
mkdir run/sshd dev/{shm,pts}
mount -t tmpfs tmpfs dev/shm
mount -t devpts -o newinstance,ptmxmode=666,gid=5 devpts dev/pts
cp -a /dev/{null,zero,full,random,urandom,tty} dev
ln -s pts/ptmx /proc/self/fd dev
ln -s fd/0 dev/stdin
ln -s fd/1 dev/stdout
ln -s fd/2 dev/stderr
hostname "$name"
pivot_root . mnt
umount -l /mnt

# A bridge loses its carrier with its last port, as when Docker runs no container.
ip -batch - <<END
link set lo up
link add docker0 up type bridge
address add 172.17.0.1/16 dev docker0
link add container master docker0 type veth
link delete container
END

echo "$pid"
exec tini -- cat
