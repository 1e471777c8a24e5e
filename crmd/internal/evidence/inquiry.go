// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package evidence

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/messaging"
)

const (
	// firstTurn is the length of the first turn of a silence. Each further turn is twice as long, up to longestTurn.
	firstTurn   = 4 * time.Second
	longestTurn = 32 * time.Second
	// shortestQuery is the time that must be left of a turn for a query to begin.
	shortestQuery = time.Second
	// powerTimeout is the timeout of a query about the power, which may outlast its turn. An agent that is killed does
	// not log out, and some devices then refuse the login of a later fencing.
	powerTimeout = longestTurn
	// proofLifetime is how long evidence stays valid after it was found. A machine could have booted again after that.
	proofLifetime = 30 * time.Second
	// maxQueries limits the number of agents that run at once.
	maxQueries = 8
)

var errRunningNodeIsOff = errors.New("the device reports that the running node is off; check that it is configured for the right machine")

// A Member is a member of the ring.
type Member struct {
	ID    messaging.NodeID
	Name  string
	Votes uint32
	// JoinedRing distinguishes the node's present stay in the ring from earlier ones.
	JoinedRing    uint64
	HasController bool
}

// A Situation is what the controller knows when it calls an [Inquiry].
type Situation struct {
	Now     time.Duration
	Self    messaging.NodeID
	Members []Member // sorted by ID
	// MayAsk is false if no device may be asked, for example because the configuration is outdated.
	MayAsk bool
	// IsFencing is set if a fence agent may be running on some node. All queries are then killed, and none begins.
	IsFencing bool
	// MayPrepare allows queries about members that are not silent. They show that a device knows the node as on.
	MayPrepare bool
	// Fenced lists the nodes against which this node has run a device, if the ring has not delivered the result. The other
	// nodes believe that the agent still runs, so this node takes their turns.
	Fenced []string
	// Sources returns the sources of evidence that are enabled for a node.
	Sources  func(target string) Sources
	NewToken func() step.Token
}

// An outlet identifies what one device knows about one node.
type outlet struct{ device, target string }

// A check is a device's answer about a node that was running.
type check struct {
	digest     string // of the device's parameters
	joinedRing uint64
	isOn       bool
	isForeign  bool // the device does not control the node
}

// A query is a request to a device.
type query struct {
	step.AskEvidence
	member    Member
	period    uint64 // the silence in which the query began, or 0 if the node was not silent
	turn      int
	isStopped bool // the agent is being killed
	isGone    bool // the answer
}

func (q *query) outlet() outlet { return outlet{q.Device.ID, q.Target} }

// An Inquiry decides which devices this node asks, and what their answers prove. The zero value is ready for use.
type Inquiry struct {
	silences []messaging.Silence
	// firstTurnAt is the start of the first turn of the latest silence.
	firstTurnAt time.Duration
	restUntil   time.Duration // the earliest start of another first turn
	turn        int
	turnEnds    time.Duration
	asked       map[outlet]*query // the latest query about each silent node
	running     []*query
	reported    []messaging.Silence
	checks      map[outlet]check
	proven      map[messaging.NodeID]proven
}

// A proven is a node for which there is evidence that it is gone.
type proven struct {
	member Member
	until  time.Duration
}

// IsGone reports whether this node has recently found evidence that the named node is gone. The result stays true
// after that node has left the ring.
func (q *Inquiry) IsGone(now time.Duration, name string) bool {
	for _, p := range q.proven {
		if strings.EqualFold(p.member.Name, name) && now < p.until {
			return true
		}
	}
	return false
}

func (s *Situation) mayAsk() bool { return s.MayAsk && !s.IsFencing }

func (s *Situation) hasMember(name string) bool {
	return slices.ContainsFunc(s.Members, func(m Member) bool { return m.Name == name })
}

// HasSilence reports whether any member is silent.
func (q *Inquiry) HasSilence() bool { return len(q.silences) > 0 }

// IsAsking reports whether an agent is running that has not been told to stop.
func (q *Inquiry) IsAsking() bool {
	return slices.ContainsFunc(q.running, func(r *query) bool { return !r.isStopped })
}

