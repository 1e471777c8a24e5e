#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Usage: image.sh DIRECTORY PACKAGE...
#
# Builds the guests' kernel, initrd and root disk in DIRECTORY, from the Debian sources that apt uses on this machine.
# The caller provides a private mount and PID namespace, so that an interrupted build leaves nothing mounted.
set -eu
out=$1 root=$1/tree
shift

# Quorate is unpacked at the first boot. This empty package stands for it, so that apt does not install Debian's corosync.
mkdir -p -m 755 "$out/placeholder/DEBIAN"
printf '%s\n' 'Package: quorate-placeholder' 'Version: 1' 'Architecture: all' 'Maintainer: The Quorate authors' \
	'Provides: corosync, pacemaker' 'Description: stands for Quorate' >"$out/placeholder/DEBIAN/control"
dpkg-deb --build "$out/placeholder"

apt-config dump Acquire::Check-Valid-Until Acquire::Check-Date Acquire::http Acquire::https >"$out/apt.conf"
apt-get indextargets --format 'deb $(REPO_URI) $(RELEASE) $(COMPONENT)' 'Origin: Debian' 'Identifier: Packages' | sort -u |
	mmdebstrap --variant=apt --aptopt="$out/apt.conf" --dpkgopt=force-unsafe-io \
		--dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-exclude=/usr/share/locale/*' \
		--dpkgopt='path-exclude=/lib/modules/*/kernel/sound/*' --dpkgopt='path-exclude=/lib/modules/*/kernel/drivers/gpu/*' \
		--dpkgopt='path-exclude=/lib/modules/*/kernel/drivers/media/*' \
		--dpkgopt='path-exclude=/lib/modules/*/kernel/drivers/net/wireless/*' \
		--essential-hook="dpkg --root=\"\$1\" --install '$out/placeholder.deb'" \
		--include="linux-image-amd64 tiny-initramfs systemd-sysv udev dbus kmod iproute2 procps psmisc e2fsprogs $*" \
		"$(. /etc/os-release && echo "$VERSION_CODENAME")" "$root" -

chroot "$root" mktirfs -o /initrd -m no -M no --include-modules=virtio_pci,virtio_blk,crc32c_generic,ext4 "$(ls "$root/lib/modules")"
mv "$root/initrd" "$out/initrd"
cp "$root"/boot/vmlinuz-* "$out/kernel"

cd "$root"
rm -f etc/apt/apt.conf.d/99mmdebstrap etc/resolv.conf etc/hostname var/lib/dbus/machine-id etc/iscsi/initiatorname.iscsi
: >etc/apt/sources.list
: >etc/machine-id
echo '/dev/vda / ext4 defaults 0 0' >etc/fstab
echo 'KERNEL=="vd?", ATTR{serial}=="local|shared", SYMLINK+="disk/by-id/$attr{serial}"' >etc/udev/rules.d/61-lab.rules
printf '%s\n' i6300esb virtio_net virtio_console virtio_rng >etc/modules-load.d/lab.conf

# Emulation is slow, so a guest starts only what every test needs. A test enables the services that it uses.
find etc/systemd/system/*.target.wants etc/rc?.d -type l -delete
rm -rf etc/systemd/system/*.service.requires etc/init.d/o2cb etc/init.d/ocfs2
# Quorate reads this file too. A test of Debian's sbd moves it back.
[ ! -e etc/default/sbd ] || mv etc/default/sbd etc/default/sbd.debian
for unit in getty.target systemd-logind.service systemd-binfmt.service modprobe@drm.service modprobe@efi_pstore.service; do
	ln -sf /dev/null "etc/systemd/system/$unit"
done
mkdir -p etc/systemd/system/systemd-udev-trigger.service.d
printf '%s\n' '[Service]' 'ExecStart=' 'ExecStart=udevadm trigger --action=add -s block -s net -s misc -s virtio-ports' \
	>etc/systemd/system/systemd-udev-trigger.service.d/lab.conf
touch etc/.updated var/.updated

# The fourth disk is a tar archive with everything that changes from one build to the next.
cat >etc/systemd/system/lab.service <<'END'
[Unit]
Description=Network and command channel of the test lab
Wants=network.target
Before=network.target network-online.target
[Service]
ExecStartPre=sh -c 'test -e /usr/sbin/lab-guest || { tar -C / --keep-directory-symlink -xf /dev/vdd && sync; }'
ExecStartPre=lab-guest prepare
ExecStart=lab-guest serve
TimeoutStartSec=10min
Restart=always
KillMode=process
OOMPolicy=continue
END
ln -s ../lab.service etc/systemd/system/multi-user.target.wants/

mke2fs -q -t ext4 -E lazy_itable_init=0 -d "$root" "$out/root" 3G
cd "$out"
rm -rf "$root" apt.conf placeholder placeholder.deb
