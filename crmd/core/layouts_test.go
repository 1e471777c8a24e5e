// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package core

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// commonLayouts returns configurations that are common in real clusters.
func commonLayouts() []basicLayout {
	const il, pr = "interleave=true", "promotable=true"
	g := groupXML("g", "a", "b", "c")
	abc := chainOf(true, "a", "b", "c")
	set := func(id, attrs string, ids ...string) string {
		return `<resource_set id="` + id + `" ` + attrs + `><resource_ref id="` + strings.Join(ids, `"/><resource_ref id="`) + `"/></resource_set>`
	}
	return []basicLayout{
		{
			name:      "group",
			resources: g,
			needs:     abc,
			tops:      []string{"g"},
		},
		{
			name:        "drbd",
			resources:   cloneXML("ms", statefulXML("cldb"), pr, "notify=true") + g,
			constraints: stackedXML("ms+", "g"),
			needs:       slices.Concat(abc, chainOf(true, "cldb+", "a")),
			tops:        []string{"ms", "g"},
		},
		{
			name: "interleaved",
			resources: cloneXML("k1", plainXML("cl1"), il) +
				cloneXML("k2", plainXML("cl2"), il) +
				cloneXML("k3", plainXML("cl3"), il) +
				g,
			constraints: stackedXML("k1", "k2") + stackedXML("k2", "k3") + stackedXML("k3", "g"),
			needs:       chainOf(true, "cl1", "cl2", "cl3", "a", "b", "c"),
			tops:        []string{"k1", "k2", "k3", "g"},
		},
		{
			name:        "clonedgroup",
			resources:   cloneXML("k1", groupXML("kg", "cl1", "cl2", "cl3"), il) + g,
			constraints: stackedXML("k1", "g"),
			needs:       chainOf(true, "cl1", "cl2", "cl3", "a", "b", "c"),
			tops:        []string{"k1", "g"},
		},
		{
			name:        "twoclonedgroups",
			resources:   cloneXML("k1", groupXML("kg", "cl1", "cl2"), il) + cloneXML("k2", groupXML("kh", "cl3", "cl4"), il),
			constraints: stackedXML("k1", "k2"),
			needs:       chainOf(true, "cl1", "cl2", "cl3", "cl4"),
			tops:        []string{"k1", "k2"},
		},
		{
			name:        "twogroups",
			resources:   g + groupXML("h", "d", "e"),
			constraints: orderXML("g", "h") + homeXML("g", "node1") + homeXML("h", "node2"),
			needs:       slices.Concat(abc, chainOf(false, "c", "d"), chainOf(true, "d", "e")),
			tops:        []string{"g", "h"},
		},
		{
			name:      "sets",
			resources: plainXML("a") + plainXML("b") + plainXML("c") + plainXML("d") + plainXML("e"),
			constraints: `<rsc_order id="os">` +
				set("s1", `sequential="false"`, "a", "b") +
				set("s2", "", "c", "d", "e") +
				`</rsc_order>`,
			needs: slices.Concat(chainOf(false, "a", "c", "d", "e"), chainOf(false, "b", "c")),
			tops:  []string{"a", "b", "c", "d"},
		},
		{
			name: "dualprimary",
			resources: cloneXML("ms", statefulXML("cldual"), pr, il, "promoted-max=2", "notify=true") +
				cloneXML("k1", groupXML("kg", "cl1", "cl2"), il),
			constraints: stackedXML("ms+", "k1"),
			needs:       chainOf(true, "cldual+", "cl1", "cl2"),
			tops:        []string{"ms", "k1"},
		},
		{
			name:        "cloneunderdb",
			resources:   cloneXML("k1", plainXML("cl1"), il) + cloneXML("ms", statefulXML("cldb"), pr, il) + g,
			constraints: stackedXML("k1", "ms") + stackedXML("ms+", "g"),
			needs:       slices.Concat(chainOf(true, "cl1", "cldb"), chainOf(true, "cldb+", "a"), abc),
			tops:        []string{"k1", "ms", "g"},
		},
		{
			name:        "twopromotable",
			resources:   cloneXML("ms", statefulXML("cldb"), pr) + cloneXML("mt", statefulXML("clup"), pr) + g,
			constraints: stackedXML("ms+", "mt+") + stackedXML("mt+", "g"),
			needs:       chainOf(true, "cldb+", "clup+", "a", "b", "c"),
			tops:        []string{"ms", "mt", "g"},
		},
		{
			name:        "groupunderclone",
			resources:   g + cloneXML("k1", groupXML("kg", "cl1", "cl2")),
			constraints: orderXML("g", "k1"),
			needs:       slices.Concat(abc, chainOf(false, "c", "cl1"), chainOf(true, "cl1", "cl2")),
			tops:        []string{"g", "k1"},
		},
		{
			name:        "remotedb",
			resources:   cloneXML("ms", statefulXML("cldb"), pr) + cloneXML("k1", plainXML("cl1"), il) + g,
			constraints: orderXML("ms+", "k1") + orderXML("ms+", "g"),
			needs:       slices.Concat(abc, chainOf(false, "cldb+", "cl1"), chainOf(false, "cldb+", "a")),
			tops:        []string{"ms", "k1", "g"},
		},
		{
			name:        "plainclones",
			resources:   cloneXML("k1", plainXML("cl1")) + cloneXML("k2", plainXML("cl2")) + g,
			constraints: stackedXML("k1", "k2") + stackedXML("k2", "g"),
			needs:       chainOf(true, "cl1", "cl2", "a", "b", "c"),
			tops:        []string{"k1", "k2", "g"},
		},
		{
			name:        "promotablegroup",
			resources:   cloneXML("ms", `<group id="mg">`+statefulXML("cldb")+statefulXML("clup")+`</group>`, pr) + g,
			constraints: stackedXML("ms+", "g"),
			needs:       slices.Concat(chainOf(true, "cldb+", "clup+", "a", "b", "c"), chainOf(true, "cldb", "clup")),
			tops:        []string{"ms", "g"},
		},
		{
			name: "migratable",
			resources: cloneXML("k1", groupXML("kg", "cl1", "cl2"), il) +
				plainXML("a", "allow-migrate=true") +
				plainXML("b", "allow-migrate=true") +
				plainXML("c"),
			constraints: stackedXML("k1", "a") + stackedXML("k1", "b") + orderXML("a", "b") + orderXML("b", "c"),
			needs:       slices.Concat(chainOf(true, "cl1", "cl2", "a"), chainOf(true, "cl2", "b")),
			tops:        []string{"k1", "a", "b"},
		},
		{
			name: "twodisks",
			resources: cloneXML("ms", statefulXML("cldb"), pr, "notify=true") +
				cloneXML("mt", statefulXML("clup"), pr, "notify=true") +
				g,
			constraints: stackedXML("ms+", "g") +
				stackedXML("mt+", "g") +
				`<rsc_colocation id="both" rsc="mt" with-rsc="ms" rsc-role="Promoted" with-rsc-role="Promoted" score="INFINITY"/>`,
			needs: slices.Concat(abc, chainOf(true, "cldb+", "a"), chainOf(true, "clup+", "a")),
			tops:  []string{"ms", "mt", "g"},
		},
		{
			name:        "memberorders",
			resources:   g + groupXML("h", "d", "e", "f"),
			constraints: orderXML("b", "e") + homeXML("g", "node1") + homeXML("h", "node2"),
			needs:       slices.Concat(abc, chainOf(false, "b", "e"), chainOf(true, "d", "e", "f")),
			tops:        []string{"g", "h"},
		},
		{
			name: "demoteonfailure",
			resources: cloneXML("ms", strings.Replace(statefulXML("cldb"), `role="Promoted"`, `role="Promoted" on-fail="demote"`, 1), pr) +
				g,
			constraints: stackedXML("ms+", "g"),
			needs:       slices.Concat(abc, chainOf(true, "cldb+", "a")),
			tops:        []string{"ms", "g"},
		},
		{
			name: "stackeddisks",
			resources: cloneXML("ms", statefulXML("cldb"), pr, il) +
				cloneXML("mt", statefulXML("clup"), pr, il) +
				plainXML("a") +
				plainXML("b"),
			constraints: stackedXML("ms+", "a") + stackedXML("a", "mt") + stackedXML("mt+", "b"),
			needs:       slices.Concat(chainOf(true, "cldb+", "a", "clup"), chainOf(true, "clup+", "b")),
			tops:        []string{"ms", "mt", "a"},
		},
		{
			name:        "clonebeforepromotion",
			resources:   cloneXML("k1", groupXML("kg", "cl1", "cl2"), il) + cloneXML("ms", statefulXML("cldb"), pr, il) + g,
			constraints: stackedXML("k1", "ms+") + stackedXML("ms+", "g"),
			needs:       chainOf(true, "cl1", "cl2", "cldb+", "a", "b", "c"),
			tops:        []string{"k1", "ms", "g"},
		},
		{
			name:        "plainclonebeforepromotion",
			resources:   cloneXML("k1", plainXML("cl1")) + cloneXML("ms", statefulXML("cldb"), pr) + g,
			constraints: stackedXML("k1", "ms+") + stackedXML("ms+", "g"),
			needs:       chainOf(true, "cl1", "cldb+", "a", "b", "c"),
			tops:        []string{"k1", "ms", "g"},
		},
		{
			name: "setwithroles",
			resources: cloneXML("ms", statefulXML("cldb"), pr) +
				plainXML("a") +
				plainXML("b") +
				cloneXML("k1", plainXML("cl1")),
			constraints: `<rsc_order id="os">` +
				set("s1", `action="promote"`, "ms") +
				set("s2", `action="start" sequential="false"`, "a", "b") +
				set("s3", `action="start"`, "k1") +
				`</rsc_order>`,
			needs: slices.Concat(chainOf(false, "cldb+", "a", "cl1"), chainOf(false, "cldb+", "b", "cl1")),
			tops:  []string{"ms", "a", "k1"},
		},
		{
			name: "singleclone",
			resources: cloneXML("k1", groupXML("kg", "cl1", "cl2"), "clone-max=1") +
				cloneXML("k2", plainXML("cl3"), "clone-max=2") +
				g,
			constraints: orderXML("k1", "k2") + orderXML("k2", "g"),
			needs:       slices.Concat(chainOf(true, "cl1", "cl2"), chainOf(false, "cl2", "cl3", "a"), abc),
			tops:        []string{"k1", "k2", "g"},
		},
		{
			name:        "addressbeforepromotion",
			resources:   cloneXML("ms", statefulXML("cldb"), pr) + g,
			constraints: orderXML("g", "ms+"),
			needs:       slices.Concat(abc, chainOf(false, "c", "cldb+")),
			tops:        []string{"ms", "g"},
		},
	}
}

