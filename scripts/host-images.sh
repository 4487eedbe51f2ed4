#!/bin/bash
# Creates the root folders of the test hosts in tests/ssh/: FOLDER/bare, FOLDER/mpi and FOLDER/slurm. Each extends the one before it.
# The packages come from the apt sources of this machine. They are only unpacked, which is quick and cannot start a service.
#
#   host-images.sh FOLDER
set -euo pipefail
umask 022
mkdir -p "$1"/apt/{lists,archives}/partial
cd "$1"
touch apt/status
apt=(apt-get -qq -o Dir::State::status="$PWD/apt/status" -o Dir::State="$PWD/apt" -o Dir::Cache="$PWD/apt" -o APT::Sandbox::User=root)

# Adds packages and their dependencies to an image, without those that an earlier call has unpacked.
unpack() {
  local image=$1
  shift
  "${apt[@]}" install --download-only --no-install-recommends "$@"
  printf '%s\0' apt/archives/*.deb | xargs -0 -n 1 -P 4 bash -o pipefail -ec '
    [ ! -e "$1.done" ] || exit 0
    dpkg-deb --fsys-tarfile "$1" | tar -x -C "$0" --keep-directory-symlink --exclude=./usr/share/{doc,info,locale,man}
    : >"$1.done"' "$image"
  chroot "$image" /sbin/ldconfig
}

add_account() {
  echo "$1:*:$2:$2::$3:/bin/bash" >>bare/etc/passwd
  echo "$1:*:$2:" >>bare/etc/group
  install -d -o "$2" -g "$2" "bare$3"
}

"${apt[@]}" update

for folder in bin sbin lib lib64; do
  mkdir -p bare/usr/$folder
  ln -s usr/$folder bare/$folder
done
unpack bare '?essential' '?exact-name(usr-is-merged)' mawk mount procps libstdc++6 libatomic1 netbase openssh-server iproute2 nftables tcsh tini
mkdir -p bare/{shared,opt,mnt,usr/local/bin}
rm -rf bare/var/run
ln -s ../run bare/var/run
ln -s mawk bare/usr/bin/awk
cp bare/usr/share/base-passwd/passwd.master bare/etc/passwd
cp bare/usr/share/base-passwd/group.master bare/etc/group
cp bare/usr/share/base-files/profile bare/etc/profile
printf '%s: files\n' passwd group hosts services protocols >bare/etc/nsswitch.conf
add_account sshd 100 /var/empty
add_account munge 101 /var/lib/munge
add_account slurm 102 /var/lib/slurm
add_account user 1000 /home/user
add_account other 1001 /home/other

cp -al bare mpi
unpack mpi openmpi-bin '?name(^libdnnl[0-9.]+$)'
# The scripts of the packages would create these links.
for name in mpirun mpiexec; do ln -s $name.openmpi mpi/usr/bin/$name; done
for file in mpi/usr/lib/libpsm1/*; do [ ! -e "$file" ] || ln -sf "${file#mpi}" mpi/usr/lib/libpsm_infinipath.so.1; done

cp -al mpi slurm
unpack slurm slurmctld slurmd slurm-client munge libpmix-dev
for file in slurm/usr/sbin/*-wlm; do [ ! -e "$file" ] || ln -s "${file##*/}" "${file%-wlm}"; done
install -d -o 101 -g 101 slurm/{etc,var/lib,var/log}/munge
install -d -o 102 -g 102 slurm/var/log/slurm slurm/var/lib/slurm/{slurmctld,slurmd}

rm -r apt
