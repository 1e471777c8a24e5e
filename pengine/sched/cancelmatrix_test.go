// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package sched_test

import (
	"strings"
	"testing"
)

// This test checks the cancellation of a recurring operation on a remote node whose connection
// moves, stops or restarts in the same transition. The cancellation needs the connection, so
// it must run entirely before or entirely after that change. It must also not block a
// demotion.
func TestMonitorIsNotCanceledWhileItsRemoteConnectionMovesOrStops(t *testing.T) {
	const base = "primitive base\norder o base far\n"
	for title, change := range map[string]string{
		"none":    "",
		"move":    "location m far n1 500\n",
		"stop":    "location m far n1 -INFINITY\nlocation m2 far n2 -INFINITY\n",
		"restart": base + "location m base n1 500\nran n2 base start\n",
		"both":    base + "location m base n1 500\nlocation m2 far n1 500\nran n2 base start\n",
		"blocked": "primitive base meta.target-role=Stopped\norder o base far\nran n2 base start\n",
		"oneway":  "primitive base meta.target-role=Stopped\norder o base far symmetrical=false\nlocation m far n1 500\n",
		"failed":  "ran n2 far monitor interval=10s rc=1\n",
		"twice":   "ran n1 far start\n",
	} {
		for _, conn := range []string{"", " meta.allow-migrate=false"} {
			for _, fencing := range []string{"true", "false"} {
				for _, clone := range []string{
					"meta.target-role=Unpromoted", "meta.target-role=Unpromoted meta.notify=true",
					"meta.target-role=Stopped meta.notify=true",
				} {
					for _, extra := range []string{"", "primitive fresh\n", "primitive fresh\norder of fresh dbs then-action=promote\n"} {
						name := strings.Join([]string{title, conn, fencing, clone, strings.ReplaceAll(extra, "\n", ";")}, "|")
						w := scheduleOnTwoNodes(t, "", "option stonith-enabled="+fencing+`
xml nodes <node id="far" uname="far" type="remote"/>
xml status <node_state id="far" uname="far" remote_node="true" in_ccm="true" absent="false"/>
primitive far ocf:pacemaker:remote op.monitor=10s`+conn+`
clone dbs meta.promotable=true meta.clone-max=1 `+clone+`
  primitive db op.monitor=10s,role=Promoted
location l dbs far 100
ran n2 far start
ran far db promote
ran far db monitor interval=10s rc=8 target=8
`+extra+change)
						waits := func(then, first string) bool { return w.waits(then, first, map[string]bool{}) }
						const cancel = "db_monitor_10000@far"
						_, cancels := w[cancel]
						_, demotes := w["db_demote_0@far"]
						if isFenced := title == "failed" && fencing == "true"; !demotes && !isFenced {
							t.Errorf("%s: no demotion", name)
						}
						for a := range w {
							if waits(a, a) {
								t.Errorf("%s: cycle through %s", name, a)
								break
							}
							if cancels && strings.HasPrefix(a, "far_") && !strings.Contains(a, "monitor") && !waits(a, cancel) && !waits(cancel, a) {
								t.Errorf("%s: the cancellation races with %s", name, a)
							}
						}
					}
				}
			}
		}
	}
}
