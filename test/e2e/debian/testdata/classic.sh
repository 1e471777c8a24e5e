#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Installs Debian's cluster stack and the packages given as arguments. The stack is left stopped,
# with an empty CIB and with a configuration for all three nodes that tolerates a busy machine.
set -eu
apt-get install --no-install-recommends crmsh >/dev/null
systemctl stop pacemaker corosync
rm -f /var/lib/pacemaker/cib/*
apt-get install --no-install-recommends "$@" >/dev/null
sed 's/version: 2/&\n\ttoken: 10000/' /srv/corosync.conf >/etc/corosync/corosync.conf
install -m 400 /srv/id_ed25519 /etc/corosync/authkey
