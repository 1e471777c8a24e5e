// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"os"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// buildOlderFakeWatchdog is a build script like buildFakeWatchdog, but builds the release $COMMIT. That release
// saves its ring ID by replacing the file, and never opens the existing file for writing. The function stallFile
// could therefore not block the save. For that reason, the script patches the release so that it opens the file
// first.
const buildOlderFakeWatchdog = `set -e
mkdir $OUT/source && git -C ../../.. archive $COMMIT | tar -x -C $OUT/source && cd $OUT/source
sed -i 's/Watchdog: dog.Feed/Watchdog: fakeFeed(env)/; s/^\t"os"/&; "time"/' cmd/internal/lrmd/guard.go
sed -i '/RingFile) Save/a if h, err := os.OpenFile(f.path, os.O_WRONLY, 0); err == nil { h.Close() }' messaging/engine/ringfile.go
cat >>cmd/internal/lrmd/guard.go <<END
func fakeFeed(env *daemon.Env) func(time.Duration) (string, error) {
	timer := time.AfterFunc(time.Hour, func() { env.Log.Error("` + resetMessage + `") })
	return func(timeout time.Duration) (string, error) {
		if timer.Stop(); timeout > 0 { timer.Reset(timeout) }
		return "a fake watchdog", nil
	}
}
END
go build -o $OUT/ ./cmd/{quorate,messagingd,cibd,lrmd,pengined,transitiond,crmd}`

var olderFakeWatchdogPrograms = variantFromScript(buildOlderFakeWatchdog).programs

// stallFile simulates a hung disk for one file by taking a file lease, until the returned file is closed or 45 s
// have passed. A read lease blocks the file's writers, and a write lease blocks its readers too.
func (c *cluster) stallFile(file string, lease int) *os.File {
	f, err := os.Open(c.path(file))
	c.check(err)
	c.t.Cleanup(func() { _ = f.Close() })
	_, err = unix.FcntlInt(f.Fd(), unix.F_SETLEASE, lease)
	c.check(err)
	return f
}

// This test checks that the watchdog resets node3, which runs this build, before a DC of an older release recovers
// the service of node3. The messaging daemon of node3 crashes while the disk of node3 is failing. The daemon takes
// 2 s to restart, and then cannot store its ring number. The older DC does not know about watchdog leases. Node3
// must therefore be reset within stonith-watchdog-timeout after leaving the ring.
func TestWatchdogFiresBeforeOlderDCRecoversService(t *testing.T) {
	present := fakeWatchdogPrograms(t)
	old := olderFakeWatchdogPrograms(t)
	for title, tc := range map[string]struct {
		others, target string
		stall          bool
	}{
		"scenario":                       {old, present, true},
		"control with working writes":    {old, present, false},
		"control with this build":        {present, present, true},
		"control with the older release": {old, old, true},
	} {
		t.Run(title, func(t *testing.T) {
			c := newCluster(t, 3, "token: 5000")
			c.bin = tc.others
			c.start(1, 2)
			c.awaitOutput(1, "crm_mon -1", "partition with quorum")
			c.pause(2 * time.Second)
			c.startFrom(tc.target, 3)
			c.awaitOnline(1, 2, 3)
			c.loadConfig(1, "property stonith-watchdog-timeout=10s\n"+service+preferNode3)
			c.awaitService(3)
			c.pause(3 * time.Second)
			if tc.stall {
				c.stallFile("node3/var/lib/corosync/ringid_3", unix.F_RDLCK)
			}
			key := c.stallFile("node3/etc/corosync/authkey", unix.F_WRLCK)
			c.signalProcesses(3, "messagingd", syscall.SIGKILL)
			c.pause(2 * time.Second)
			c.check(key.Close())
			c.checkTakeoverFollowsReset(3)
		})
	}
}
