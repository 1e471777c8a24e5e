#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Installs or removes a built tree:
#   DESTDIR=/tmp/image PREFIX=/usr dist/install.sh [remove|list]
# Called by make install and quorate install.
# With an empty DESTDIR it also creates the accounts and directories, and reloads systemd.
# Files of Debian's packages that have the same names are moved aside with dpkg-divert.
# They still receive updates there, and remove restores them.
set -eu
umask 022
cd "$(dirname "$0")/.."
: "${DESTDIR=}" "${PREFIX=/usr}" "${BIN=bin}"
mode=${1:-install}

sbin=$PREFIX/sbin
libexec=$PREFIX/libexec/quorate
share=$PREFIX/share
units=/usr/lib/systemd/system
daemons="messagingd cibd lrmd pengined transitiond crmd remoted qnetd consoled console-login"
# List the tools now, because remove may delete this program.
tools=$("$BIN/quorate" tools)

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
		quick=" $("$BIN/quick" | tr '\n' ' ') "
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
	rm -f "$t"
	put 755 dist/start-daemons "$libexec/start-daemons"
	put 755 dist/unit-helper "$libexec/unit-helper"
	put 755 dist/generators/quorate "${units%/system}/system-generators/quorate"
	put 644 dist/sysusers.d/quorate.conf /usr/lib/sysusers.d/quorate.conf
	put 644 dist/tmpfiles.d/quorate.conf /usr/lib/tmpfiles.d/quorate.conf
	# Never overwrite or remove this file, because the administrator edits it.
	if [ "$mode" = install ] && [ ! -e "$DESTDIR/etc/default/quorate" ]; then put 644 dist/default/quorate /etc/default/quorate; fi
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
	put 644 dist/completions/_quorate "$share/zsh/vendor-completions/_quorate"
}

# The calls are not joined by &&, which would hide their failures from set -e.
everything() { programs; system; agents; documents; monitoring; manual; completions; }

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

debian() { machine && [ -d /var/lib/dpkg/info ]; }

if [ "$mode" != list ] && debian && dpkg-query -S /usr/sbin/quorate >/dev/null 2>&1; then
	echo "Quorate is installed from packages on this machine: upgrade or remove it with apt" >&2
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
	# On a node that an older release started, this activates the units that order its stop.
	if [ "$mode" = install ] && systemctl --quiet is-active quorate-messagingd.service 2>/dev/null; then
		systemctl start --no-block quorate-state@corosync.service quorate-state@pacemaker.service
	fi
fi
