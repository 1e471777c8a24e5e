// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testkit/tier"
)

// buildSystemdGuest is a shell script that builds a virtual machine with this machine's systemd, the real daemons
// and their units. The virtual machine has one resource, whose stop action hangs or fails and whose service
// ignores SIGTERM. The virtual machine begins to reboot as soon as the service is running.
const buildSystemdGuest = `set -e
mkdir -p root/{bin,proc,sys,dev,run,tmp,q,var/lib/{corosync,pacemaker/{cib,pengine}},etc/{default,corosync,systemd/system},usr/lib/ocf/resource.d/test} etc/default
cp $TREE/bin/busybox root/bin; cp $TREE/boot/vmlinuz-* kernel
cp -a $BIN/{quorate,messagingd,cibd,lrmd,pengined,transitiond,crmd} root/q
(cd $TREE; find lib/modules | grep -E '/(softdog|watchdog|virtio(_ring|_pci.*|_blk)?)\.ko' | xargs cp --parents -t $OLDPWD/root)
programs="/lib/systemd/systemd /lib/systemd/systemd-shutdown"
cp -L --parents -t root $programs $(ldd $programs | grep -o '/[^ ]*\.so[^ ]*' | sort -u) /etc/os-release
truncate -s 2M sbd shared
$BIN/quorate sbd -d $PWD/sbd create
echo SBD_DEVICE=$PWD/sbd >etc/default/quorate
cd root
ln -s /run var/run
printf 'root:x:0:0::/:/bin/sh\nhacluster:x:9:9::/:/bin/sh\n' >etc/passwd
printf 'root:x:0:\nhaclient:x:9:\n' >etc/group
echo one >etc/hostname; echo 0123456789abcdef0123456789abcdef >etc/machine-id
[ $WAIT != 0 ] || echo SBD_DEVICE=/dev/vdb >etc/default/quorate
printf '[Manager]\nDefaultTimeoutStartSec=10min\n' >etc/systemd/system.conf
head -c 256 /dev/urandom >etc/corosync/authkey; chmod 400 etc/corosync/authkey
printf '%s\n' 'totem {' 'version: 2' 'cluster_name: test' '}' 'quorum {' 'provider: corosync_votequorum' '}' \
	'nodelist {' 'node {' 'name: one' 'nodeid: 1' 'ring0_addr: 127.0.0.1' '}' '}' >etc/corosync/corosync.conf
units=etc/systemd/system
for d in messagingd cibd lrmd pengined transitiond crmd; do
	grep -E '^(\[Unit|\[Service|After|Wants|Type|Environment|ExecStart=|Kill|SendSIG|FileDesc|TimeoutStop|Delegate|Restart)' $DIST/quorate-$d.service |
		sed 's,@LIBEXEC@,/q,; s, --metrics.*,,' >$units/quorate-$d.service
	echo StandardOutput=append:/dev/ttyS0 >>$units/quorate-$d.service
	all="$all quorate-$d.service"
done
sed s,@LIBEXEC@,/q, $DIST/cluster-reset-guard.service >$units/cluster-reset-guard.service
cp /lib/systemd/system/{{reboot,shutdown,umount,final}.target,systemd-reboot.service} $units
printf '[Unit]\nDescription=empty\n' | tee $units/{sysinit,basic}.target >/dev/null
printf '[Unit]\nWants=%s admin.service\n' "$all" >$units/default.target
printf '[Unit]\nAfter=quorate-crmd.service\n[Service]\nExecStart=/bin/sh /admin\n' >$units/admin.service
cat >config <<END
<configuration><crm_config><cluster_property_set id="o">
<nvpair id="o2" name="stonith-watchdog-timeout" value="$WAIT"/>
<nvpair id="o1" name="shutdown-escalation" value="10s"/></cluster_property_set></crm_config><nodes/>
<resources><primitive id="db" class="ocf" provider="test" type="db"><operations>
<op id="s" name="stop" interval="0" timeout="1h" on-fail="$ONFAIL"/></operations></primitive></resources><constraints/></configuration>
END
cat >admin <<'END'
until /q/quorate cibadmin --modify --scope configuration --xml-file /config; do sleep 3; done
until [ -e /run/db -a -e /run/quorate-watchdog-deadline ]; do sleep 1; done
sleep 3
kill -39 1 # This is SIGRTMIN+5, which starts reboot.target.
END
cat >usr/lib/ocf/resource.d/test/db <<'END'
#!/bin/sh
case $1 in
start) touch /run/db; setsid sh -c 'trap "" TERM HUP; while :; do sleep 1; dd if=/proc/uptime of=/dev/vda conv=fsync; done' </dev/null >/dev/null 2>&1 & ;;
stop) grep -q block /config || sleep 3600; exit 1 ;;
monitor) [ -e /run/db ] || exit 7 ;;
meta-data) echo '<resource-agent name="db"><version>1.0</version><parameters/><actions/></resource-agent>' ;;
esac
END
cat >init <<'END'
#!/bin/busybox sh
/bin/busybox --install -s /bin
depmod
for m in softdog virtio_pci virtio_blk; do modprobe $m; done
exec /lib/systemd/systemd --log-target=console --log-color=no
END
chmod +x init usr/lib/ocf/resource.d/test/db
find . | bin/busybox cpio -o -H newc >../initramfs`

