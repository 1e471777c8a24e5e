// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package evidence

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/internal/fenceparam"
	"github.com/quorate/quorate/messaging"
)

func device(id, agent string, params ...string) fencing.Device {
	d := fencing.Device{ID: id, Agent: agent, Params: map[string]string{"ip": id, "pcmk_host_list": "n1 n2 n3 n4"}}
	for pair := range slices.Chunk(params, 2) {
		d.Params[pair[0]] = pair[1]
	}
	d.Options, _ = fenceparam.ParseOptions(d.Params)
	d.HasStatus, d.Unfences = agent != dumpAgent, agent == "fence_scsi"
	return d
}

func strip(id string, params ...string) fencing.Device { return device(id, "fence_apc", params...) }

// A survivor is one node of a ring of four, with its inquiry.
type survivor struct {
	Inquiry
	Situation
	devices []fencing.Device
	open    []step.AskEvidence // the unanswered queries
	stopped int
	reports []string
	next    time.Duration
}

// newSurvivor creates a node whose devices have reported all nodes as on. Each level lists the IDs of its devices.
func newSurvivor(self messaging.NodeID, devices []fencing.Device, levels ...string) *survivor {
	root := document.New("cib")
	topology := document.Add(document.Add(root, "configuration"), "fencing-topology")
	for i, ids := range levels {
		document.Add(topology, "fencing-level", "target-pattern", ".*", "index", fmt.Sprint(i+1), "devices", ids)
	}
	s := &survivor{devices: devices}
	var token step.Token
	s.Situation = Situation{
		Now:      time.Minute,
		Self:     self,
		MayAsk:   true,
		Sources:  func(target string) Sources { return SourcesOf(root, s.devices, target) },
		NewToken: func() step.Token { token++; return token },
	}
	for id := messaging.NodeID(1); id <= 4; id++ {
		m := Member{ID: id, Name: fmt.Sprint("n", id), Votes: 1, JoinedRing: 4, HasController: true}
		s.Members = append(s.Members, m)
		for _, d := range devices {
			s.Checked(d, m, nil)
		}
	}
	return s
}

func (s *survivor) apply(actions []step.Action) {
	for _, a := range actions {
		switch a := a.(type) {
		case step.AskEvidence:
			s.open = append(s.open, a)
		case step.StopAsking:
			s.stopped++
		case step.ReportGone:
			s.reports = append(s.reports, fmt.Sprint(a.Evidence))
		}
	}
}

func (s *survivor) update() {
	actions, next := s.Update(s.Situation)
	s.apply(actions)
	s.next = next
}

// silence lists the given nodes as silent in the given period.
func (s *survivor) silence(period uint64, nodes ...messaging.NodeID) {
	var list []messaging.Silence
	for _, id := range nodes {
		list = append(list, messaging.Silence{Node: id, Period: period})
	}
	s.SetSilences(s.Now, list)
	s.update()
}

// answer answers the oldest open query.
func (s *survivor) answer(isGone bool) {
	a := s.open[0]
	s.open = s.open[1:]
	s.apply(s.Answered(s.Situation, step.EvidenceAnswer{Token: a.Token, IsGone: isGone}))
	s.update()
}

// answerAll answers all queries. The named devices say that the target is gone.
func (s *survivor) answerAll(gone ...string) {
	for len(s.open) > 0 {
		s.answer(slices.Contains(gone, s.open[0].Device.ID))
	}
}

