#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# The functions that node.sh needs on distributions with RPM packages.

rpm_based() { [ ! -e /etc/debian_version ] && command -v rpm >/dev/null; }

rpm_packaged() { rpm_based && rpm -qf /usr/sbin/quorate >/dev/null 2>&1; }

rpm_manager() { if command -v zypper >/dev/null; then echo zypper; else echo dnf; fi; }

# rpm_packages [--simulate | --download-only] replaces the other stack's packages with those of $to.
rpm_packages() {
	mode=${1-}
	if [ "$to" = Quorate ]; then
		set -- quorate
	else
		set -- corosync pacemaker pacemaker-cli
		if [ "$device" != none ]; then set -- "$@" corosync-qdevice; fi
	fi
	case $(rpm_manager):$mode in
	zypper:--simulate) set -- --dry-run "$@" ;;
	zypper:--download-only) set -- --download-only "$@" ;;
	dnf:--simulate) set -- --setopt=tsflags=test "$@" ;;
	dnf:--download-only) set -- --downloadonly "$@" ;;
	esac
	if [ "$(rpm_manager)" = zypper ]; then
		zypper --non-interactive install --name --no-recommends --force-resolution "$@"
	else
		# By default, dnf would also remove the packages that only the old stack requires, such as the resource agents.
		dnf install --assumeyes --allowerasing --setopt=install_weak_deps=False --setopt=clean_requirements_on_remove=False "$@"
	fi
}

# rpm_removals reads the output of dnf or zypper, and prints the names of the packages that it would remove.
rpm_removals() {
	awk '
		!/^ / { section = $0; next }
		section ~ /^Removing/ && /^ [^ ]/ { print $1 }
		section ~ /going to be REMOVED/' | xargs
}

check_rpm_packages() {
	if said=$(rpm_packages --simulate 2>&1); then
		echo "remark $(rpm_manager) will remove $(echo "$said" | rpm_removals)"
	else
		echo "obstacle $(rpm_manager) cannot install $to: $(echo "$said" | tail -n 3 | tr '\n' ' ')"
	fi
}

# is_removed_with_pacemaker AGENT succeeds for an agent that belongs to Pacemaker's RPM packages and that Quorate lacks.
is_removed_with_pacemaker() {
	case $1 in ocf:pacemaker:*) ;; *) return 1 ;; esac
	rpm_packaged && ! "$program" install --list | grep -qxF "/usr/lib/quorate/ocf/pacemaker/${1##*:}"
}
