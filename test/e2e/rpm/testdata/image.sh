#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Usage: image.sh IMAGE TOOLS STACK
#
# Creates the nodes' files in IMAGE. TOOLS holds Debian's package managers, and STACK its corosync and Pacemaker.
set -eu
image=$1 tools=$2 stack=$3 srv=$1/srv data=$PWD/testdata
chmod 755 "$image"
mkdir -p "$srv/rpm/base" "$image/usr/lib" "$image/usr/share"
cp "$data/prepare.sh" "$data/classic.sh" ../debian/testdata/web.crm ../debian/testdata/corosync.conf "$srv"
cp -a "$tools/usr" "$tools/etc" "$image"
cp -a "$stack"/usr/lib/*-linux-gnu "$image/usr/lib"
cp -a "$stack/usr/share/pacemaker" "$image/usr/share"

cd ../../..
make -s rpm
cp bin/quorate "$srv"
cp -a bin/rpm "$srv/rpm/quorate"
(umask 077 && TZ=Asia/Tokyo dist/rpm/build.sh "$srv/rpm/again")
RPM_VERSION=99 dist/rpm/build.sh "$srv/rpm/newer"

for name in $(sed -n 's/^name: //p' "$data/base.yaml"); do
	{
		awk -v RS= -v name="$name" '$1 == "name:" && $2 == name' "$data/base.yaml"
		printf 'version_schema: none\narch: %s\n' "$(go env GOHOSTARCH)"
	} | sed "s|@STACK@|$stack|g; s|@DATA@|$data|g" >"$image/nfpm.yaml"
	bin/tools/nfpm package --packager rpm --config "$image/nfpm.yaml" --target "$srv/rpm/base"
done
rm "$image/nfpm.yaml"

for repository in base quorate; do
	LD_LIBRARY_PATH=$(echo "$tools"/usr/lib/*-linux-gnu) RPM_CONFIGDIR=$tools/usr/lib/rpm \
		"$tools/usr/bin/createrepo_c" --quiet --no-database "$srv/rpm/$repository"
done
