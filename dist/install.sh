#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Installs or removes a built tree:
#   DESTDIR=/tmp/image PREFIX=/usr dist/install.sh [remove|list]
# Called by make install and quorate install.
# With an empty DESTDIR it also creates the accounts and directories, and reloads systemd.
# Files of Debian's packages that have the same names are moved aside with dpkg-divert.
# They still receive updates there, and remove restores them. Without dpkg, they are only renamed.
# LAYOUT=rpm adds what RPM distributions expect, and is the default on such a machine.
# If the programs in BIN are for another architecture, HOST_BIN names a build that runs here.
set -eu
umask 022
cd "$(dirname "$0")/.."
: "${DESTDIR=}" "${PREFIX=/usr}" "${BIN=bin}" "${HOST_BIN=$BIN}"
mode=${1:-install}

rpm_based() { [ -z "$DESTDIR" ] && [ ! -e /etc/debian_version ] && command -v rpm >/dev/null; }
if rpm_based; then : "${LAYOUT:=rpm}"; else : "${LAYOUT:=debian}"; fi
case $LAYOUT in debian | rpm) ;; *) echo "LAYOUT must be debian or rpm, not $LAYOUT" >&2 && exit 2 ;; esac

sbin=$PREFIX/sbin
libexec=$PREFIX/libexec/quorate
share=$PREFIX/share
units=/usr/lib/systemd/system
daemons="messagingd cibd lrmd pengined transitiond crmd remoted qnetd consoled console-login"
# List the tools now, because remove may delete this program.
tools=$("$HOST_BIN/quorate" tools)

put() { # put MODE FILE TARGET
	case $mode in
	list) echo "$3" ;;
	# Replace the file in one step, because a running node may execute it at any moment.
	install) [ "$2" -ef "$DESTDIR$3" ] || { install -D -m "$1" "$2" "$DESTDIR$3.new" && mv -fT "$DESTDIR$3.new" "$DESTDIR$3"; } ;;
	# Another package may have installed a unit with this name since.
	remove) case $3 in
		"$units"/*) if grep -qis quorate "$DESTDIR$3"; then rm -f "$DESTDIR$3"; fi ;;
		*) rm -f "$DESTDIR$3" ;;
		esac ;;
	esac
}

link() { # link TO TARGET
	case $mode in
	list) echo "$2" ;;
	install) mkdir -p "$DESTDIR$(dirname "$2")" && ln -sfn "$1" "$DESTDIR$2" ;;
	remove) case $(readlink "$DESTDIR$2") in "$1" | "$sbin/quorate" | "$libexec/quick") rm -f "$DESTDIR$2" ;; esac ;;
	esac
}

# tool_links prints the absolute path of each tool's link.
tool_links() {
	echo "$tools" | while read -r dir name; do
		case $dir in
		sbin) echo "$sbin/$name" ;;
		-) ;;
		*) echo "/usr/$dir/$name" ;; # clients look here regardless of the prefix
		esac
		# Red Hat's clients look for Pacemaker's daemons in libexec, and those of SUSE in either place.
		if [ "$LAYOUT:$dir" = rpm:lib/pacemaker ]; then echo "/usr/libexec/pacemaker/$name"; fi
	done
}

programs() {
	put 755 "$BIN/quorate" "$sbin/quorate"
	for d in $daemons; do
		if [ -L "$BIN/$d" ] && [ "$mode" = install ]; then
			# Use a hard link, because a daemon looks for the others next to its own executable.
			mkdir -p "$DESTDIR$libexec"
			ln -f "$DESTDIR$sbin/quorate" "$DESTDIR$libexec/$d" 2>/dev/null || put 755 "$DESTDIR$sbin/quorate" "$libexec/$d"
		elif [ -x "$BIN/$d" ]; then
			put 755 "$BIN/$d" "$libexec/$d"
		fi
	done
	quick=
	if [ -x "$BIN/quick" ]; then
		put 755 "$BIN/quick" "$libexec/quick"
		quick=" $("$HOST_BIN/quick" | tr '\n' ' ') "
	fi
	link "$libexec/qnetd" "$PREFIX/bin/corosync-qnetd"
	tool_links | while read -r link; do
		# Do not replace crmsh. Our shell is still available as "quorate crm".
		case $link in */crm) if [ -e "$DESTDIR$link" ] && [ ! -L "$DESTDIR$link" ]; then continue; fi ;; esac
		case $quick in *" ${link##*/} "*) link "$libexec/quick" "$link" ;; *) link "$sbin/quorate" "$link" ;; esac
	done
}

