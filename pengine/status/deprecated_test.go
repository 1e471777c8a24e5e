// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package status

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/opdigest"
)

func TestDeprecatedBooleanParsers(t *testing.T) {
	for text, want := range map[string]struct{ value, ok bool }{
		"Yes": {true, true}, "1": {true, true}, "OFF": {false, true}, "flase": {}, "": {},
	} {
		if v, ok := ParseBool(text); v != want.value || ok != want.ok || IsTrue(text) != want.value {
			t.Errorf("%q: ParseBool returns %v, %v and IsTrue returns %v; want %v", text, v, ok, IsTrue(text), want)
		}
	}
}

func TestDeprecatedGetAppliesDefaultsAndOlderNames(t *testing.T) {
	root, err := document.Parse([]byte(`<cib><configuration><crm_config><cluster_property_set id="cib-bootstrap-options">
		<nvpair id="a" name="stonith-timeout" value="90s"/>
		<nvpair id="b" name="symmetric-cluster" value="flase"/>
		<nvpair id="c" name="site" value="north"/>
	</cluster_property_set></crm_config><nodes/><resources/><constraints/></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	c, err := Unpack(root, Settings{Now: time.Unix(0, 0)})
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		"fencing-timeout": "90s", "symmetric-cluster": "true", "no-quorum-policy": "stop", "site": "north", "unset": "",
	} {
		if got := c.Options.Get(name); got != want {
			t.Errorf("Get(%q) = %q, want %q", name, got, want)
		}
	}
}

// Programs that were written for the first release may compare digests with ==.
func TestDigestIsComparable(t *testing.T) {
	params := map[string]string{"note": "it's\ttabbed"}
	digestOf := func(params map[string]string) (d Digest) {
		d.All = d.sum(params)
		return d
	}
	d, again, other := digestOf(params), digestOf(params), digestOf(map[string]string{"note": "it's"})
	if d != again || d == other {
		t.Errorf("the digests of equal parameters are %v and %v, and that of others is %v", d, again, other)
	}
	for _, recorded := range opdigest.Foreign(params) {
		if !d.Same(recorded, d.All) || d.Same(recorded[1:], d.All) || d.Same(recorded, "") || other.Same(recorded, other.All) {
			t.Errorf("Pacemaker's digest %s must match %s and nothing else", recorded, d.All)
		}
	}
}
