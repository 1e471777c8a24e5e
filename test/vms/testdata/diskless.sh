#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# This is the init process of a user-mode Linux guest, whose root is a read-only view of the host's. It runs one node with
# Debian's diskless sbd, and a second node without a controller that supplies the vote for quorum.
# The kernel's command line sets the directories "programs", "debian" and "work". The script reports its progress in
# the file $work/steps.
[ $$ = 1 ] || exit 1
set -eu
export PATH="$programs:$debian/usr/sbin:/usr/sbin:/usr/bin:/sbin:/bin"
timeout=15
mount -t proc proc /proc
grep -q 'User Mode Linux' /proc/cpuinfo
mount -t sysfs sysfs /sys
mkdir -p /dev/shm
for directory in /run /dev/shm /var/lib /var/log; do mount -t tmpfs tmpfs $directory; done
mkdir -p /run/work /run/etc/corosync /run/etc/default /run/quorate /var/lib/corosync /var/lib/pacemaker/cib /var/lib/pacemaker/pengine
mount -t hostfs -o "$work" work /run/work
step() { echo "$*" | tee -a /run/work/steps && sync; }
trap 'echo o >/proc/sysrq-trigger; sleep 60' EXIT
[ ! -e /run/work/steps ] || exit 0 # The guest has been reset.
step booted

cp /etc/passwd /etc/group /etc/nsswitch.conf /etc/ld.so.cache /run/etc
grep -q ^haclient: /run/etc/group || echo haclient:x:189: >>/run/etc/group
grep -q ^hacluster: /run/etc/passwd || echo hacluster:x:189:189::/:/bin/false >>/run/etc/passwd
mount --bind /run/etc /etc
hostname node1
ip link set lo up
insmod "$debian"/usr/lib/uml/modules/*/kernel/drivers/watchdog/softdog.ko
python3 -c 'import socket
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.bind("/dev/log")
while True: print(s.recv(4096).decode(errors="replace").rstrip("\0\n"), flush=True)' | tee /run/syslog &

head -c 256 /dev/urandom >/etc/corosync/authkey
chmod 400 /etc/corosync/authkey
for i in 1 2; do
	root=/run/node$i
	mkdir -p $root/etc/corosync $root/run/quorate $root/var/lib/corosync $root/var/lib/pacemaker/cib
	cp /etc/corosync/authkey $root/etc/corosync
	printf '%s\n' 'totem {' 'version: 2' 'cluster_name: lab' 'token: 15000' '}' 'quorum {' 'provider: corosync_votequorum' '}' \
		'nodelist {' 'node {' 'name: node1' 'nodeid: 1' 'ring0_addr: 198.51.100.11' '}' \
		'node {' 'name: node2' 'nodeid: 2' 'ring0_addr: 198.51.100.12' '}' '}' >$root/etc/corosync/corosync.conf
done
cp /run/node1/etc/corosync/corosync.conf /etc/corosync
ip address add 198.51.100.11/32 dev lo
ip address add 198.51.100.12/32 dev lo
messagingd &
unshare --uts sh -c 'hostname node2; exec messagingd --root /run/node2' &
voter=$!
cibd --root /run/node2 &

{
	cat "$debian/etc/default/sbd"
	printf '%s\n' SBD_WATCHDOG_DEV=/dev/watchdog1 SBD_WATCHDOG_TIMEOUT=$timeout SBD_MOVE_TO_ROOT_CGROUP=no
} >/etc/default/sbd
echo WATCHDOG_DEVICE=sbd >/etc/default/quorate
export WATCHDOG_DEVICE=sbd
await() { until "$@"; do sleep 1; done; }
await test -S /dev/log
await test -S /run/quorate/messagingd.sock
quorate sbd beside
(set -a && . /etc/default/sbd && LD_LIBRARY_PATH="$(echo "$debian"/usr/lib/*-linux-gnu)" sbd -p /run/sbd.pid watch)

start() {
	daemons=
	for daemon in cibd lrmd pengined transitiond; do
		$daemon &
		daemons="$daemons $!"
	done
	: >/run/syslog
	crmd >/run/crmd.log 2>&1 &
	controller=$!
	await grep -q 'Servant pcmk is healthy' /run/syslog
	grep 'sbd is watching this node' /run/crmd.log
	step watched
}
start
kill $controller
wait $controller
grep 'told sbd that this node has stopped cleanly' /run/crmd.log
kill $daemons
sleep $((2 * timeout + 10))
step spared

# This kernel does not show the watchdog's timeout in sysfs, so watchdog fencing must not rely on sbd.
start
quorate crm_attribute --name stonith-watchdog-timeout --update 100s
await grep 'cannot be fenced by its watchdog.*holds no watchdog device that shows its timeout' /run/crmd.log
step losing quorum
kill $voter
sleep $((6 * timeout))
step survived
