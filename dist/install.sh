#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Puts a built tree in place, or takes it away again:
#   DESTDIR=/tmp/image PREFIX=/usr dist/install.sh [remove|list]
# Called by make install and quorate install.
# With an empty DESTDIR it also makes the accounts and
# folders, and lets systemd read its units. Files of Debian's packages that have the
# same names are kept aside (dpkg-divert), are updated there, and come back with remove.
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
# Asked now, because remove may take this very program away.
tools=$("$BIN/quorate" tools)

put() { # put MODE FILE TARGET
	case $mode in
	list) echo "$3" ;;
	install) [ "$2" -ef "$DESTDIR$3" ] || install -D -m "$1" "$2" "$DESTDIR$3" ;;
	# A unit of that name may be another package's by now.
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

# tool_links prints the link of each tool: its path from the root.
tool_links() {
	echo "$tools" | while read -r dir name; do
		case $dir in
		sbin) echo "$sbin/$name" ;;
		-) ;;
		*) echo "/usr/$dir/$name" ;; # where clients look, whatever the prefix
		esac
	done
}

programs() {
	put 755 "$BIN/quorate" "$sbin/quorate"
	for d in $daemons; do
		if [ -L "$BIN/$d" ] && [ "$mode" = install ]; then
			# A hard link, because daemons look for each other beside their own file.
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
		# crmsh keeps its name; ours is "quorate crm" then.
		case $link in */crm) if [ -e "$DESTDIR$link" ] && [ ! -L "$DESTDIR$link" ]; then continue; fi ;; esac
		case $quick in *" ${link##*/} "*) link "$libexec/quick" "$link" ;; *) link "$sbin/quorate" "$link" ;; esac
	done
}

system() {
	t=$(mktemp)
	for u in dist/systemd/*; do
		# The console is not in the one program: every tool would start later for it.
		case $u in *console*) [ -e "$BIN/consoled" ] || [ "$mode" = remove ] || continue ;; esac
		sed "s|@LIBEXEC@|$libexec|g" "$u" >"$t"
		put 644 "$t" "$units/$(basename "$u")"
	done
	rm -f "$t"
	put 755 dist/generators/quorate "${units%/system}/system-generators/quorate"
	put 644 dist/sysusers.d/quorate.conf /usr/lib/sysusers.d/quorate.conf
	put 644 dist/tmpfiles.d/quorate.conf /usr/lib/tmpfiles.d/quorate.conf
	# It is the administrator's from then on.
	if [ "$mode" = install ] && [ ! -e "$DESTDIR/etc/default/quorate" ]; then put 644 dist/default/quorate /etc/default/quorate; fi
}

# Agents that ship. They are found under /usr/lib/quorate/ocf after those of
# resource-agents, where these are installed; those of our own provider also
# stand where clients list them.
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

# Shells look for a file of each command's name.
completions() {
	put 644 dist/completions/quorate "$share/bash-completion/completions/quorate"
	for tool in $(sed -n '1s/^#compdef //p' dist/completions/_quorate); do
		link quorate "$share/bash-completion/completions/$tool"
	done
	put 644 dist/completions/_quorate "$share/zsh/vendor-completions/_quorate"
}

# Not joined by &&, which would hide their failures from set -e.
everything() { programs; system; agents; documents; completions; }

# theirs prints which of our files belong to other packages of this machine, by the
# paths that dpkg knows: /lib and /usr/lib may be one folder.
theirs() {
	ours=$(mktemp)
	(mode=list && everything) | sed 'p; s|^/usr/|/|' >"$ours"
	find /var/lib/dpkg/info -name '*.list' ! -name 'quorate*' -exec grep -hFxf "$ours" {} + || true
	rm -f "$ours"
}

# classic prints the names of ours that Debian's stack has too. They are diverted even
# where it is not installed, because crmsh and pcs bring it along.
classic() {
	(mode=list && everything) | sed -nE '
		/\/(quorate|crm|fence_quorate.*)$/d
		\,^/usr/(s?bin|lib/pacemaker)/,p
		s,^/usr(/lib/systemd/system/(corosync|pacemaker|heartbeat)),\1,p'
}

# machine tells whether this is about the running machine itself.
machine() { [ -z "$DESTDIR" ] && [ "$(id -u)" = 0 ]; }

debian() { machine && [ -d /var/lib/dpkg/info ]; }

if [ "$mode" != list ] && debian && dpkg-query -S /usr/sbin/quorate >/dev/null 2>&1; then
	echo "Quorate is installed by packages on this machine: upgrade or remove it with apt" >&2
	exit 1
fi
# Without its programs a node could not give its services away any more.
if [ "$mode" = remove ] && machine && systemctl --quiet is-active quorate-messagingd.service 2>/dev/null; then
	echo "This node runs. Stop it first: systemctl stop pacemaker corosync" >&2
	exit 1
fi
if [ "$mode" = install ] && machine && [ "$(systemctl show -P MainPID corosync.service 2>/dev/null)" -gt 0 ] 2>/dev/null; then
	echo "corosync runs on this machine. Stop it first, or keep its services running with: quorate adopt" >&2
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
	everything
	rm -rf "$DESTDIR$libexec"
	for d in /usr/lib/quorate "$share/doc/quorate" /usr/lib/ocf/resource.d/quorate; do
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
fi
