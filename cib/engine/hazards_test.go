// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/cibtest"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/messaging"
)

// wantRefusal checks that a write was refused with a code, and that the CIB does not contain the given text.
func wantRefusal(t *testing.T, e *Engine, err error, code cib.Code, absent string) {
	t.Helper()
	if refusal, ok := errors.AsType[*cib.Error](err); !ok || refusal.Code != code || refusal.What != cib.OutcomeRefused {
		t.Errorf("got %v, want a refusal with the code %d", err, code)
	}
	if strings.Contains(text(t, e), absent) {
		t.Errorf("the CIB contains %s", absent)
	}
}

func TestChangeWithoutQuorumNeedsForce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newBlackoutCluster(t)
		c.net.Split([]messaging.NodeID{1, 2}, []messaging.NodeID{3})
		time.Sleep(isolationGrace) // on the fake clock
		alone, begin := c.engines[2], time.Now()
		wantRefusal(t, alone, create(t.Context(), alone, "unforced"), cib.CodeQuorum, "unforced")
		wantRefusal(t, alone, alone.SetAttr(t.Context(), cib.AttrUpdate{Name: "standby", Value: "on", Permanent: true}), cib.CodeQuorum, "standby")
		if waited := time.Since(begin); waited > time.Second {
			t.Errorf("the refusals took %v", waited)
		}
		c.must(alone.SetAttr(t.Context(), cib.AttrUpdate{Name: "transient", Value: "1"}))
		c.must(forceCreate(t.Context(), alone, "forced"))
		c.must(create(t.Context(), c.engines[0], "majority"))

		// A change waits for a quorum that returns soon.
		c.net.Split([]messaging.NodeID{1}, []messaging.NodeID{2}, []messaging.NodeID{3})
		synctest.Wait()
		time.AfterFunc(isolationGrace/2, c.net.Heal)
		c.must(create(t.Context(), c.engines[0], "patient"))
	})
}

// markOnline records that a node's controller has joined the cluster.
func markOnline(t *testing.T, e *Engine, node int) {
	t.Helper()
	data := fmt.Appendf(nil, `<node_state id="%d" uname="node%[1]d" crmd="online" expected="member"/>`, node)
	if _, err := e.Do(t.Context(), cib.Request{Op: cib.OpCreate, Section: "status", Data: data}); err != nil {
		t.Fatal(err)
	}
}

// reportFencing sends the request with which a controller reports that its peer is accounted for.
func reportFencing(t *testing.T, e *Engine) {
	t.Helper()
	synctest.Wait()
	st, err := e.cfg.Bus.Status(t.Context())
	if err == nil {
		data := fmt.Appendf(nil, `<ring seq="%d" sole="true"/>`, st.View.Ring.Seq)
		_, err = e.Do(t.Context(), cib.Request{Op: cib.OpSync, Client: "crmd", HeldOnly: true, Data: data})
	}
	if err != nil {
		t.Error(err)
	}
}

// splitPair starts a two_node cluster in which the controllers of the given nodes have joined, and splits it.
func splitPair(t *testing.T, joined ...int) *blackoutCluster {
	c := &blackoutCluster{t: t, net: cibtest.NewNet(), dirs: [3]string{t.TempDir(), t.TempDir()}}
	c.net.TwoNode = true
	c.start(0)
	c.start(1)
	c.must(create(t.Context(), c.engines[0], "both"))
	for _, node := range joined {
		markOnline(t, c.engines[0], node)
	}
	c.net.Split([]messaging.NodeID{1}, []messaging.NodeID{2})
	synctest.Wait()
	return c
}

func TestChangeOnOneOfTwoNodesWaitsForFencing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := splitPair(t, 1, 2)
		winner, loser := c.engines[0], c.engines[1]
		time.AfterFunc(isolationGrace/2, func() { reportFencing(t, winner) })
		c.must(create(t.Context(), winner, "patient"))

		err := create(t.Context(), loser, "unforced")
		wantRefusal(t, loser, err, cib.CodeQuorum, "unforced")
		if text := fmt.Sprint(err); !strings.Contains(text, "stonith_admin --confirm") || !strings.Contains(text, "--force") {
			t.Errorf("the refusal names no remedy: %v", err)
		}
		begin := time.Now()
		markOnline(t, loser, 3)
		c.must(forceCreate(t.Context(), loser, "forced1"))
		c.must(forceCreate(t.Context(), loser, "forced2"))
		if waited := time.Since(begin); waited > time.Second {
			t.Errorf("a change of the status and two forced changes took %v", waited)
		}

		c.net.Heal()
		synctest.Wait()
		c.must(create(t.Context(), loser, "reunited"))
		if doc := text(t, loser); !strings.Contains(doc, "patient") {
			t.Errorf("the acknowledged change is lost:\n%s", doc)
		}
	})
}

