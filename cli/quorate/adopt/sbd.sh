#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# The functions of node.sh that concern sbd and watchdogs.

sbd_setting() { setting "$1" /etc/sysconfig/sbd /etc/default/sbd; }

sbd_runs() { systemctl --quiet is-active sbd.service; }

sbd_enabled() { systemctl --quiet is-enabled sbd.service 2>/dev/null; }

sbd_disks() {
	sbd_setting SBD_DEVICE | tr ';' ' '
	sbd_setting SBD_OPTS | grep -oE '(^| )-d *[^ ]+' | sed 's/^ *-d *//'
}

sbd_diskless() { [ -z "$(sbd_disks | xargs)" ]; }

# sbd_watchdog prints the device that sbd feeds, or "software" if it only has its own timer.
sbd_watchdog() {
	case $(sbd_setting SBD_WATCHDOG):$(sbd_setting SBD_WATCHDOG_DEV) in
	[nNfF0]* | [oO][fF]* | *:/dev/null) echo software ;;
	*:) echo /dev/watchdog ;;
	*) sbd_setting SBD_WATCHDOG_DEV ;;
	esac
}

lrmd_watchdog() { setting WATCHDOG_DEVICE /etc/default/quorate | grep . || echo /dev/watchdog; }

# cannot_disarm DEVICE succeeds if the driver keeps counting down after the device has been closed.
cannot_disarm() {
	name=$(basename "$(realpath -m "$1")")
	if [ "$name" = watchdog ]; then name=watchdog0; fi
	grep -qsx 1 "/sys/class/watchdog/$name/nowayout"
}

check_sbd() {
	nowayout="cannot be disarmed, and would reset the node when the stack stops: load its driver without nowayout=1"
	if sbd_runs; then
		if cannot_disarm "$(sbd_watchdog)"; then echo "obstacle $(sbd_watchdog) $nowayout"; fi
	elif cannot_disarm "$(lrmd_watchdog)"; then
		echo "watchdog-obstacle $(lrmd_watchdog) $nowayout"
	fi
	sbd_enabled || return 0
	if sbd_diskless; then echo diskless; fi
	# A node without its disks survives only as long as its stack runs.
	for disk in $(sbd_disks); do
		timeout 20 sbd -d "$disk" dump >/dev/null 2>&1 || echo "obstacle cannot read the SBD disk $disk: repair it first"
	done
}

check_watchdog_for_quorate() {
	if sbd_enabled; then
		said=$("$program" sbd beside) && holder=sbd || holder=lrmd
		echo "$said" | sed -n 's/^./remark &/p'
		if [ $holder = sbd ]; then
			sbd_diskless || echo "watchdog-remark stonith-watchdog-timeout will not fence this node while sbd holds its watchdog"
			return
		fi
	fi
	if [ "$(lrmd_watchdog)" != software ] && [ ! -c "$(lrmd_watchdog)" ]; then
		echo "watchdog-obstacle there is no watchdog $(lrmd_watchdog): set WATCHDOG_DEVICE in /etc/default/quorate"
	elif sbd_enabled && [ "$(sbd_watchdog)" != /dev/watchdog ] && [ -z "$(setting WATCHDOG_DEVICE /etc/default/quorate)" ]; then
		echo "watchdog-obstacle lrmd would use another watchdog than sbd: set WATCHDOG_DEVICE=$(sbd_watchdog) in /etc/default/quorate"
	fi
}

# Pacemaker relies on a watchdog whenever a process named sbd runs, and stops for good if none does.
check_watchdog_for_pacemaker() {
	if ! sbd_enabled; then
		echo "watchdog-obstacle Pacemaker needs sbd for watchdog fencing: install and enable sbd, or set stonith-watchdog-timeout=0"
	elif [ "$(sbd_watchdog)" = software ] && [ "$(lrmd_watchdog)" != software ]; then
		echo "watchdog-obstacle sbd would run without a watchdog: set SBD_WATCHDOG_DEV in /etc/default/sbd"
	elif [ "$(sbd_watchdog)" != software ] && [ ! -c "$(sbd_watchdog)" ]; then
		echo "watchdog-obstacle there is no watchdog $(sbd_watchdog): set SBD_WATCHDOG_DEV in /etc/default/sbd"
	else
		echo "sbd-timeout $(sbd_setting SBD_WATCHDOG_TIMEOUT | grep . || echo 5)"
	fi
}

# sbd_armed fails unless sbd runs and has opened its watchdog.
sbd_armed() {
	sbd_runs || fail "sbd is not running: see systemctl status sbd"
	[ "$(sbd_watchdog)" != software ] || return 0
	find "/proc/$(systemctl show -P MainPID sbd.service)/fd" -lname "$(realpath "$(sbd_watchdog)")" | grep -q . ||
		fail "sbd has not armed $(sbd_watchdog): see journalctl -u sbd"
}

# stop_sbd ends a diskless sbd, which disarms the watchdog. It would otherwise reset the node if the
# cluster were without a DC for too long while the nodes stop, or, without SBD_SYNC_RESOURCE_STARTUP,
# if it missed the announcement of the shutdown. Its unit refuses "systemctl stop".
stop_sbd() {
	sbd_runs && sbd_diskless || return 0
	systemctl kill --kill-who=main sbd.service
	timeout 60 sh -c 'until [ "$(systemctl show -P MainPID sbd.service)" = 0 ]; do sleep 0.2; done' ||
		fail "sbd has not stopped: see journalctl -u sbd"
}

# release_pacemakerd PID stands in for the stopped sbd until the process has ended. With
# SBD_SYNC_RESOURCE_STARTUP, pacemakerd does not exit before it has told sbd of its shutdown.
release_pacemakerd() {
	sbd_enabled && ! sbd_runs || return 0
	while [ -e "/proc/$1" ] && ! grep -qs '^State:.Z' "/proc/$1/status"; do
		timeout 10 crmadmin --pacemakerd --ipc-name=sbd >/dev/null 2>&1 || true
		sleep 0.5
	done
}
