#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Usage: fetch.sh source|programs DIRECTORY RELEASES PACKAGE[=VERSION]
#
# Unpacks a package of any Debian release into DIRECTORY, unless that directory exists. It uses the machine's Debian mirror
# with private package lists, so it changes nothing in the machine's apt configuration. RELEASES is a list of words, and the
# first release that has the package is used. VERSION may be a shell pattern.
#
# With "source", it unpacks the upstream source. With "programs", it unpacks the package with all of its dependencies.
# DIRECTORY/run then holds a script for each program in /usr/sbin, which runs it with the libraries and Pacemaker schemas of that release.
set -eu
kind=$1 tree=$2 releases=$3 package=$4
mkdir -p "$(dirname "$tree")"
exec 9>"$tree.lock"
flock 9
[ ! -d "$tree" ] || exit 0

work=$tree.new
rm -rf "$work"
trap 'rm -rf "$work"' EXIT
mkdir -p "$work/lists/partial" "$work/cache/archives/partial" "$work/tree"
cd "$work"
# shellcheck disable=SC2016 # apt expands the field
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)
type=deb action=install
[ "$kind" = programs ] || type=deb-src action=source
: >status
private_apt() {
	apt-get -qq -y -o Dir::Etc::SourceList="$work/sources.list" -o Dir::Etc::SourceParts=/dev/null \
		-o Dir::State::Lists="$work/lists" -o Dir::State::status="$work/status" -o Dir::Cache="$work/cache" "$@"
}
download() {
	for release in $releases; do
		echo "$type [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] ${mirror:-http://deb.debian.org/debian} $release main" >sources.list
		private_apt update && private_apt --download-only --no-install-recommends "$action" "$package" && return
		private_apt clean
	done
	return 1
}
download
if [ "$kind" = source ]; then
	tar -x --strip-components=1 -C tree -f ./*.orig.tar.?z
else
	for file in cache/archives/*.deb; do dpkg-deb -x "$file" tree; done
	libraries=$tree/usr/lib/$(uname -m)-linux-gnu
	mkdir -p tree/run
	for program in tree/usr/sbin/*; do
		cat >"tree/run/${program##*/}" <<-END
			#!/bin/sh
			export CIB_shadow_dir="\${CIB_shadow_dir:-/tmp}"
			PCMK_schema_directory='$tree/usr/share/pacemaker' exec '$libraries'/ld-linux* --library-path '$libraries' \\
				--argv0 '${program##*/}' '$tree/${program#tree/}' "\$@"
		END
		chmod +x "tree/run/${program##*/}"
	done
fi
mv tree "$tree"
