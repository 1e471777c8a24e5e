// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package history

import (
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/cib/patch"
)

func TestLastChangeByPersonSkipsAgentsAndController(t *testing.T) {
	now := document.Empty("pacemaker-3.9")
	var log []disk.Change
	write := func(client, name, value string) {
		data := `<node id="1" uname="n"><instance_attributes id="s"><nvpair id="` + name + `" name="` + name + `" value="` + value +
			`"/></instance_attributes></node>`
		req := cib.Request{Op: cib.OpModify, Section: "nodes", CanCreate: true, Data: []byte(data)}
		out, err := operation.Apply(now, req, operation.Meta{Client: client})
		if err != nil {
			t.Fatal(err)
		}
		log = append([]disk.Change{{Forward: patch.Make(now, out.Root), Back: patch.Make(out.Root, now)}}, log...)
		now = out.Root
	}
	write("crm", "site", "a")
	want := versionOf(now)
	write("crmd", "rack", "1")
	write("crm_attribute(agent)", "standby", "on")
	for range 100 { // an agent's writes as ad9bb27 logs them
		write("crm_attribute", "master-db", "1000")
		write("crm_attribute", "master-db", "1001")
	}
	got, client, err := LastByPerson(now, func(yield func(disk.Change, error) bool) {
		for _, ch := range log {
			if !yield(ch, nil) {
				return
			}
		}
	})
	if got != want || client != "crm" || err != nil {
		t.Errorf("got %v by %q, %v; want %v", got, client, err, want)
	}
}
