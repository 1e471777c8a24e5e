# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
# Starts five fake fence devices on node2. Each appends 0 (off) or 1 (on) to /run/power.
echo 1 >/run/power
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=node2 -keyout /run/power.pem -out /run/power.pem
systemd-run /usr/bin/python3 /root/power.py 198.51.100.12 /run/power.pem

# fence_virsh may be killed during its login, which could make the host's shell profile leave a lock behind.
: >/root/.bashrc
cat >/usr/local/bin/virsh <<'END'
#!/bin/sh
if [ "$(tail -n 1 /run/power)" = 1 ]; then state=running; else state='shut off'; fi
case $* in
list*) printf ' Id Name State\n---\n 3 node3 %s\n' "$state" ;;
'domstate node3') echo "$state" ;;
'start node3' | '0x20 set power 1') echo 1 >>/run/power ;;
'destroy node3' | '0x20 set power 0') echo 0 >>/run/power ;;
'0x20 get power') echo "power:$(tail -n 1 /run/power)" ;;
*) exit 1 ;;
esac
END
chmod 755 /usr/local/bin/virsh

# OpenIPMI's simulator acts as a management controller, and calls the same script.
cat >/run/bmc.conf <<'END'
name "bmc"
set_working_mc 0x20
startlan 1
addr 198.51.100.12 623
priv_limit admin
allowed_auths_user md5
allowed_auths_operator md5
allowed_auths_admin md5
guid 00000000000000000000000000000003
endlan
chassis_control "/usr/local/bin/virsh 0x20"
user 2 true "admin" "secret" admin 10 md5
END
printf 'mc_setbmc 0x20\nmc_add 0x20 0 no-device-sdrs 1 1 1 0x9f 1 1\nmc_enable 0x20\n' >/run/bmc.emu
systemd-run ipmi_sim -n -c /run/bmc.conf -f /run/bmc.emu -s /run
