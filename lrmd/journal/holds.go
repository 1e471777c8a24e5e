// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package journal

import (
	"errors"
	"fmt"
	"slices"

	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/hold"
	"github.com/quorate/quorate/lrmd/queue"
)

// A HoldStore keeps a set of holds until the next reboot. Each change is atomic, and one that fails leaves the set as it
// was. Simulations provide their own implementation.
type HoldStore interface {
	Add(h hold.Hold) error
	Remove(h hold.Hold) error
}

// Holds mirrors the holds of a [queue.Core] in a [HoldStore]. They are kept apart from the other records, because those
// may be dropped when space is short. Holds is not safe for concurrent use.
type Holds struct {
	store  HoldStore
	stored map[string][]hold.Hold // by resource
	// unsaved has the holds of each resource for which the store could not be changed.
	unsaved map[string][]hold.Hold
}

// NewHolds returns a mirror in a store that already contains the given holds.
func NewHolds(store HoldStore, stored []hold.Hold) *Holds {
	h := &Holds{store: store, stored: map[string][]hold.Hold{}, unsaved: map[string][]hold.Hold{}}
	for _, x := range stored {
		h.stored[x.Resource] = append(h.stored[x.Resource], x)
	}
	return h
}

// A storeError is a kind of [lrmd.ErrBusy], because the request may succeed later.
type storeError struct {
	resource string
	cause    error
}

func (e storeError) Error() string {
	return fmt.Sprintf("lrmd: cannot record that %s may be active; free some space in /run: %v", e.resource, e.cause)
}

func (e storeError) Unwrap() []error { return []error{lrmd.ErrBusy, e.cause} }

// Guard stores the holds that a request needs, and only then calls submit, which passes the request to c. If either
// step fails, the store is left with the holds of c.
func (h *Holds) Guard(c *queue.Core, needs []hold.Hold, submit func() error) error {
	err := h.add(needs)
	if err == nil {
		err = submit()
	}
	if err != nil && len(needs) > 0 {
		_ = h.set(needs[0].Resource, c.Holds(needs[0].Resource)) // The next Save repeats a change that fails.
	}
	return err
}

// Save stores the holds that the outputs announce. It also repeats the changes that have failed.
func (h *Holds) Save(out []queue.Output) error {
	for _, o := range out {
		if a, ok := o.(queue.Announce); ok && a.Update.Resource != "" {
			h.unsaved[a.Update.Resource] = a.Update.Holds
		}
	}
	var failure error
	for resource, holds := range h.unsaved {
		if err := h.set(resource, holds); err != nil {
			failure = err
		}
	}
	return failure
}

// Check returns an error if op is an activation whose holds are not stored. The agent must not start in that case.
func (h *Holds) Check(op lrmd.Op) error {
	for _, x := range op.Holds() {
		if !slices.Contains(h.stored[x.Resource], x) {
			return fmt.Errorf("the executor has not recorded that %s may be active; please report this as a bug", x.Resource)
		}
	}
	return nil
}

func (h *Holds) add(holds []hold.Hold) error {
	for _, x := range holds {
		if slices.Contains(h.stored[x.Resource], x) {
			continue
		}
		if err := h.store.Add(x); err != nil {
			return storeError{x.Resource, err}
		}
		h.stored[x.Resource] = append(h.stored[x.Resource], x)
	}
	return nil
}

// set makes the store contain exactly the given holds of a resource.
func (h *Holds) set(resource string, holds []hold.Hold) error {
	err := h.add(holds)
	var kept []hold.Hold
	// Remove Active last, so that a crash never leaves another role without it.
	for _, x := range slices.Backward(slices.SortedFunc(slices.Values(h.stored[resource]), hold.Compare)) {
		if slices.Contains(holds, x) {
			kept = append(kept, x)
		} else if failure := h.store.Remove(x); failure != nil {
			kept, err = append(kept, x), errors.Join(err, failure)
		}
	}
	h.stored[resource], h.unsaved[resource] = kept, holds
	if len(kept) == 0 {
		delete(h.stored, resource)
	}
	if err == nil {
		delete(h.unsaved, resource)
	}
	return err
}

// ImpliedHolds returns the holds that the other records prove. The store may lack them, because older releases stored none,
// and because a probe can find a resource whose hold cannot be stored. The result is nil after a reboot.
func (s State) ImpliedHolds(kernel string) []hold.Hold {
	if s.Kernel != kernel {
		return nil
	}
	if s.Version >= holdsVersion {
		// Each activation has stored its holds. A failed resource may have lost its holds rightly, as with on-fail=ignore.
		isDoubtful := func(i lrmd.Instance) bool { return i.Failed || !i.Known() }
		s = State{Instances: slices.DeleteFunc(slices.Clone(s.Instances), isDoubtful)}
	}
	var ledger hold.Ledger
	for _, i := range s.WithoutResults().Instances {
		hasOnlyFailed := i.Failed && !i.Known()
		if i.Disowned || hasOnlyFailed || !i.Agent.HasHolds() {
			continue
		}
		ledger.Add(hold.Hold{Resource: i.Resource})
		if i.Promoted {
			ledger.Add(hold.Hold{Resource: i.Resource, Role: hold.Promoted})
		}
	}
	for _, res := range s.Results {
		if res.Op.Interval > 0 {
			ledger.Add(res.Found()...)
		} else if res.Op.Action == "migrate_to" && res.Status != lrmd.StatusDone {
			ledger.Add(res.Op.Holds()...)
		}
	}
	for _, p := range slices.Concat(s.Once, s.Unfinished) {
		ledger.Add(p.Op.Holds()...)
	}
	return ledger.All()
}
