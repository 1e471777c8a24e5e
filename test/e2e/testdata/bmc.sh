# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
# Starts OpenIPMI's simulator at 198.51.100.50, as the management controller of the lab node $1. It switches that node's
# real power, except that a node which it switches on stays in its firmware. /run/bmc.log records what it switches.
cat >/usr/local/bin/chassis <<'END'
#!/bin/sh
node=$1
shift
lab() { printf 'action=%s\nplug=%s\n' "$1" "$node" | /usr/sbin/fence_lab; }
case $* in
'get power') if [ -e /run/in-firmware ] || lab status; then echo power:1; else echo power:0; fi ;;
'set power 0') echo off >>/run/bmc.log && rm -f /run/in-firmware && lab off ;;
'set power 1') echo on >>/run/bmc.log && : >/run/in-firmware ;;
*) exit 1 ;;
esac
END
chmod 755 /usr/local/bin/chassis
: >/run/bmc.log

cat >/run/bmc.conf <<END
name "bmc"
set_working_mc 0x20
startlan 1
addr 198.51.100.50 623
priv_limit admin
guid 00000000000000000000000000000001
endlan
chassis_control "/usr/local/bin/chassis $1"
user 2 true "admin" "secret" admin 10
END
printf 'mc_setbmc 0x20\nmc_add 0x20 0 no-device-sdrs 1 1 1 0x9f 1 1\nmc_enable 0x20\n' >/run/bmc.emu
ip address add 198.51.100.50/32 dev eth0
systemd-run ipmi_sim -n -c /run/bmc.conf -f /run/bmc.emu -s /run
