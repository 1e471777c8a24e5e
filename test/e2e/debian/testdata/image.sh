#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Creates the files that the nodes see under /srv, in the directory given as the argument.
set -eu
srv=$1/srv
chmod 755 "$1"
mkdir -p "$srv/apt"
cp testdata/prepare.sh testdata/classic.sh testdata/interrupt.sh testdata/web.crm testdata/corosync.conf "$srv"
cd ../../..
make -s build
cp bin/quorate "$srv"
dist/deb/build.sh "$srv/apt/quorate"
(umask 077 && TZ=Asia/Tokyo dist/deb/build.sh "$srv/apt/again")
DEB_VERSION=99 dist/deb/build.sh "$srv/apt/newer"
mkdir -p "$E2E_DEBIAN/partial" "$srv/apt/debian"
apt-get -qq -o Debug::NoLocking=1 -o Dir::Cache::archives="$E2E_DEBIAN" --download-only --no-install-recommends --reinstall install \
	corosync corosync-qdevice corosync-qnetd pacemaker pacemaker-cli-utils heartbeat crmsh pcs resource-agents fence-agents booth-pacemaker sbd openssh-server \
	ansible-core python3-apt libcpg-dev dlm-controld lvm2-lockd gfs2-utils ocfs2-tools
cd "$srv/apt/debian"
cp "$E2E_DEBIAN"/*.deb .
dpkg-scanpackages . >Packages
ssh-keygen -q -t ed25519 -N '' -f "$srv/id_ed25519"
