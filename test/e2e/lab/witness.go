// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package lab

import (
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/moby/sys/mountinfo"
)

// WitnessPeriod is the interval at which a witness samples the nodes.
const WitnessPeriod = 50 * time.Millisecond

// A Thing is something that at most one node may hold at a time, such as an address or a mount.
type Thing struct {
	Name string
	held func(*Node) bool
}

// FloatingAddress returns a [Thing] that represents an IP address. A node holds this Thing if the address is
// configured on any of the node's interfaces.
func FloatingAddress(a netip.Addr) Thing {
	return Thing{"address " + a.String(), func(n *Node) bool { return n.hasAddress(a) }}
}

// MountedOn returns a [Thing] that represents a mount point. A node holds this Thing if a file system is mounted
// on dir inside the node.
func MountedOn(dir string) Thing {
	return Thing{"mount " + dir, func(n *Node) bool { return n.hasMount(dir) }}
}

// ListeningOn returns a [Thing] that represents a TCP port. A node holds this Thing if the node has a socket that
// listens on the port and is bound to the wildcard address.
func ListeningOn(port uint16) Thing {
	return Thing{"port " + strconv.Itoa(int(port)), func(n *Node) bool { return n.isListening(port) }}
}

// A Sighting records which nodes had an address, mount or port during one time interval. The
// interval ends when that set of nodes changes.
type Sighting struct {
	Thing    string
	From, To time.Time // the times of the first and the last sample
	Holders  []string  // the names of the nodes, in node order
}

// String describes the sighting.
func (s Sighting) String() string {
	who := "nobody"
	if len(s.Holders) > 0 {
		who = strings.Join(s.Holders, "+")
	}
	return fmt.Sprintf("%s %s %s for %v", s.From.Format("15:04:05.000"), s.Thing, who, s.To.Sub(s.From).Round(time.Millisecond))
}

// A Witness periodically inspects every running node from outside, and records which
// addresses, mounts and ports each node holds.
type Witness struct {
	lab    *Lab
	things []Thing
	quit   chan struct{}
	done   chan struct{}

	mu   sync.Mutex
	seen [][]Sighting  // one list for each watched address, mount or port; guarded by mu
	gap  time.Duration // the longest time between two samples; guarded by mu
}

// Watch starts a [Witness] for the given addresses, mounts and ports. The witness records which nodes have each of
// them.
func (l *Lab) Watch(things ...Thing) *Witness {
	w := &Witness{lab: l, things: things, quit: make(chan struct{}), done: make(chan struct{}), seen: make([][]Sighting, len(things))}
	go w.run()
	return w
}

// Stop stops the witness. Its records remain available.
func (w *Witness) Stop() {
	select {
	case <-w.quit:
	default:
		close(w.quit)
	}
	<-w.done
}

func (w *Witness) run() {
	defer close(w.done)
	tick := time.NewTicker(WitnessPeriod)
	defer tick.Stop()
	last := time.Now()
	for {
		select {
		case <-w.quit:
			return
		case <-tick.C:
		}
		now := time.Now()
		for i, t := range w.things {
			w.sample(i, t)
		}
		w.mu.Lock()
		w.gap = max(w.gap, now.Sub(last))
		w.mu.Unlock()
		last = now
	}
}

// sample records which nodes currently have one of the watched addresses, mounts or ports. It
// checks all nodes in quick succession.
func (w *Witness) sample(i int, t Thing) {
	now := time.Now()
	var holders []string
	for _, n := range w.lab.nodes {
		if n.Running() && t.held(n) && n.Running() {
			holders = append(holders, n.Name)
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if s := w.seen[i]; len(s) > 0 {
		latest := &s[len(s)-1]
		latest.To = now
		if slices.Equal(latest.Holders, holders) {
			return
		}
	}
	w.seen[i] = append(w.seen[i], Sighting{Thing: t.Name, From: now, To: now, Holders: holders})
}

// Timeline returns all of the witness's records in chronological order. Each record says which
// nodes had an address, mount or port during an interval.
func (w *Witness) Timeline() []Sighting {
	w.mu.Lock()
	defer w.mu.Unlock()
	var all []Sighting
	for _, s := range w.seen {
		all = append(all, s...)
	}
	slices.SortStableFunc(all, func(a, b Sighting) int { return a.From.Compare(b.From) })
	return all
}

// Doubles lists the intervals in which more than one node held the same address, mount or
// port.
func (w *Witness) Doubles() []Sighting {
	return slices.DeleteFunc(w.Timeline(), func(s Sighting) bool { return len(s.Holders) < 2 })
}

// Gap returns the longest time between two samples. The witness may have missed any violation shorter than that.
func (w *Witness) Gap() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.gap
}

// Holders returns the nodes that had the given address, mount or port in the latest sample.
func (w *Witness) Holders(thing Thing) []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	for i, t := range w.things {
		if s := w.seen[i]; t.Name == thing.Name && len(s) > 0 {
			return s[len(s)-1].Holders
		}
	}
	return nil
}

// FirstHeld returns the earliest time at which the named node had the given address, mount or port. The last argument
// is the time at which the search begins. An empty node name matches any node. If there is no match, FirstHeld returns
// the zero time.
func (w *Witness) FirstHeld(thing Thing, node string, after time.Time) time.Time {
	for _, s := range w.Timeline() {
		if s.Thing != thing.Name || s.To.Before(after) || len(s.Holders) == 0 {
			continue
		}
		if node == "" || slices.Contains(s.Holders, node) {
			if s.From.Before(after) {
				return after
			}
			return s.From
		}
	}
	return time.Time{}
}

// hasAddress reports whether the node has the given IP address. It reads the kernel's tables in /proc, because such a
// read does not block. The other ways to list addresses need a kernel lock, so an unrelated network change could delay
// the answer.
func (n *Node) hasAddress(a netip.Addr) bool {
	if a.Is6() {
		text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/net/if_inet6", n.pid()))
		return strings.Contains(string(text), fmt.Sprintf("%x ", a.As16()))
	}
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/net/fib_trie", n.pid()))
	if err != nil {
		return false // the node is powered off
	}
	leaf := false // whether the current lines belong to the address's entry
	for line := range strings.Lines(string(text)) {
		if _, entry, ok := strings.Cut(line, "|-- "); ok {
			leaf = strings.TrimSpace(entry) == a.String()
		} else if leaf && strings.Contains(line, "/32 host LOCAL") {
			return true
		}
	}
	return false
}

func (n *Node) hasMount(dir string) bool {
	f, err := os.Open(fmt.Sprintf("/proc/%d/mountinfo", n.pid()))
	if err != nil {
		return false
	}
	defer f.Close()
	mounts, err := mountinfo.GetMountsFromReader(f, mountinfo.SingleEntryFilter(dir))
	return err == nil && len(mounts) > 0
}

// isListening reports whether the node has a TCP socket in the listening state (0A) on the wildcard address and the
// given port.
func (n *Node) isListening(port uint16) bool {
	for table, any := range map[string]string{"tcp": "00000000", "tcp6": strings.Repeat("0", 32)} {
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/net/%s", n.pid(), table))
		if err != nil {
			return false
		}
		want := fmt.Sprintf("%s:%04X", any, port)
		for line := range strings.Lines(string(text)) {
			if f := strings.Fields(line); len(f) > 3 && f[1] == want && f[3] == "0A" {
				return true
			}
		}
	}
	return false
}
