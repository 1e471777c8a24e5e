#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# The parts of the package builds that are the same for Debian and RPM. It is sourced in the top
# directory of a built tree. BIN is the directory of the programs to pack. If they are for another
# architecture, HOST_BIN is a directory with a build that runs on this machine.
umask 022
export LC_ALL=C TZ=UTC
: "${GO=go}" "${BIN=bin}" "${HOST_BIN=$BIN}" "${MAINTAINER:=The Quorate authors <quorate@example.org>}"
export BIN HOST_BIN

# history runs git quietly. Another user may own the clone, and a source archive has no history.
history() { git -c safe.directory='*' "$@" 2>/dev/null; }

# version prints the package version. An untagged commit sorts before its release if the
# release has no tag yet, and after it otherwise.
version() {
	release=$("$HOST_BIN/quorate" version | cut -d' ' -f2 | tr -d ,)
	commit=$(history log -1 --abbrev=7 --date=format-local:%Y%m%d%H%M%S --format=git%cd.%h) || true
	case $(history describe --tags --dirty --match "v$release") in
	"v$release") echo "$release" ;;
	'') echo "$release${commit:+~$commit}" ;;
	*) echo "$release+$commit" ;;
	esac
}

# owner sets $package to the package that contains a file. quorate-common shares no path with
# the distribution's cluster stack, so it can be installed while that stack is running.
owner() {
	case $1 in
	usr/sbin/quorate | etc/* | */sysusers.d/* | usr/share/doc/* | usr/share/quorate/monitoring/* | */man?/quorate*) package=quorate-common ;;
	usr/lib/firewalld/* | usr/share/selinux/*) package=quorate-common ;;
	*qnetd*) package=quorate-qnetd ;;
	*remoted* | *pacemaker_remote*) package=quorate-remote ;;
	*console*) package=quorate-console ;;
	*/crm | */crm.8.gz) package=quorate-crm ;;
	*/quick | usr/libexec/pacemaker/*) package=quorate-cli-utils ;;
	usr/libexec/* | usr/lib/systemd/*) package=quorate ;;
	*) package=quorate-cli-utils ;;
	esac
}

# split_files lists each file of the tree $all in $stage/PACKAGE.list.
split_files() {
	gzip -9nr "$all/usr/share/man"
	find "$all" ! -type d -printf '%P\n' | sort | while read -r file; do
		owner "$file"
		echo "$file" >>"$stage/$package.list"
	done
}

# scriptlet PACKAGE FILE prints a maintainer script, with the shared functions in place of the line "# @FUNCTIONS@".
scriptlet() {
	units=$(sed -n 's|^usr/lib/systemd/system/\([^/@]*\)$|\1|p' "$stage/$1.list" | xargs)
	sed '1,/^$/d' dist/packages/functions.sh >"$stage/functions"
	sed -e "s/@PACKAGE@/$1/; s/@UNITS@/$units/" -e "/^# @FUNCTIONS@\$/{r $stage/functions" -e 'd;}' "$2"
}

: "${SOURCE_DATE_EPOCH:=$(history log -1 --format=%ct || stat -c %Y go.mod)}"
export SOURCE_DATE_EPOCH
# Ask the program for its architecture, so that a package cannot be labeled with another one.
goarch=$($GO version -m "$BIN/quorate" | sed -n 's/.*[[:space:]]GOARCH=//p')
[ -n "$goarch" ] || { echo "cannot read the architecture of $BIN/quorate: run make build" >&2 && exit 1; }
stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
all=$stage/all
