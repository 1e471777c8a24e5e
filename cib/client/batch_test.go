// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"fmt"
	"sync"
	"testing"

	"github.com/quorate/quorate/cib"
)

func TestConcurrentUpdatesApplyExactlyOnce(t *testing.T) {
	c, _ := serve(t)
	var all sync.WaitGroup
	for i := range 300 {
		all.Go(func() {
			up := cib.AttrUpdate{Node: "node1", Name: "count", Value: "value++"}
			if i%100 == 7 {
				up.Node = "nobody"
			}
			if err := c.SetAttr(t.Context(), up); (err != nil) != (up.Node == "nobody") {
				t.Errorf("for %s: %v", up.Node, err)
			}
		})
	}
	all.Wait()
	if list, err := c.Attrs(t.Context(), "count", ""); err != nil || fmt.Sprint(list) != "[{node1 count 297}]" {
		t.Errorf("got %v, %v, want a count of 297", list, err)
	}
}
