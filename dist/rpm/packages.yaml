# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Each paragraph is the part of an nfpm configuration that is specific to one package.
#
# The provided versions are those that our tools report to crmsh and pcs. The conflicts leave those versions
# out, so that Quorate's packages do not conflict with each other. No package obsoletes another one, because
# an ordinary update would then replace a running Pacemaker.

name: quorate
depends: [quorate-cli-utils = @VERSION@, systemd >= 249, (dbus or dbus-1)]
recommends: [(quorate-crm or crmsh), openssh-clients]
provides: [corosync = 3.1.7-99, corosync-qdevice = 3.0.3-99, pacemaker = 2.1.5-99, pacemaker-ticket-support = 2.0]
conflicts: [corosync < 3.1.7-99, corosync > 3.1.7-99, corosync-qdevice < 3.0.3-99, corosync-qdevice > 3.0.3-99,
  pacemaker < 2.1.5-99, pacemaker > 2.1.5-99, heartbeat, cman, rgmanager]

name: quorate-common
depends: [systemd, coreutils, findutils, gawk, grep, gzip, sed, tar, util-linux]

name: quorate-cli-utils
depends: [quorate-common = @VERSION@, systemd, (iproute or iproute2)]
recommends: [resource-agents, pacemaker-schemas]
provides: [pacemaker-cli = 2.1.5-99]
conflicts: [pacemaker-cli < 2.1.5-99, pacemaker-cli > 2.1.5-99, corosync < 3.1.7-99, corosync > 3.1.7-99,
  corosync-qdevice < 3.0.3-99, corosync-qdevice > 3.0.3-99, pacemaker < 2.1.5-99, pacemaker > 2.1.5-99, heartbeat]

name: quorate-crm
depends: [quorate-cli-utils = @VERSION@]
provides: [crmsh = 4.4.1-99]
conflicts: [crmsh < 4.4.1-99, crmsh > 4.4.1-99]

name: quorate-qnetd
depends: [quorate-common = @VERSION@, systemd]
provides: [corosync-qnetd = 3.0.3-99]
conflicts: [corosync-qnetd < 3.0.3-99, corosync-qnetd > 3.0.3-99]

name: quorate-remote
depends: [quorate-cli-utils = @VERSION@, systemd, (dbus or dbus-1)]
provides: [pacemaker-remote = 2.1.5-99]
conflicts: [pacemaker-remote < 2.1.5-99, pacemaker-remote > 2.1.5-99]

name: quorate-console
depends: [quorate = @VERSION@]
