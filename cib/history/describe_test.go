// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"strings"
	"testing"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cib/trial"
)

func describeBetween(before, after *etree.Element) string {
	return strings.Join(Describe(disk.Change{Forward: patch.Make(before, after), Back: patch.Make(after, before)}, after), "; ")
}

func TestDescriptionsMaskSecretsAndFollowMovedResources(t *testing.T) {
	with := func(name, value string) string {
		return `<primitive id="db"><instance_attributes id="s"><nvpair id="p" name="` + name + `" value="` + value +
			`"/></instance_attributes></primitive>`
	}
	group := func(members string) string { return `<group id="g">` + members + `</group>` }
	const bare = `<primitive id="db"/>`
	for _, c := range []struct{ before, after, want string }{
		{with("passwd", "old"), with("passwd", "new"), "db: passwd=****** (was ******)"},
		{with("api_key", "old"), with("x", "new"), "nvpair p name=x (was api_key); db: x=****** (was ******)"},
		{bare, with("community", "new"), "db: community=****** (new)"},
		{with("token", "old"), bare, "db: token removed (was ******)"},
		{ip + db, group(ip + db), "added group g; moved primitive ip into group g; moved primitive db into group g"},
		{group(ip + db), ip, "removed group g; removed primitive db; moved primitive ip out of group g"},
		{group(ip) + web, group(ip + stopped), "moved primitive web into group g; web: target-role=Stopped (was Started)"},
	} {
		if got := describeBetween(parse(t, c.before), parse(t, c.after)); got != c.want {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
	}
}

func TestDescriptionsNameNodesAndOmitRollbackRecords(t *testing.T) {
	before := document.Empty("")
	document.Add(document.Section(before, "nodes"), "node", "id", "2", "uname", "beta")
	after := document.Clone(before)
	set := document.Add(document.Child(document.Section(after, "nodes"), "node"), "instance_attributes", "id", "s")
	document.Add(set, "nvpair", "id", "p", "name", "standby", "value", "on")
	pending, err := trial.Begin(before, after, time.Time{}, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	for got, want := range map[string]string{
		describeBetween(before, pending): "to be rolled back unless confirmed within 1m0s; beta: standby=on (new)",
		describeBetween(pending, after):  "confirmed the commit",
		describeBetween(pending, before): "beta: standby removed (was on); ended the wait for confirmation",
	} {
		if got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}
