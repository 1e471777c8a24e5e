// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine_test

import (
	"bytes"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/conformance"
)

// A flow generates test traffic. It multicasts messages from all nodes until it is stopped, and checks that every
// node has received all messages in the same order.
type flow struct {
	t      testing.TB
	stop   chan struct{}
	done   sync.WaitGroup
	logs   []bytes.Buffer
	counts []int
}

func startFlow(t testing.TB, l *fileLab, ids ...messaging.NodeID) *flow {
	f := &flow{t: t, stop: make(chan struct{}), logs: make([]bytes.Buffer, len(ids)), counts: make([]int, len(ids))}
	var groups []messaging.Group
	for _, id := range ids {
		g, err := l.Nodes[id].Bus.Join(t.Context(), "flow")
		if err != nil {
			t.Fatal(err)
		}
		groups = append(groups, g)
	}
	for _, g := range groups {
		conformance.Read(t, g, func(ev messaging.Event) bool { return conformance.Members(ev) == len(ids) })
	}
	for i, g := range groups {
		f.done.Go(func() { f.send(g, i) })
		f.done.Go(func() { f.receive(g, i) })
	}
	<-time.After(time.Second) // simulated time
	return f
}

func (f *flow) send(g messaging.Group, i int) {
	for n := 0; ; n++ {
		body := fmt.Appendf(nil, "%d:%d", i, n)
		select {
		case <-f.stop:
			body = []byte("end")
		case <-f.t.Context().Done(): // the test failed
			return
		case <-time.After(10 * time.Millisecond): // simulated time
		}
		if err := g.Multicast(f.t.Context(), body); err != nil {
			f.t.Error(err)
			return
		}
		if string(body) == "end" {
			return
		}
	}
}

func (f *flow) receive(g messaging.Group, i int) {
	for ends := 0; ends < len(f.logs); {
		ev, err := g.Next(f.t.Context())
		if err != nil {
			f.t.Errorf("member %d: %v", i, err)
			return
		}
		m, ok := ev.(*messaging.Message)
		if !ok {
			f.t.Errorf("member %d saw a change of the group: %+v", i, ev)
			return
		}
		fmt.Fprintf(&f.logs[i], "%d %s\n", m.From.Node, m.Body)
		f.counts[i]++
		if string(m.Body) == "end" {
			ends++
		}
	}
}

// end stops the senders and returns the number of messages that all members received.
func (f *flow) end() int {
	f.t.Helper()
	close(f.stop)
	f.done.Wait()
	for i := range f.logs {
		if !bytes.Equal(f.logs[i].Bytes(), f.logs[0].Bytes()) {
			f.t.Errorf("members 0 and %d saw different messages or a different order", i)
		}
	}
	return f.counts[0]
}
