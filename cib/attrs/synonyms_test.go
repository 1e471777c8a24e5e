// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package attrs_test

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/cib/options"
)

func TestOptionUpdateHandlesAliases(t *testing.T) {
	root := document.Empty("pacemaker-3.9")
	set := document.Add(document.Section(root, "crm_config"), "cluster_property_set", "id", "cib-bootstrap-options")
	document.Add(set, "nvpair", "id", "newer", "name", "fencing-enabled", "value", "false")
	older := document.Add(set, "nvpair", "id", "older", "name", "stonith-enabled", "value", "yes")
	if got := options.Problems(root, time.Time{}); len(got) != 1 || got[0].Name != "fencing-enabled" {
		t.Errorf("got the problems %v, want one about fencing-enabled", got)
	}
	place := attrs.Place{Scope: attrs.ScopeCrmConfig, Name: "stonith-enabled"}
	if warning := place.Overridden(root, "true"); warning != "" {
		t.Errorf("an update that keeps fencing on draws the warning %q", warning)
	}
	if (attrs.Place{Scope: attrs.ScopeCrmConfig, Name: "fencing-enabled"}).Overridden(root, "false") == "" {
		t.Error("an update without effect draws no warning")
	}
	set.RemoveChild(older)
	section, data := place.Update(root, "true")
	req := cib.Request{Op: cib.OpModify, Section: section, CanCreate: true, Data: document.Compact(data)}
	out, err := operation.Apply(root, req, operation.Meta{})
	if err != nil {
		t.Fatal(err)
	}
	if !options.Read(out.Root, time.Time{}).Bool("stonith-enabled") || len(options.Problems(out.Root, time.Time{})) > 0 {
		t.Errorf("fencing is not enabled:\n%s", document.Format(out.Root))
	}
}
