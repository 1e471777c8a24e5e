#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Turns a node into an ordinary Debian machine whose only apt sources are the lab's directories.
set -eu
rm -f /usr/sbin/policy-rc.d /etc/apt/sources.list.d/* /etc/apt/apt.conf.d/*packagekit /etc/apt/apt.conf.d/*appstream /var/lib/man-db/auto-update
for source in /srv/apt/quorate /srv/apt/debian; do
	if [ -d "$source" ]; then echo "deb [trusted=yes] file:$source ./"; fi
done >/etc/apt/sources.list
echo 'APT::Get::Assume-Yes "true"; quiet "2"; Dpkg::Use-Pty "false";' >/etc/apt/apt.conf.d/99lab
echo force-unsafe-io >/etc/dpkg/dpkg.cfg.d/lab
apt-get update
if [ -e /srv/id_ed25519 ]; then
	install -D -m 600 /srv/id_ed25519 /root/.ssh/id_ed25519
	install -m 600 /srv/id_ed25519.pub /root/.ssh/authorized_keys
	printf 'StrictHostKeyChecking accept-new\nLogLevel ERROR\nKexAlgorithms curve25519-sha256\n' >/root/.ssh/config
	ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key
	apt-get install openssh-server >/dev/null 2>&1
fi