// The peer of a node without a controller has nothing to fence, and may have accepted changes since the split.
func TestNodeThatHadNotJoinedRefusesChangesAfterFencingItsPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		late := splitPair(t, 1).engines[1]
		reportFencing(t, late)
		wantRefusal(t, late, create(t.Context(), late, "unforced"), cib.CodeQuorum, "unforced")
	})
}

func TestOnlyTheSurvivorOfTwoNodesAcceptsChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := cibtest.NewNet()
		net.TwoNode = true
		c := &blackoutCluster{t: t, net: net, dirs: [3]string{t.TempDir(), t.TempDir()}}
		runDir := t.TempDir()
		openFirst := func() *Engine {
			e, err := Open(Config{Bus: net.Bus(1, "node1"), Dir: c.dirs[0], RunDir: runDir, Clock: clock.Runtime(), Log: slog.New(slog.DiscardHandler)})
			c.must(err)
			t.Cleanup(func() { _ = e.Close() })
			return e
		}
		c.start(1)
		survivor := openFirst()
		c.must(create(t.Context(), survivor, "both"))
		markOnline(t, survivor, 1)
		net.Kill(2)
		c.must(c.engines[1].Close())
		reportFencing(t, survivor)
		c.must(create(t.Context(), survivor, "survived"))

		c.must(survivor.Close())
		survivor = openFirst()
		reportFencing(t, survivor)
		c.must(create(t.Context(), survivor, "after-a-restart-of-the-daemon"))

		c.must(survivor.Close())
		net.Kill(1)
		net.Start(2)
		c.start(1)
		wantRefusal(t, c.engines[1], create(t.Context(), c.engines[1], "outdated"), cib.CodeQuorum, "outdated")

		net.Start(1)
		openFirst()
		c.must(create(t.Context(), c.engines[1], "reunited"))
		if doc := text(t, c.engines[1]); !strings.Contains(doc, "after-a-restart") {
			t.Errorf("the survivor's change is lost:\n%s", doc)
		}
	})
}

func TestEveryKindOfWriteIsCheckedForHazards(t *testing.T) {
	const masked = `<nvpair id="p" name="password" value="******"/>`
	const set = `<instance_attributes id="i">` + masked + `</instance_attributes>`
	e := start(t, cibtest.NewNet().Bus(1, "node1"), "", nil)
	if err := create(t.Context(), e, "a"); err != nil {
		t.Fatal(err)
	}
	whole := strings.Replace(text(t, e), `type="x"/>`, `type="x">`+set+`</primitive>`, 1)
	for _, req := range []cib.Request{
		{Op: cib.OpCreate, XPath: "//primitive[1]", Data: []byte(set)},
		{Op: cib.OpModify, Section: "resources", Force: true, Data: []byte(`<primitive id="a">` + set + `</primitive>`)},
		{Op: cib.OpReplace, Data: []byte(whole)},
		{Op: cib.OpApplyPatch, DryRun: true, Section: "status", Data: []byte(`<diff format="2"><change operation="create" ` +
			`path="/cib/configuration/resources/primitive[@id='a']" position="0">` + set + `</change></diff>`)},
	} {
		_, err := e.Do(t.Context(), req)
		wantRefusal(t, e, err, cib.CodeUnsafe, "password")
	}
}

func TestWriteHitsTheElementsThatXPathSelects(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newBlackoutCluster(t)
		var groups strings.Builder
		for i := range 300 { // The paths of all matches are longer than an expression may be.
			fmt.Fprintf(&groups, `<group id="g%d"><primitive id="one%[1]d" class="lsb" type="x"/><primitive id="two%[1]d" class="lsb" type="x"/></group>`, i)
		}
		for i, req := range []cib.Request{
			{Op: cib.OpCreate, Section: "resources", Data: []byte("<resources>" + groups.String() + "</resources>")},
			{Op: cib.OpDeleteAll, XPath: "//group/primitive[@class='lsb'][1]"},
			{Op: cib.OpDelete, XPath: "(//group)[last()]"},
			{Op: cib.OpDelete, XPath: "//group[1000]"},
			{Op: cib.OpModify, XPath: "//primitive['two7'=@id]", Data: []byte(`<primitive id="two7" description="seventh"/>`)},
		} {
			_, err := c.engines[i%3].Do(t.Context(), req)
			c.must(err)
		}
		for _, e := range c.engines {
			doc := text(t, e)
			if strings.Contains(doc, `"one`) || strings.Count(doc, `"two`) != 299 || !strings.Contains(doc, `"two7" class="lsb" type="x" description`) {
				t.Fatalf("wrong result:\n%s", doc)
			}
		}
	})
}
