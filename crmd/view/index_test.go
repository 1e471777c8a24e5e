// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package view

import (
	"reflect"
	"testing"

	"github.com/beevik/etree"
	"pgregory.net/rapid"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
)

func drawStatus(t *rapid.T) *etree.Element {
	some := func(ids ...string) []string {
		return rapid.SliceOfDistinct(rapid.SampledFrom(ids), rapid.ID).Draw(t, "ids")
	}
	value := func() string { return rapid.SampledFrom([]string{"0", "1"}).Draw(t, "value") }
	root := document.Empty("")
	for _, uuid := range some("1", "2") {
		state := document.Add(document.Section(root, "status"), "node_state", "id", uuid, "in_ccm", value())
		for range some("lrm") {
			list := document.Add(document.Add(state, "lrm", "id", uuid), "lrm_resources")
			for _, rsc := range some("a", "b:0", "it's") {
				r := document.Add(list, "lrm_resource", "id", rsc)
				for _, op := range some("last", "monitor") {
					document.Add(r, "lrm_rsc_op", "id", op, "call-id", value())
				}
			}
		}
		for range some("attributes") {
			set := document.Add(document.Add(state, "transient_attributes", "id", uuid), "instance_attributes")
			for _, name := range some("x", "y") {
				document.Add(set, "nvpair", "id", name, "name", name, "value", value())
			}
		}
	}
	return root
}

func TestIncrementalIndexingMatchesFullIndexing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var narrow, wide Index
		was := document.Empty("")
		for range 10 {
			is := drawStatus(t)
			got, want := narrow.Update(is, ScopeOf(patch.Make(was, is))), wide.Update(is, Scope{all: true})
			if !reflect.DeepEqual(got, want) {
				t.Fatalf("within the scope %+v, in all %+v", got, want)
			}
			was = is
		}
	})
}
