#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Runs one step of quorate adopt on a node. The arguments are VERB PROGRAM STACK DEVICE, where
# PROGRAM is the path of quorate, STACK is the stack to migrate to, and DEVICE is none, plain or
# tls, depending on the quorum device. This is a script because migrating back to Pacemaker removes
# the program. It runs with "sh -e", after the other scripts in this directory.
# Every verb may be repeated.
verb=$1 program=$2 to=$3 device=$4
shift 4
export LC_ALL=C DEBIAN_FRONTEND=noninteractive

# This file lists the units to enable at boot. Installing packages changes which units are enabled.
enabled_units=/var/lib/pacemaker/adopt.units

fail() {
	echo "$*" >&2
	exit 1
}

# setting NAME FILE...: prints the last value of a variable in environment files.
setting() {
	variable=$1
	shift
	grep -shE "^[[:space:]]*$variable=" "$@" | tail -n 1 | sed 's/^[^=]*=//; s/[[:space:]]*$//' | tr -d "\"'"
}

packaged() { dpkg-query -S /usr/sbin/quorate >/dev/null 2>&1 || rpm_packaged; }

# debian_version NAME PREFERENCES: if Quorate's alias of a package is installed, prints "=" and the
# version of Debian's package. apt would otherwise keep the alias, whose version is higher.
debian_version() {
	[ "$(dpkg-query -W -f '${Source}' "$1" 2>/dev/null)" = quorate-aliases ] || return 0
	apt-cache -o Dir::Etc::PreferencesParts="$2" -o Dir::State::status=/dev/null -o Dir::Cache::pkgcache= policy "$1" |
		sed -n 's/^ *Candidate: /=/p'
}

packages() (
	if rpm_packaged; then
		rpm_packages "$@"
		exit
	fi
	if [ "$to" = Quorate ]; then
		set -- "$@" quorate
	else
		# Quorate's package pins Debian's stack out. Give apt all preferences except that pin.
		preferences=$(mktemp -d) || exit
		trap 'rm -rf "$preferences"' EXIT
		find /etc/apt/preferences.d -mindepth 1 -maxdepth 1 ! -name quorate-cli-utils.pref -exec ln -s -t "$preferences" {} +
		# Pin Quorate's aliases of these packages out instead.
		names='corosync pacemaker pacemaker-cli-utils'
		if [ "$device" != none ]; then names="$names corosync-qdevice"; fi
		printf 'Package: %s\nPin: version *-99\nPin-Priority: -1\n' "$names" >"$preferences/00-quorate-aliases.pref"
		set -- "$@" -o Dir::Etc::PreferencesParts="$preferences" --allow-downgrades
		for name in $names; do set -- "$@" "$name$(debian_version "$name" "$preferences")"; done
	fi
	apt-get install -qq --no-install-recommends -o Dpkg::Options::=--force-confold -o DPkg::Lock::Timeout=60 "$@"
)

installed() {
	case $(pacemakerd --version 2>/dev/null) in
	*Quorate*) echo Quorate ;;
	Pacemaker*) echo Pacemaker ;;
	esac
}

# tested PROGRAM...: reports the result of checking the configuration with a corosync.
tested() {
	if said=$("$@" -t 2>&1); then
		echo "$said" | sed -n 's/^warning: /remark /p'
	else
		echo "obstacle $to refuses corosync.conf: $(echo "$said" | tr '\n' ' ')"
	fi
}

# check_drop_in FILE: reports the settings of a drop-in that Quorate's units do not support.
check_drop_in() {
	keys=$(sed -n '/^[[:space:]]*\[Service\]/,/^[[:space:]]*\[[UI]/s/^[[:space:]]*\([A-Z][A-Za-z0-9]*\)[[:space:]]*=.*/\1=/p' "$1" | sort -u)
	if echo "$keys" | grep -qx ExecStart=; then
		echo "obstacle $1 replaces the command that starts Quorate's daemons: remove its ExecStart="
	fi
	keys=$(echo "$keys" | grep -vxE '(Environment(File)?|(Pass|Unset)Environment|Limit[A-Z]+|CPUAffinity|Exec[A-Za-z]+|TimeoutStartSec)=' | xargs)
	if [ -n "$keys" ]; then echo "remark $keys in $1 will not reach the daemons, whose units are quorate-*.service"; fi
}

