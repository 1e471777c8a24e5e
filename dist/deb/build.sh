#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Builds Debian packages from a built tree, and an index that lets apt use their directory
# as a source: dist/deb/build.sh DIRECTORY. Called by make deb. The same commit and Go
# release produce identical packages. DEB_VERSION overrides their version, and
# MAINTAINER or DEB_MAINTAINER their maintainer.
set -eu
mkdir -p "$1"
out=$(realpath "$1")
cd "$(dirname "$0")/../.."
. dist/packages/common.sh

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

# apt_file adds its input to $package as a file of apt's configuration, given its path under /etc/apt.
# The file in /etc is a link and not a conffile, so that a removal deletes it without a purge.
apt_file() {
	file=usr/share/quorate/apt/${1##*/} link=etc/apt/$1
	mkdir -p "$all/${file%/*}" "$all/${link%/*}"
	cat >"$all/$file"
	ln -s "/$file" "$all/$link"
	printf '%s\n' "$file" "$link" >>"$stage/$package.list"
}

# pin keeps apt from installing the named Debian packages while $package is installed, because
# that would remove $package. Asked for such a name, apt then selects its alias.
pin() {
	apt_file "preferences.d/$package.pref" <<-END
		Explanation: These are the aliases of Quorate's packages.
		Package: $*
		Pin: version *-99
		Pin-Priority: 500

		Explanation: Installing these packages would remove $package.
		Package: $*
		Pin: version *
		Pin-Priority: -1
	END
}

# aliases adds an apt source to $package, with an alias package for each of the given Debian names.
# Ansible's apt module needs them, because it ignores Provides if a real package has the name.
# They must not be in the main source, where an upgrade would install them over a running Pacemaker.
aliases() {
	source=usr/share/quorate/apt/$package
	mkdir -p "$all/$source"
	for name; do pack_alias "$name" "$all/$source"; done >"$all/$source/Packages"
	(cd "$all" && find "$source" -type f | sort) >>"$stage/$package.list"
	echo "deb [trusted=yes] file:/$source ./" | apt_file "sources.list.d/$package.list"
}

# pack_alias NAME DIRECTORY builds a package that only depends on the Quorate package that provides
# NAME, and prints its index entry.
pack_alias() {
	tree=$stage/aliases/$1
	entry=$(awk -v RS= "/\\nProvides:[^\\n]* $1 \\(/" dist/deb/control)
	provider=$(echo "$entry" | sed -n 's/^Package: //p')
	provided=$(echo "$entry" | sed -n "s/^Provides:.* $1 (= \([^)]*\)).*/\1/p")
	install -D -m 644 dist/deb/copyright "$tree/usr/share/doc/$1/copyright"
	changelog quorate-aliases "$provided" | gzip -9n >"$tree/usr/share/doc/$1/changelog.Debian.gz"
	mkdir "$tree/DEBIAN"
	cat >"$tree/DEBIAN/control" <<-END
		Package: $1
		Source: quorate-aliases
		Version: $provided
		Architecture: $arch
		Maintainer: $DEB_MAINTAINER
		Section: admin
		Priority: optional
		Depends: $provider
		Description: Quorate cluster stack: alias of $provider
		 This package contains no programs. It exists for tools that install $1 by name.
	END
	(cd "$tree" && find usr -type f -print0 | sort -z | xargs -0 md5sum) >"$tree/DEBIAN/md5sums"
	# If Debian's package was removed but not purged, dpkg now deletes its empty directories. Quorate uses some of them.
	if [ "$provider" = quorate ]; then
		printf '#!/bin/sh\nsystemd-tmpfiles --create quorate.conf || true\n' >"$tree/DEBIAN/postinst"
		chmod 755 "$tree/DEBIAN/postinst"
	fi
	seal "$tree" "$2" "${1}_${provided}_$arch.deb"
}

# seal TREE DIRECTORY FILE builds a package from a complete tree, and prints its index entry.
seal() {
	find "$1" -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +
	dpkg-deb --root-owner-group --build "$1" "$2/$3" >&2
	cat "$1/DEBIAN/control"
	printf 'Filename: ./%s\nSize: %s\nSHA256: %s\n\n' "$3" "$(wc -c <"$2/$3")" "$(sha256sum <"$2/$3" | cut -d' ' -f1)"
}

# changelog SOURCE VERSION prints a package's changelog in Debian's format.
changelog() {
	cat <<-END
		$1 ($2) unstable; urgency=medium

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
	changelog quorate "$DEB_VERSION" | gzip -9n >"$tree/usr/share/doc/$1/changelog.gz"
	control "$1" >"$tree/DEBIAN/control"
	conffiles=$(cd "$tree" && find . -path './etc/*' -type f -printf '/%P\n' | sort)
	if [ -n "$conffiles" ]; then echo "$conffiles" >"$tree/DEBIAN/conffiles"; fi
	for script in preinst postinst prerm postrm; do
		scriptlet "$1" "dist/deb/$script" >"$tree/DEBIAN/$script"
		chmod 755 "$tree/DEBIAN/$script"
	done
	(cd "$tree" && find usr -type f -print0 | sort -z | xargs -0 md5sum) >"$tree/DEBIAN/md5sums"
	seal "$tree" "$out" "$deb"
}

: "${DEB_VERSION:=$(version)}" "${DEB_MAINTAINER:=$MAINTAINER}"
export DPKG_DEB_COMPRESSOR_TYPE="${DPKG_DEB_COMPRESSOR_TYPE:-zstd}"
case $goarch in
386) arch=i386 ;;
arm) arch=armhf ;;
ppc64le) arch=ppc64el ;;
*) arch=$goarch ;;
esac

DESTDIR=$all PREFIX=/usr LAYOUT=debian dist/install.sh
install -D -m 644 dist/deb/apt.conf "$all/etc/apt/apt.conf.d/01autoremove-quorate"
split_files
package=quorate-common
install -D dist/deb/guard "$all/usr/share/quorate/apt/guard"
echo usr/share/quorate/apt/guard >>"$stage/$package.list"
apt_file apt.conf.d/01quorate-guard <dist/deb/guard.conf
package=quorate-cli-utils
aliases corosync corosync-qdevice pacemaker pacemaker-cli-utils pacemaker-remote
pin corosync corosync-qdevice pacemaker pacemaker-cli-utils pacemaker-remote heartbeat cman rgmanager
package=quorate-qnetd
aliases corosync-qnetd
pin corosync-qnetd

rm -f "$out"/quorate*.deb
for list in "$stage"/*.list; do pack "$(basename "$list" .list)"; done >"$out/Packages"
