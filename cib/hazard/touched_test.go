// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package hazard

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

func TestCheckCostsWhatAWriteChanges(t *testing.T) {
	allocations := func(size int) float64 {
		var resources strings.Builder
		for i := range size {
			resources.WriteString(ocfResource(fmt.Sprint("r", i), "pgsql", fmt.Sprint("port=", i), ""))
		}
		before := sample{resources: resources.String()}.cib(t)
		draft := document.NewDraft(before)
		for _, id := range []string{"r1", "options", "1"} {
			document.Set(draft.Edit(document.To(draft.Root(), document.ByID(draft.Root(), "", id))), "description", "new")
		}
		return testing.AllocsPerRun(3, func() { Check(Write{Before: before, After: draft.Root()}) })
	}
	if small, large := allocations(10), allocations(1000); large > 2*small {
		t.Errorf("%v allocations with 10 resources, but %v with 1000", small, large)
	}
}