check_for_quorate() {
	if [ ! -x "$program" ]; then
		echo "obstacle there is no $program: install quorate-common, or copy the program there"
		return
	fi
	echo "build $("$program" version)"
	tested "$program" corosync
	case $(pacemakerd --version 2>/dev/null) in "Pacemaker "[01].*) echo "obstacle Pacemaker is older than 2.0: upgrade it first" ;; esac
	echo "timeouts $(for key in token consensus; do corosync-cmapctl -g runtime.config.totem.$key 2>/dev/null | sed -n 's/.* = //p'; done | xargs)"
	check_watchdog_for_quorate
	grep -shE '^(PCMK_[a-z_]*|COROSYNC_OPTIONS)="?[^"]' /etc/default/pacemaker /etc/default/corosync /etc/sysconfig/pacemaker /etc/sysconfig/corosync |
		sed -E '/^PCMK_(node_start_state|authkey_location)=/d; s/^([^=]*).*/remark \1 has no effect on the daemons of Quorate/'
	for file in $(systemctl show -P FragmentPath corosync.service pacemaker.service | grep ^/etc/); do
		echo "obstacle $file would hide the unit of Quorate: remove it"
	done
	for file in $(systemctl show -P DropInPaths corosync.service pacemaker.service); do check_drop_in "$file"; done
	if ! packaged && { rpm_based || ! command -v dpkg-divert >/dev/null; }; then
		echo "remark an update of the packages of corosync or Pacemaker would overwrite Quorate's programs: exclude them from updates"
	fi
}

check_for_pacemaker() {
	if [ -e /run/quorate-sbd.json ]; then
		echo "obstacle lrmd watches SBD disks, which Pacemaker leaves to sbd: move SBD_DEVICE to /etc/default/sbd, enable sbd and restart corosync"
	fi
	check_watchdog_for_pacemaker
	if packaged; then return; fi
	if [ -x /usr/sbin/pacemakerd.distrib ] && [ -x /usr/sbin/crm_mon.distrib ]; then
		tested /usr/sbin/corosync.distrib
	elif rpm_based; then
		echo "obstacle Pacemaker is not installed beneath Quorate: stop the node, run quorate install --remove, and install pacemaker"
	else
		echo "obstacle Pacemaker is not installed beneath Quorate: apt install pacemaker pacemaker-cli-utils"
	fi
}

lockspaces() { ls /sys/kernel/dlm 2>/dev/null | xargs; }

# check_clients reports the programs and lockspaces that would not survive the stop of the messaging
# layer. Lockspaces would be abandoned, and the other nodes would fence this one.
check_clients() {
	spaces=$(lockspaces)
	if [ -n "$spaces" ]; then
		echo "obstacle DLM has the lockspaces $spaces: unmount the cluster file systems and stop the shared volume groups"
	fi
	corosync-cpgtool 2>/dev/null | awk 'NR > 1 && /^[^ \t]/ {
		sub(/\\x00$/, "", $1)
		if ($1 == "dlm:controld")
			print "obstacle dlm_controld is running: stop its resource or dlm.service, and start it after the migration"
		else if ($1 !~ /^(crmd(-[a-z]+)?|attrd|cib|stonith-ng|pacemakerd|sbd:cluster|dlm:ls:.*)$/)
			print "obstacle a program uses the process group " $1 ", and would lose its connection: " \
				"stop that program, and start it after the migration"
	}'
}

check() {
	if [ "$to" = Quorate ]; then check_for_quorate; else check_for_pacemaker; fi
	check_device
	check_sbd
	check_clients
	if systemctl --quiet is-active corosync-notifyd.service; then echo "remark corosync-notifyd will stop: start it after the migration"; fi
	if rpm_packaged; then
		check_rpm_packages
	elif packaged; then
		if said=$(packages --simulate 2>&1); then
			echo "remark apt will remove $(echo "$said" | awk '$1 == "Remv" { print $2 }' | xargs)"
		else
			echo "obstacle apt cannot install $to: $(echo "$said" | tail -n 1)"
		fi
	fi
}

