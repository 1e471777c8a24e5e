// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package journal

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/queue"
)

// A record is one line of the journal. The fields that are set determine the type of the
// record.
type record struct {
	Version    int             `json:"version,omitempty"`
	Boot       string          `json:"boot,omitempty"`
	Kernel     string          `json:"kernel,omitempty"`
	LastCall   int             `json:"last_call,omitempty"`
	Strays     []string        `json:"strays,omitempty"`
	Instances  []lrmd.Instance `json:"instances,omitempty"`
	Blocked    []string        `json:"blocked,omitempty"`
	Unfinished []queue.Pending `json:"unfinished,omitempty"`
	Accepted   *lrmd.Op        `json:"accepted,omitempty"`
	Call       int             `json:"call,omitempty"`
	Result     *lrmd.Result    `json:"result,omitempty"`
	Dropped    bool            `json:"dropped,omitempty"`
	Forgotten  string          `json:"forgotten,omitempty"`
	Disowned   string          `json:"disowned,omitempty"`
	Run        queue.Run       `json:"run,omitempty"`
	Process    *agents.Process `json:"process,omitempty"`
	Origin     *Origin         `json:"origin,omitempty"`
	Ended      bool            `json:"ended,omitempty"`
}

type replay struct {
	gap        bool
	instances  lrmd.Instances
	blocked    []string
	unfinished []queue.Pending
	version    int
	boot       string
	kernel     string
	lastCall   int
	pending    map[int]lrmd.Op
	results    map[queue.Key]lrmd.Result
	running    map[queue.Run][]record
}

func newReplay() *replay {
	return &replay{
		version:   firstVersion,
		instances: lrmd.Instances{},
		pending:   map[int]lrmd.Op{},
		results:   map[queue.Key]lrmd.Result{},
		running:   map[queue.Run][]record{},
	}
}

func (r *replay) apply(rec record) {
	if rec.Boot != "" {
		r.boot, r.kernel, r.version = rec.Boot, rec.Kernel, max(firstVersion, rec.Version)
	}
	r.instances.Suspect(rec.Strays...)
	r.instances.Merge(rec.Instances...)
	r.blocked = append(r.blocked, rec.Blocked...)
	r.unfinished = append(r.unfinished, rec.Unfinished...)
	r.lastCall = max(r.lastCall, rec.LastCall, rec.Call)
	switch {
	case rec.Accepted != nil:
		r.pending[rec.Call] = *rec.Accepted
	case rec.Result != nil:
		r.results[queue.KeyOf(rec.Result.Op)] = *rec.Result
		r.instances.Observe(*rec.Result)
		if rec.Result.Op.Interval == 0 {
			delete(r.pending, rec.Call)
		}
	case rec.Dropped:
		r.drop(rec.Call)
	case rec.Forgotten != "":
		for k := range r.results {
			if k.Resource == rec.Forgotten {
				delete(r.results, k)
			}
		}
	case rec.Disowned != "":
		r.instances.Disown(rec.Disowned)
	case rec.Process != nil:
		r.running[rec.Run] = append(r.running[rec.Run], rec)
	case rec.Ended:
		delete(r.running, rec.Run)
	}
}

// skipUnreadableLine records that the journal has an unreadable line. That line might have contained a new call ID. The
// method increments the last call ID, so that the lost ID is not reused.
func (r *replay) skipUnreadableLine() {
	r.gap = true
	if r.lastCall < math.MaxInt {
		r.lastCall++
	}
}

// resourceNames returns the names of all resources in the journal.
func (r *replay) resourceNames() []string {
	names := r.instances.Strays(nil)
	for key := range r.results {
		names = append(names, key.Resource)
	}
	for _, op := range r.pending {
		names = append(names, op.Resource)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func (r *replay) drop(call int) {
	op, ok := r.pending[call]
	if !ok {
		return
	}
	delete(r.pending, call)
	if k := queue.KeyOf(op); op.Interval > 0 && r.results[k].CallID == call {
		delete(r.results, k)
	}
}

func (r *replay) state() State {
	s := State{Version: r.version, Boot: r.boot, Kernel: r.kernel}
	s.LastCall, s.Instances, s.Blocked, s.Unfinished = r.lastCall, r.instances.List(), r.blocked, r.unfinished
	for _, res := range r.results {
		s.Results = append(s.Results, res)
	}
	s.Strays = r.instances.Strays(s.Results)
	if r.gap {
		s.Gap, s.Strays = true, r.resourceNames()
	}
	slices.SortFunc(s.Results, func(a, b lrmd.Result) int { return cmp.Compare(a.CallID, b.CallID) })
	for call, op := range r.pending {
		p := queue.Pending{CallID: call, Op: op}
		if op.Interval > 0 {
			s.Recurring = append(s.Recurring, p)
		} else {
			s.Once = append(s.Once, p)
		}
	}
	for _, list := range [][]queue.Pending{s.Recurring, s.Once} {
		slices.SortFunc(list, func(a, b queue.Pending) int { return cmp.Compare(a.CallID, b.CallID) })
	}
	s.Running, s.Origins = r.processes()
	return s
}

// processes returns the processes that may still be running, and their origins.
func (r *replay) processes() (running []agents.Process, origins map[agents.Process]Origin) {
	for _, rec := range slices.Concat(slices.Collect(maps.Values(r.running))...) {
		running = append(running, *rec.Process)
		if rec.Origin == nil {
			continue
		}
		if origins == nil {
			origins = map[agents.Process]Origin{}
		}
		origins[*rec.Process] = Origin{Run: rec.Run, Changes: rec.Origin.Changes}
	}
	slices.SortFunc(running, func(a, b agents.Process) int { return cmp.Compare(a.PID, b.PID) })
	return running, origins
}

// records returns the records that reproduce s when they are replayed.
func (s State) records() []record {
	recs := []record{{
		Version: Version, Boot: s.Boot, Kernel: s.Kernel, LastCall: s.LastCall,
		Strays: s.Strays, Blocked: s.Blocked, Unfinished: s.Unfinished,
	}}
	for _, list := range [][]queue.Pending{s.Recurring, s.Once} {
		for _, p := range list {
			op := p.Op
			recs = append(recs, record{Accepted: &op, Call: p.CallID})
		}
	}
	for _, res := range s.Results {
		recs = append(recs, record{Result: &res, Call: res.CallID})
	}
	for _, p := range s.Running {
		// If the operation that started the process is unknown, leave the record's Run field 0. No later record marks
		// run number 0 as ended, so a replay of the journal treats the process as still running.
		rec := record{Process: &p}
		if o, ok := s.Origins[p]; ok {
			rec.Run, rec.Origin = o.Run, &o
		}
		recs = append(recs, rec)
	}
	// Write the list of active resources last. When the journal is replayed, the list then overrides any outdated state
	// that was derived from the operation results. The drawback is that this list is the first thing to be lost if the
	// disk fills up during the write.
	for _, i := range s.Instances {
		recs = append(recs, record{Instances: []lrmd.Instance{i}})
	}
	return recs
}