const systemdGuest = qemu + `-m 900 -no-reboot -serial file:console -kernel kernel -initrd initramfs ` +
	`-drive if=virtio,format=raw,file=shared -drive if=virtio,format=raw,file.locking=off,file=sbd ` +
	`-append 'console=ttyS0 quiet no_timer_check panic=-1 mitigations=off'`

// This test checks that a node is down when its fencing succeeds, even if the node cannot stop its resources
// during a reboot. In that situation the cluster stack exits and leaves the watchdog armed. The reset must happen
// on time although systemd uses the same watchdog to supervise the reboot.
func TestWatchdogResetsNodeIfStopFailsDuringReboot(t *testing.T) {
	tier.RequireFull(t)
	for title, tc := range map[string]struct{ watchdogWait, onFail string }{
		"disk":      {"0", "block"},
		"hung stop": {"0", "fence"},
		"watchdog":  {"10s", "block"},
	} {
		t.Run(title, func(t *testing.T) {
			t.Parallel()
			m := machine{t: t}
			shell, read := guestDirectory(t, "WAIT="+tc.watchdogWait, "ONFAIL="+tc.onFail)
			m.must(shell(buildSystemdGuest, "").Wait())
			shell(systemdGuest, "")
			m.must(shell("for i in {1..150}; do grep -qs 'exiting without completing the shutdown' console && exit; sleep 1; done; false", "").Wait())
			if read("shared") == "" {
				t.Fatal("the service never ran")
			}
			if tc.watchdogWait == "0" {
				<-time.After(time.Second)
				if tc.onFail == "fence" {
					// The command "crm cluster init sbd" configures a delay of up to 15 s.
					<-time.After(14 * time.Second)
				}
				m.must(shell("$BIN/quorate ocf fence_quorate_sbd", "plug=one\naction=reboot\n").Wait())
			} else {
				<-time.After(20 * time.Second) // A peer would wait for only 10 s after the node has left the ring.
			}
			fenced := time.Now()
			for range 3 {
				before := read("shared")
				if <-time.After(10 * time.Second); read("shared") == before {
					break
				}
				t.Errorf("the service still writes to the shared disk %v after the fencing succeeded", time.Since(fenced).Round(time.Second))
			}
		})
	}
}

// guestSoftware returns a directory with Debian's kernel, BusyBox and QEMU.
func guestSoftware(t *testing.T) string {
	t.Helper()
	return tier.Debian(t, "watchdog-guests", "linux-image-amd64", "busybox-static", "qemu-system-x86", "qemu-system-common", "qemu-system-data", "seabios")
}

// guestDirectory creates a working directory for a virtual machine that runs systemd, and returns two functions.
// The first function starts a shell script in that directory, with the environment variables in env. The second
// function returns the content of a file in the directory.
func guestDirectory(t *testing.T, env ...string) (shell func(script, input string) *exec.Cmd, read func(file string) string) {
	dir, m := t.TempDir(), machine{t: t}
	tree, bin := guestSoftware(t), tier.Programs(t)
	here, err := os.Getwd()
	m.must(err)
	env = append(env, "TREE="+tree, "BIN="+bin,
		"QUORATE_ROOT="+dir, "DIST="+here+"/../../dist/systemd")
	shell = func(script, input string) *exec.Cmd {
		cmd := exec.CommandContext(t.Context(), "/bin/bash", "-c", script)
		cmd.Dir, cmd.Stdin, cmd.Stderr, cmd.Env = dir, strings.NewReader(input), os.Stderr, append(os.Environ(), env...)
		m.must(cmd.Start())
		t.Cleanup(func() { _ = cmd.Wait() })
		return cmd
	}
	read = func(file string) string {
		text, _ := os.ReadFile(dir + "/" + file)
		return strings.Trim(string(text), "\x00\n")
	}
	t.Cleanup(func() { t.Log(read("console")) })
	return shell, read
}
