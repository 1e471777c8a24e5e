// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package guard

import (
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/peer"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/pengine/status"
)

const (
	timerTick = "guard"
	// tickInterval is how often the lease is renewed, the watchdog is fed and the SBD watcher gets a report.
	tickInterval = 500 * time.Millisecond
	// noticeDelay is how long a node refuses starts before the status shows it. A brief refusal is normal after a join.
	noticeDelay = 3 * time.Second
)

// A Guard keeps this node's promises to fence itself.
type Guard struct {
	*view.Cluster

	lease    lease
	watchdog watchdog
	sbd      sbd

	isConfigured, isTicking bool
	usesStorage             bool // a fence device only cuts nodes off from their disks
	hasUnmanagingSetting    bool
	// hadUnmanaged is set if a resource has been unmanaged since the DC was last idle. An administrator may then have started a
	// service here that no probe has found.
	hadUnmanaged bool
	// isProbed is set if the DC has been idle since this node joined, and since the configuration last changed. A change without quorum
	// is ignored, because the nodes that might fence this one know nothing of it.
	isProbed    bool
	probedFor   cib.Version
	wasLeased   bool // the lease was valid at the previous event
	isDetaching bool // the controller is about to exit and leave resources running
	termsRound  int  // the value of [view.Cluster.Rounds] for which the terms' members were set
	notice      view.Notice
}

// New returns the guard of a controller that has just started.
func New(c *view.Cluster) *Guard {
	g := &Guard{Cluster: c, lease: lease{from: c.Cfg.Lease.From, until: c.Cfg.Lease.Until}, wasLeased: true}
	g.watchdog.armed, g.watchdog.fedAt = c.Cfg.Lease.Timeout, c.Cfg.Lease.FedAt
	return g
}

// Configured handles a possible change of the configuration.
func (g *Guard) Configured() {
	g.isConfigured = true
	g.isProbed = g.isProbed && (!g.Quorum.Quorate || g.probedFor.Compare(g.Epoch()) >= 0)
	g.usesStorage = g.UsesFencing() && g.MentionsUnfencing
	g.hasUnmanagingSetting = g.Options.Bool("maintenance-mode") || !g.Options.Bool("stop-orphan-resources") ||
		status.HasUnmanagingSetting(g.Root)
	g.hadUnmanaged = g.hadUnmanaged || g.mayHaveUnmanaged()
	g.watchdog.isExempt = !UsesWatchdog(g.Cluster, g.Cfg.Name)
	// After a cold start in maintenance, an administrator may start services on a node without its stack, and nothing would reset it.
	g.Terms.SetVolatile(g.Options.Bool("maintenance-mode"))
	g.configureSBD()
	g.CheckLease()
	if !g.isTicking {
		g.tick()
	}
}

// mayHaveUnmanaged reports whether any resource in the cluster may be unmanaged. A setting that depends on a rule counts as
// being in effect, because nothing tells this node when the rule begins to apply.
func (g *Guard) mayHaveUnmanaged() bool {
	isInMaintenance := func(n *peer.Node) bool { return value.True(g.Seen.Attr(n.UUID(), "maintenance")) }
	return g.hasUnmanagingSetting || slices.ContainsFunc(g.Peers.All(), isInMaintenance)
}

// DCIdle handles the announcement that the DC is idle, which means that all probes for its configuration have ended.
func (g *Guard) DCIdle(epoch cib.Version) {
	if g.HasCurrentQuorum() && !g.Stale {
		g.hadUnmanaged = g.mayHaveUnmanaged()
		g.probedFor, g.isProbed = epoch, epoch.Compare(g.Epoch()) >= 0
	}
}

// Timer handles the expiry of a timer.
func (g *Guard) Timer(name string) {
	if name == timerTick {
		g.tick()
	}
}

func (g *Guard) tick() {
	g.Terms.Retry()
	g.hadUnmanaged = g.hadUnmanaged || g.mayHaveUnmanaged()
	if g.lapsesWithLease() || g.usesSBD() || g.wantedTimeout() > 0 {
		g.requestEcho()
	}
	tendsWatchdog, tendsSBD := g.tendWatchdog(), g.tendSBD()
	if g.isTicking = tendsWatchdog || tendsSBD || g.lapsesWithLease() || g.Terms.IsBusy(); g.isTicking {
		g.Emit(step.SetTimer{Name: timerTick, At: g.Now.Mono + tickInterval})
	}
}

// Proceed does the work that follows from any event.
func (g *Guard) Proceed() {
	if !g.isConfigured {
		return
	}
	if !g.isTicking && (g.watchdog.armed > 0 || g.Terms.IsBusy() || g.lapsesWithLease()) {
		g.tick()
	}
	if g.Roll.IsSpoiled() && !g.IsLeaving && g.MayBeTrusted() {
		g.Roll.Restart()
	}
	g.offerTerms()
	why := ""
	// The status already shows that the whole partition lacks quorum.
	if g.isTicking && (g.MayRunResources() || document.Get(g.Root, "have-quorum") == "1") {
		why = g.WhyUnprotected()
	}
	if g.HasJoined && g.Show(&g.notice, crmd.AttrStartsRefused, why, noticeDelay) {
		g.Log(step.Error, "this node refuses to start or promote resources", "why", why)
	}
}

// WhyUnprotected returns why this node must not activate resources, or "". That is the case while it cannot honor its terms.
func (g *Guard) WhyUnprotected() string {
	switch owed := g.owed().And(g.presumedTerms()); {
	case owed.Watchdog > 0 && g.IgnoresQuorum() && !g.Quorum.Quorate:
		return "the absent nodes rely on the watchdog of " + g.Cfg.Name + ", but watchdog fencing does not work without quorum: " +
			"if the absent nodes are off and will stay off, set stonith-enabled=false"
	case owed.Watchdog > 0 && !g.hasLease():
		return g.Cfg.Name + " uses watchdog fencing and has no quorum"
	case owed.Watchdog > 0 && (!g.isArmed() || g.watchdog.armed > owed.Watchdog):
		return "the other nodes rely on the watchdog of " + g.Cfg.Name + ", which is not armed"
	case owed.SBD && !g.isWatchingSBD():
		return "the other nodes rely on " + g.Cfg.Name + " to watch the SBD disks, but that node is not watching them"
	}
	return ""
}

// mayRunServices reports whether anything may be active on this node, including a service that no probe has found yet.
func (g *Guard) mayRunServices() bool {
	return g.HoldsAnything() || g.hadUnmanaged || !g.isProbed
}