system() {
	t=$(mktemp)
	for u in dist/systemd/*; do
		# The quorate program omits the console, which would slow the start of every tool.
		case $u in *console*) [ -e "$BIN/consoled" ] || [ "$mode" = remove ] || continue ;; esac
		sed "s|@LIBEXEC@|$libexec|g" "$u" >"$t"
		put 644 "$t" "$units/$(basename "$u")"
	done
	# Red Hat reserves the ID 189. systemd-sysusers keeps existing accounts, and picks another ID if that one is taken.
	if [ "$LAYOUT" = rpm ]; then id=189; else id=-; fi
	sed -E "s/^(g haclient|u hacluster) -/\1 $id/" dist/sysusers.d/quorate.conf >"$t"
	put 644 "$t" /usr/lib/sysusers.d/quorate.conf
	rm -f "$t"
	put 755 dist/start-daemons "$libexec/start-daemons"
	put 755 dist/unit-helper "$libexec/unit-helper"
	put 755 dist/generators/quorate "${units%/system}/system-generators/quorate"
	put 644 dist/tmpfiles.d/quorate.conf /usr/lib/tmpfiles.d/quorate.conf
	# Never overwrite or remove this file, because the administrator edits it.
	if [ "$mode" = install ] && [ ! -e "$DESTDIR/etc/default/quorate" ]; then put 644 dist/default/quorate /etc/default/quorate; fi
}

# rpm_files installs the files that only RPM distributions use.
rpm_files() {
	[ "$LAYOUT" = rpm ] || return 0
	# The settings have one file on all distributions. Keep a file that the administrator has put in the link's place.
	if [ -L "$DESTDIR/etc/sysconfig/quorate" ] || [ ! -e "$DESTDIR/etc/sysconfig/quorate" ]; then
		link ../default/quorate /etc/sysconfig/quorate
	fi
	for f in dist/firewalld/*; do put 644 "$f" "/usr/lib/firewalld/services/${f##*/}"; done
	put 644 dist/selinux/quorate.cil /usr/share/selinux/packages/quorate.cil
}

# agents installs the included agents in /usr/lib/quorate/ocf, which is searched after the
# directory of resource-agents. Those of our own provider also go to the standard
# directory, where other tools look for them.
agents() {
	(cd agents/scripts/ocf && find . -type f) | sed 's|^\./||' | while read -r f; do
		put 755 "agents/scripts/ocf/$f" "/usr/lib/quorate/ocf/$f"
		case $f in quorate/*) put 755 "agents/scripts/ocf/$f" "/usr/lib/ocf/resource.d/$f" ;; esac
	done
	for f in agents/scripts/fence_*; do put 755 "$f" "/usr/sbin/$(basename "$f")"; done
}

documents() {
	for m in docs/man/*.[1-8]; do put 644 "$m" "$share/man/man${m##*.}/$(basename "$m")"; done
	for f in dist/examples/*; do put 644 "$f" "$share/doc/quorate/examples/$(basename "$f")"; done
	for f in README.md CHANGELOG.md LICENSE LICENSE.GPL-3 "$BIN/THIRD-PARTY"; do
		if [ -e "$f" ] || [ "$mode" = remove ]; then put 644 "$f" "$share/doc/quorate/${f##*/}"; fi
	done
}

# monitoring installs the alert rules and the dashboard. They are not under doc, which some systems omit.
monitoring() {
	for f in dist/monitoring/*; do put 644 "$f" "$share/quorate/monitoring/${f##*/}"; done
}

# manual installs the pages of docs/ next to the README, in the layout of the source tree, so
# that their relative links work. That includes the man pages, to which the pages link.
manual() {
	find docs -path docs/man/src -prune -o -type f \( -name '*.md' -o -name '*.png' -o -name '*.[1-8]' \) -print |
		while read -r f; do put 644 "$f" "$share/doc/quorate/$f"; done
}

# bash looks for a completion file named after each command.
completions() {
	put 644 dist/completions/quorate "$share/bash-completion/completions/quorate"
	for tool in $(sed -n '1s/^#compdef //p' dist/completions/_quorate); do
		link quorate "$share/bash-completion/completions/$tool"
	done
	if [ "$LAYOUT" = rpm ]; then zsh=site-functions; else zsh=vendor-completions; fi
	put 644 dist/completions/_quorate "$share/zsh/$zsh/_quorate"
}

# The calls are not joined by &&, which would hide their failures from set -e.
everything() { programs; system; rpm_files; agents; documents; monitoring; manual; completions; }

# theirs prints those of our paths that belong to other installed packages. It prints them
# as dpkg knows them, because /lib and /usr/lib may be the same directory.
theirs() {
	ours=$(mktemp)
	(mode=list && everything) | sed 'p; s|^/usr/|/|' >"$ours"
	find /var/lib/dpkg/info -name '*.list' ! -name 'quorate*' -exec grep -hFxf "$ours" {} + || true
	rm -f "$ours"
}