// randomLayout returns a layout with three or four resources of random kinds. Every resource except the first is
// ordered after one of the resources before it.
func randomLayout(rng *rand.Rand) layout {
	type top struct {
		id                             string
		members                        []string
		cloned, promotable, interleave bool
	}
	l := layout{most: map[string]int{}}
	var tops []top
	for i := range 3 + rng.IntN(2) {
		x := string(rune('a' + i))
		var t top
		var meta []string
		maybe := func(n int, pair string) bool {
			chosen := rng.IntN(n) == 0
			if chosen {
				meta = append(meta, pair)
			}
			return chosen
		}
		kind := rng.IntN(8)
		if t.cloned, t.promotable = kind >= 3, kind >= 6; t.cloned {
			t.interleave = maybe(2, "interleave=true")
			maybe(4, "notify=true")
			maybe(8, "ordered=true")
			if maybe(4, "clone-max=2") {
				l.most["cl"+x] = 2
			}
		}
		switch kind {
		case 0, 1:
			if kind == 1 {
				maybe(1, "allow-migrate=true")
			}
			maybe(4, "migration-threshold=1")
			t.id, t.members = x, []string{x}
			l.resources += plainXML(x, meta...)
		case 2:
			t.id, t.members = "g"+x, []string{x, x + "2"}
			l.resources += groupXML(t.id, t.members...)
		case 3, 4:
			t.id, t.members = "k"+x, []string{"cl" + x}
			l.resources += cloneXML(t.id, plainXML("cl"+x), meta...)
		case 5:
			t.id, t.members = "k"+x, []string{"cl" + x, "cl" + x + "2"}
			l.resources += cloneXML(t.id, groupXML("g"+x, t.members...), meta...)
		default:
			t.id, t.members = "m"+x, []string{"cl" + x}
			l.resources += cloneXML(t.id, statefulXML("cl"+x), append(meta, "promotable=true")...)
		}
		l.name += fmt.Sprintf("%s%v%v ", t.id, t.members[1:], meta)
		l.needs, l.tops = append(l.needs, chainOf(true, t.members...)...), append(l.tops, t.id)
		for j, k := range rng.Perm(i)[:min(i, 1+rng.IntN(4)/3)] {
			f, fr, tr := tops[k], "", ""
			if f.promotable && rng.IntN(4) > 0 {
				fr = "+"
			}
			if t.promotable && rng.IntN(2) == 0 {
				tr = "+"
			}
			beside := j == 0 && rng.IntN(2) == 0
			if beside {
				l.constraints += stackedXML(f.id+fr, t.id+tr)
			} else {
				l.constraints += orderXML(f.id+fr, t.id+tr)
			}
			l.name += fmt.Sprintf("(after %s%s%s beside=%t) ", f.id, fr, map[string]string{"+": " promote"}[tr], beside)
			l.needs = append(l.needs, need{f.members[len(f.members)-1] + fr, t.members[0] + tr, beside && f.cloned || f.cloned && t.interleave})
		}
		tops = append(tops, t)
	}
	return l
}
