// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package schema

import (
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// An upgrade replaces an nvpair that has an id-ref and its own name with a copy, and derives the copy's ID from that
// name. The scheduler upgrades its input, so a name that is not valid in an ID would otherwise block all recovery.
func TestUpgradeAcceptsReferenceWithAnyName(t *testing.T) {
	root, err := document.Parse([]byte(`<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0">
<configuration><crm_config/><nodes/><resources><primitive id="a" class="lsb" type="x"><meta_attributes id="m">
<nvpair id="n" name="x" value="1"/><nvpair id-ref="n" name="a b"/>
</meta_attributes></primitive></resources><constraints/></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	up, err := Upgrade(root, Newest())
	if err != nil {
		t.Fatal(err)
	}
	if faults := Validate(up.CIB, nil); len(faults) > 0 || up.CIB.FindElement("//nvpair[@name='a b'][@value='1']") == nil {
		t.Errorf("got the faults %v and\n%s", faults, document.Format(up.CIB))
	}
}
