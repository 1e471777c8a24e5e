#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Usage: unpack.sh DIRECTORY PACKAGE...
#
# Unpacks Debian packages into DIRECTORY, together with the dependencies that this machine lacks. It runs no
# maintainer scripts, and does nothing if DIRECTORY already holds these packages.
set -eu
tree=$1
shift
mkdir -p "$(dirname "$tree")"
exec 9>"$tree.lock"
flock 9
[ ! -d "$tree" ] || [ "$(cat "$tree.packages" 2>/dev/null)" != "$*" ] || exit 0

work=$tree.new
rm -rf "$work"
trap 'rm -rf "$work"' EXIT
mkdir -p "$work/partial" "$work/tree/usr"
download() {
	apt-get -qq -y -o Debug::NoLocking=1 -o Dir::Cache::archives="$work" --download-only --no-install-recommends --reinstall install "$@"
}
# The package lists may be missing or out of date.
download "$@" || { apt-get -qq update && download "$@"; }

# Merge /usr as Debian does, so that the tree can be laid over a root file system.
for d in bin lib lib64 sbin; do
	mkdir "$work/tree/usr/$d"
	ln -s "usr/$d" "$work/tree/$d"
done
for package in "$work"/*.deb; do
	dpkg-deb --fsys-tarfile "$package" >"$work/files.tar"
	tar -x --keep-directory-symlink -C "$work/tree" -f "$work/files.tar"
done
rm -rf "$tree"
mv "$work/tree" "$tree"
echo "$*" >"$tree.packages"
