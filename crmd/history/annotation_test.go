// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/pengine/status"
)

// This test checks that the scheduler ignores stale annotations in an operation record.
// Annotations are extra XML attributes that release 70c3bf3 did not know. When that release
// wrote a new operation into the record, it left the annotations of the previous operation
// in place. If the scheduler trusted those annotations, it would conclude that the parameters
// had changed, and would restart the instance again and again.
func TestStaleAttributesInAnOperationRecordAreIgnored(t *testing.T) {
	n := NewNode("1", "node1")
	result := func(call int, action string) lrmd.Result {
		key := fmt.Sprintf("%d:1:0:00000000-0000-0000-0000-000000000000", call)
		return lrmd.Result{Op: lrmd.Op{Resource: "db", Action: action, UserData: key}, CallID: call}
	}
	n.Add(result(1, "start"), OriginUpdate, nil)
	n.Add(result(2, "promote"), OriginUpdate, nil)
	last := n.Resource("db").Last()
	if status.StartedWith(last) == nil || status.Annotation(last, status.SequenceAttr) != "2" {
		t.Fatalf("the promotion lacks its annotations: %v", last.Attr)
	}

	for _, a := range Records(result(5, "promote"), "node1", OriginUpdate, nil)[0].Attr {
		document.Set(last, a.Key, a.Value)
	}
	if status.StartedWith(last) != nil || status.Annotation(last, status.SequenceAttr) != "" {
		t.Errorf("the annotations of the first promotion still apply: %v", last.Attr)
	}
	n.Add(result(6, "demote"), OriginUpdate, nil)
	if status.StartedWith(n.Resource("db").Last()) != nil {
		t.Error("the demotion inherited outdated digests")
	}
}
