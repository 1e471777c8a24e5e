// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"fmt"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/status"
)

func TestRemovingPendingRecordRestoresPreviousRecord(t *testing.T) {
	demote, stop := op("demote", 0, "2:1:0:"+uuid), op("stop", 0, "3:1:0:"+uuid)
	for _, order := range [][2]lrmd.Op{{demote, stop}, {stop, demote}} {
		n := NewNode("1", "node1")
		n.Add(result(op("promote", 0, "1:1:0:"+uuid), 1, 0, 0), OriginUpdate, nil)
		n.Add(Pending(demote, time.Unix(1, 0)), OriginUpdate, nil)
		n.Add(Pending(stop, time.Unix(1, 0)), OriginUpdate, nil)
		r := n.Resource("web")
		for i, want := range []string{order[1].Action, "promote"} {
			r.Withdraw(order[i])
			if got := document.Get(r.Last(), "operation"); got != want {
				t.Errorf("after withdrawing the %s the last record is a %q, want %s", order[i].Action, got, want)
			}
		}
	}
}

func TestStartDigestSurvivesPromotionAndDemotion(t *testing.T) {
	n := NewNode("1", "node1")
	start := n.Add(result(op("start", 0, "1:1:0:"+uuid), 1, 0, 0), OriginUpdate, nil)[0]
	for i, action := range []string{"promote", "demote", "promote"} {
		changed := op(action, 0, "2:1:0:"+uuid)
		changed.Params["state"] = "/run/changed"
		for _, res := range []lrmd.Result{Pending(changed, time.Unix(1, 0)), result(changed, 2+i, 0, 0)} {
			record := n.Add(res, OriginUpdate, nil)[0]
			if got, want := document.Get(record, status.StartedPrefix+"op-digest"), document.Get(start, "op-digest"); got != want {
				t.Errorf("%s with status %v has the start digest %q, want %q", action, res.Status, got, want)
			}
		}
	}
}

func TestDigestOfAMigrationSurvivesAnInjectedFailure(t *testing.T) {
	n := NewNode("1", "node1")
	var last *etree.Element
	for i, action := range []string{"stop", "migrate_from", "promote", "asyncmon", "demote"} {
		last = n.Add(result(op(action, 0, fmt.Sprint(i+1, ":1:0:", uuid)), i+1, 0, 0), OriginUpdate, nil)[0]
	}
	if got := document.Get(status.StartedWith(last), "operation"); got != "migrate_from" {
		t.Errorf("the demotion has the digests of %q, want those of migrate_from", got)
	}
}