// SetSilences replaces the list of silent members. Call [Inquiry.Update] afterward.
func (q *Inquiry) SetSilences(now time.Duration, list []messaging.Silence) {
	if !q.HasSilence() && len(list) > 0 {
		// A node that falls silent again and again must not cause a query each time.
		q.firstTurnAt = max(now, q.restUntil)
		q.turn, q.turnEnds, q.asked = 0, q.firstTurnAt+firstTurn, map[outlet]*query{}
	}
	q.silences = list
	q.reported = slices.DeleteFunc(q.reported, func(s messaging.Silence) bool { return !slices.Contains(list, s) })
}

// periodOf returns the current silence of a node, or 0 if the node is heard.
func (q *Inquiry) periodOf(id messaging.NodeID) uint64 {
	if at := slices.IndexFunc(q.silences, func(s messaging.Silence) bool { return s.Node == id }); at >= 0 {
		return q.silences[at].Period
	}
	return 0
}

func (q *Inquiry) lacksProof(m Member) bool {
	period := q.periodOf(m.ID)
	return period != 0 && !slices.Contains(q.reported, messaging.Silence{Node: m.ID, Period: period})
}

// Checked records a device's answer about a running member. A nil error means that the device reported the power on.
func (q *Inquiry) Checked(d fencing.Device, m Member, err error) {
	if q.checks == nil {
		q.checks = map[outlet]check{}
	}
	q.checks[outlet{d.ID, m.Name}] = check{
		digest:     d.Digest(),
		joinedRing: m.JoinedRing,
		isOn:       err == nil,
		isForeign:  err != nil && fencing.CauseOf(err) == fencing.NotItsTarget,
	}
}

// checkOf returns the latest check of a device, unless the device has changed or the node has left the ring since.
func (q *Inquiry) checkOf(d fencing.Device, m Member) (check, bool) {
	c, found := q.checks[outlet{d.ID, m.Name}]
	if !found || c.joinedRing != m.JoinedRing || c.digest != d.Digest() {
		return check{}, false
	}
	return c, true
}

// trusted returns the switches of a group that have to be off. It returns nil if their answers would prove nothing.
func (q *Inquiry) trusted(group []fencing.Device, m Member) (switches []fencing.Device) {
	for _, d := range group {
		_, isListed := d.Targets(m.Name)
		switch c, _ := q.checkOf(d, m); {
		case c.isOn:
			switches = append(switches, d)
		case !c.isForeign || isListed:
			return nil
		}
	}
	return switches
}

// Update stops the queries that are obsolete, and starts those that are due. If a member is silent, it also returns the
// time of the next call; otherwise that time is 0.
func (q *Inquiry) Update(s Situation) (actions []step.Action, next time.Duration) {
	maps.DeleteFunc(q.checks, func(o outlet, _ check) bool {
		return !s.hasMember(o.target) && !slices.ContainsFunc(q.running, func(r *query) bool { return r.Target == o.target })
	})
	for _, m := range s.Members {
		if m.JoinedRing != q.proven[m.ID].member.JoinedRing {
			delete(q.proven, m.ID)
		}
	}
	actions = q.stopObsolete(s)
	switch {
	case !q.HasSilence() && s.mayAsk() && s.MayPrepare:
		return append(actions, q.prepare(s)...), 0
	case !q.HasSilence():
		return actions, 0
	case s.Now < q.firstTurnAt:
		return actions, q.firstTurnAt
	}
	q.restUntil = q.firstTurnAt + firstTurn
	for s.Now >= q.turnEnds {
		q.turn++
		q.turnEnds += min(q.turnEnds-q.firstTurnAt+firstTurn, longestTurn)
	}
	if s.mayAsk() && q.turnEnds-s.Now >= shortestQuery && q.hearsHalf(s) {
		actions = append(actions, q.askAboutSilent(s)...)
	}
	return actions, q.turnEnds
}

