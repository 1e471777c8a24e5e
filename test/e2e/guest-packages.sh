#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# This script unpacks Debian's kernel, BusyBox and QEMU into a directory, for the tests that
# boot a guest with its own watchdog. It installs nothing, and does nothing if the directory
# exists.
set -eu
export LC_ALL=C
tree=${1:?usage: guest-packages.sh DIRECTORY}
[ ! -d "$tree" ] || exit 0

kernel=$(apt-cache depends linux-image-amd64 | awk '$1 == "Depends:" { print $2; exit }')
if [ -z "$kernel" ]; then
	echo "apt does not know the package linux-image-amd64; run apt-get update on a Debian 12 machine" >&2
	exit 1
fi
# QEMU runs on this machine, so it needs only the libraries that are not installed.
missing=$(apt-get -s --no-install-recommends install qemu-system-x86 | awk '$1 == "Inst" { print $2 }')

work=$(mktemp -d "$tree.XXXXXX")
trap 'rm -rf "$work"' EXIT
# shellcheck disable=SC2086
(cd "$work" && apt-get -qq download "$kernel" busybox-static qemu-system-x86 qemu-system-common qemu-system-data seabios $missing)
for package in "$work"/*.deb; do
	dpkg-deb -x "$package" "$work/tree"
done
mv "$work/tree" "$tree"
