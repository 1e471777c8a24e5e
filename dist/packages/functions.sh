#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# The functions that the maintainer scripts of Debian and RPM packages share. The build copies the
# rest of this file into the scripts, which set $package and $units.

# has_live_units succeeds if the package has units, and systemd runs in this root directory.
has_live_units() { [ -n "$units" ] && [ -d /run/systemd/system ]; }

# daemons_run looks at the processes, because units without one can stay active on a stopped node.
daemons_run() { systemctl show --value --property MainPID $units | grep -q '^[1-9]'; }

lockspaces() { ls /sys/kernel/dlm 2>/dev/null | paste -s -d ' '; }

# stop_daemons stops the package's units. A node moves its services away first, while it still has its programs.
stop_daemons() {
	if [ "$package" = quorate ]; then
		systemctl stop pacemaker.service
		if [ -n "$(lockspaces)" ]; then
			echo "quorate: waiting for the release of these DLM lockspaces: $(lockspaces)"
			echo "quorate: unmount their file systems and deactivate their volume groups now, or this node will be fenced"
		fi
	fi
	systemctl stop $units
}

back_up_cluster_files() {
	[ "$package" = quorate ] && [ -e /var/lib/pacemaker/cib/cib.xml ] || return 0
	copy=/var/backups/quorate-$(date -u +%Y%m%dT%H%M%SZ).tar.gz
	if mkdir -p /var/backups && (umask 077 && tar -C / -czf "$copy" etc/corosync var/lib/pacemaker/cib); then
		echo "quorate: the cluster's files remain in /etc/corosync and /var/lib/pacemaker; a backup is in $copy"
	fi
}

# advise_restart says how to restart the daemons. A package never does that, because an update must not move services.
advise_restart() {
	daemons_run || return 0
	if [ "$package" != quorate ]; then
		echo "$package: the old programs run until you restart them: systemctl restart $units"
		return
	fi
	echo "quorate: the old programs run until you restart them: systemctl restart corosync pacemaker"
	echo "quorate: to upgrade from release ad9bb27, first run: crm maintenance on. See upgrade.md in the manual."
	if [ -n "$(lockspaces)" ]; then
		echo "quorate: this node uses DLM. In maintenance mode, restart only pacemaker. Before you restart corosync, unmount"
		echo "quorate: the cluster file systems that are not managed resources, or the node will be fenced. See dlm.md in the manual."
	fi
}

# policy_forbids ACTION UNIT... succeeds if Debian's policy-rc.d forbids the action for one of the units.
policy_forbids() {
	[ -x /usr/sbin/policy-rc.d ] || return 1
	action=$1
	shift
	for unit; do
		/usr/sbin/policy-rc.d "$unit" "$action" >/dev/null || [ $? != 101 ] || return 0
	done
	return 1
}
