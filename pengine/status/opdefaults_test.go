// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status_test

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/status"
)

func TestStopAndDemotionDoNotInheritIgnoreFromDefaults(t *testing.T) {
	const (
		stopRule      = `<rule id="r" score="INFINITY"><op_expression id="e" name="stop"/></rule>`
		ignoringStop  = `<op id="o" name="stop" interval="0" on-fail="ignore"/>`
		plainStop     = `<op id="o" name="stop" interval="0" timeout="5s"/>`
		blockPromoted = `<op id="o" name="monitor" interval="5s" role="Promoted" on-fail="block"/>`
	)
	for _, tc := range []struct {
		name, rule, value, ops, task string
		want                         status.OnFail
	}{
		{name: "stop", value: "ignore", task: "stop", want: status.OnFailFence},
		{name: "configured stop", value: "Ignore", ops: plainStop, task: "stop", want: status.OnFailFence},
		{name: "old alias", value: "nothing", task: "stop", want: status.OnFailFence},
		{name: "rule for stops", rule: stopRule, value: "ignore", task: "stop", want: status.OnFailFence},
		{name: "demotion", value: "ignore", task: "demote", want: status.OnFailRestart},
		{name: "demotion follows its monitor", value: "ignore", ops: blockPromoted, task: "demote", want: status.OnFailBlock},
		{name: "other operation", value: "ignore", task: "start", want: status.OnFailIgnore},
		{name: "other default", value: "block", task: "stop", want: status.OnFailBlock},
		{name: "own setting", value: "ignore", ops: ignoringStop, task: "stop", want: status.OnFailIgnore},
	} {
		t.Run(tc.name, func(t *testing.T) {
			root, err := document.Parse([]byte(`<cib validate-with="pacemaker-3.9"><configuration><crm_config/><nodes/><resources>
<primitive id="a" class="ocf" provider="pacemaker" type="Stateful"><operations>` + tc.ops + `</operations></primitive>
</resources><constraints/><op_defaults><meta_attributes id="d">` + tc.rule + `<nvpair id="n" name="on-fail" value="` + tc.value + `"/>
</meta_attributes></op_defaults></configuration><status/></cib>`))
			if err != nil {
				t.Fatal(err)
			}
			c, err := status.Unpack(root, status.Settings{})
			if err != nil {
				t.Fatal(err)
			}
			r := c.FindResource("a", status.MatchExact)
			meta := c.OpMeta(r, nil, tc.task, 0, r.Operation(tc.task, 0, true))
			if got := c.OnFailOf(r, tc.task, 0, meta); got != tc.want {
				t.Errorf("the policy is %v, want %v", got, tc.want)
			}
		})
	}
}
