#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Usage: source.sh DIRECTORY RELEASE PACKAGE
#
# Unpacks a Debian source package into DIRECTORY, unless that directory exists. It uses the machine's Debian mirror
# with private package lists, so it changes nothing in the machine's apt configuration.
set -eu
tree=$1 release=$2 package=$3
mkdir -p "$(dirname "$tree")"
exec 9>"$tree.lock"
flock 9
[ ! -d "$tree" ] || exit 0

work=$tree.new
rm -rf "$work"
trap 'rm -rf "$work"' EXIT
mkdir -p "$work/lists/partial" "$work/cache" "$work/tree"
cd "$work"
# shellcheck disable=SC2016 # apt expands the field
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)
echo "deb-src [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] ${mirror:-http://deb.debian.org/debian} $release main" >sources.list
private_apt() {
	apt-get -qq -o Dir::Etc::SourceList="$work/sources.list" -o Dir::Etc::SourceParts=/dev/null \
		-o Dir::State::Lists="$work/lists" -o Dir::Cache="$work/cache" "$@"
}
private_apt update
private_apt --download-only source "$package"
tar -x --strip-components=1 -C tree -f ./*.orig.tar.?z
mv tree "$tree"
