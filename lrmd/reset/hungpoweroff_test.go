// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
)

// qemuInit is the init script of a QEMU guest. It starts the real lrmd, and a service that writes the uptime to a
// shared disk. The script's variables come from the kernel command line.
const qemuInit = `#!/bin/busybox sh
/bin/busybox --install -s /bin
mount -t proc proc /proc; mount -t sysfs sys /sys; mount -t devtmpfs dev /dev
depmod
for m in ipmi_si $DOG virtio_pci virtio_blk crct10dif_generic crc64_rocksoft_generic virtio_scsi sd_mod; do modprobe $m; done
until [ -b /dev/sda -a -c /dev/watchdog ]; do sleep 0.2; done
SBD_OPTS="-n one" /lrmd &
[ -z "$FREEZE" ] || { until [ -e /run/quorate-watchdog-deadline ]; do sleep 0.2; done; sleep 6; kill -STOP $!; } &
while sleep 0.3; do dd if=/proc/uptime of=/dev/vda conv=fsync 2>/dev/null; done
`

const buildInitramfs = `set -e
mkdir -p root/bin root/proc root/sys root/dev root/run root/etc etc/default
cp init $BIN/lrmd root; cp $TREE/bin/busybox root/bin; cp $TREE/boot/vmlinuz-* kernel
(cd $TREE; find lib/modules | grep -E '/(softdog|ipmi_(si|msghandler|watchdog)|watchdog|virtio(_ring|_pci.*|_blk|_scsi)?|scsi_(mod|common)|sd_mod|t10-pi|crc(64.*|.*t10dif.*))\.ko' |
	xargs cp --parents -t $OLDPWD/root)
(cd root; find . | bin/busybox cpio -o -H newc >../initramfs)
truncate -s 2M sbd shared other
$BIN/quorate sbd -d $PWD/sbd create
echo SBD_DEVICE=$PWD/sbd >etc/default/quorate`

const (
	qemu = `LD_LIBRARY_PATH=$TREE/usr/lib/x86_64-linux-gnu:$TREE/lib/x86_64-linux-gnu QEMU_MODULE_DIR=$TREE/usr/lib/x86_64-linux-gnu/qemu ` +
		`exec $TREE/usr/bin/qemu-system-x86_64 -L $TREE/usr/share/qemu -L $TREE/usr/share/seabios -accel tcg -nodefaults -display none `
	qemuStorage = qemu + `-M none -monitor stdio -drive if=none,id=d,format=raw,file.locking=off,file=%s`
	qemuGuest   = qemu + `-m 256 -no-reboot -serial file:console -kernel kernel -initrd initramfs -device ipmi-bmc-sim,id=bmc -device isa-ipmi-kcs,bmc=bmc ` +
		`-drive if=virtio,format=raw,file=shared -drive if=virtio,format=raw,file.locking=off,file=sbd ` +
		`-device virtio-scsi -drive if=none,id=d,format=raw,file=nbd:unix:nbd:exportname=d -device scsi-hd,drive=d ` +
		`-append 'console=ttyS0 quiet no_timer_check panic=-1 %s'`
)

// This test checks that a node is down when fence_quorate_sbd reports success, even if one of the node's SCSI disks
// hangs. The node is a QEMU guest without a network.
//
// When a power-off begins, Linux 6.12 stops the softdog watchdog, but Linux 6.1 does not. Both versions stop
// ipmi_watchdog.
func TestSBDFencesNodeWithHungDisk(t *testing.T) {
	tree, bin := guestSoftware(t), tier.Programs(t)
	for title, tc := range map[string]struct {
		scsiDisk, settings, action string
		works                      bool
	}{
		"off pill":               {"other", "DOG=ipmi_watchdog SBD_DEVICE=/dev/vdb", "off", false},
		"timeout action":         {"sbd", "DOG=ipmi_watchdog SBD_DEVICE=/dev/sda SBD_TIMEOUT_ACTION=off", "reboot", false},
		"control reset pill":     {"other", "DOG=ipmi_watchdog SBD_DEVICE=/dev/vdb", "reboot", false},
		"control working disk":   {"other", "DOG=ipmi_watchdog SBD_DEVICE=/dev/vdb", "off", true},
		"softdog":                {"other", "DOG=softdog SBD_DEVICE=/dev/vdb", "off", false},
		"control lrmd hangs":     {"other", "DOG=ipmi_watchdog SBD_DEVICE=/dev/vdb FREEZE=1", "off", false},
		"control default action": {"sbd", "DOG=ipmi_watchdog SBD_DEVICE=/dev/sda", "reboot", false},
	} {
		t.Run(title, func(t *testing.T) {
			t.Parallel()
			dir, m := t.TempDir(), machine{t: t}
			shell := func(script, input string) *exec.Cmd {
				cmd := exec.CommandContext(t.Context(), "/bin/bash", "-c", script)
				cmd.Dir, cmd.Stdin, cmd.Stderr = dir, strings.NewReader(input), os.Stderr
				cmd.Env = append(os.Environ(), "TREE="+tree, "BIN="+bin, "QUORATE_ROOT="+dir)
				m.must(cmd.Start())
				t.Cleanup(func() { _ = cmd.Wait() })
				return cmd
			}
			read := func(file string) string {
				text, _ := os.ReadFile(dir + "/" + file)
				return strings.Trim(string(text), "\x00\n")
			}
			await := func(condition string) {
				m.must(shell("for i in {1..90}; do "+condition+" && exit; sleep 1; done; false", "").Wait())
			}
			defer func() { t.Log(read("console")) }()
			m.must(os.WriteFile(dir+"/init", []byte(qemuInit), 0o700), shell(buildInitramfs, "").Wait())
			storage := shell(fmt.Sprintf(qemuStorage, tc.scsiDisk), "nbd_server_start unix:nbd\nnbd_server_add -w d\n")
			await("test -S nbd")
			shell(fmt.Sprintf(qemuGuest, tc.settings), "")
			await("grep -qs 'monitoring the SBD disks' console")
			writesAfter := func(d time.Duration) bool {
				<-time.After(d)
				before := read("shared")
				<-time.After(3 * time.Second)
				return read("shared") != before
			}
			if !writesAfter(4 * time.Second) {
				t.Fatal("the service does not run")
			}
			if !tc.works {
				m.must(storage.Process.Signal(syscall.SIGSTOP))
			}
			m.must(shell("$BIN/quorate ocf fence_quorate_sbd", "plug=one\naction="+tc.action+"\n").Wait())
			fenced := time.Now()
			for _, d := range []time.Duration{0, 30 * time.Second} {
				if !writesAfter(d) {
					break
				}
				t.Errorf("the service still writes to the shared disk %v after the fencing succeeded", time.Since(fenced).Round(time.Second))
			}
		})
	}
}
