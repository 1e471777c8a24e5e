#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Builds RPM packages from a built tree: dist/rpm/build.sh DIRECTORY. Called by make rpm. The same
# commit and Go release produce identical packages. RPM_VERSION overrides their version, and
# MAINTAINER their packager.
set -eu
mkdir -p "$1"
out=$(realpath "$1")
cd "$(dirname "$0")/../.."
. dist/packages/common.sh

# quoted prints its argument as a YAML string.
quoted() { printf "'%s'" "$(printf %s "$1" | sed "s/'/''/g")"; }

# description prints the description of the Debian package with the given name.
description() {
	awk -v RS= -v name="$1" '$1 == "Package:" && $2 == name' dist/deb/control |
		sed -n '/^Description:/,$ { s/^Description://; s/pacemaker-common/pacemaker-schemas/; s/^/ /p; }'
}

# contents prints an entry for each file of a package, and for each directory that is Quorate's own.
contents() {
	while read -r file; do
		source=$all/$file type=file
		case $file in
		etc/*) type='config|noreplace' ;;
		usr/share/doc/quorate/LICENSE* | usr/share/doc/quorate/THIRD-PARTY) type=license ;;
		usr/share/doc/* | usr/share/man/*) type=doc ;;
		esac
		if [ -L "$source" ]; then source=$(readlink "$source") type=symlink; fi
		echo "- {src: '$source', dst: '/$file', type: '$type'}"
	done <"$stage/$1.list"
	awk '{ while (sub(/\/[^\/]*$/, "") && /quorate|pacemaker$/) print }' "$stage/$1.list" | sort -u |
		sed "s|.*|- {dst: '/&', type: dir, file_info: {mode: 0755}}|"
}

configuration() {
	awk -v RS= -v name="$1" '$1 == "name:" && $2 == name' dist/rpm/packages.yaml | sed "s/@VERSION@/$RPM_VERSION-1/g"
	cat <<-END
		version: '$RPM_VERSION'
		version_schema: none
		release: 1
		arch: $goarch
		maintainer: $(quoted "$MAINTAINER")
		license: GPL-2.0-or-later
		mtime: $date
		changelog: $stage/changelog.yaml
		disable_globbing: true
		scripts: {preinstall: $stage/pre, postinstall: $stage/post, preremove: $stage/preun, postremove: $stage/postun}
		rpm: {compression: zstd, buildhost: localhost, scripts: {posttrans: $stage/posttrans}}
		description: |
		$(description "$1")
		contents:
		$(contents "$1")
	END
}

: "${RPM_VERSION:=$(version)}" "${NFPM:=bin/tools/nfpm}"
date=$(date -u -d "@$SOURCE_DATE_EPOCH" +%FT%TZ)
cat >"$stage/changelog.yaml" <<-END
	- semver: '$RPM_VERSION-1'
	  date: $date
	  packager: $(quoted "$MAINTAINER")
	  changes: [{note: The changes are listed in /usr/share/doc/quorate/CHANGELOG.md.}]
END

DESTDIR=$all PREFIX=/usr LAYOUT=rpm dist/install.sh
split_files
find "$all" -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +

rm -f "$out"/quorate*.rpm
for list in "$stage"/*.list; do
	name=$(basename "$list" .list)
	for script in pre post preun postun posttrans; do scriptlet "$name" "dist/rpm/$script" >"$stage/$script"; done
	configuration "$name" >"$stage/nfpm.yaml"
	"$NFPM" package --packager rpm --config "$stage/nfpm.yaml" --target "$out"
done
