// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package crmmon

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
)

func TestExternalAgentReceivesEachResultOnce(t *testing.T) {
	op := func(id, task string, call, status, rc, target int) string {
		return fmt.Sprintf(`<lrm_rsc_op id=%q operation=%q call-id="%d" op-status="%d" rc-code="%d" transition-key="1:1:%d:00000000-0000-0000-0000-000000000000"/>`,
			id, task, call, status, rc, target)
	}
	notified := ""
	r := resultTracker{notify: func(n notice) { notified += fmt.Sprint(n) }}
	for _, step := range []struct{ what, history, want string }{
		{"the past", op("last", "stop", 1, 0, 0, 0), ""},
		{"a probe", op("last", "monitor", 2, 0, 7, 7), ""},
		{"under way", op("last", "start", -1, -1, 193, 0), ""},
		{"a start", op("last", "start", 3, 0, 0, 0), "{n1 web start OK 0 0 0}"},
		{"written again", op("other", "start", 3, 0, 0, 0), ""},
		{"a failure", op("last", "monitor", 4, 0, 7, 0) + op("failure", "monitor", 4, 0, 7, 0), "{n1 web monitor not running 7 0 0}"},
		{"a timeout", op("last", "stop", 5, 2, 1, 0), "{n1 web stop Timed Out 1 0 2}"},
	} {
		notified = ""
		text := `<cib><status><node_state id="1" uname="n1"><lrm_resource id="web">` + step.history + `</lrm_resource></node_state></status></cib>`
		change := cib.Change{Snapshot: []byte(text)}
		if next, _ := document.Parse(change.Snapshot); r.root != nil {
			diff := patch.Make(r.root, next)
			patch.WithoutVersions(diff)
			change = cib.Change{Patchset: document.Compact(diff)}
		}
		if err := r.onChange(change); err != nil || notified != step.want {
			t.Errorf("%s: notified %q, want %q; %v", step.what, notified, step.want, err)
		}
	}
}