// stopObsolete kills all queries if a fencing needs the devices. Otherwise it ends only the listeners for crash dumps
// that are no longer wanted. A query about the power is left to finish, so that its agent logs out.
func (q *Inquiry) stopObsolete(s Situation) (actions []step.Action) {
	for _, r := range q.running {
		isIdleListener := r.Source == messaging.EvidenceCrashDump && (!s.MayAsk || !q.concernsSilence(r))
		if !r.isStopped && (s.IsFencing || isIdleListener) {
			r.isStopped = true
			actions = append(actions, step.StopAsking{Token: r.Token})
		}
	}
	return actions
}

// concernsSilence reports whether a query is about a silence that still lasts and has not been explained.
func (q *Inquiry) concernsSilence(r *query) bool {
	return r.period == q.periodOf(r.member.ID) && q.lacksProof(r.member)
}

// hearsHalf reports whether the members that are not silent have at least half of the ring's votes. A smaller part is
// probably cut off itself, and leaves the devices to the part that will fence it.
func (q *Inquiry) hearsHalf(s Situation) bool {
	var heard, silent uint32
	for _, m := range s.Members {
		if q.periodOf(m.ID) == 0 {
			heard += m.Votes
		} else {
			silent += m.Votes
		}
	}
	return heard >= silent
}

// hasTurn reports whether this node is the one that asks a group of devices about a target in the given turn.
func (q *Inquiry) hasTurn(s Situation, turn int, group []fencing.Device, target Member) bool {
	var askers []messaging.NodeID
	for _, m := range s.Members {
		isBanned := slices.ContainsFunc(group, func(d fencing.Device) bool { return d.Banned[m.Name] })
		if m.HasController && m.ID != target.ID && q.periodOf(m.ID) == 0 && !isBanned {
			askers = append(askers, m.ID)
		}
	}
	hasFenced := slices.ContainsFunc(s.Fenced, func(name string) bool { return strings.EqualFold(name, target.Name) })
	return slices.Contains(askers, s.Self) && (hasFenced || askers[turn%len(askers)] == s.Self)
}

// prepare asks about the running members that the devices have not reported on. Only the node that would have the first
// turn does so. The other nodes learn from their periodic checks of the devices.
func (q *Inquiry) prepare(s Situation) []step.Action {
	if len(q.running) > 0 {
		return nil
	}
	for _, m := range s.Members {
		for _, group := range s.Sources(m.Name).Power {
			for _, d := range group {
				if _, isChecked := q.checkOf(d, m); !isChecked && q.hasTurn(s, 0, group, m) {
					return []step.Action{q.begin(s, d, m, messaging.EvidencePowerOff).AskEvidence}
				}
			}
		}
	}
	return nil
}

func (q *Inquiry) askAboutSilent(s Situation) (actions []step.Action) {
	ask := func(d fencing.Device, m Member, source string) {
		last := q.asked[outlet{d.ID, m.Name}]
		isInUse := slices.ContainsFunc(q.running, func(r *query) bool { return sessionOf(r.Device) == sessionOf(d) })
		if (last == nil || last.turn != q.turn) && !isInUse && len(q.running) < maxQueries {
			r := q.begin(s, d, m, source)
			q.asked[r.outlet()] = r
			actions = append(actions, r.AskEvidence)
		}
	}
	silent := slices.DeleteFunc(slices.Clone(s.Members), func(m Member) bool { return !q.lacksProof(m) })
	for i := range silent {
		// Begin with another node in each turn, because one query can occupy a device for the whole turn.
		m := silent[(i+q.turn)%len(silent)]
		sources := s.Sources(m.Name)
		for _, group := range sources.Power {
			if q.hasTurn(s, q.turn, group, m) {
				for _, d := range q.trusted(group, m) {
					ask(d, m, messaging.EvidencePowerOff)
				}
			}
		}
		// Every node listens, because that costs no device anything, and a crash kernel need not tell all nodes.
		isBanned := func(self Member) bool { return self.ID == s.Self && sources.Dump.Banned[self.Name] }
		if sources.Dump != nil && !slices.ContainsFunc(s.Members, isBanned) {
			ask(*sources.Dump, m, messaging.EvidenceCrashDump)
		}
	}
	return actions
}

