#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Usage: dependencies.sh
#
# Obtains what the tests need on the machine itself: the Debian packages in e2e/packages.txt, corosync's tools,
# which it only unpacks, and axe-core. It does nothing if they are present. If it cannot obtain something, it says so and
# still succeeds, because the tests report what they lack.
set -u
cd "$(dirname "$0")" || exit
export DEBIAN_FRONTEND=noninteractive

axe_version=4.14.2
software=${QUORATE_TEST_SOFTWARE:-/var/tmp/quorate-software}
axe=$software/axe-core

apt_install() {
	apt-get -qq -y --no-install-recommends -o DPkg::Lock::Timeout=300 install "$@" >/dev/null
}

installed=$(dpkg-query -W -f '${db:Status-Status} ${Package}\n' 2>/dev/null | sed -n 's/^installed //p' | tr '\n' ' ')
missing=
for p in $(grep -v '^#' e2e/packages.txt); do
	case " $installed" in *" $p "*) ;; *) missing="$missing $p" ;; esac
done
# axe-core checks the console's accessibility. It is published only as an npm package.
[ -s "$axe/axe.min.js" ] || command -v npm >/dev/null || missing="$missing npm"

if [ -z "$missing" ]; then
	:
elif [ "$(id -u)" != 0 ] || ! command -v apt-get >/dev/null; then
	echo "Some tests need these Debian packages, and only root can install them with apt-get:$missing"
else
	echo "Installing the packages that the tests need:$missing"
	apt-get -qq update
	# If the distribution lacks a package, install the others one by one.
	# shellcheck disable=SC2086
	apt_install $missing || for p in $missing; do
		apt_install "$p" || echo "The package $p is not available."
	done
	# The tests run their own Prometheus. Leave the service alone if it was installed before.
	case "$missing " in *" prometheus "*)
		systemctl --quiet disable prometheus
		service prometheus stop
		;;
	esac >/dev/null 2>&1
fi

# Name the libraries too, so that they are unpacked even if this machine has them.
sh ../internal/testkit/tier/unpack.sh "$software/corosync-tools" corosync corosync-notifyd \
	libcfg7 libcmap4 libcorosync-common4 libcpg4 libqb100 libquorum5 libvotequorum8 >/dev/null 2>&1 ||
	echo "apt cannot download corosync's tools into $software, so they cannot be tested against Quorate."

if [ ! -s "$axe/axe.min.js" ]; then
	(
		mkdir -p "$axe" && cd "$axe" && timeout 120 npm pack --silent "axe-core@$axe_version" &&
			tar -xzf "axe-core-$axe_version.tgz" --strip-components=1 package/axe.min.js && rm "axe-core-$axe_version.tgz"
	) >/dev/null 2>&1 || echo "npm cannot download axe-core into $axe, so the console's accessibility cannot be checked."
fi
