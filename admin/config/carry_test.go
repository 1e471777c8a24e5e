// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package config

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/admin/grammar"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/merge"
	"github.com/quorate/quorate/cib/schema"
)

// loaders holds each way to apply a whole text to a configuration.
var loaders = map[string]func(*Config, []grammar.Object) error{
	"update":  (*Config).Update,
	"replace": (*Config).Replace,
	"push":    func(c *Config, list []grammar.Object) error { return c.Push(list, true) },
	"edit":    func(c *Config, list []grammar.Object) error { return c.Exchange(c.Objects(), list) },
}

func textOf(c *Config) string { return c.Text(c.Objects(), grammar.Style{OneLine: true}) }

func checkText(t *testing.T, c *Config, has, lacks string) {
	t.Helper()
	text := textOf(c)
	for want := range strings.SplitSeq(has, ";") {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing from\n%s", want, text)
		}
	}
	for unwanted := range strings.SplitSeq(lacks, ";") {
		if unwanted != "" && strings.Contains(text, unwanted) {
			t.Errorf("%q is in\n%s", unwanted, text)
		}
	}
	if faults := schema.Validate(c.root, nil); len(faults) > 0 {
		t.Error(faults)
	}
}

func TestOldConfigurationLeavesStateOfAgentsAlone(t *testing.T) {
	saved := edited(t, begin(t), "primitive db lsb:db port=1;property mysql_replication: db_REPL_INFO=alpha;"+
		"node alpha attributes site=old master-db=1001 db-data-status=LATEST hana_prd_op_mode=gone lsn=1")
	live := edited(t, begin(t), "primitive db lsb:db port=2;property mysql_replication: db_REPL_INFO=beta;property agent-state-names: agent-state-lsn=true;"+
		"node alpha attributes site=new master-db=-1000 db-data-status=DISCONNECT lsn=2;node 7: added attributes lpa_prd_lpt=30")
	const (
		has   = "port=1;site=old;master-db=-1000;DISCONNECT;lsn=2;db_REPL_INFO=beta;lpa_prd_lpt=30;agent-state-lsn"
		lacks = "1001;LATEST;hana_;lsn=1;=alpha"
	)
	for name, load := range loaders {
		t.Run(name, func(t *testing.T) {
			c := New(live.root, nil)
			if err := load(c, mustRead(t, c, textOf(saved))); err != nil {
				t.Fatal(err)
			}
			checkText(t, c, has, lacks)
			again := New(c.root, nil)
			if err := load(again, mustRead(t, again, textOf(saved))); err != nil || again.Changed() {
				t.Errorf("the second load changes %v: %v", again.ChangedIDs(), err)
			}
		})
	}
	t.Run("restore", func(t *testing.T) {
		c := New(live.root, nil)
		c.Restore(saved.root, false)
		checkText(t, c, has, lacks)
	})
	t.Run("undo", func(t *testing.T) {
		root, err := merge.Diff(live.root, saved.root).Undo(live.root)
		if err != nil {
			t.Fatal(err)
		}
		checkText(t, View(root), strings.Replace(has, "lpa_prd_lpt=30;", "", 1), lacks)
	})
}

func TestRestoreKeepsModesUnlessAsked(t *testing.T) {
	saved := edited(t, begin(t), "primitive a lsb:a;primitive b lsb:b;primitive gone lsb:c meta is-managed=false;node beta attributes standby=on")
	live := edited(t, begin(t), "primitive a lsb:a meta maintenance=true;primitive b lsb:b;group g b meta maintenance=true;"+
		"property maintenance-mode=true;node alpha attributes standby=true maintenance=on")
	c := New(live.root, nil)
	c.Restore(saved.root, false)
	checkText(t, c, "lsb:a meta maintenance=true;lsb:b meta maintenance=true;lsb:c meta is-managed=false;maintenance-mode=true;standby=true maintenance=on", "standby=on")
	c = New(live.root, nil)
	c.Restore(saved.root, true)
	checkText(t, c, "standby=on", "lsb:a meta;maintenance-mode;standby=true;maintenance=on")
}