func (q *Inquiry) begin(s Situation, d fencing.Device, m Member, source string) *query {
	timeout := powerTimeout
	if source == messaging.EvidenceCrashDump {
		timeout = q.turnEnds - s.Now
	}
	r := &query{
		Token: s.NewToken(), Device: d, Target: m.Name, Source: source, Timeout: timeout,
		member: m,
		period: q.periodOf(m.ID),
		turn:   q.turn,
	}
	q.running = append(q.running, r)
	return r
}

// Answered handles the answer to a query, and returns a log entry or a report, if any. Call [Inquiry.Update] afterward.
func (q *Inquiry) Answered(s Situation, answer step.EvidenceAnswer) []step.Action {
	at := slices.IndexFunc(q.running, func(r *query) bool { return r.Token == answer.Token })
	if at < 0 {
		return nil
	}
	r := q.running[at]
	q.running = slices.Delete(q.running, at, at+1)
	switch {
	case r.isStopped, r.period == 0 && q.periodOf(r.member.ID) != 0:
		return nil
	case r.period == 0:
		return q.prepared(r, answer)
	case s.hasMember(r.Target) && !q.concernsSilence(r):
		return nil
	case answer.Err != nil && r.Source == messaging.EvidencePowerOff:
		return r.log(step.Info, "cannot read the power state of a silent node", "why", answer.Err.Error())
	case answer.Err != nil:
		return r.log(step.Debug, "a silent node has not announced a crash dump", "why", answer.Err.Error())
	case !answer.IsGone:
		return r.log(step.Info, "a silent node has power")
	}
	r.isGone = true
	detail := q.proof(s, r)
	if detail == "" {
		return nil
	}
	if q.proven == nil {
		q.proven = map[messaging.NodeID]proven{}
	}
	q.proven[r.member.ID] = proven{member: r.member, until: s.Now + proofLifetime}
	if !q.concernsSilence(r) {
		return nil // The ring's timeout was faster.
	}
	q.reported = append(q.reported, messaging.Silence{Node: r.member.ID, Period: r.period})
	found := messaging.Evidence{Node: r.member.ID, Period: r.period, Source: r.Source, Detail: detail}
	return []step.Action{step.ReportGone{Evidence: found}}
}

func (q *Inquiry) prepared(r *query, answer step.EvidenceAnswer) []step.Action {
	err := answer.Err
	if err == nil && answer.IsGone {
		err = errRunningNodeIsOff
	}
	q.Checked(r.Device, r.member, err)
	switch {
	case err == nil:
		return r.log(step.Info, "a fence device can report the power loss of a node")
	case fencing.CauseOf(err) == fencing.NotItsTarget:
		return nil
	}
	return r.log(step.Warn, "a fence device cannot report the power loss of a node", "why", err.Error())
}

func (q *query) log(level step.Level, message string, attrs ...any) []step.Action {
	return []step.Action{step.Log{Level: level, Msg: message, Attrs: append([]any{"target", q.Target, "device", q.Device.ID}, attrs...)}}
}

// proof describes the evidence that an answer completes, or returns "". It judges by the current configuration, because
// a device may have been corrected while its agent ran.
func (q *Inquiry) proof(s Situation, r *query) string {
	if !s.mayAsk() {
		return ""
	}
	sources := s.Sources(r.Target)
	if r.Source == messaging.EvidenceCrashDump {
		if sources.Dump == nil || sources.Dump.Digest() != r.Device.Digest() {
			return ""
		}
		return "announced to " + r.Device.ID
	}
	for _, group := range sources.Power {
		switches := q.trusted(group, r.member)
		var off []string
		for _, d := range switches {
			a := q.asked[outlet{d.ID, r.Target}]
			if a != nil && a.isGone && a.period == r.period && a.turn == r.turn && a.Device.Digest() == d.Digest() {
				off = append(off, d.ID)
			}
		}
		if len(off) > 0 && len(off) == len(switches) {
			return "reported by " + strings.Join(off, " and ")
		}
	}
	return ""
}
