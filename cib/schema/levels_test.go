// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package schema

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

func TestUpgradeKeepsFencingLevelsWithHighIndexes(t *testing.T) {
	root, err := document.Parse([]byte(`<cib validate-with="pacemaker-3.10" admin_epoch="0" epoch="1" num_updates="0">
<configuration><crm_config/><nodes/><resources/><constraints/><fencing-topology>
<fencing-level id="l1" target="one" index="20" devices="a"/>
<fencing-level id="l2" target="ONE" index="20" devices="b"/>
<fencing-level id="l3" target="one" index="5" devices="c"/>
<fencing-level id="l4" target="two" index="7" devices="c"/>
</fencing-topology></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	upgraded, err := Upgrade(root, "pacemaker-4.0")
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for l := range document.All(upgraded.CIB, "fencing-level") {
		got = append(got, document.Get(l, "index"))
	}
	if want := []string{"2", "2", "1", "7"}; !slices.Equal(got, want) {
		t.Errorf("the indexes are %v, want %v", got, want)
	}
}
