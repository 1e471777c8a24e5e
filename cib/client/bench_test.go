// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/internal/testkit"
)

// BenchmarkAttributes sends many concurrent attribute updates over one connection. The metric cpu-µs/op is
// the CPU time of client and daemon together, which depends little on other load on the machine.
func BenchmarkAttributes(b *testing.B) {
	for _, names := range []int{10, 1000, 10_000} {
		for _, watched := range []bool{false, true} {
			b.Run(fmt.Sprintf("names=%d/watched=%t", names, watched), func(b *testing.B) {
				c, _ := serve(b)
				update := func(i int) error {
					return c.SetAttr(b.Context(), cib.AttrUpdate{Node: "node1", Name: fmt.Sprint("attribute-", i%names), Value: fmt.Sprint(i)})
				}
				if watched {
					drainWatch(b, c)
				}
				var n atomic.Int64
				b.SetParallelism(64)
				for i := range names {
					if err := update(i); err != nil {
						b.Fatal(err)
					}
				}
				before := testkit.Used(b).Microseconds()
				b.ResetTimer()
				b.RunParallel(func(pb *testing.PB) {
					for pb.Next() {
						if err := update(int(n.Add(1))); err != nil {
							b.Error(err)
							return
						}
					}
				})
				b.ReportMetric(float64(testkit.Used(b).Microseconds()-before)/float64(b.N), "cpu-µs/op")
				b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "updates/s")
			})
		}
	}
}

// drainWatch reads all changes, as the controller does.
func drainWatch(b *testing.B, c *Client) {
	b.Helper()
	w, err := c.Watch(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			if _, err := w.Next(context.Background()); err != nil {
				return
			}
		}
	}()
	b.Cleanup(func() { _ = w.Close(); <-done })
}
