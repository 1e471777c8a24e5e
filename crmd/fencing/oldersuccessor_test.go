// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package fencing

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
)

// A DC of an earlier release repeats a failed level on the next node. Its successor must still try the second level.
func TestSuccessorOfOlderDCKeepsTheNextLevel(t *testing.T) {
	root, err := document.Parse([]byte(`<cib><configuration><crm_config/><nodes/><resources>
<primitive id="dump" class="stonith" type="fence_a"/><primitive id="power" class="stonith" type="fence_b"/>
</resources><constraints/><fencing-topology>
<fencing-level id="1" target="node1" index="1" devices="dump"/>
<fencing-level id="2" target="node1" index="2" devices="power"/>
</fencing-topology></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	s := &script{log: NewLog(), root: root, runners: []Runner{{Name: "node2"}, {Name: "node3"}}}
	s.log.Record(0, Event{ID: "f1", Target: "node1", Action: "reboot", Client: "crmd", Origin: "node2", State: StatePending})
	begin := func(id, node string) {
		s.log.Began(0, Attempt{ID: id, Op: "f1", Node: node, Device: "dump", Target: "node1", Action: "reboot", Timeout: time.Minute})
	}
	begin("old.1", "node2")
	s.log.Ended(Answer{ID: "old.1", Why: "silent"})
	begin("old.2", "node3")
	s.c = s.log.Coordinator(ids("new"))
	s.show(s.c.Adopt(0, wall, s.levels, time.Minute, s.runners))
	failed := Answer{ID: "old.2", Why: "silent"}
	s.log.Ended(failed)
	if out := s.c.Answered(0, wall, failed, s.runners); len(out.Runs) != 1 || out.Runs[0].Device.ID != "power" {
		t.Errorf("the second level is never tried: %s", s.show(out))
	}
}