# classic prints those of our paths that Debian's cluster stack also uses. They are diverted
# even if that stack is not installed, because installing crmsh or pcs pulls it in.
classic() {
	(mode=list && everything) | sed -nE '
		/\/(quorate|crm|fence_quorate.*)$/d
		\,^/usr/(s?bin|lib/pacemaker)/,p
		s,^/usr(/lib/systemd/system/(corosync|pacemaker|heartbeat)),\1,p'
}

# machine succeeds if the target is the running machine and not an image.
machine() { [ -z "$DESTDIR" ] && [ "$(id -u)" = 0 ]; }

debian() { machine && [ -d /var/lib/dpkg/info ] && ! rpm_based; }

# shared_paths prints those of our paths that other software may have too. crmsh's program is never replaced.
shared_paths() { (mode=list && everything) | sed '/quorate/d; \,/sbin/crm$,d'; }

# rename_theirs keeps other software's files as NAME.distrib, on a machine that has no dpkg-divert.
rename_theirs() {
	shared_paths | while read -r f; do
		if [ ! -e "$f" ] || readlink "$f" | grep -q quorate || grep -qs 'The Quorate authors' "$f"; then continue; fi
		echo "$f is kept as $f.distrib"
		mv -fT "$f" "$f.distrib"
	done
}

# restore_theirs undoes rename_theirs. A file that is in place again comes from an update, and is newer than the copy.
restore_theirs() {
	shared_paths | while read -r f; do
		[ -e "$f.distrib" ] || [ -L "$f.distrib" ] || continue
		if [ -e "$f" ]; then rm -f "$f.distrib"; else mv -fT "$f.distrib" "$f"; fi
	done
}

if [ "$mode" != list ] && debian && dpkg-query -S /usr/sbin/quorate >/dev/null 2>&1; then
	echo "Quorate is installed from packages on this machine: upgrade or remove it with apt" >&2
	exit 1
fi
if [ "$mode" != list ] && rpm_based && rpm -qf /usr/sbin/quorate >/dev/null 2>&1; then
	echo "Quorate is installed from packages on this machine: upgrade or remove it with dnf or zypper" >&2
	exit 1
fi
# A running node needs its programs to move its services away.
if [ "$mode" = remove ] && machine && systemctl --quiet is-active quorate-messagingd.service 2>/dev/null; then
	echo "This node is running. Stop it first: systemctl stop pacemaker corosync" >&2
	exit 1
fi
if [ "$mode" = remove ] && machine && systemctl --quiet is-active pacemaker_remote.service 2>/dev/null; then
	echo "This remote node is running. Stop it first: systemctl stop pacemaker_remote" >&2
	exit 1
fi
if [ "$mode" = install ] && machine && [ "$(systemctl show -P MainPID corosync.service 2>/dev/null)" -gt 0 ] 2>/dev/null; then
	echo "corosync is running on this machine. Stop it first, or keep its services running with: quorate adopt" >&2
	exit 1
fi

case $mode in
install)
	if debian; then
		theirs | while read -r f; do
			[ "$(dpkg-divert --truename "$f")" = "$f" ] || continue
			echo "$f is kept as $f.distrib"
			dpkg-divert --local --rename --quiet --add "$f"
		done
		classic | while read -r f; do dpkg-divert --local --no-rename --quiet --add "$f"; done
	elif machine; then
		rename_theirs
	fi
	everything
	;;
remove)
	if machine && [ -d /run/systemd/system ]; then systemctl stop 'quorate-drain.*' 'quorate-stop.*' 'cluster-hold-*'; fi
	everything
	rm -rf "$DESTDIR$libexec"
	for d in /usr/lib/quorate "$share/doc/quorate" "$share/quorate" /usr/lib/ocf/resource.d/quorate; do
		if [ -d "$DESTDIR$d" ]; then find "$DESTDIR$d" -depth -type d -empty -delete; fi
	done
	if debian; then
		{ theirs && classic; } | sort -u | while read -r f; do dpkg-divert --local --rename --quiet --remove "$f"; done
	elif machine; then
		restore_theirs
	fi
	;;
list) everything && exit ;;
*) echo "usage: $0 [remove|list]" >&2 && exit 2 ;;
esac

if machine; then
	if [ "$mode" = install ]; then
		if command -v systemd-sysusers >/dev/null; then systemd-sysusers quorate.conf; fi
		if command -v systemd-tmpfiles >/dev/null; then systemd-tmpfiles --create quorate.conf || true; fi
	fi
	if [ -d /run/systemd/system ]; then systemctl daemon-reload; fi
fi
