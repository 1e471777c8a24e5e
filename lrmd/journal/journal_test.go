// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package journal

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/conformance"
	"github.com/quorate/quorate/lrmd/hold"
	"github.com/quorate/quorate/lrmd/queue"
)

func op(resource, action string, interval time.Duration) lrmd.Op {
	return lrmd.Op{
		Resource: resource, Action: action, Interval: interval, Timeout: time.Second,
		Agent: lrmd.Agent{Class: "ocf", Provider: "p", Type: "T"}, Params: map[string]string{"k": "v\n\"ü"}, UserData: "u",
	}
}

func open(t *testing.T, dir string) (*Journal, State) {
	t.Helper()
	j, s, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = j.Close() })
	return j, s
}

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func accepted(call int, o lrmd.Op) queue.Change { return queue.Change{CallID: call, Accepted: &o} }

func result(call int, o lrmd.Op, code lrmd.ExitCode) queue.Change {
	r := lrmd.Result{Op: o, CallID: call, ExitCode: code, Started: time.Unix(7, 0).UTC()}
	return queue.Change{CallID: call, Result: &r}
}

func TestJournalRecordsCanBeReadBack(t *testing.T) {
	dir := t.TempDir()
	j, s := open(t, dir)
	if s.Boot != "" || s.LastCall != 0 {
		t.Fatalf("a new journal contains %+v", s)
	}
	start, mon, slow, stop := op("a", "start", 0), op("a", "monitor", time.Second), op("a", "monitor", time.Minute), op("b", "stop", 0)
	must(
		t, j.Rewrite(State{Boot: "one"}),
		j.Save(accepted(1, start)), j.Started(1, agents.Process{PID: 10, Start: 100}), j.Save(result(1, start, 0)), j.Ended(1),
		j.Save(accepted(2, mon)), j.Save(result(2, mon, 7)),
		j.Save(accepted(3, slow)), j.Save(result(3, slow, 0)), j.Save(queue.Change{CallID: 3, Dropped: true}),
		j.Save(accepted(4, stop)), j.Started(2, agents.Process{PID: 20, Start: 200}),
		j.Save(accepted(5, op("c", "start", 0))), j.Save(result(5, op("c", "start", 0), 0)), j.Save(queue.Change{Forgotten: "c"}),
		j.Save(queue.Change{Blocked: "c"}),
	)
	want := State{
		Version: Version, Boot: "one", Running: []agents.Process{{PID: 20, Start: 200}},
		LastCall:  5,
		Results:   []lrmd.Result{*result(1, start, 0).Result, *result(2, mon, 7).Result},
		Recurring: []queue.Pending{{CallID: 2, Op: mon}},
		Once:      []queue.Pending{{CallID: 4, Op: stop}},
	}
	want.Strays, want.Blocked = []string{"c"}, []string{"c"}
	for _, name := range []string{"a", "c"} {
		want.Instances = append(want.Instances, lrmd.Instance{Resource: name, Agent: start.Agent, Params: start.Params})
	}
	_, got := open(t, dir)
	if d := cmp.Diff(want, got, cmpopts.EquateEmpty()); d != "" {
		t.Error(d)
	}
	must(t, j.Rewrite(got))
	_, again := open(t, dir)
	if d := cmp.Diff(want, again, cmpopts.EquateEmpty()); d != "" {
		t.Errorf("rewritten: %s", d)
	}
}