func TestOnlyCompleteEvidenceIsReported(t *testing.T) {
	a, b, dump := strip("a"), strip("b"), device("dump", dumpAgent)
	for name, c := range map[string]struct {
		devices            []fencing.Device
		levels, gone, want string
	}{
		"power off":                    {[]fencing.Device{a}, "", "a", "{4 7 power_off reported by a}"},
		"power on":                     {[]fencing.Device{a}, "", "", ""},
		"both supplies":                {[]fencing.Device{a, b}, "a,b", "a b", "{4 7 power_off reported by a and b}"},
		"one of two supplies":          {[]fencing.Device{a, b}, "a,b", "a", ""},
		"one of two without levels":    {[]fencing.Device{a, b}, "", "a", ""},
		"other supply is stopped":      {[]fencing.Device{a}, "a,b", "a", ""},
		"other supply has no status":   {[]fencing.Device{a, strip("b", "pcmk_status_action", "monitor")}, "", "a b", ""},
		"second level":                 {[]fencing.Device{a, b}, "a b", "b", "{4 7 power_off reported by b}"},
		"partition manager":            {[]fencing.Device{device("a", "fence_lpar")}, "", "a", ""},
		"hypervisor that opts in":      {[]fencing.Device{device("a", "fence_virsh", "pcmk_trust_off", "yes")}, "", "a", "{4 7 power_off reported by a}"},
		"strip that opts out":          {[]fencing.Device{strip("a", "pcmk_trust_off", "false")}, "", "a", ""},
		"mistyped opt-out":             {[]fencing.Device{strip("a", "pcmk_trust_off", "flase")}, "", "a", ""},
		"missing as off":               {[]fencing.Device{strip("a", "pcmk_trust_off", "true", "missing_as_off", "1")}, "", "a", ""},
		"untrusted second supply":      {[]fencing.Device{a, device("b", "fence_lpar")}, "a,b", "a b", ""},
		"untrusted second level":       {[]fencing.Device{a, device("b", "fence_lpar")}, "a b", "b", ""},
		"fabric that opts in":          {[]fencing.Device{device("a", "fence_scsi", "pcmk_trust_off", "true")}, "", "a", ""},
		"fabric":                       {[]fencing.Device{device("a", "fence_scsi")}, "", "a", ""},
		"poison pill":                  {[]fencing.Device{device("a", "fence_sbd")}, "", "a", ""},
		"device of another node":       {[]fencing.Device{strip("a", "pcmk_host_list", "n3")}, "a", "a", ""},
		"dump":                         {[]fencing.Device{a, dump}, "dump a", "dump", "{4 7 crash_dump announced to dump}"},
		"dump after a power switch":    {[]fencing.Device{a, dump}, "a dump", "dump", ""},
		"dump beside a power switch":   {[]fencing.Device{a, dump}, "dump,a", "dump", ""},
		"dump of a fixed, other node":  {[]fencing.Device{device("dump", dumpAgent, "nodename", "n3")}, "", "dump", ""},
		"power off behind a dump wait": {[]fencing.Device{a, dump}, "dump a", "a", "{4 7 power_off reported by a}"},
	} {
		s := newSurvivor(1, c.devices, strings.Fields(c.levels)...)
		s.silence(7, 4)
		s.answerAll(strings.Fields(c.gone)...)
		if got := strings.Join(s.reports, ""); got != c.want {
			t.Errorf("%s: reported %q, want %q", name, got, c.want)
		}
	}
}

func TestOutdatedAnswerIsNotProof(t *testing.T) {
	for name, meanwhile := range map[string]func(*survivor){
		"node was heard":            func(s *survivor) { s.silence(0) },
		"node fell silent again":    func(s *survivor) { s.silence(8, 4) },
		"plug was corrected":        func(s *survivor) { s.devices = []fencing.Device{strip("a", "plug", "2")} },
		"check has found it wrong":  func(s *survivor) { s.Checked(s.devices[0], s.Members[3], errRunningNodeIsOff) },
		"devices are not available": func(s *survivor) { s.MayAsk = false },
	} {
		s := newSurvivor(1, []fencing.Device{strip("a")})
		s.silence(7, 4)
		meanwhile(s)
		if s.answer(true); len(s.reports) > 0 {
			t.Errorf("%s: reported %v", name, s.reports)
		}
	}
}

func TestSuppliesMustBeOffInTheSameTurn(t *testing.T) {
	s := newSurvivor(1, []fencing.Device{strip("a"), strip("b")}, "a,b")
	s.Members[1].HasController, s.Members[2].HasController = false, false
	s.silence(7, 4)
	s.answerAll("a")
	s.Now = s.next
	s.update()
	slices.Reverse(s.open)
	if s.answerAll("b"); len(s.reports) > 0 {
		t.Errorf("reported %v", s.reports)
	}
}

func TestDeviceIsTrustedOnlyAfterItHasReportedTheNodeOn(t *testing.T) {
	for _, isWrongPlug := range []bool{false, true} {
		s := newSurvivor(1, []fencing.Device{strip("a")})
		s.Members[3].JoinedRing++ // The earlier answer was about another stay in the ring.
		if s.silence(7, 4); len(s.open) > 0 {
			t.Fatalf("an unchecked device was asked: %v", s.open)
		}
		s.Now, s.MayPrepare = s.Now+time.Minute, true
		s.silence(0)
		s.answer(isWrongPlug)
		s.silence(8, 4)
		if s.answerAll("a"); (len(s.reports) == 0) != isWrongPlug {
			t.Errorf("wrong plug: %t, reported %v", isWrongPlug, s.reports)
		}
	}
}

func TestOnlyDeviceWithoutHostListCanBeForeign(t *testing.T) {
	for hosts, want := range map[string]int{"": 1, "n4": 0} {
		s := newSurvivor(1, []fencing.Device{strip("a"), strip("b", "pcmk_host_list", hosts)})
		s.Checked(s.devices[1], s.Members[3], &fencing.Failure{Cause: fencing.NotItsTarget, Err: errors.New("unknown node")})
		s.silence(7, 4)
		if s.answerAll("a"); len(s.reports) != want {
			t.Errorf("host list %q: reported %v", hosts, s.reports)
		}
	}
}

