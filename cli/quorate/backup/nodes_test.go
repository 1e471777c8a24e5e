// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package backup

import (
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/cli/exit"
)

// ringWith returns ringText with a second node.
func ringWith(name string) string {
	return strings.Replace(ringText, "nodelist {\n", "nodelist {\nnode {\nname: "+name+"\nnodeid: 2\nring0_addr: 192.0.2.2\n}\n", 1)
}

// withAttribute returns the XML of a node that has one attribute.
func withAttribute(id, name, kind, attribute string) string {
	return `<node id="` + id + `" uname="` + name + `" type="` + kind + `"><instance_attributes id="nodes-` + id + `"><nvpair id="n` +
		id + attribute + `" name="` + attribute + `" value="true"/></instance_attributes></node>`
}

func TestRestoreKeepsTheClustersMembership(t *testing.T) {
	for title, c := range map[string]struct {
		saved, current, ring string
		want, unwanted       string
	}{
		"added node":          {current: withAttribute("2", "node2", "member", "standby"), ring: ringWith("node2"), want: "n2standby"},
		"added remote node":   {current: withAttribute("far", "far", "remote", "remote-in-use"), want: "nfarremote-in-use"},
		"removed node":        {saved: `<node id="2" uname="node2"/>`, unwanted: "node2"},
		"node yet to join":    {saved: withAttribute("2", "node2", "member", "standby"), ring: ringWith("node2"), want: "n2standby"},
		"deleted remote node": {saved: withAttribute("far", "far", "remote", "remote-in-use"), want: "nfarremote-in-use"},
		"reused ID": {
			saved: `<node id="2" uname="old"/>`, current: `<node id="2" uname="node2"/>`, ring: "unreadable", want: "node2", unwanted: `"old"`,
		},
		"renumbered node": {
			saved: withAttribute("7", "node2", "member", "site"), current: `<node id="2" uname="node2"/>`, ring: ringWith("node2"),
			want: "n7site", unwanted: `id="7"`,
		},
		"old promotion score": {
			saved: withAttribute("2", "node2", "member", "master-db"), current: withAttribute("2", "node2", "member", "standby"),
			want: "n2standby", unwanted: "master-db",
		},
		"promotion score of a node yet to join": {saved: withAttribute("2", "node2", "member", "master-db"), ring: ringWith("node2"), unwanted: "master-db"},
		"converted node": {
			saved: `<node id="node2" uname="node2" type="remote"/>`, current: `<node id="2" uname="node2"/>`, want: `id="2"`, unwanted: "remote",
		},
		"remote node used since": {
			saved: withAttribute("far", "far", "remote", "site"), current: withAttribute("far", "far", "remote", "remote-in-use"),
			want: "nfarsite nfarremote-in-use",
		},
		"remote node emptied since": {
			saved: withAttribute("far", "far", "remote", "remote-in-use"), current: withAttribute("far", "far", "remote", "site"),
			unwanted: "nfar",
		},
	} {
		t.Run(title, func(t *testing.T) {
			n, saved := backedUpNode(t)
			n.editCIB("</nodes>", c.saved+"</nodes>")
			n.run(exit.OK, "Saved", "backup", saved)
			n.editCIB("</nodes>", c.current+"</nodes>", `id="web"`, `id="mail"`)
			if c.ring != "" {
				n.write(corosyncConf, 0o644, c.ring)
			}
			n.run(exit.OK, "is restored", "restore", "--yes", "--only", "cib", saved)
			text := n.state()["CIB_file"]
			for want := range strings.FieldsSeq(c.want + ` id="web"`) {
				if !strings.Contains(text, want) {
					t.Errorf("the CIB lacks %s:\n%s", want, text)
				}
			}
			if c.unwanted != "" && strings.Contains(text, c.unwanted) {
				t.Errorf("the CIB has %s:\n%s", c.unwanted, text)
			}
			n.run(exit.OK, "Nothing needs", "restore", "--only", "cib", saved)
		})
	}
}

// With the saved ring, node1 would have quorum by itself, while the rest of the cluster runs the same services.
func TestRingThatLacksANodeNeedsForce(t *testing.T) {
	for title, grow := range map[string]func(*testNode){
		"named node":   func(n *testNode) { n.write(corosyncConf, 0o644, ringWith("node2")) },
		"unnamed node": func(n *testNode) { n.write(corosyncConf, 0o644, strings.Replace(ringWith("x"), "name: x\n", "", 1)) },
		"only the stored CIB is left": func(n *testNode) {
			n.must(os.Remove(n.root + corosyncConf))
			n.write(cibDir+"/cib.xml", 0o600, strings.Replace(cibText, "</nodes>", `<node id="2" uname="node2"/></nodes>`, 1))
		},
	} {
		t.Run(title, func(t *testing.T) {
			n, saved := backedUpNode(t)
			grow(n)
			n.runWithoutEffect(exit.Unsafe, `lacks (node2|192.0.2.2).*--force`, "--yes", "--only", "ring", saved)
			n.runWithoutEffect(exit.OK, `Nothing needs`, "--yes", "--only", "settings", saved)
			n.run(exit.OK, `WARNING: .*lacks.*is restored`, "restore", "--yes", "--force", "--only", "ring", saved)
		})
	}
}

func TestRestoreKeepsTheCIBDirectoryClosed(t *testing.T) {
	_, saved := backedUpNode(t)
	n := emptyNode(t)
	n.must(os.MkdirAll(n.root+cibDir, 0o700))
	n.run(exit.OK, `is restored`, "restore", saved)
	if info, err := os.Stat(n.root + cibDir); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("got %v, %v, want the mode 0700", info, err)
	}
}