// This test checks that all records of a journal in format version 1 can be read. The executor of release 8dd9f1e
// wrote testdata/v1.journal, and was killed while it was starting the resource "slow". The file contains a made-up
// kernel boot ID instead of the real one.
func TestVersion1JournalIsReadCompletely(t *testing.T) {
	f, err := os.Open("testdata/v1.journal")
	must(t, err)
	defer func() { _ = f.Close() }()
	s, err := Read(f)
	must(t, err)
	if s.Version != 1 || s.Boot != "28b68b7a6a6ff546" || s.Kernel != "0a1b2c3d-0000-4000-8000-000000000001" || s.LastCall != 8 {
		t.Errorf("version %d, boot %q, kernel %q, last call %d", s.Version, s.Boot, s.Kernel, s.LastCall)
	}
	var got []string
	for _, r := range s.Results {
		got = append(got, fmt.Sprintf("%d %s %s %v rc=%d status=%d ran=%v", r.CallID, r.Op.Resource, r.Op.Action, r.Op.Interval, r.ExitCode, r.Status, r.Ran))
	}
	for _, p := range slices.Concat(s.Recurring, s.Once) {
		got = append(got, fmt.Sprintf("%d %s %s %v %v %s", p.CallID, p.Op.Resource, p.Op.Action, p.Op.Interval, p.Op.Timeout, p.Op.UserData))
	}
	const key = ":3:0:7c1f60ce-52b0-4c3c-8f0e-0d5a1a7f6a01"
	want := []string{
		"1 address monitor 0s rc=7 status=0 ran=4.515128ms",
		"2 address start 0s rc=0 status=0 ran=39.03889ms",
		"3 address monitor 10s rc=0 status=0 ran=11.29863ms",
		"4 db start 0s rc=0 status=0 ran=3.010353ms",
		"5 db promote 0s rc=0 status=0 ran=3.838644ms",
		"6 db monitor 11s rc=8 status=0 ran=12.058674ms",
		"3 address monitor 10s 20s 3" + key,
		"6 db monitor 11s 20s 6" + key,
		"8 slow start 0s 20s 8" + key,
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
	if d := cmp.Diff([]agents.Process{{PID: 23106, Start: 45167}}, s.Running); d != "" {
		t.Error(d)
	}
	op := s.Results[1].Op
	if op.Agent != (lrmd.Agent{Class: "ocf", Provider: "test", Type: "T"}) || op.Params["ip"] != "192.0.2.10" {
		t.Errorf("%+v", op)
	}
}

func TestJournalStoresAllFieldsOfResult(t *testing.T) {
	dir := t.TempDir()
	j, _ := open(t, dir)
	var r lrmd.Result
	conformance.Fill(reflect.ValueOf(&r).Elem())
	r.Op.Permit = hold.Permit{} // A permit expires with its executor.
	must(t, j.Save(queue.Change{CallID: r.CallID, Result: &r}))
	_, s := open(t, dir)
	if d := cmp.Diff([]lrmd.Result{r}, s.Results); d != "" {
		t.Error(d)
	}
}

func TestShutdownClearsJournalWhenRewriteFails(t *testing.T) {
	for _, writable := range []bool{true, false} {
		dir := t.TempDir()
		j, _ := open(t, dir)
		must(t, j.Rewrite(State{Boot: "one"}), j.Save(accepted(1, op("a", "start", 0))))
		path := filepath.Join(dir, fileName)
		if !writable {
			// Put a directory at the path, so that the file cannot be replaced.
			must(t, os.Rename(path, path+".moved"), os.MkdirAll(filepath.Join(path, "x"), 0o700))
			path += ".moved"
		}
		left := State{
			Boot: "one", Running: []agents.Process{{PID: 1, Start: 2}},
			LastCall: 1,
		}
		if err := j.End(left); (err == nil) != writable {
			t.Errorf("writable %v: %v", writable, err)
		}
		f, err := os.Open(path)
		must(t, err)
		got, err := Read(f)
		must(t, err, f.Close())
		left.Version = Version
		if d := cmp.Diff(left, got, cmpopts.EquateEmpty()); d != "" {
			t.Errorf("writable %v: %s", writable, d)
		}
	}
}

func TestTruncatedAndCorruptLinesAreSkipped(t *testing.T) {
	dir := t.TempDir()
	j, _ := open(t, dir)
	must(t, j.Rewrite(State{Boot: "one"}), j.Save(accepted(1, op("a", "start", 0))))
	path := filepath.Join(dir, fileName)
	b, err := os.ReadFile(path)
	must(t, err)
	b = append(b, "not json\n{\"call\":\"x\"}\n\n"...)
	must(t, os.WriteFile(path, b, 0o600), j.Save(accepted(2, op("b", "start", 0))))
	b, err = os.ReadFile(path)
	must(t, err, os.WriteFile(path, b[:len(b)-9], 0o600))
	_, s := open(t, dir)
	if s.Boot != "one" || len(s.Once) != 1 || s.Once[0].CallID != 1 {
		t.Errorf("%+v", s)
	}
}

func TestOverlongLineIsSkipped(t *testing.T) {
	long := `{"boot":"` + strings.Repeat("x", maxLine) + `"}` + "\n" + `{"last_call":4}` + "\n"
	s, err := Read(strings.NewReader(long))
	if err != nil || s.Boot != "" || s.LastCall != 4 {
		t.Errorf("%v, boot of %d bytes, last call %d", err, len(s.Boot), s.LastCall)
	}
}

func TestJournalIsReadableOnlyByOwner(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "lrmd")
	j, _ := open(t, dir)
	must(t, j.Rewrite(State{Boot: "one"}))
	for path, want := range map[string]os.FileMode{dir: 0o700, filepath.Join(dir, fileName): 0o600} {
		st, err := os.Stat(path)
		if must(t, err); st.Mode().Perm() != want {
			t.Errorf("%s has mode %v", path, st.Mode())
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add([]byte(`{"accepted":{"Resource":"a","Interval":1},"call":1}` + "\n" + `{"dropped":true,"call":1}`))
	f.Add([]byte(`{"run":1,"process":{"pid":1,"start":2}}` + "\n" + `{"run":1,"ended":true}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		s, err := Read(bytes.NewReader(b))
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range s.Once {
			if p.CallID > s.LastCall {
				t.Errorf("call %d after the last, %d", p.CallID, s.LastCall)
			}
		}
	})
}
