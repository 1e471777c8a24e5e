// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package simulate

import (
	"fmt"
	"slices"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

// The expected orders are the output of Pacemaker's crm_simulate.
func TestUtilizationOrderMatchesPacemaker(t *testing.T) {
	for _, want := range [][]string{
		{"cpu", "disk", "zeta", "hv_memory", "memory"},
		{"vds-ok-pool-1-usage", "cpu-decipct", "vds-ok-pool-0-usage", "ram-hugepages-mb"},
	} {
		cib := document.New("cib")
		set := document.Add(document.Add(document.Add(cib, "configuration"), "nodes"), "utilization")
		values := map[string]string{}
		for _, name := range slices.Sorted(slices.Values(want)) {
			document.Add(set, "nvpair", "name", name)
			values[name] = "1"
		}
		if got := newUtilizationOrder(cib).keys(values); !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

func TestAllUtilizationAttributesAreListed(t *testing.T) {
	for n := range 300 {
		values := map[string]string{}
		for i := range n {
			values[fmt.Sprintf("kind-%d", i)] = "1"
		}
		got := utilizationOrder{}.keys(values)
		slices.Sort(got)
		if !slices.Equal(got, sortedKeys(values)) {
			t.Fatalf("with %d attributes, got %v", n, got)
		}
	}
}
