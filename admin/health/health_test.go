// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package health

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/machine"
	"github.com/quorate/quorate/messaging"
)

var now = time.Date(2027, 1, 8, 12, 0, 0, 0, time.UTC)

// expect checks that there is one finding for each pattern, in that order.
func expect(t *testing.T, o Observation, patterns ...string) {
	t.Helper()
	o.Now = now
	var text strings.Builder
	for _, f := range Check(o) {
		fmt.Fprintf(&text, "%s %s %s\n", f.Severity, f.Code, f)
	}
	want := "^"
	for _, p := range patterns {
		want += p + ".*\n"
	}
	if !regexp.MustCompile(want + "$").MatchString(text.String()) {
		t.Errorf("got:\n%swant:\n%s", &text, strings.Join(patterns, "\n"))
	}
}

// healthyMachines returns the reports of three nodes with two links each.
func healthyMachines() []machine.Report {
	var reports []machine.Report
	for self := range messaging.NodeID(3) {
		ring := &machine.Ring{Ports: map[int]int{0: 5405, 1: 5406}, Keys: map[string]string{"runtime.config.totem.token": "1000"}}
		ring.Self, ring.View = self+1, messaging.QuorumView{Quorate: true, TotalVotes: 1, Quorum: 2}
		for id := messaging.NodeID(1); id <= 3; id++ {
			ring.View.Nodes = append(ring.View.Nodes, messaging.Node{ID: id, Name: fmt.Sprint("node", id), Member: true})
			for number := range 2 {
				addr := fmt.Sprintf("192.0.2.%d%d", number+1, id)
				ring.Links = append(ring.Links, messaging.Link{Number: number, Peer: id, PeerAddr: addr, Enabled: true, Connected: true})
			}
		}
		r := machine.Report{Node: fmt.Sprint("node", self+1), Clock: now, Config: "a", Ring: ring}
		if self > 0 {
			r.Asked, r.Answered = now, now
		}
		reports = append(reports, r)
	}
	return reports
}

// disconnect takes down the links from one machine to a peer, and removes the peer from its ring if no link remains.
func disconnect(m machine.Report, peer messaging.NodeID, numbers ...int) {
	for _, number := range numbers {
		m.Ring.Links[2*(int(peer)-1)+number].Connected = false
	}
	m.Ring.View.Nodes[peer-1].Member = len(numbers) < 2
}

