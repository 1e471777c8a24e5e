// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package journal

import (
	"bytes"
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/queue"
)

// TestJournalReplayMatchesQueueState applies random operations to a queue and checks that
// replaying the journal yields the state that the queue itself would save.
func TestJournalReplayMatchesQueueState(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		core := queue.New(queue.Config{MaxOnce: 2, MaxRecurring: 2, MaxOps: 50})
		var file bytes.Buffer
		var runs []queue.Run
		now := time.Duration(0)
		apply := func(out []queue.Output) {
			for _, o := range out {
				switch o := o.(type) {
				case queue.Start:
					runs = append(runs, o.Run)
				case queue.Save:
					b, err := json.Marshal(recordOf(o.Change))
					if err != nil {
						t.Fatal(err)
					}
					file.Write(append(b, '\n'))
				}
			}
		}
		key := func(t *rapid.T) queue.Key {
			return queue.Key{
				Resource: rapid.SampledFrom([]string{"a", "b"}).Draw(t, "resource"),
				Action:   rapid.SampledFrom([]string{"start", "stop", "monitor"}).Draw(t, "action"),
				Interval: rapid.SampledFrom([]time.Duration{0, time.Second}).Draw(t, "interval"),
			}
		}
		t.Repeat(map[string]func(*rapid.T){
			"submit": func(t *rapid.T) {
				k := key(t)
				next := op(k.Resource, k.Action, k.Interval)
				next.Params = map[string]string{"device": rapid.SampledFrom([]string{"old", "new"}).Draw(t, "device")}
				if k.Action == "monitor" && k.Interval == 0 {
					next = rapid.SampledFrom([]lrmd.Op{next, next.KeepingParams()}).Draw(t, "probe")
				}
				_, out, err := core.Submit(now, next)
				if err != nil {
					t.Skip(err)
				}
				apply(out)
			},
			"cancel": func(t *rapid.T) {
				_, out := core.Cancel(now, key(t))
				apply(out)
			},
			"forget": func(t *rapid.T) { apply(core.Forget(now, key(t).Resource)) },
			"finish": func(t *rapid.T) {
				if len(runs) == 0 {
					t.Skip("no operation is running")
				}
				r := rapid.SampledFrom(runs).Draw(t, "run")
				runs = slices.DeleteFunc(runs, func(o queue.Run) bool { return o == r })
				apply(core.Finished(now, r, lrmd.Result{ExitCode: lrmd.ExitCode(rapid.SampledFrom([]int{0, 1, 5, 7}).Draw(t, "rc"))}))
			},
			"tick": func(*rapid.T) {
				now += time.Second
				apply(core.Tick(now))
			},
			"": func(t *rapid.T) {
				s, err := Read(bytes.NewReader(file.Bytes()))
				if err != nil {
					t.Fatal(err)
				}
				if d := cmp.Diff(core.Saved(), s.Saved, cmpopts.EquateEmpty()); d != "" {
					t.Fatalf("the states differ (-queue +journal):\n%s", d)
				}
			},
		})
	})
}
