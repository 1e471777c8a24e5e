// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package hub

import (
	"bytes"
	"fmt"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

var testPair = Pair{0, 1}

func testFrame(payload int) []byte {
	mac := net.HardwareAddr{2, 0, 0, 0, 0, 1}
	return UDP(mac, mac, netip.MustParseAddrPort("192.0.2.1:5405"), netip.MustParseAddrPort("192.0.2.2:5405"), bytes.Repeat([]byte{7}, payload))
}

// run sends n frames, one per millisecond.
func run(m *Model, n int, frame []byte) (out []Delivery, outcomes map[Fate]int) {
	outcomes = map[Fate]int{}
	for i := range n {
		d, outcome := m.Step(time.Duration(i)*time.Millisecond, testPair, frame)
		out = append(out, d...)
		outcomes[outcome]++
	}
	return out, outcomes
}

func TestFramesAreForwardedImmediatelyWithoutFaults(t *testing.T) {
	frame := testFrame(100)
	d, outcome := NewModel(1).Step(5, testPair, frame)
	if diff := cmp.Diff([]Delivery{{At: 5, To: 1, Frame: frame}}, d); diff != "" || outcome != Carried {
		t.Errorf("got outcome %s\n%s", outcome, diff)
	}
}

func TestSeedDeterminesFaultSchedule(t *testing.T) {
	f := Faults{Loss: 0.2, Duplicate: 0.2, Corrupt: 0.2, Truncate: 0.1, Delay: time.Millisecond, Jitter: 9 * time.Millisecond, Reorder: 0.1, Late: time.Second}
	var texts []string
	for _, seed := range []uint64{7, 7, 8} {
		m := NewModel(seed)
		m.Set(testPair, f)
		out, _ := run(m, 500, testFrame(100))
		texts = append(texts, fmt.Sprint(out))
	}
	if texts[0] != texts[1] {
		t.Error("the same seed produced different schedules")
	}
	if texts[0] == texts[2] {
		t.Error("different seeds produced the same schedule")
	}
}

// Each fault must occur at about its configured rate, and only in the direction for which it is configured.
func TestFaultsOccurAtConfiguredRates(t *testing.T) {
	const n = 4000
	for _, c := range []struct {
		faults  Faults
		outcome Fate
		share   float64
	}{
		{Faults{Loss: 0.3}, Lost, 0.3},
		{Faults{Duplicate: 0.5}, Doubled, 0.5},
		{Faults{Corrupt: 0.1}, Corrupted, 0.1},
		{Faults{Truncate: 0.2}, Truncated, 0.2},
		{Faults{Cut: true}, IsCut, 1},
		{Faults{MTU: 127}, TooLarge, 1},
		{Faults{MTU: 128}, TooLarge, 0},
		{Faults{Down: 100 * time.Millisecond, Up: 300 * time.Millisecond}, IsCut, 0.25},
		{Faults{Rate: 71_000}, QueueFull, 0.5},
	} {
		m := NewModel(3)
		m.Set(testPair, c.faults)
		_, outcomes := run(m, n, testFrame(100))
		if got := float64(outcomes[c.outcome]) / n; got < c.share-0.03 || got > c.share+0.03 {
			t.Errorf("%+v: %.3f of the frames %s, want %.2f", c.faults, got, c.outcome, c.share)
		}
		if _, outcome := m.Step(0, Pair{1, 0}, testFrame(100)); outcome != Carried {
			t.Errorf("%+v: a frame in the opposite direction had the outcome %s", c.faults, outcome)
		}
	}
}

func TestJitterReordersFramesUnlessOrderedIsSet(t *testing.T) {
	m := NewModel(1)
	m.Set(testPair, Faults{Delay: 10 * time.Millisecond, Jitter: 20 * time.Millisecond})
	out, _ := run(m, 1000, testFrame(10))
	overtaken := 0
	for i, d := range out {
		if held := d.At - time.Duration(i)*time.Millisecond; held < 10*time.Millisecond || held >= 30*time.Millisecond {
			t.Fatalf("frame %d was delayed by %v", i, held)
		}
		if i > 0 && d.At < out[i-1].At {
			overtaken++
		}
	}
	if overtaken < 100 {
		t.Errorf("%d of 1000 frames overtook another", overtaken)
	}
	m.Set(testPair, Faults{Delay: 10 * time.Millisecond, Jitter: 20 * time.Millisecond, Ordered: true})
	out, _ = run(m, 1000, testFrame(10))
	for i := 1; i < len(out); i++ {
		if out[i].At < out[i-1].At {
			t.Fatalf("frame %d overtook the previous one although Ordered is set", i)
		}
	}
}

func TestRateLimitQueuesFrames(t *testing.T) {
	m := NewModel(1)
	m.Set(testPair, Faults{Rate: 142_000, Queue: 1420}) // one 142-byte frame per ms, with a queue of ten
	var at []time.Duration
	full := 0
	for range 15 {
		d, outcome := m.Step(0, testPair, testFrame(100))
		for _, x := range d {
			at = append(at, x.At)
		}
		if outcome == QueueFull {
			full++
		}
	}
	if len(at) != 10 || at[9] != 10*time.Millisecond || full != 5 {
		t.Errorf("due %v, %d lost", at, full)
	}
}

// A modified frame must still have headers that a kernel accepts.
func TestCorruptedFramesHaveValidHeaders(t *testing.T) {
	m := NewModel(1)
	for _, f := range []Faults{{Corrupt: 1}, {Truncate: 1}} {
		m.Set(testPair, f)
		for range 200 {
			frame := testFrame(64)
			d, _ := m.Step(0, testPair, frame)
			got := d[0].Frame
			if bytes.Equal(got, frame) || !bytes.Equal(frame, testFrame(64)) {
				t.Fatalf("%+v: the frame was not changed, or the original was modified", f)
			}
			if p := Payload(got); p == nil || len(p) != len(got)-headers || f.Corrupt > 0 && len(p) != 64 {
				t.Fatalf("%+v: payload of %d bytes in a frame of %d", f, len(p), len(got))
			}
			if !cmp.Equal(fixHeaders(bytes.Clone(got)), got) {
				t.Fatalf("%+v: lengths or checksums are wrong", f)
			}
		}
	}
	if d, _ := m.Step(0, testPair, make([]byte, 60)); !bytes.Equal(d[0].Frame, make([]byte, 60)) {
		t.Error("a frame that is not UDP was changed")
	}
}