func TestEachFaultOfAMachineGivesOneFinding(t *testing.T) {
	type machines = []machine.Report
	disk := func(d machine.Disk) func(machines) {
		return func(m machines) { d.Path = "/var/lib/pacemaker"; m[1].Disks = []machine.Disk{d} }
	}
	certificate := func(days time.Duration) func(machines) {
		return func(m machines) {
			m[0].Certificates = []machine.Certificate{{Path: "/c.pem", Expires: now.Add(days * 24 * time.Hour)}}
			m[2].Certificates = m[0].Certificates
		}
	}
	for name, tt := range map[string]struct {
		breakIt func(machines)
		want    string
	}{
		"nothing":              {func(machines) {}, ""},
		"daemon":               {func(m machines) { m[2].Silent = []string{"lrmd"} }, "CRITICAL daemon node3: .*lrmd. Next, on node3: "},
		"stuck daemon":         {func(m machines) { m[2] = machine.Report{Node: "node3", Failure: "old"} }, "UNKNOWN unchecked .*node3"},
		"full disk":            {disk(machine.Disk{Size: 10 << 30}), "CRITICAL disk node2: .* is 100% full"},
		"almost full disk":     {disk(machine.Disk{Size: 10 << 30, Free: 900 << 20}), "WARNING disk node2: .* is 91% full"},
		"large disk":           {disk(machine.Disk{Size: 10 << 40, Free: 100 << 30}), ""},
		"no inodes":            {disk(machine.Disk{Size: 10, Free: 9, Inodes: 100}), "CRITICAL disk .*inodes.*df -i"},
		"other clock":          {func(m machines) { m[2].Clock = now.Add(5 * time.Minute) }, "WARNING clock .* of node3 is 5m0s ahead"},
		"own clock":            {func(m machines) { m[1].Clock = now.Add(time.Hour); m[2].Clock = m[1].Clock }, "WARNING clock .* of node1 is 1h0m0s behind"},
		"slow answer":          {func(m machines) { m[2].Clock = now.Add(4 * time.Second); m[2].Answered = m[2].Clock }, ""},
		"valid certificate":    {certificate(31), ""},
		"expiring certificate": {certificate(20), "WARNING certificate .* on node1 and node3 expires on 2027-01-28"},
		"expired certificate":  {certificate(-1), "CRITICAL certificate .* expired on"},
		"corosync.conf":        {func(m machines) { m[0].Config = "b" }, "WARNING corosync-conf node1: .* of node2 and node3"},
		"quorum device":        {func(m machines) { m[1].Ring.Keys["runtime.votequorum.qdevice.cast"] = "0" }, "WARNING quorum-device .*node2"},
		"replaced key":         {func(m machines) { m[2].Ring.Keys["runtime.totem.key_file"] = "differs" }, "WARNING authkey node3 .*restart: differs"},
		"recent pause":         {func(m machines) { m[1].Ring.Keys["stats.token_gap.0.delay"] = "900.0" }, "WARNING token node2"},
		"silent node":          {func(m machines) { m[0].Ring.Keys["stats.pause.2.delay"] = "25000.0" }, "WARNING pause node2"},
		"briefly silent node":  {func(m machines) { m[0].Ring.Keys["stats.pause.2.delay"] = "500.0" }, ""},
		"node that was cut off": {func(m machines) {
			m[0].Ring.Keys["stats.pause.2.delay"], m[2].Ring.Keys["stats.pause.2.delay"] = "5000.0", "5000.0"
			m[1].Ring.Keys["stats.pause.1.delay"], m[1].Ring.Keys["stats.pause.3.delay"] = "5000.0", "5000.0"
		}, "WARNING pause node2"},
		"old pause": {func(m machines) { m[1].Ring.Keys["stats.token_gap.worst.delay"] = "900.0" }, ""},
		"abandoned lockspace": {func(m machines) {
			m[1].AbandonedLockspaces, m[1].Silent = []string{"web"}, []string{"messagingd"}
		}, `CRITICAL dlm node2 .*\(web\).*reset.*Next: stonith_admin --reboot node2`},
		"no fencing library": {func(m machines) {
			m[0].DLMCannotFence, m[2].DLMCannotFence = true, true
		}, "CRITICAL dlm DLM on node1 and node3 .*libstonithd26"},
		"one cable": {func(m machines) {
			disconnect(m[0], 3, 1)
			disconnect(m[1], 3, 1)
			disconnect(m[2], 1, 1)
			disconnect(m[2], 2, 1)
		}, "WARNING link link 1 of node3 is down for node1 and node2: .*5406"},
	} {
		t.Run(name, func(t *testing.T) {
			m := healthyMachines()
			tt.breakIt(m)
			if tt.want == "" {
				expect(t, Observation{Machines: m})
			} else {
				expect(t, Observation{Machines: m}, tt.want)
			}
		})
	}
}

func TestAbsentNodeIsExplainedByTheEvidence(t *testing.T) {
	for _, tt := range []struct {
		fault     string
		answering map[string]bool
		want      string
	}{
		{"other_cluster", map[string]bool{"192.0.2.13": true}, "authkey"},
		{"port_closed", map[string]bool{"192.0.2.13": true}, "messagingd is not running"},
		{"", map[string]bool{"192.0.2.13": true}, "UDP port 5405 does not.*firewall"},
		{"", map[string]bool{"192.0.2.13": false}, "the machine is off"},
		{"", nil, "nothing arrives on UDP port 5405"},
	} {
		m := healthyMachines()[:1]
		disconnect(m[0], 3, 0, 1)
		m[0].Ring.Keys["runtime.totem.link_fault.3.0"] = tt.fault
		expect(t, Observation{Machines: m, Answering: tt.answering}, "WARNING node-offline node3 is offline: .*"+tt.want)
	}
}

func TestSBDDisksAreCriticalWithoutAMajority(t *testing.T) {
	expect(t, Observation{SBD: []string{"", "", "c: gone"}}, "WARNING sbd .*c: gone")
	expect(t, Observation{SBD: []string{"", "b: gone"}}, "CRITICAL sbd .*b: gone")
}

