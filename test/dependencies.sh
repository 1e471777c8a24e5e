#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Usage: dependencies.sh [release]
#
# Installs the Debian packages in e2e/packages.txt on the machine itself. For the release tier, it adds a browser and
# axe-core. It does nothing if they are present. If it cannot obtain something, it says so and still succeeds, because the
# tests report what they lack.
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
wanted=$(grep -v '^#' e2e/packages.txt)
needs_axe=false
if [ "${1-}" = release ]; then
	wanted="$wanted chromium fonts-inter"
	[ -s "$axe/axe.min.js" ] || needs_axe=true
fi
missing=
for p in $wanted; do
	case " $installed" in *" $p "*) ;; *) missing="$missing $p" ;; esac
done
# axe-core checks the console's accessibility. It is published only as an npm package.
! $needs_axe || command -v npm >/dev/null || missing="$missing npm"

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

if $needs_axe; then
	(
		mkdir -p "$axe" && cd "$axe" && timeout 120 npm pack --silent "axe-core@$axe_version" &&
			tar -xzf "axe-core-$axe_version.tgz" --strip-components=1 package/axe.min.js && rm "axe-core-$axe_version.tgz"
	) >/dev/null 2>&1 || echo "npm cannot download axe-core into $axe, so the console's accessibility cannot be checked."
fi
