#!/bin/sh
# SPDX-FileCopyrightText: The Quorate authors
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Makes a lab node a host for the virtual machine in /etc/pacemaker/vm1.xml. The machine is emulated and runs from
# memory, with Debian's kernel, busybox, the remote daemon and the tools. The first node builds the machine's files
# in the directory that all nodes share.
set -eu
address=$(ip -o -4 addr show eth0 | awk '{print $4}')
ip link add br0 address "$(cat /sys/class/net/eth0/address)" up type bridge
ip addr del "$address" dev eth0
ip link set eth0 master br0
ip addr add "$address" dev br0

# A node is itself a container, so it cannot delegate control groups or devices.
cat >/etc/libvirt/qemu.conf <<'END'
user = "root"
group = "root"
security_driver = "none"
remember_owner = 0
cgroup_controllers = []
namespaces = []
END
echo "host_uuid = \"$(cat /proc/sys/kernel/random/uuid)\"" >>/etc/libvirt/libvirtd.conf
cat >/etc/pacemaker/vm1.xml <<END
<domain type="qemu">
  <name>vm1</name>
  <memory unit="MiB">384</memory>
  <os>
    <type arch="x86_64">hvm</type>
    <kernel>/run/lab/vm1.kernel</kernel>
    <initrd>/run/lab/vm1.cpio</initrd>
    <cmdline>console=ttyS0 quiet mitigations=off no_timer_check cryptomgr.notests</cmdline>
  </os>
  <features><acpi/></features>
  <devices>
    <interface type="bridge">
      <source bridge="br0"/><mac address="52:54:00:00:00:50"/><model type="virtio"/><driver name="qemu"/><rom enabled="no"/>
    </interface>
    <serial type="file"><source path="/var/log/vm1.console" append="on"/></serial>
    <controller type="usb" model="none"/>
    <memballoon model="none"/>
  </devices>
</domain>
END
systemctl restart libvirtd
virsh capabilities >/dev/null # slow the first time
[ "$(uname -n)" = node1 ] || exit 0

kernel=$(ls /boot/vmlinuz-*-cloud-amd64 | tail -n 1)
cp "$kernel" /run/lab/vm1.kernel
modules=$(modprobe -S "${kernel#*vmlinuz-}" -aD virtio_pci virtio_net button evdev | awk '$1 == "insmod" && !seen[$2]++ {print $2}')
cd "$(mktemp -d)"
chmod 755 .
mkdir -p dev proc sys run tmp var/run var/log
cp -r --parents /bin/busybox /usr/libexec/quorate/remoted /usr/sbin/quorate /usr/lib/quorate/ocf /etc/pacemaker/authkey $modules .
chroot . /bin/busybox --install -s /bin
for tool in crm_attribute crm_node attrd_updater; do ln -s quorate usr/sbin/$tool; done
printf '#!/bin/sh\nkillall remoted\n' | install -D /dev/stdin etc/acpi/PWRF/00000080
install /dev/stdin init <<END
#!/bin/sh
export PATH=/usr/sbin:/bin
mount -t proc proc /proc; mount -t sysfs sys /sys; mount -t devtmpfs dev /dev
for m in $(echo $modules); do insmod \$m; done
ip link set lo up; ip link set eth0 up; ip addr add 198.51.100.50/24 dev eth0
acpid
cat /proc/sys/kernel/random/boot_id >/tmp/boot
httpd -h /tmp
/usr/libexec/quorate/remoted
poweroff -f
END
find . | busybox cpio -o -H newc >/run/lab/vm1.cpio
