// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package judge

import (
	"strings"
	"testing"
)

// healthyEvents is a sequence of events after which every service is running.
const healthyEvents = `end n1 db start; end n2 db start; begin n1 db promote; end n1 db promote
begin n1 ip start; end n1 ip start; begin n1 web start; end n1 web start; end far edge start; deadline`

func TestJudgeReportsViolatedGuarantees(t *testing.T) {
	const stopWeb = "begin n1 web stop; end n1 web stop; "
	for _, tc := range []struct{ name, events, want string }{
		{"planned move", "may-stop n1; " + stopWeb + "begin n1 ip stop; end n1 ip stop; begin n2 ip start", ""},
		{"second instance", "begin n2 ip start", "G1"},
		{"second promoted instance", "begin n2 db promote", "G1"},
		{"start during a stop", "may-stop - edge; begin far edge stop; begin n1 edge start", "G1"},
		{"stop out of order", "may-stop n1; begin n1 ip stop", "G1"},
		{"start out of order", "may-stop n1; " + stopWeb + "begin n2 web start", "G1"},
		{"failover", "fault n1; off n1; fenced n1; begin n2 ip start; begin n2 db promote", ""},
		{"start before fencing", "fault n1; off n1; begin n2 ip start", "G2"},
		{"start after a reboot", "fault n1; off n1; on n1; begin n2 ip start", "G2"},
		{"start after a reboot and a probe", "fault n1; off n1; on n1; end n1 ip probe; begin n2 ip start", ""},
		{"late line of a dead node", "fault n1; fenced n1; end n1 ip start; begin n2 ip start", ""},
		{"fencing of the wrong node", "fault n1; fenced n2", "G3"},
		{"fencing after a disturbance", "disturb n1; fenced n1", "G3"},
		{"fencing after overlapping faults", "disturb n1; fault n2; fenced n1", ""},
		{"fencing for an old fault", "fault n1; rest; fenced n1", "G3"},
		{"stop without a cause", "fault n2; begin n1 web stop", "G3"},
		{"stop of a clone without a cause", "begin n2 db stop", "G3"},
		{"recovery of a crash", "crash n1 ip; begin n1 web stop", ""},
		{"no recovery", "crash n1 web; deadline", "G4"},
		{"unfinished recovery", "crash n1 web; begin n1 web start; deadline", "G4"},
		{"missing clone instance", "crash n2 db; deadline", "G4"},
		{"kept writes", "acked n1 - 1; stored n2 - 1 2", ""},
		{"lost write", "acked n1 - 1; acked n1 - 2; stored n2 - 2", "G5"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			j := New(Config{
				Nodes: []string{"n1", "n2"}, Remote: "far", Promotable: "db", OnRemote: "edge",
				Chains: [][]string{{"ip", "web"}, {"db"}, {"edge"}},
			})
			var got []string
			for line := range strings.SplitSeq(strings.ReplaceAll(healthyEvents, "\n", ";")+";"+tc.events, ";") {
				fields := strings.Fields(line)
				for len(fields) < 4 {
					fields = append(fields, None)
				}
				e, err := ParseEvent("0 " + strings.Join(fields, " "))
				if err != nil {
					t.Fatal(err)
				}
				for _, v := range j.Observe(e) {
					t.Log(v)
					got = append(got, v.Guarantee)
				}
			}
			if strings.Join(got, " ") != tc.want {
				t.Errorf("violations: %v, want %q", got, tc.want)
			}
		})
	}
}
