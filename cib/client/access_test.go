// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
)

// serveWithACLs starts a daemon with ACLs that are defined but not yet enabled. The
// ACLs let the user "watcher" read everything except passwords and the attribute "secret".
func serveWithACLs(t *testing.T) *Client {
	t.Helper()
	c, _ := serve(t)
	put(t, c, "configuration", `<configuration><nodes><node id="1" uname="node1"/></nodes>
		<resources><primitive id="f" class="stonith" type="x"><instance_attributes id="f-ia"><nvpair id="f-pw" name="passwd" value="CANARY-0"/></instance_attributes></primitive></resources>
		<acls><acl_role id="r"><acl_permission id="p0" kind="read" xpath="/cib"/><acl_permission id="p1" kind="deny" xpath="//nvpair[@name='passwd' or @name='secret']"/></acl_role>
		<acl_target id="watcher"><role id="r"/></acl_target></acls></configuration>`)
	return c
}

func put(t *testing.T, c cib.Store, section, data string) {
	t.Helper()
	if _, err := c.Do(t.Context(), cib.Request{Op: cib.OpModify, Section: section, CanCreate: true, Data: []byte(data)}); err != nil {
		t.Fatal(err)
	}
}

func switchACLs(t *testing.T, c cib.Store, on bool) {
	t.Helper()
	put(t, c, "crm_config", fmt.Sprintf(`<cluster_property_set id="o"><nvpair id="o-acl" name="enable-acl" value="%t"/></cluster_property_set>`, on))
}

func text(t *testing.T, s cib.Store) string {
	t.Helper()
	res, err := s.Do(t.Context(), cib.Request{Op: cib.OpQuery})
	if err != nil {
		t.Fatal(err)
	}
	return string(res.Output)
}

func TestUserNotListedInACLsHasNoAccess(t *testing.T) {
	c := serveWithACLs(t)
	stranger := c.As("stranger")
	if !strings.Contains(text(t, stranger), "CANARY") {
		t.Error("ACLs apply although they are disabled")
	}
	switchACLs(t, c, true)
	if _, err := stranger.Do(t.Context(), cib.Request{Op: cib.OpQuery}); !errors.Is(err, cib.ErrDenied) {
		t.Errorf("query: %v", err)
	}
	if err := stranger.SetAttr(t.Context(), cib.AttrUpdate{Node: "node1", Name: "standby", Value: "on"}); !errors.Is(err, cib.ErrDenied) {
		t.Errorf("attribute: %v", err)
	}
	if w, err := stranger.Watch(t.Context()); err == nil {
		if ch, err := w.Next(t.Context()); !errors.Is(err, cib.ErrDenied) {
			t.Errorf("watch: %v, %s", err, ch.Snapshot)
		}
		_ = w.Close()
	}
	if err := c.SetAttr(t.Context(), cib.AttrUpdate{Node: "node1", Name: "standby", Value: "on"}); err != nil {
		t.Fatal(err)
	}
	if list, err := stranger.Attrs(t.Context(), "", ""); err != nil || len(list) > 0 {
		t.Errorf("attributes: %v, %v", list, err)
	}
}

// This test checks that a watch never delivers a password that the ACLs hide from the user. The watch starts while
// ACLs are disabled, and stays open while the test enables and disables them.
func TestWatchShowsOnlyReadableContent(t *testing.T) {
	c := serveWithACLs(t)
	user := c.As("watcher")
	w, err := user.Watch(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = w.Close() }()
	var mine *etree.Element
	on := false
	follow := func() {
		t.Helper()
		want := text(t, user)
		for mine == nil || string(document.Format(mine)) != want {
			ch, err := w.Next(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if on && bytes.Contains(append(ch.Patchset, ch.Snapshot...), []byte("CANARY")) {
				t.Fatalf("the watch reveals a password: %s%s", ch.Patchset, ch.Snapshot)
			}
			mine = applyChange(t, mine, ch)
		}
	}
	follow()
	for i := range 12 {
		if i%4 == 0 {
			on = !on
			switchACLs(t, c, on)
			follow()
		}
		put(t, c, "resources", fmt.Sprintf(`<nvpair id="f-pw" value="CANARY-%d"/>`, i))
		put(t, c, "resources", fmt.Sprintf(`<primitive id="n%d" class="lsb" type="x"/>`, i))
		if i%3 > 0 { // skip some rounds, so that changes accumulate
			follow()
		}
	}
	follow()
}

// applyChange applies a change to root and returns the result.
func applyChange(t *testing.T, root *etree.Element, ch cib.Change) *etree.Element {
	t.Helper()
	if ch.Snapshot != nil {
		root, err := document.Parse(ch.Snapshot)
		if err != nil {
			t.Fatal(err)
		}
		return root
	}
	diff, err := document.Parse(ch.Patchset)
	if err != nil {
		t.Fatal(err)
	}
	root, err = patch.Apply(root, diff)
	if err != nil {
		t.Fatal(err)
	}
	return root
}

func TestACLsFilterPrivateAndDampenedAttributes(t *testing.T) {
	c := serveWithACLs(t)
	for _, up := range []cib.AttrUpdate{
		{Name: "secret", Value: "1"},
		{Name: "open", Value: "1"},
		{Name: "hidden", Value: "1", Private: true},
		{Name: "late", Value: "1", Dampen: 1e12},
	} {
		up.Node = "node1"
		if err := c.SetAttr(t.Context(), up); err != nil {
			t.Fatal(err)
		}
	}
	names := func(s cib.Store) string {
		list, err := s.Attrs(t.Context(), "", "")
		if err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, a := range list {
			names = append(names, a.Name+"="+a.Value)
		}
		return strings.Join(names, " ")
	}
	if got := names(c.As("watcher")); got != "hidden=1 late=1 open=1 secret=1" {
		t.Errorf("without ACLs: %s", got)
	}
	switchACLs(t, c, true)
	if got := names(c.As("watcher")); got != "hidden=1 late=1 open=1" {
		t.Errorf("with ACLs: %s", got)
	}
	put(t, c, "acls", `<acl_role id="r"><acl_permission id="p2" kind="deny" xpath="//transient_attributes//nvpair[@name='late' or @name='hidden']"/></acl_role>`)
	if got := names(c.As("watcher")); got != "open=1" {
		t.Errorf("with private and dampened attributes denied: got %s, want open=1", got)
	}
}
