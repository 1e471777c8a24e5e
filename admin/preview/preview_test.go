// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package preview

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"
	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/admin/config"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/simulate"
)

var now = time.Unix(1_700_000_000, 0)

const twoNodes = `<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1">
<configuration><crm_config/><nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources/><constraints/>
</configuration><status>
<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>
<node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/>
</status></cib>`

const web = `primitive web ocf:x:y op monitor interval=10s
location home web 10: n1
`

func edited(t *testing.T, root *etree.Element, text string) *etree.Element {
	t.Helper()
	conf := config.New(document.Clone(root), nil)
	list, err := conf.ReadText(strings.NewReader(text))
	if err == nil {
		err = conf.Update(list)
	}
	if err != nil {
		t.Fatal(err)
	}
	return conf.Root()
}

// settled returns a cluster of two nodes that has started all resources of a configuration.
func settled(t *testing.T, text string) *etree.Element {
	t.Helper()
	root, err := document.Parse([]byte(twoNodes))
	if err != nil {
		t.Fatal(err)
	}
	root = edited(t, root, text)
	if err := simulate.Settle(sched.Input{CIB: root, Now: now}, func(*sched.Result) {}); err != nil {
		t.Fatal(err)
	}
	return root
}

// describe formats a preview as one line.
func describe(p Preview) string {
	parts := p.Summary()
	if n := len(p.Actions); n > 0 && p.Actions[n-1].Transition > 1 {
		parts = append(parts, fmt.Sprint(p.Actions[n-1].Transition, " transitions"))
	}
	add := func(label string, ids []string) {
		if len(ids) > 0 {
			parts = append(parts, label+" "+strings.Join(ids, " "))
		}
	}
	add("stopping", p.Stopping)
	add("unpromoted", p.Unpromoted)
	add("unmanaged", p.Unmanaged)
	add("fenced", p.Fenced)
	if p.Disturbs {
		parts = append(parts, "disturbs")
	}
	return strings.Join(strings.Fields(strings.Join(parts, "; ")), " ")
}

func TestPreviewListsTheConsequencesOfAChange(t *testing.T) {
	const unfenced = "property stonith-enabled=false\n"
	for name, c := range map[string]struct{ running, pending, change, want string }{
		"nothing": {running: unfenced + web, change: "rsc_defaults priority=1"},
		"move": {
			running: unfenced + web, change: "location home web 10: n2",
			want: "Move web ( n1 -> n2 ); disturbs",
		},
		"stop": {
			running: unfenced + web + "location ban web -inf: n2", change: "node 1: n1 attributes standby=on",
			want: "Stop web ( n1 ) due to node availability; stopping web; disturbs",
		},
		"unmanage": {running: unfenced + web, change: "property maintenance-mode=true", want: "unmanaged web"},
		"demote": {
			running: unfenced + "primitive db ocf:x:y\nclone dbs db meta promotable=true\nlocation lead dbs role=Promoted 10: n1",
			change:  "location lead dbs role=Promoted -inf: n1",
			want:    "Demote db:0 ( Promoted -> Unpromoted n1 ); unpromoted db; disturbs",
		},
		"pending actions are omitted": {
			running: unfenced, pending: web, change: "primitive mail ocf:x:y",
			want: "Start mail ( n2 )",
		},
		"unfencing": {
			change: "primitive disk stonith:fence_scsi meta provides=unfencing\n" + web,
			want: "Fence (on) n2 'required by disk monitor'; Fence (on) n1 'required by disk monitor'; " +
				"Start disk ( n1 ); Start web ( n1 ); disturbs",
		},
		// A resource that is not critical influences the placement of web only until web runs.
		"a second transition": {
			running: unfenced,
			change:  web + "primitive report ocf:x:y meta critical=false\ncolocation c inf: report web\nlocation l report -inf: n1",
			want: "Start web ( n2 ); Start report ( n2 ); Move web ( n2 -> n1 ); Stop report ( n2 ) due to node availability; " +
				"2 transitions; disturbs",
		},
		"a node that was never seen": {
			running: "primitive power stonith:x", change: "node 3: n3",
			want: "Fence (reboot) n3 'node is unclean'; fenced n3; disturbs",
		},
		"no fencing": {change: web},
		"watchdog fencing": {
			running: "property have-watchdog=false", change: web + "property stonith-watchdog-timeout=10s",
			want: "Start web ( n1 )",
		},
	} {
		t.Run(name, func(t *testing.T) {
			before := edited(t, settled(t, c.running), c.pending)
			after := edited(t, before, c.change)
			inputs := document.Digest(before) + document.Digest(after)
			p, err := Of(before, after, now)
			if diff := cmp.Diff(c.want, describe(p)); err != nil || diff != "" {
				t.Errorf("%v (-want +got):\n%s", err, diff)
			}
			if document.Digest(before)+document.Digest(after) != inputs {
				t.Error("the preview changed its input")
			}
		})
	}
}

func TestCanceledSimulationFails(t *testing.T) {
	s := Start(sched.Input{CIB: settled(t, web), Now: now, Canceled: func() error { return context.Canceled }})
	if err := s.Settle(nil); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want a cancellation", err)
	}
}

// An agent sets the promotion score only after the start, so the first transition cannot start the dependent.
func TestDependentOfANewPromotableCloneIsNotReportedAsStopped(t *testing.T) {
	root := edited(t, settled(t, "property stonith-enabled=false"), `primitive db ocf:x:y
clone dbs db meta promotable=true
primitive report ocf:x:y
colocation with inf: report dbs:Promoted
order after Mandatory: dbs:promote report:start`)
	if answers, err := WhyStopped(root, []string{"report"}, now); err != nil || len(answers) > 0 {
		t.Errorf("got %q, %v", answers, err)
	}
	root = edited(t, root, "location never dbs rule -inf: defined #uname")
	if answers, err := WhyStopped(root, []string{"report"}, now); err != nil || len(answers) != 1 {
		t.Errorf("with a clone that cannot run, got %q, %v", answers, err)
	}
}

func TestLargeClusterGetsCausesWithoutSuggestions(t *testing.T) {
	for instances, want := range map[int]string{
		maxInstancesForSuggestions:     "What would change that:",
		maxInstancesForSuggestions + 1: "run: crm resource why r0",
	} {
		text := []byte("location never r0 rule -inf: defined #uname\n")
		for i := range instances {
			text = fmt.Appendf(text, "primitive r%d ocf:x:y\n", i)
		}
		answers, err := WhyStopped(edited(t, settled(t, "property stonith-enabled=false"), string(text)), []string{"r0"}, now)
		if err != nil || len(answers) != 1 || !strings.Contains(answers[0], "never") || !strings.Contains(answers[0], want) {
			t.Errorf("with %d resources, got %q, %v; want the constraint and %q", instances, answers, err, want)
		}
	}
}
