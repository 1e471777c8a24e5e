// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/cibtest"
	"github.com/quorate/quorate/messaging"
)

// This test checks that the stored replication metadata remains readable if a ticket's name contains "--". The
// metadata lists the granted tickets and is stored in an XML comment, where "--" is not allowed. If the metadata
// were lost, the node's CIB would be less likely to be chosen when partitions merge.
func TestTicketNameMayContainDoubleDash(t *testing.T) {
	for _, ticket := range []string{"site-a", "site--a", "site---a"} {
		t.Run(ticket, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { restartWithTicket(t, ticket) })
		})
	}
}

func restartWithTicket(t *testing.T, ticket string) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
	}
	net := cibtest.NewNet()
	dirs := []string{t.TempDir(), t.TempDir(), t.TempDir()}
	open := func(i int) *Engine {
		e := start(t, net.Bus(messaging.NodeID(i+1), fmt.Sprint("node", i+1)), dirs[i], nil)
		synctest.Wait()
		return e
	}
	engines := []*Engine{open(0), open(1), open(2)}
	net.Split([]messaging.NodeID{1, 2}, []messaging.NodeID{3})
	synctest.Wait()
	data := fmt.Appendf(nil, `<tickets><ticket_state id=%q granted="true"/></tickets>`, ticket)
	_, err := engines[0].Do(t.Context(), cib.Request{Op: cib.OpModify, Section: "status", CanCreate: true, Data: data})
	must(err)
	must(create(t.Context(), engines[0], "with-quorum"))
	must(forceCreate(t.Context(), engines[2], "isolated1"))
	must(forceCreate(t.Context(), engines[2], "isolated2"))
	for _, e := range engines {
		must(e.Close())
	}

	net.Heal()
	first := open(0)
	open(1)
	open(2)
	if !strings.Contains(text(t, first), "with-quorum") {
		t.Error("a write that was acknowledged with quorum is lost")
	}
}
