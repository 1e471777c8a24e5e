// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sbd

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// deliver sends a message from the first node to the second.
func (w *simCluster) deliver(m Message) error {
	err, done := errors.New("delivery did not finish"), false
	w.nodes[0].send(w.nodes[1], m, func(e error) { err, done = e, true })
	w.Run(w.Now()+time.Minute, func() bool { return done })
	return err
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if (err == nil) != (text == "") || !strings.Contains(fmt.Sprint(err), text) {
		t.Errorf("got %v, want %q", err, text)
	}
}

func TestNodeResetsAfterTooManyDiskFailures(t *testing.T) {
	for _, c := range []struct {
		disks, bad int
		how        diskPath
		healthy    bool
		runs       bool
	}{
		{1, 1, diskPath{lost: true}, false, false},
		{1, 1, diskPath{lost: true}, true, true},
		{1, 1, diskPath{delay: second}, false, true},
		{1, 1, diskPath{delay: time.Hour}, false, false},
		{2, 1, diskPath{lost: true}, false, true},
		{2, 2, diskPath{lost: true}, false, false},
		{3, 1, diskPath{delay: time.Hour}, false, true},
		{3, 2, diskPath{lost: true}, false, false},
	} {
		w := newSimCluster(1, c.disks)
		n := w.nodes[0]
		for i := range c.bad {
			n.paths[i], n.healthy = c.how, c.healthy
		}
		if w.advance(time.Minute); n.runs != c.runs {
			t.Errorf("%+v: the node has the wrong state; its self-fencing record is %v", c, n.ends)
		}
	}
}

func TestTimeoutActionAppliesWhenDisksAreLost(t *testing.T) {
	w := newSimCluster(1, 1)
	n := w.nodes[0]
	n.settings.DisksOnly, n.settings.OnTimeout, n.healthy, n.paths[0].lost = true, Off, true, true
	n.restart()
	n.feed(5 * second)
	if w.advance(time.Minute); fmt.Sprint(n.ends) != "[off]" {
		t.Error(n.ends)
	}
}

func TestPoisonPillNeedsMajorityOfDisks(t *testing.T) {
	for disks, fault := range map[int]string{1: "/a: the disk does not answer", 2: "/a: the disk does not answer", 3: ""} {
		w := newSimCluster(1, disks)
		w.nodes[0].paths[0].delay, w.nodes[0].healthy = time.Hour, true
		wantError(t, w.deliver(Reset), fault)
	}
}

// This test checks that a node can start and keep running while another node repeatedly fails
// to fence it. The sender can reach only a minority of the SBD disks, which is not enough to
// complete the fencing. The sender must not write a poison pill to those disks, because the
// pill would reset the target or keep it from starting.
func TestFailedFencingAttemptsDoNotKeepTheTargetFromStarting(t *testing.T) {
	for disks := 2; disks <= 3; disks++ {
		w := newSimCluster(1, disks)
		for i := 1; i < disks; i++ {
			w.nodes[0].paths[i].lost = true
		}
		n := w.nodes[1]
		n.boot()
		for range 5 {
			if w.deliver(Reset) == nil {
				t.Fatalf("%d disks: the fencing succeeded with one disk", disks)
			}
		}
		if !n.runs || len(n.ends) > 0 {
			t.Errorf("%d disks: the node runs: %t; its self-fencing record is %v", disks, n.runs, n.ends)
		}
	}
}

func TestConcurrentSendersDoNotDelayEachOther(t *testing.T) {
	w := newSimCluster(1, 3)
	w.nodes[2].send(w.nodes[1], Off, func(error) {})
	w.nodes[0].send(w.nodes[1], Reset, func(error) {})
	if w.advance(12 * second); w.fenced != 2 {
		t.Errorf("%d succeeded", w.fenced)
	}
}

func TestWatcherAnswersTestMessageOnlyWhileRunning(t *testing.T) {
	w := newSimCluster(1, 3)
	wantError(t, w.deliver(Test), "")
	wantError(t, w.deliver(Off), "")
	for range 2 { // the first test message must not remove the poison pill
		wantError(t, w.deliver(Test), ErrPill.Error())
	}
	wantError(t, w.deliver(Clear), "")
	wantError(t, w.deliver(Test), "check that it monitors this SBD disk")
}

func TestQuicklyRebootedNodeWaitsForFencingToFinish(t *testing.T) {
	w := newSimCluster(1, 1)
	n := w.nodes[1]
	w.After(2*second, n.boot)
	if err := w.deliver(Reset); err != nil || n.runs {
		t.Fatal(err, n.runs)
	}
	if w.advance(10 * second); !n.runs || len(n.ends) != 1 {
		t.Error(n.runs, n.ends)
	}
}

func TestNodeIgnoresStalePoisonPillAfterDiskRecovery(t *testing.T) {
	w := newSimCluster(1, 3)
	n := w.nodes[1]
	wantError(t, w.deliver(Reset), "")
	n.paths[2].lost = true
	n.boot()
	w.advance(time.Minute)
	n.paths[2].lost = false
	if w.advance(time.Minute); !n.runs || n.watcher.Faults(n.Now()) != nil {
		t.Error(n.ends, n.watcher.Faults(n.Now()))
	}
}

