// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package reset

import (
	"bufio"
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/agents/sbd"
	"github.com/quorate/quorate/agents/sbd/disks"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/testkit/tier"
)

// guestInit is the guest's init script. Its variables come from the kernel command line.
const guestInit = `#!/bin/sh
PATH=/usr/sbin:/usr/bin:/sbin:/bin
mount -t proc proc /proc
mount -t tmpfs run /run
$TREE/bin/busybox insmod $TREE/usr/lib/uml/modules/*/kernel/drivers/watchdog/softdog.ko nowayout=$NOWAYOUT
$PROGRAM -test.run '^TestHelperRunsInsideUserModeLinux$'
`

// This test checks that a real kernel watchdog resets the machine. Each test case boots a User-Mode Linux kernel with a
// read-only view of this machine's files.
func TestRealKernelWatchdogResetsMachine(t *testing.T) {
	tree := tier.Debian(t, "user-mode-linux", "user-mode-linux", "busybox-static", "sbd")
	const fires = "softdog: Initiating system reboot"
	for row, console := range map[string]string{
		"starve":   "another program is using the device.*fed for long.*disarmed for long.*starving.*1s later.*" + fires,
		"nowayout": "load its driver with nowayout=0.*" + fires,
		"frozen":   "watched for long.*" + fires,
		"reset":    "watched for long.*sysrq: Resetting",
		"off":      "watched for long.*sysrq: Power Off",
		"sbd":      "the sbd daemon is using the watchdog.*watched for long.*sysrq: Resetting",
	} {
		t.Run(row, func(t *testing.T) {
			if got := bootGuest(t, tree, row); !regexp.MustCompile("(?s)" + console).MatchString(got) {
				t.Errorf("%q is missing from the output:\n%s", console, got)
			}
		})
	}
}

// bootGuest boots a guest and returns its console output up to the reset.
func bootGuest(t *testing.T, tree, row string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	dir, m := t.TempDir(), machine{t: t}
	self, err := os.Executable()
	m.must(err, os.WriteFile(dir+"/init", []byte(guestInit), 0o700), os.WriteFile(dir+"/disk", make([]byte, 1<<20), 0o600))
	cmd := exec.CommandContext(ctx, filepath.Join(tree, "usr/bin/linux.uml"), "mem=256M", "rootfstype=hostfs", "ro", "con=null", "con0=null,fd:1",
		"uml_dir="+dir, "ubd1="+dir+"/disk", "init="+dir+"/init", "TREE="+tree, "PROGRAM="+self, "GUEST_ROW="+row,
		"NOWAYOUT="+map[bool]string{true: "1", false: "0"}[row == "nowayout"])
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	out, err := cmd.StdoutPipe()
	cmd.Stderr = cmd.Stdout
	m.must(err, cmd.Start())
	var console strings.Builder
	end := regexp.MustCompile("softdog: Initiating|sysrq: |Kernel panic")
	for lines := bufio.NewScanner(out); !end.MatchString(lines.Text()) && lines.Scan(); {
		fmt.Fprintln(&console, lines.Text())
	}
	cancel()
	_ = cmd.Wait() // the guest was killed, so an error is expected
	return console.String()
}

// TestHelperRunsInsideUserModeLinux runs only inside the User-Mode Linux guest that TestRealKernelWatchdogResetsMachine boots. It waits in
// real time for a real watchdog, and resets the machine that it runs on.
func TestHelperRunsInsideUserModeLinux(t *testing.T) {
	row := os.Getenv("GUEST_ROW")
	if cpu, _ := os.ReadFile("/proc/cpuinfo"); row == "" || !strings.Contains(string(cpu), "User Mode Linux") {
		t.Skip("runs only in the guest of TestRealKernelWatchdogResetsMachine")
	}
	const timeout = 2 * time.Second
	names, _ := filepath.Glob("/dev/watchdog[0-9]")
	m, dog := machine{t: t}, &Watchdog{Device: strings.Join(names, "")}
	feed := func(d time.Duration) {
		_, err := dog.Feed(d)
		m.must(err)
	}
	say := func(after time.Duration, text string) {
		<-time.After(after)
		fmt.Println(text)
	}
	switch row {
	case "starve":
		feed(timeout)
		fmt.Println((&Watchdog{Device: dog.Device}).Feed(0))
		for range 8 {
			say(timeout/4, "feeding")
			feed(timeout)
		}
		say(0, "fed for long")
		m.must(dog.file.Close()) // simulate a crash of the executor
		dog.file = nil
		feed(0)
		say(2*timeout, "disarmed for long")
		feed(timeout)
		say(0, "starving")
		say(time.Second, "1s later")
	case "nowayout":
		feed(timeout)
		fmt.Println(dog.Feed(0))
	default:
		s := guestWatches(t, dog, row)
		say(3*timeout, "watched for long")
		if row == "frozen" {
			m.must(syscall.Kill(os.Getpid(), syscall.SIGSTOP))
		}
		pill, _ := sbd.ParseMessage(strings.Replace(row, "sbd", "reset", 1))
		m.must(disks.Send(t.Context(), clock.Runtime(), s, "one", pill))
	}
	say(timeout+time.Second/2, "the guest still runs")
}

func guestWatches(t *testing.T, dog *Watchdog, row string) sbd.Settings {
	t.Helper()
	const disk = "/dev/ubdb"
	m, g := machine{t: t}, &Guard{Clock: clock.Runtime(), Log: slog.New(slog.NewTextHandler(os.Stdout, nil)), Watchdog: dog.Feed, End: dog.End}
	m.must(disks.Create(disk, sbd.Timeouts{Watchdog: 4 * time.Second, Loop: time.Second, MsgWait: 8 * time.Second}, false))
	if row == "sbd" {
		const start = `LD_LIBRARY_PATH=$(echo $TREE/usr/lib/*-gnu) $TREE/usr/sbin/sbd -d $0 -w $1 -n one -p /run/sbd.pid watch >/dev/console 2>&1`
		m.must(exec.CommandContext(t.Context(), "/bin/sh", "-c", start, disk, dog.Device).Run())
		fmt.Println(g.Feed(time.Minute))
	} else {
		_, err := g.Watch(t.Context(), sbd.Variables{"SBD_DEVICE": disk, "SBD_OPTS": "-n one"}, func(string) {})
		m.must(err)
	}
	return sbd.Settings{Devices: []string{disk}}
}
