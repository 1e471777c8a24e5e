// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package grammar

import (
	"strings"
	"testing"
)

// seeds holds valid and invalid commands of every kind.
var seeds = []string{
	"node 1: alpha:remote attributes a=b rule #uname eq x",
	"primitive p ocf:x:Y params $id=s 5: rule date in start=1 weeks=2 a=b $n:c=d @n:e op monitor interval=1 x=2 op_meta z=1",
	"rsc_template t Dummy operations $id=o op start",
	"group g a b meta", "clone c a params x", "ms m a", "bundle b podman image=x network port-mapping id=p port=1 storage storage-mapping id=s primitive a",
	"location l { a:Master ( b c ) } role=x -inf: n", "location l /a.*/ rule $role=Master 1: defined a or a version:lt param{b}",
	"colocation c inf: a:Promoted [ b c sequential=true ] node-attribute=r", "order o 0: a:stop (b c) symmetrical=on",
	"rsc_ticket r t: a loss-policy=fence", "fencing_topology a: x,y z attr:b=c y pattern:d x", "fencing_topology x",
	"property s: rule date spec hours=1-2 a=b", "rsc_defaults a=b", "op_defaults a=b", "tag t: a b",
	"role r deny description=x read xpath:/a type:b attr:c write meta:a:b", "acl_target u r", "user u role:r",
	"alert a /p select nodes attributes { x } to { y meta a=b } to z", `xml <rsc_order id="a" first="b" then="c"/>`,
	"alert a", "order o a )", "location l a rule", "node :", "xml <a", "group", `primitive "" ""`, "role r read :", "tag : :", "node 0\x84", "tag a \x01b",
}

// FuzzParse checks that any input yields an object or an error, and that formatting an object and
// parsing it again gives the same object.
func FuzzParse(f *testing.F) {
	for _, s := range seeds {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, line string) {
		list, err := Split(line)
		if err != nil || len(list) == 0 {
			return
		}
		ctx := &Context{Nodes: []string{"n1", "n2"}}
		o, err := Parse(ctx, list)
		if err != nil {
			if !strings.Contains(err.Error(), " ") {
				t.Errorf("%q is rejected without a reason: %v", line, err)
			}
			return
		}
		for _, style := range []Style{{}, {OneLine: true, IDs: true, Refs: map[string]bool{"": true}}} {
			text := Text(ctx, o, style)
			joined := strings.ReplaceAll(text, "\\\n", "")
			again, err := Split(joined)
			if err != nil {
				t.Fatalf("%q is written as %q: %v", line, text, err)
			}
			if p, err := Parse(ctx, again); err != nil || !Alike(o.Element, p.Element) {
				t.Fatalf("%q is written as %q, which parses differently: %v", line, text, err)
			}
		}
	})
}