func TestPoisonPillBlocksStartupInCleanStartMode(t *testing.T) {
	w := newSimCluster(1, 2)
	n := w.nodes[1]
	wantError(t, w.deliver(Reset), "")
	n.settings.CleanStart, n.settings.Delay = true, 90*second
	n.boot()
	w.advance(time.Minute)
	wantError(t, n.watcher.Faults(n.Now()), "SBD_STARTMODE")
	wantError(t, w.deliver(Clear), "")
	for _, runs := range []bool{false, true} {
		if w.advance(20 * second); n.runs != runs {
			t.Errorf("%v: runs: %t", w.Now(), n.runs)
		}
	}
}

func TestReplacementDiskMustBeCompatible(t *testing.T) {
	for fault, disk := range map[string][]byte{
		"":                 image(DefaultTimeouts()),
		"no SBD header":    make([]byte, 9*sector),
		"format all disks": image(Timeouts{2 * second, 0, second, 4 * second}),
		"must exceed":      image(Timeouts{5 * second, 0, second, 5 * second}),
		"sectors of 4096":  Header{Timeouts: DefaultTimeouts(), Slots: 4, SectorSize: 4096}.Image(),
		"are taken":        Header{Timeouts: DefaultTimeouts(), SectorSize: sector}.Image(),
	} {
		w := newSimCluster(1, 3)
		w.disks[0] = disk
		w.advance(time.Minute)
		wantError(t, w.nodes[1].watcher.Faults(w.nodes[1].Now()), fault)
		wantError(t, w.deliver(Test), "")
	}
}

func TestSBDVariablesAreParsedAndValidated(t *testing.T) {
	got, err := ParseVariables("#SBD_DEVICE=/x\nSBD_DEVICE=\"/a; /b;\"\nSBD_OPTS='-n one'\nSBD_STARTMODE=clean\n" +
		"SBD_DELAY_START=yes\nSBD_PACEMAKER=no\nSBD_TIMEOUT_ACTION=noflush,off").Settings("host")
	if diff := cmp.Diff(Settings{[]string{"/a", "/b"}, "one", true, -1, true, Off}, got); err != nil || diff != "" {
		t.Error(err, diff)
	}
	for line := range strings.FieldsSeq("SBD_DEVICE=a SBD_DEVICE=/a;/a SBD_DEVICE=/a;/b;/c;/d SBD_OPTS=-Z " +
		"SBD_STARTMODE=x SBD_DELAY_START=x SBD_PACEMAKER=x SBD_TIMEOUT_ACTION=x") {
		name, _, _ := strings.Cut(line, "=")
		_, err := ParseVariables("SBD_DEVICE=/a\n" + line).Settings("host")
		wantError(t, err, name)
	}
}

func FuzzDisk(f *testing.F) {
	f.Add(newSimCluster(1, 1).disks[0])
	f.Fuzz(func(t *testing.T, disk []byte) {
		var r Reading
		r.Table, r.Err = Parse(disk, sector)
		s := Settings{Devices: []string{"/a"}, Node: "node1"}
		for _, w := range []*Write{NewWatcher(s, 0).Read(r), NewSender(s, "node2", Reset, 1, 0).Read(r)} {
			if w != nil && (w.Offset < sector || w.Offset+len(w.Data) > len(disk)) {
				t.Errorf("a write of %d bytes at %d is outside the slots", len(w.Data), w.Offset)
			}
		}
	})
}

func FuzzVariables(f *testing.F) {
	f.Add("SBD_DEVICE=/a\nSBD_OPTS=-n a -d/b")
	f.Fuzz(func(t *testing.T, text string) {
		if s, err := ParseVariables(text).Settings("host"); err == nil && !s.OnTimeout.Pill() {
			t.Errorf("the settings %+v were accepted although their timeout action would not fence the node", s)
		}
	})
}

func TestOldPoisonPillIsIgnoredAfterTheWatcherRestarts(t *testing.T) {
	w := newSimCluster(1, 3)
	n := w.nodes[1]
	wantError(t, w.deliver(Reset), "")
	n.paths[2].lost = true
	n.boot()
	w.advance(time.Minute)
	n.restart()
	w.advance(time.Minute)
	n.paths[2].lost = false
	if w.advance(time.Minute); !n.runs || n.watcher.Faults(n.Now()) != nil {
		t.Error(n.ends, n.watcher.Faults(n.Now()))
	}
}

func TestHealthyNodeStillNeedsSBDDisksIfMsgwaitIsTooShort(t *testing.T) {
	for msgWait, fed := range map[time.Duration]bool{8 * second: false, 9 * second: true} {
		w := NewWatcher(Settings{Devices: []string{"/a"}, OnTimeout: Reset}, 0)
		w.Resume(Timeouts{Watchdog: 5 * second, Loop: second, MsgWait: msgWait})
		if got := w.Order(second, true).Feed > 0; got != fed {
			t.Errorf("msgwait %v: fed: %t, want %t", msgWait, got, fed)
		}
	}
}