func TestTextFromOtherNodesStaysOnOneLine(t *testing.T) {
	expect(t, Observation{Machines: []machine.Report{{Node: "a", Failure: "x\nOK \x1b[2J"}}}, `UNKNOWN .*x\\nOK \\x1b`)
}

// A scenario holds the parts of a CIB with two online nodes and the resource web.
type scenario struct{ options, meta, constraints, history1, history2, state2, attributes2 string }

func op(task string, rc int, reason string) string {
	target := map[string]int{"monitor": 7}[task]
	return fmt.Sprintf(`<lrm_rsc_op id="web_last_0" operation_key="web_%s_0" operation="%[1]s" call-id="2" rc-code="%d" op-status="0" `+
		`interval="0" exit-reason=%q transition-key="1:1:%d:x" transition-magic="0:%[2]d;1:1:%[4]d:x"/>`, task, rc, reason, target)
}

// failedStart returns the history of a start that ended with "not installed" and was followed by a stop.
func failedStart(reason string) string {
	return strings.NewReplacer("web_last_0", "web_last_failure_0", `call-id="2"`, `call-id="1"`).Replace(op("start", 5, reason)) + op("stop", 0, "")
}

func (s scenario) observe(t *testing.T) Observation {
	t.Helper()
	state := func(id int, how, attributes, history string) string {
		return fmt.Sprintf(`<node_state id="%d" uname="node%[1]d" %s><transient_attributes id="%[1]d"><instance_attributes id="t%[1]d">%[3]s`+
			`</instance_attributes></transient_attributes><lrm id="%[1]d"><lrm_resources><lrm_resource id="web" class="ocf" `+
			`provider="heartbeat" type="Dummy">%[4]s</lrm_resource></lrm_resources></lrm></node_state>`, id, how, attributes, history)
	}
	const online = `in_ccm="true" crmd="online" join="member" expected="member"`
	root, err := document.Parse([]byte(`<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1">
<configuration><crm_config><cluster_property_set id="o"><nvpair id="s" name="stonith-enabled" value="false"/>` + s.options +
		`</cluster_property_set></crm_config><nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes>
<resources><primitive id="web" class="ocf" provider="heartbeat" type="Dummy"><meta_attributes id="m">` + s.meta +
		`</meta_attributes></primitive></resources><constraints>` + s.constraints + `</constraints></configuration><status>` +
		state(1, online, "", cmp.Or(s.history1, op("start", 0, ""))) +
		state(2, cmp.Or(s.state2, online), s.attributes2, cmp.Or(s.history2, op("monitor", 7, ""))) + `</status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	return Observation{CIB: root}
}

func TestEachProblemInTheCIBGivesOneFinding(t *testing.T) {
	pair := func(name, value string) string {
		return fmt.Sprintf(`<nvpair id="p-%s" name="%[1]s" value=%q/>`, name, value)
	}
	ban := func(id, node string) string {
		return fmt.Sprintf(`<rsc_location id=%q rsc="web" node=%q score="-INFINITY"/>`, id, node)
	}
	stopped := op("monitor", 7, "")
	const unfenced = "WARNING no-fencing"
	for name, tt := range map[string]struct {
		scenario
		want []string
	}{
		"running":            {scenario{}, []string{unfenced}},
		"stopped on purpose": {scenario{meta: pair("target-role", "Stopped"), history1: stopped}, []string{unfenced}},
		"banned everywhere": {
			scenario{constraints: ban("cli-ban-web-on-node1", "node1") + ban("cli-ban-web-on-node2", "node2"), history1: stopped},
			[]string{"CRITICAL service-down web ", unfenced, "WARNING leftover-ban .*web away from node1 and node2"},
		},
		"running twice": {scenario{history2: op("start", 0, "")}, []string{"CRITICAL service-duplicate web is active on node1 and node2", unfenced}},
		"missing agent": {scenario{history2: op("monitor", 5, "")}, []string{unfenced, "WARNING agent-missing web cannot run on node2"}},
		"invalid file on one node": {
			scenario{history2: failedStart("")},
			[]string{unfenced, `WARNING failure the start .* on node2.*gave no reason.*cleanup web. Next, on node2: journalctl .*'Dummy\(web\)'`},
		},
		"failure with a reason": {
			scenario{history2: failedStart("bad file")},
			[]string{unfenced, "WARNING failure .*: bad file. Next: crm resource cleanup web"},
		},
		"invalid file on all nodes": {
			scenario{history1: failedStart(""), history2: failedStart("")},
			[]string{`CRITICAL service-down web .*gave no reason.*Next, on node1: journalctl .*'Dummy\(web\)'`, unfenced},
		},
		"unneeded agent": {scenario{history2: op("monitor", 5, ""), constraints: ban("l", "node2")}, []string{unfenced}},
		"unmanaged":      {scenario{meta: pair("is-managed", "false")}, []string{unfenced, "WARNING maintenance web is not managed"}},
		"maintenance":    {scenario{options: pair("maintenance-mode", "true")}, []string{unfenced, "WARNING maintenance maintenance mode"}},
		"standby":        {scenario{attributes2: pair("standby", "on")}, []string{unfenced, "WARNING standby node2 "}},
		"refused claim": {
			scenario{attributes2: pair("recovery-blocked", "the start of web waits")},
			[]string{"CRITICAL blocked the start of web waits", unfenced},
		},
		"hung daemon": {scenario{attributes2: pair("unusable-daemons", "lrmd")}, []string{"CRITICAL daemon node2: .*lrmd", unfenced}},
		"offline":     {scenario{state2: `in_ccm="false" crmd="offline" join="down" expected="down"`}, []string{"WARNING node-offline node2 ", unfenced}},
	} {
		t.Run(name, func(t *testing.T) { expect(t, tt.observe(t), tt.want...) })
	}
}

func TestPartitionWithoutQuorumLeadsWithTheCauseAndDoesNotCallServicesDown(t *testing.T) {
	o := scenario{history1: op("monitor", 7, ""), state2: `in_ccm="false" crmd="offline" join="down" expected="down"`}.observe(t)
	document.Set(o.CIB, "have-quorum", "0")
	o.Machines = healthyMachines()[:1]
	o.Machines[0].Ring.View.Quorate = false
	disconnect(o.Machines[0], 2, 0, 1)
	disconnect(o.Machines[0], 3, 0, 1)
	expect(t, o, "CRITICAL node-offline node2 and node3 .*5405", "CRITICAL no-quorum",
		"CRITICAL service-down web .*may be running on the absent nodes", "WARNING no-fencing")
}

func TestControllersAreNotBlamedWhileTheRingIsForming(t *testing.T) {
	o := scenario{}.observe(t)
	o.Machines = healthyMachines()[:1]
	expect(t, o, "WARNING no-fencing", "UNKNOWN unchecked node2 gave no report.*on node2: quorate check")
	o.Machines[0].Ring.State = "gather"
	expect(t, o, "WARNING no-fencing", "UNKNOWN unchecked .*membership is changing.*UDP port 5405")
}

func TestBlockedActionIsNotAlsoAConfigurationProblem(t *testing.T) {
	// The stop of web has to wait for that of app, which has failed.
	o := scenario{
		options:     `<nvpair id="v" name="dc-version" value="2.1.5-quorate"/>`,
		meta:        `<nvpair id="t" name="target-role" value="Stopped"/>`,
		constraints: `<rsc_order id="order" first="web" then="app"/>`,
	}.observe(t)
	app := document.New("primitive", "id", "app", "class", "ocf", "provider", "heartbeat", "type", "Dummy")
	document.Section(o.CIB, "resources").AddChild(app)
	history, err := document.Parse([]byte(`<lrm_resource id="app" class="ocf" provider="heartbeat" type="Dummy">` +
		strings.ReplaceAll(op("stop", 1, "busy"), "web", "app") + `</lrm_resource>`))
	if err != nil {
		t.Fatal(err)
	}
	document.At(o.CIB, "status", "node_state", "lrm", "lrm_resources").AddChild(history)
	o.Now = now
	codes := map[Code]int{}
	for _, f := range Check(o) {
		codes[f.Code]++
	}
	if codes[Blocked] == 0 || codes[Configuration] > 0 {
		t.Errorf("got %v", Check(o))
	}
}

func TestQuorumThatIsIgnoredGivesOnlyAWarning(t *testing.T) {
	o := scenario{options: `<nvpair id="q" name="no-quorum-policy" value="ignore"/>`}.observe(t)
	document.Set(o.CIB, "have-quorum", "0")
	expect(t, o, "WARNING no-quorum", "WARNING no-fencing", "WARNING protection-off")
}