has_agent() {
	if [ "$to" = Quorate ] && is_removed_with_pacemaker "$1"; then return 1; fi
	case $to:$1 in
	Pacemaker:ocf:quorate:* | Pacemaker:heartbeat:* | Pacemaker:stonith:fence_quorate*) return 1 ;;
	Pacemaker:ocf:pacemaker:*) ;; # these agents are installed with Pacemaker
	Pacemaker:ocf:*) [ -x "/usr/lib/ocf/resource.d/$(echo "${1#ocf:}" | tr : /)" ] ;;
	Quorate:*) [ ! -x "$program" ] || "$program" crm_resource --show-metadata "$1" >/dev/null 2>&1 ;;
	esac
}

is_enabled() { systemctl --quiet is-enabled "$1" 2>/dev/null; }

units_to_enable() {
	for unit in corosync.service pacemaker.service; do
		if is_enabled $unit || is_enabled quorate.target; then echo $unit; fi
	done
	[ "$device" != none ] || return 0
	# Quorate starts the quorum device together with the messaging layer.
	if is_enabled corosync-qdevice.service || { [ "$to" = Pacemaker ] &&
		{ is_enabled corosync.service || is_enabled pacemaker.service || is_enabled quorate.target; }; }; then
		echo corosync-qdevice.service
	fi
}

switch() {
	if [ ! -e $enabled_units ]; then
		units_to_enable >$enabled_units.new
		mv $enabled_units.new $enabled_units
	fi
	if packaged; then
		packages
	elif [ "$to" = Quorate ]; then
		"$program" install
	elif [ -x /usr/sbin/quorate ]; then
		/usr/sbin/quorate install --remove
	fi
	enable_units
}

enable_units() {
	[ -e $enabled_units ] || return 0
	rm -f /etc/systemd/system/multi-user.target.wants/quorate.target
	systemctl disable corosync.service pacemaker.service $device_unit
	xargs -r systemctl enable <$enabled_units
	rm $enabled_units
}

# stop UNIT...: systemctl exits with 5 for a unit that does not exist.
stop() { for unit; do systemctl stop "$unit" || [ $? = 5 ]; done; }

device_unit=
if [ "$device" != none ]; then device_unit=corosync-qdevice.service; fi

case $verb in
look)
	echo "stack $(installed)"
	if systemctl --quiet is-active pacemaker.service; then echo runs; fi
	if [ -n "$(replaced_handlers)" ]; then echo handlers-replaced; fi
	if [ "$(installed)" != "$to" ]; then check; fi
	;;
lacks)
	for agent; do has_agent "$agent" || echo "$agent"; done
	;;
prepare)
	if packaged; then packages --download-only; fi
	umask 077
	mkdir -p /var/backups
	# tar exits with 1 if a file changed meanwhile.
	tar -C / -czf "/var/backups/quorate-$(date -u +%Y%m%dT%H%M%SZ).tar.gz" etc/corosync var/lib/pacemaker/cib || [ $? = 1 ]
	if [ "$device" = tls ] && [ "$(installed)" != "$to" ]; then convert_certificates install; fi
	;;
clients) check_clients ;;
leases) for config; do leases "$config"; done ;;
replace-handlers) replace_handlers "$@" ;;
restore-handlers) restore_handlers ;;
device) device_state ;;
sbd-armed) sbd_armed ;;
sbd-disks) if sbd_runs && ! sbd_diskless; then echo disks; fi ;;
stop-sbd) stop_sbd ;;
stop-manager)
	stop pacemaker.service &
	stopping=$!
	release_pacemakerd $stopping
	wait $stopping
	;;
stop-ring)
	# Stopping the resource managers can take minutes, so the earlier check may be out of date.
	[ -z "$(lockspaces)" ] || fail "DLM has the lockspaces $(lockspaces): unmount the cluster file systems and stop the shared volume groups"
	stop $device_unit corosync.service quorate.target
	;;
switch) switch ;;
start)
	enable_units # An interrupted installation of Debian's packages may have started the node.
	# With the first file, crmd ignores PCMK_node_start_state, which would stop the running services.
	# The second one tells messagingd that a controller has run on this machine.
	if [ -d /run/quorate ]; then : >/run/quorate/controller-started && : >>/run/quorate/boot-id; fi
	systemctl start corosync.service $device_unit pacemaker.service
	;;
esac
