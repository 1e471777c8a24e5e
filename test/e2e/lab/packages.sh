#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Usage: packages.sh DIRECTORY PACKAGE...
#
# Installs Debian packages into a copy-on-write overlay of the host, and leaves the changed files in
# DIRECTORY/upper. The script must run in its own mount namespace.
set -eu
mkdir -p "$1" && cd "$1" && shift
exec 9>lock
flock 9
[ "$(cat installed 2>/dev/null)" != "$*" ] || exit 0
mkdir -p upper work root
mount -t overlay overlay -o lowerdir=/,upperdir=upper,workdir=work root
mount -t proc proc root/proc
mount --rbind /dev root/dev
for d in run tmp; do mount -t tmpfs tmpfs root/$d; done
mkdir root/run/lock
for f in /etc/resolv.conf /etc/hosts; do
	if mountpoint -q $f; then mount --bind $f root$f; fi
done
printf '#!/bin/sh\nexit 101\n' >root/usr/sbin/policy-rc.d
chmod 755 root/usr/sbin/policy-rc.d

# The nodes get Quorate without a package. This dummy package keeps apt from installing Debian's cluster stack.
# It provides the same versions as Quorate's package, because packages such as PAF depend on minimum versions.
mkdir -p root/tmp/stack/DEBIAN
cat >root/tmp/stack/DEBIAN/control <<END
Package: quorate-lab
Version: 2
Architecture: all
Maintainer: The Quorate authors
Provides: corosync (= 3.1.7-99), pacemaker (= 2.1.5-99)
Description: placeholder for the stack that the lab installs
END
dpkg-deb --build root/tmp/stack
install() {
	DEBIAN_FRONTEND=noninteractive chroot root apt-get -qy --no-install-recommends -o Dpkg::Options::=--force-unsafe-io install /tmp/stack.deb "$@"
}
# The package lists may be missing or out of date.
install "$@" || { chroot root apt-get -qq update && install "$@"; }
chroot root apt-get clean
echo "$*" >installed
