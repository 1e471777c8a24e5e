#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# The functions of node.sh that concern the quorum device.
#
# corosync-qdevice keeps its certificates in an NSS database, and Quorate keeps them in PEM files in
# the same directory. The files of the running stack are the ones that count, because the other
# stack's may date from before a renewal.
certificates=/etc/corosync/qdevice/net/nssdb

# nss_to_pem DIRECTORY writes the certificates and the key of the NSS database to DIRECTORY.
nss_to_pem() {
	pk12util -d $certificates -k $certificates/pwdfile.txt -n 'Cluster Cert' -W adopt -c AES-256-CBC -C none -o "$1/bundle" &&
		openssl pkcs12 -in "$1/bundle" -passin pass:adopt -nocerts -nodes -out "$1/bag" &&
		openssl pkey -in "$1/bag" -out "$1/cluster.key" &&
		certutil -L -a -d $certificates -n 'Cluster Cert' >"$1/cluster.crt" &&
		certutil -L -a -d $certificates -n 'QNet CA' >"$1/qnetd-cacert.crt" &&
		chmod 644 "$1"/*.crt && rm "$1/bundle" "$1/bag"
}

# pem_to_nss DIRECTORY creates an NSS database with the certificates and the key in DIRECTORY.
pem_to_nss() {
	echo >"$1/pwdfile.txt" &&
		certutil -N -d "$1" -f "$1/pwdfile.txt" &&
		certutil -A -d "$1" -f "$1/pwdfile.txt" -n 'QNet CA' -t CT,c,c -a -i $certificates/qnetd-cacert.crt &&
		openssl pkcs12 -export -name 'Cluster Cert' -in $certificates/cluster.crt -inkey $certificates/cluster.key \
			-passout pass: -out "$1/qdevice-net-node.p12" &&
		pk12util -d "$1" -k "$1/pwdfile.txt" -W '' -i "$1/qdevice-net-node.p12" &&
		rm "$1/pkcs11.txt" # This file names the temporary directory, and NSS does not need it.
}

# convert_certificates [install] converts the certificates for the new stack. Without the argument,
# it only tests whether that works.
convert_certificates() (
	umask 077
	new=$(mktemp -d /run/quorate-adopt.XXXXXX) || exit
	trap 'rm -rf "$new"' EXIT
	if [ "$to" = Quorate ]; then nss_to_pem "$new"; else pem_to_nss "$new"; fi >/dev/null || exit
	[ "${1-}" = install ] || exit 0
	for file in "$new"/*; do
		cp -p "$file" $certificates/.new && sync $certificates/.new && mv $certificates/.new "$certificates/${file##*/}" || exit
	done
)

device_state() {
	corosync-qdevice-tool -sv 2>/dev/null |
		sed -n 's/^State:[[:space:]]*Connected$/connected/p; s/^Heuristics result:[[:space:]]*Fail.*/failing/p'
}

check_certificates() {
	if ! command -v openssl >/dev/null || ! command -v pk12util >/dev/null; then
		echo "obstacle the certificates of the quorum device have to be converted:" \
			"install openssl and libnss3-tools (nss-tools on Red Hat, mozilla-nss-tools on SUSE)"
	elif ! said=$(convert_certificates 2>&1); then
		echo "obstacle cannot convert the certificates in $certificates ($(echo "$said" | head -n 1)):" \
			"create them with corosync-qdevice-net-certutil"
	fi
}

check_device() {
	[ "$device" != none ] || return 0
	if [ "$device" = tls ]; then check_certificates; fi
	if ! device_state | grep -qx connected; then
		echo "fresh-obstacle the quorum device is not connected to its server: see corosync-qdevice-tool -s"
	fi
	conf=/etc/corosync/corosync.conf
	if [ "$to" = Pacemaker ]; then
		sed -n 's/^[[:space:]]*\(ping_[^:[:space:]]*\).*/obstacle corosync-qdevice would ignore the heuristic \1: replace it with an exec_ heuristic/p' $conf
		if ! packaged && [ ! -x /usr/sbin/corosync-qdevice ]; then echo "obstacle the quorum device needs its daemon: install corosync-qdevice"; fi
		return
	fi
	sed -nE 's,^[[:space:]]*(exec_[^:[:space:]]*).*[[:space:]:"=](/root|/home)/.*,obstacle the heuristic \1 could not read \2 in the sandbox of messagingd: move its files,p' $conf
	if grep -q '^[[:space:]]*exec_' $conf; then echo "remark heuristics will not be able to write to /usr and /etc, or to read /home and /root"; fi
	if [ -n "$(setting COROSYNC_QDEVICE_OPTIONS /etc/default/corosync-qdevice /etc/sysconfig/corosync-qdevice)" ]; then
		echo "remark COROSYNC_QDEVICE_OPTIONS has no effect on the daemons of Quorate"
	fi
}
