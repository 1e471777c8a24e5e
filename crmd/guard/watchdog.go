// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package guard

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/internal/terms"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
)

// A node that may run a service feeds its watchdog only under a lease. Another node can therefore fence it by waiting; see
// [ResetTime].

const (
	// feedDelay is the longest time between the decision to feed the watchdog and the write to the device.
	feedDelay = time.Second
	// maxResetDelay is how long after its timeout a working watchdog can fire, for example if the executor is being stopped.
	maxResetDelay = 2 * time.Second
)

type watchdog struct {
	isExempt bool          // this node is not in the host list of the fence_watchdog device
	armed    time.Duration // the timeout that the watchdog is armed with, or 0
	fedAt    time.Duration
	// mayCountDown is set if the device may be armed despite an error, or if a timer in the executor has replaced it.
	mayCountDown bool
	note         string // names the watchdog, or says why there is none
	withheld     string // the last logged reason for not feeding the watchdog
	shownAt      time.Duration
}

func (w *watchdog) hasFailed() bool { return w.armed == 0 && w.note != "" }

// ResetTime returns how long after the last sign of its controller a node with the given terms is certain to be harmless.
func ResetTime(t terms.Terms) time.Duration { return max(2*t.Watchdog, t.Lease+feedDelay+t.Watchdog) }

// WhyWatchdogUnsafe returns why a lost node could keep feeding its watchdog in this cluster, or "".
func WhyWatchdogUnsafe(c *view.Cluster) string {
	switch {
	case slices.Contains(c.Quorum.Flags, "2Node"):
		return "watchdog fencing does not work with two_node, because both nodes keep quorum after a network split: use a quorum device"
	case slices.Contains(c.Quorum.Flags, "NoProvider"):
		return "watchdog fencing does not work if every partition has quorum: set quorum.provider in corosync.conf"
	case c.IgnoresQuorum():
		return "watchdog fencing does not work with no-quorum-policy=ignore"
	}
	return ""
}

// UsesWatchdog reports whether watchdog fencing is enabled and applies to the named node.
func UsesWatchdog(c *view.Cluster, node string) bool {
	return fencing.WatchdogWait(c.Options) > 0 && slices.ContainsFunc(c.Devices(""), func(d fencing.Device) bool {
		can, _ := d.Targets(node)
		return can && d.Agent == fencing.WatchdogAgent
	})
}

// wantedTimeout returns the timeout that the configuration gives this node's watchdog, or 0.
func (g *Guard) wantedTimeout() time.Duration {
	if g.watchdog.isExempt || WhyWatchdogUnsafe(g.Cluster) != "" {
		return 0
	}
	return fencing.WatchdogWait(g.Options) / 2
}

func (g *Guard) isArmed() bool {
	return g.Now.Mono < g.watchdog.fedAt+g.watchdog.armed && g.watchdog.armed > 0
}

// IsBeingFenced reports whether a job waits for this node's watchdog to fire.
func (g *Guard) IsBeingFenced() bool {
	return slices.ContainsFunc(g.Fences.Jobs(), func(s fencing.Status) bool {
		return s.UsesWatchdog && s.Phase >= fencing.Running && strings.EqualFold(s.Job.Target, g.Cfg.Name)
	})
}

// tendWatchdog feeds, arms or disarms the watchdog, and reports whether it needs further ticks.
func (g *Guard) tendWatchdog() bool {
	w, owed := &g.watchdog, g.owed()
	timeout := terms.Terms{Watchdog: g.wantedTimeout()}.And(owed).Watchdog
	if timeout == 0 {
		if w.note = ""; !w.isExempt {
			w.note = WhyWatchdogUnsafe(g.Cluster)
		}
	}
	needsLease, countsDown := owed.Watchdog > 0 && g.mayRunServices(), w.armed > 0 || w.mayCountDown
	switch {
	case timeout == 0 && !countsDown:
	case g.IsBeingFenced():
		g.logWithheld("this node is being fenced by watchdog")
	case !g.hasLease() && (needsLease || !countsDown):
		// Arming needs a lease too. A node that boots without quorum and finds a resource would otherwise be reset at every boot.
		g.logWithheld("this node has no recent confirmation that it can reach a quorum of nodes")
	default:
		w.withheld = ""
		feed := step.Feed{Timeout: timeout, IfQuorate: needsLease, DecidedAt: g.Now.Mono}
		if timeout > 0 { // The next controller takes a stored lease as a sign that the watchdog is armed.
			feed.Lease = g.currentLease()
			feed.Lease.Timeout, feed.Lease.FedAt = timeout, g.Now.Mono
		}
		g.Emit(feed)
	}
	isShown := g.showWatchdog()
	return timeout > 0 || countsDown || !isShown
}

// logWithheld logs why the watchdog is not fed. It ignores the short gaps that are normal, as while a new controller waits for
// its first echoes.
func (g *Guard) logWithheld(why string) {
	w := &g.watchdog
	if w.armed > 0 && why != w.withheld && g.Now.Mono > max(w.fedAt, g.Started)+2*tickInterval {
		w.withheld = why
		g.Log(step.Error, why+"; the watchdog is not fed", "timeout", w.armed)
	}
}

// Fed records the result of feeding the watchdog.
func (g *Guard) Fed(ev step.Fed) {
	w := &g.watchdog
	wasArmed := w.armed
	isRefused := ev.Timeout != 0 && ev.Timeout != w.armed // The executor keeps the previous timeout, if there was one.
	switch {
	case ev.Err == nil:
		w.armed, w.note, w.fedAt, w.mayCountDown = ev.Timeout, ev.Name, g.Now.Mono, false
	case w.armed == 0 || isRefused || g.Now.Mono >= w.fedAt+w.armed+maxResetDelay: // Otherwise the watchdog is still armed.
		if w.note != ev.Err.Error() {
			g.Log(step.Error, "this node cannot be fenced by its watchdog", "why", ev.Err.Error())
		}
		w.mayCountDown = ev.Unanswered || ev.Timeout > 0 && (w.mayCountDown || wasArmed > 0)
		w.armed, w.note = 0, ev.Err.Error()
	}
	if w.armed != wasArmed {
		w.shownAt = 0
		g.showWatchdog()
	}
}

// showWatchdog writes the watchdog's state to the status section, for display only. It reports whether the CIB was up to date.
func (g *Guard) showWatchdog() bool {
	w, state := &g.watchdog, g.NodeState(g.UUID())
	if fencing.Armed(state) == w.armed && document.Get(state, fencing.WatchdogNote) == w.note {
		return true
	}
	if g.HasJoined && !g.Stale && (w.shownAt == 0 || g.Now.Mono >= w.shownAt+2*tickInterval) {
		w.shownAt = g.Now.Mono
		g.WriteOwnState(fencing.WatchdogTimeout, strconv.Itoa(int(w.armed.Seconds())), fencing.WatchdogNote, w.note)
	}
	return false
}

// releaseWatchdog reports whether the exiting controller has to disarm the device. One that was never armed must not be
// opened, because that would arm it, and some drivers cannot be disarmed.
func (g *Guard) releaseWatchdog() bool {
	w := &g.watchdog
	if g.IsBeingFenced() || w.armed == 0 && !w.mayCountDown && (g.wantedTimeout() == 0 || g.lease.until == 0 || w.hasFailed()) {
		return false
	}
	w.armed, w.note, w.shownAt = 0, "the cluster stack is stopped", 0
	g.showWatchdog()
	return true
}
