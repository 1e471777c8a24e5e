# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Each paragraph is the nfpm configuration of a package that stands in for one of a distribution.

name: base-system
version: 1
provides: [system-release = 1, /bin/sh, systemd = 252, dbus, iproute, coreutils, findutils, gawk, grep, gzip, sed, tar, util-linux]

name: resource-agents
version: 4.12.0

name: pcs
version: 0.11.5
depends: [pacemaker >= 2.1.0, corosync >= 3.0]

name: corosync
version: 3.1.7
contents:
- {src: '@STACK@/usr/sbin/corosync*', dst: /usr/sbin/}
- {src: '@STACK@/usr/lib/systemd/system/corosync.service', dst: /usr/lib/systemd/system/}
- {dst: /etc/corosync/uidgid.d, type: dir}
- {dst: /var/lib/corosync, type: dir}
- {dst: /var/log/cluster, type: dir}

name: pacemaker
version: 2.1.5
depends: [corosync, pacemaker-cli = 2.1.5-1, resource-agents]
scripts: {preremove: '@DATA@/pacemaker-preun.sh'}
contents:
- {src: '@STACK@/usr/sbin/pacemakerd', dst: /usr/sbin/}
- {src: '@STACK@/usr/lib/pacemaker/pacemaker-*', dst: /usr/lib/pacemaker/}
- {src: '@STACK@/usr/lib/systemd/system/pacemaker.service', dst: /usr/lib/systemd/system/}
- {src: '@STACK@/etc/default/pacemaker', dst: /etc/sysconfig/pacemaker, type: config|noreplace}

name: pacemaker-cli
version: 2.1.5
contents:
- {src: '@STACK@/usr/sbin/crm*', dst: /usr/sbin/}
- {src: '@STACK@/usr/sbin/cib*', dst: /usr/sbin/}
- {src: '@STACK@/usr/sbin/attrd_updater', dst: /usr/sbin/}
- {src: '@STACK@/usr/sbin/stonith_admin', dst: /usr/sbin/}
- {src: '@STACK@/usr/lib/ocf/resource.d/pacemaker/*', dst: /usr/lib/ocf/resource.d/pacemaker/}