func TestSurvivorsTakeTurnsOfGrowingLength(t *testing.T) {
	d := strip("a")
	d.Banned = map[string]bool{"n2": true}
	var got []string
	for self := messaging.NodeID(2); self <= 4; self++ {
		s := newSurvivor(self, []fencing.Device{d})
		for s.silence(7, 1); s.Now < 3*time.Minute; s.update() {
			for range s.open {
				got = append(got, fmt.Sprintf("%03.0f:n%d", (s.Now-time.Minute).Seconds(), self))
			}
			s.answerAll()
			s.Now = s.next
		}
	}
	slices.Sort(got)
	if want := "[000:n3 004:n4 012:n3 028:n4 060:n3 092:n4]"; fmt.Sprint(got) != want {
		t.Errorf("got the queries %v, want %s", got, want)
	}
}

func TestRepeatedSilencesShareOneQueryPerTurn(t *testing.T) {
	s, queries := newSurvivor(1, []fencing.Device{strip("a")}), 0
	for period := uint64(1); period <= 40; period++ {
		s.silence(period, 4)
		queries += len(s.open)
		s.answerAll()
		s.silence(0)
		s.Now += time.Second
	}
	if queries != 10 {
		t.Errorf("%d queries in 40 s, want 10", queries)
	}
}

func TestOneAgentRunsForEachAddress(t *testing.T) {
	s := newSurvivor(1, []fencing.Device{strip("a", "ip", "x", "pcmk_host_list", "n3"), strip("b", "ip", "x", "pcmk_host_list", "n4")})
	if s.silence(7, 3, 4); len(s.open) != 1 {
		t.Fatalf("got the queries %v, want one", s.open)
	}
	if s.answerAll("a", "b"); len(s.reports) != 2 {
		t.Errorf("reported %v, want both nodes", s.reports)
	}
}

func TestMinorityAsksNothing(t *testing.T) {
	s := newSurvivor(1, []fencing.Device{strip("a")})
	if s.silence(7, 2, 3, 4); len(s.open) > 0 {
		t.Errorf("got the queries %v", s.open)
	}
}

func TestQueriesYieldToFencing(t *testing.T) {
	s := newSurvivor(1, []fencing.Device{strip("a"), device("dump", dumpAgent)}, "dump", "a")
	s.silence(7, 4)
	s.IsFencing = true
	s.update()
	s.IsFencing = false
	if s.answerAll("a", "dump"); s.stopped != 2 || len(s.reports) > 0 {
		t.Errorf("stopped %d of 2 queries, and reported %v", s.stopped, s.reports)
	}
}

func TestUnwantedQueryIsKilledOnlyForFencing(t *testing.T) {
	s := newSurvivor(1, []fencing.Device{strip("a")})
	s.silence(7, 4)
	s.silence(0)
	s.MayAsk = false
	if s.update(); s.stopped > 0 || s.open[0].Timeout <= firstTurn {
		t.Fatalf("stopped %d queries; the timeout is %v", s.stopped, s.open[0].Timeout)
	}
	s.IsFencing = true
	if s.update(); s.stopped != 1 {
		t.Errorf("stopped %d queries for a fencing, want 1", s.stopped)
	}
}

func TestAnswerAfterTheRingsTimeoutStillShowsThatTheNodeIsGone(t *testing.T) {
	s := newSurvivor(1, []fencing.Device{strip("a")})
	s.silence(7, 4)
	lost := s.Members[3]
	s.Members = s.Members[:3]
	s.silence(0)
	if s.answer(true); !s.IsGone(s.Now, "n4") || len(s.reports) > 0 || s.IsGone(s.Now+proofLifetime, "n4") {
		t.Fatalf("gone: %t, reported %v", s.IsGone(s.Now, "n4"), s.reports)
	}
	lost.JoinedRing++
	s.Members = append(s.Members, lost)
	if s.update(); s.IsGone(s.Now, "n4") {
		t.Error("the evidence has outlived the node's return")
	}
}

func TestEvidenceIsUsableOnlyIfEveryRecoveryWaitsForFencing(t *testing.T) {
	const requires = `<meta_attributes><nvpair name="requires" value="quorum"/></meta_attributes>`
	for config, want := range map[string]string{
		`<resources><primitive class="ocf"/></resources>`:                                                                   messaging.FencingAll,
		`<resources><primitive class="stonith">` + requires + `</primitive></resources>`:                                    messaging.FencingAll,
		`<resources><group><primitive class="ocf">` + requires + `</primitive></group></resources>`:                         messaging.FencingSome,
		`<rsc_defaults>` + requires + `</rsc_defaults>`:                                                                     messaging.FencingSome,
		`<crm_config><cluster_property_set><nvpair name="stonith-enabled" value="no"/></cluster_property_set></crm_config>`: messaging.FencingNone,
	} {
		root, err := document.Parse([]byte("<cib><configuration>" + config + "</configuration></cib>"))
		if err != nil {
			t.Fatal(err)
		}
		if got := Fencing(root, options.Read(root, time.Time{})); got != want {
			t.Errorf("%s: got %s", config, got)
		}
	}
}
