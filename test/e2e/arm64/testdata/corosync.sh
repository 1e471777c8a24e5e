#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Usage: corosync.sh CACHE DIRECTORY
#
# Unpacks Debian's corosync for arm64 and its libraries into DIRECTORY. apt keeps its lists and downloads in CACHE,
# so that the machine's own architectures stay as they are.
set -eu
cache=$1
mkdir -p "$cache/lists/partial" "$cache/archives/partial" "$2"
exec 9>"$cache/lock"
flock 9
apt() {
	apt-get -qq -y -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o Debug::NoLocking=1 -o Dir::State::status=/dev/null \
		-o Dir::State::lists="$cache/lists" -o Dir::Cache="$cache" "$@"
}
if [ ! -e "$cache/complete" ]; then
	apt update
	apt install --download-only --no-install-recommends corosync
	: >"$cache/complete"
fi
for package in "$cache"/archives/corosync_*.deb "$cache"/archives/lib*.deb "$cache"/archives/zlib*.deb; do dpkg-deb --extract "$package" "$2"; done
