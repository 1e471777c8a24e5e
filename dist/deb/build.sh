#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Builds Debian packages from a built tree, and an index that lets apt use their directory
# as a source: dist/deb/build.sh DIRECTORY. Called by make deb. The same commit and Go
# release produce identical packages. DEB_VERSION overrides their version, and
# DEB_MAINTAINER their maintainer.
set -eu
umask 022
export LC_ALL=C TZ=UTC
mkdir -p "$1"
out=$(realpath "$1")
cd "$(dirname "$0")/../.."

# history runs git quietly. Another user may own the clone, and a source archive has no history.
history() { git -c safe.directory='*' "$@" 2>/dev/null; }

# version prints the package version. An untagged commit sorts before its release if the
# release has no tag yet, and after it otherwise.
version() {
	release=$(bin/quorate version | cut -d' ' -f2 | tr -d ,)
	commit=$(history log -1 --abbrev=7 --date=format-local:%Y%m%d%H%M%S --format=git%cd.%h) || true
	case $(history describe --tags --dirty --match "v$release") in
	"v$release") echo "$release" ;;
	'') echo "$release${commit:+~$commit}" ;;
	*) echo "$release+$commit" ;;
	esac
}

# owner sets $package to the package that contains a file. quorate-common shares no path with
# Debian's cluster stack, so it can be installed while that stack is running.
owner() {
	case $1 in
	usr/sbin/quorate | etc/* | */sysusers.d/* | usr/share/doc/* | */man?/quorate*) package=quorate-common ;;
	*qnetd*) package=quorate-qnetd ;;
	*remoted* | *pacemaker_remote*) package=quorate-remote ;;
	*console*) package=quorate-console ;;
	*/crm | */crm.8.gz) package=quorate-crm ;;
	*/quick) package=quorate-cli-utils ;;
	usr/libexec/* | usr/lib/systemd/*) package=quorate ;;
	*) package=quorate-cli-utils ;;
	esac
}

# control prints a package's control file. The installed size is computed from the file
# sizes, because block counts differ between file systems.
control() {
	awk -v RS= -v name="$1" '$1 == "Package:" && $2 == name' dist/deb/control | sed "s/@VERSION@/$DEB_VERSION/g"
	cat <<-END
		Source: quorate
		Version: $DEB_VERSION
		Architecture: $arch
		Maintainer: $DEB_MAINTAINER
		Section: admin
		Priority: optional
		Installed-Size: $(find "$stage/$1/usr" -type f -printf '%s\n' | awk '{ k += int(($1 + 1023) / 1024) } END { print k }')
	END
}

# pin keeps apt from installing the named Debian packages while $package is installed, because
# that would remove $package. Asked for such a name, apt then selects the package that provides it.
# The file in /etc is a link and not a conffile, so that a removal lifts the pin without a purge.
pin() {
	file=usr/share/quorate/apt/$package.pref link=etc/apt/preferences.d/$package.pref
	mkdir -p "$all/${file%/*}" "$all/${link%/*}"
	cat >"$all/$file" <<-END
		Explanation: Installing these packages would remove $package.
		Package: $*
		Pin: version *
		Pin-Priority: -1
	END
	ln -s "/$file" "$all/$link"
	printf '%s\n' "$file" "$link" >>"$stage/$package.list"
}

# changelog prints a package's changelog in Debian's format.
changelog() {
	cat <<-END
		quorate ($DEB_VERSION) unstable; urgency=medium

		  * The changes are listed in /usr/share/doc/quorate/CHANGELOG.md.

		 -- $DEB_MAINTAINER  $(date -R -d "@$SOURCE_DATE_EPOCH")
	END
}

# pack builds a package from the files in its list, and prints its index entry.
pack() {
	tree=$stage/$1 deb=${1}_${DEB_VERSION}_$arch.deb
	mkdir -p "$tree/DEBIAN"
	(cd "$all" && xargs -d '\n' cp -al --parents -t "$tree" <"$tree.list")
	install -D -m 644 dist/deb/copyright "$tree/usr/share/doc/$1/copyright"
	changelog | gzip -9n >"$tree/usr/share/doc/$1/changelog.gz"
	control "$1" >"$tree/DEBIAN/control"
	conffiles=$(cd "$tree" && find . -path './etc/*' -type f -printf '/%P\n' | sort)
	if [ -n "$conffiles" ]; then echo "$conffiles" >"$tree/DEBIAN/conffiles"; fi
	units=$(sed -n 's|^usr/lib/systemd/system/\([^/@]*\)$|\1|p' "$tree.list" | xargs)
	for script in preinst postinst prerm postrm; do
		sed "s/@UNITS@/$units/" "dist/deb/$script" >"$tree/DEBIAN/$script"
		chmod 755 "$tree/DEBIAN/$script"
	done
	(cd "$tree" && find usr -type f -print0 | sort -z | xargs -0 md5sum) >"$tree/DEBIAN/md5sums"
	find "$tree" -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +
	dpkg-deb --root-owner-group --build "$tree" "$out/$deb" >&2
	cat "$tree/DEBIAN/control"
	printf 'Filename: ./%s\nSize: %s\nSHA256: %s\n\n' "$deb" "$(wc -c <"$out/$deb")" "$(sha256sum <"$out/$deb" | cut -d' ' -f1)"
}

: "${DEB_VERSION:=$(version)}" "${SOURCE_DATE_EPOCH:=$(history log -1 --format=%ct || stat -c %Y go.mod)}"
: "${DEB_MAINTAINER:=The Quorate authors <quorate@localhost>}"
export SOURCE_DATE_EPOCH DPKG_DEB_COMPRESSOR_TYPE="${DPKG_DEB_COMPRESSOR_TYPE:-zstd}"
arch=$(dpkg --print-architecture)
stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT

all=$stage/all
DESTDIR=$all PREFIX=/usr dist/install.sh
install -D -m 644 dist/deb/apt.conf "$all/etc/apt/apt.conf.d/01autoremove-quorate"
gzip -9nr "$all/usr/share/man"
find "$all" ! -type d -printf '%P\n' | sort | while read -r file; do
	owner "$file"
	echo "$file" >>"$stage/$package.list"
done
package=quorate-cli-utils
pin corosync corosync-qdevice pacemaker pacemaker-cli-utils pacemaker-remote heartbeat cman rgmanager
package=quorate-qnetd
pin corosync-qnetd

rm -f "$out"/quorate*.deb
for list in "$stage"/*.list; do pack "$(basename "$list" .list)"; done >"$out/Packages"
