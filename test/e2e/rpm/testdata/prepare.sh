#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Makes a node look like a machine of an RPM distribution that uses dnf. "use-zypper" switches it to zypper.
set -eu
rm -f /etc/debian_version /usr/bin/dpkg* /usr/bin/apt*
# A package on the host may have created Debian's accounts.
sed -i '/^hacluster:/d; /^haclient:/d' /etc/passwd /etc/shadow /etc/group /etc/gshadow
mkdir -p /etc/rpm /etc/yum.repos.d /etc/zypp/repos.d /var/lib/rpm /usr/local/lib
echo '%_dbpath /var/lib/rpm' >/etc/rpm/macros
printf '[main]\nreposdir=/etc/yum.repos.d\nclean_requirements_on_remove=True\nplugins=0\n' >/etc/dnf/dnf.conf
for name in base quorate; do
	printf '[%s]\nname=%s\nbaseurl=file:///srv/rpm/%s\ngpgcheck=0\nenabled=1\n' $name $name $name |
		tee /etc/yum.repos.d/$name.repo >/etc/zypp/repos.d/$name.repo
done
mv /usr/bin/zypper /usr/local/lib
printf '#!/bin/sh\nmv /usr/local/lib/zypper /usr/bin\n' >/usr/local/bin/use-zypper
chmod 755 /usr/local/bin/use-zypper
rpm --install /srv/rpm/base/base-system-*.rpm