func TestRestoreKeepsMovesAndBansUnlessAsked(t *testing.T) {
	saved := edited(t, begin(t), "primitive a lsb:a;primitive gone lsb:b;location cli-ban-a-on-beta a -inf: beta;"+
		"location cli-prefer-a a inf: alpha;location cli-prefer-gone gone inf: alpha;location home a 5: alpha")
	live := edited(t, begin(t), "primitive a lsb:a;primitive new lsb:c;location cli-prefer-a a inf: beta;"+
		"location cli-ban-a-on-alpha a -inf: alpha;location cli-prefer-new new inf: beta")
	c := New(live.root, nil)
	c.Restore(saved.root, false)
	checkText(t, c, "cli-prefer-a a inf: beta;cli-ban-a-on-alpha;cli-prefer-gone;home", "on-beta;new")
	again := New(c.root, nil)
	if again.Restore(saved.root, false); !document.Equal(again.root, c.root) {
		t.Errorf("the second restore gives\n%s", textOf(again))
	}
	c = New(live.root, nil)
	c.Restore(saved.root, true)
	checkText(t, c, "cli-prefer-a a inf: alpha;on-beta", "on-alpha")
}

func TestLeavingGroupOrCloneStartsNothing(t *testing.T) {
	const members = "primitive a lsb:a;primitive b lsb:b;"
	for _, tc := range []struct{ base, command, has, lacks string }{
		{"group g a b meta target-role=Stopped", "delete g", "lsb:a meta target-role=Stopped;lsb:b meta target-role=Stopped", ""},
		{"group g a b meta target-role=Started priority=1", "delete g", "", "meta"},
		{"group g a b meta is-managed=false", "modgroup g remove b", "lsb:b meta is-managed=false", "lsb:a meta"},
		{"group g a b;clone k g meta maintenance=true", "delete k", "group g a b meta maintenance=true", "lsb:a meta"},
		{"group g a b;clone k g meta target-role=Stopped", "delete g", "lsb:a meta target-role=Stopped;lsb:b meta target-role=Stopped", ""},
		{"clone k a meta promotable=true target-role=Unpromoted", "delete k", "", "meta"},
		{"primitive c lsb:c meta target-role=Started;group g c a meta target-role=Stopped", "delete g", "lsb:c meta target-role=Started\n;lsb:a meta target-role=Stopped", ""},
		{"primitive c lsb:c meta target-role=Started;group g a c meta target-role=Stopped", "delete g", "lsb:c meta target-role=Stopped\n", ""},
		{"primitive c lsb:c meta target-role=Stopped;group g a c b", "delete g", "lsb:b meta target-role=Stopped", "lsb:a meta"},
		{"primitive c lsb:c meta is-managed=true;clone k c meta is-managed=false", "delete k", "lsb:c meta is-managed=false\n", ""},
		{"group g a meta rule site eq x target-role=Stopped priority=1", "delete g", "lsb:a meta rule site eq x target-role=Stopped\n", ""},
	} {
		checkText(t, edited(t, edited(t, begin(t), members+tc.base), tc.command), tc.has, tc.lacks)
	}
	base := edited(t, begin(t), members+"group g a b meta target-role=Stopped")
	for name, load := range loaders {
		t.Run(name, func(t *testing.T) {
			text := "primitive a lsb:a\nprimitive b lsb:b\n"
			if name == "update" {
				text += "group g a meta target-role=Stopped\n"
			}
			c := New(base.root, nil)
			if err := load(c, mustRead(t, c, text)); err != nil {
				t.Fatal(err)
			}
			checkText(t, c, "lsb:b meta target-role=Stopped", "")
			if document.ByID(c.root, "primitive", "b").Parent().Tag != "resources" {
				t.Error("b is still in the group")
			}
		})
	}
}
