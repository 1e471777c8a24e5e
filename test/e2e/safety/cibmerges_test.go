// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package safety

import (
	"io"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/lab"
)

// commitOnTrial commits an edit with "commit --confirm 5s". The cluster rolls the edit back unless it is confirmed
// within 5 s.
func (c *cluster) commitOnTrial(edit string) {
	c.write("script.crm", 0o644, "configure\n"+edit+"\ncommit --confirm 5s\n")
	c.run(1, "crm -f "+c.path("script.crm"))
}

func (c *cluster) checkRolledBack() {
	c.t.Helper()
	c.pause(9 * time.Second)
	if strings.Contains(c.run(1, "cibadmin -Q"), "unconfirmed-until") {
		c.t.Errorf("the commit was not rolled back:\n%s", c.run(1, "crm status"))
	}
	for line := range strings.Lines(c.read("node1.log") + c.read("node2.log") + c.read("node3.log")) {
		if strings.Contains(line, "rolled") || strings.Contains(line, "roll back") || strings.Contains(line, "rolling") {
			c.t.Log(line)
		}
	}
}

// checkDWaitsForSlowC checks that resource d starts after resource c. It slows down the start of c, so that the
// check also fails if c and d start in parallel.
func (c *cluster) checkDWaitsForSlowC() {
	c.t.Helper()
	c.write("ocf/test/service", 0o755, strings.Replace(c.read("ocf/test/service"),
		"sleep 1;", `[ "$OCF_RESKEY_mark" != c ] || sleep 3;`, 1))
	c.checkDStartsAfterC()
}

// This test checks that merging two concurrent edits keeps resource c ordered before resource d. A "crm configure"
// session renames d or puts d in a group. Before the session commits, another administrator inserts c before d.
// The cluster is also allowed to refuse the commit.
func TestRenamingOrGroupingAResourceKeepsConcurrentlyAddedOrdering(t *testing.T) {
	t.Parallel()
	for title, s := range map[string]struct{ list, edit string }{
		"control": {"group o", "rename x e"},
		"renamed": {"group o", "rename d e"},
		"grouped": {"order o Mandatory:", "group g d"},
	} {
		t.Run(title, func(t *testing.T) {
			c := editableChain(t, s.list+" a b d")
			var out strings.Builder
			session := c.command(t.Context(), 1, "quorate", "crm", "configure")
			session.Stdout, session.Stderr = &out, &out
			in, err := session.StdinPipe()
			c.check(err)
			c.check(session.Start())
			_, err = io.WriteString(in, s.edit+"\nsave "+c.path("edited")+"\n")
			c.check(err)
			c.awaitCreation("edited")
			c.loadConfig(2, s.list+" a b c d")
			_, err = io.WriteString(in, "commit\n")
			c.check(err)
			c.check(in.Close())
			t.Log(session.Wait(), out.String())
			c.checkDWaitsForSlowC()
		})
	}
}

// This test checks that "cib undo" keeps the order of a group's members. An administrator renames the member d,
// inserts c before the renamed member, and then undoes the renaming. Whether the undo succeeds or is refused, the
// member must still start after c.
func TestUndoKeepsPositionOfRenamedGroupMember(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := editableChain(t, "group o a b d")
		c.run(1, "crm configure rename "+map[bool]string{false: "x", true: "d"}[faulty]+" e")
		_, epoch, _ := strings.Cut(c.run(1, "cibadmin -Q --no-children"), ` epoch="`)
		epoch, _, _ = strings.Cut(epoch, `"`)
		c.run(1, "crm configure modgroup o add c after b")
		t.Log(c.try(1, "cib undo "+epoch))
		c.checkDWaitsForSlowC()
	})
}

// This test checks that an instance of a globally unique clone is promoted after its agent has run "crm_attribute
// --promotion". In the control case, the agent passes the name of the score attribute explicitly.
func TestAgentCanSetPromotionScoreOfGloballyUniqueClone(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := startedCluster(t, fenceDevice)
		defer c.logStatusAtEnd(1)
		option := map[bool]string{false: "-l reboot -n master-$OCF_RESOURCE_INSTANCE", true: "--promotion"}[faulty]
		c.write("ocf/test/service", 0o755, strings.NewReplacer("mark-${", "mark$OCF_RESOURCE_INSTANCE-${",
			`start) touch "$file"`, `start) touch "$file"; `+filepath.Join(c.bin, "quorate")+" crm_attribute "+option+" -v 10",
		).Replace(c.read("ocf/test/service")))
		c.loadConfig(1, service+"\nclone all svc meta promotable=true globally-unique=true clone-max=2 clone-node-max=1")
		c.awaitIdle(1)
		t.Log(c.run(1, "attrd_updater -Q -A -P master"))
		lab.Until(t, 10*time.Second, "an instance is promoted", c.fileContains("actions.log", "promote"))
	})
}

// This test uses a CIB with schema 2.10 and an empty op_defaults section. The cluster property default-action-timeout
// must still apply. A slow stop that stays within this timeout must not get its node fenced.
func TestCIBUpgradeKeepsDefaultTimeout(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := clusterWithService(t)
		defer c.logStatusAtEnd(1)
		c.write("new.xml", 0o600, `<cib validate-with="pacemaker-2.10"/>`)
		c.run(1, "cibadmin -M -x "+c.path("new.xml"))
		t.Log(c.run(1, "crm_attribute -n default-action-timeout -v 120s"))
		if faulty {
			c.run(1, "cibadmin -C -o configuration -X <op_defaults/>")
		}
		t.Log(c.try(1, "crm_verify -LV"))
		c.write("slow-stop", 0o644, "24")
		c.run(1, "crm_resource -r svc --meta -p target-role -v Stopped")
		c.pause(28 * time.Second)
		if c.fencings() > 0 {
			t.Error("node3 was fenced during a stop that was within the configured timeout")
		}
	})
}

// This test checks that an id-ref keeps referring to a set of parameters if a node gets the same ID as that set. The
// service refers to the set "guest1". The test then adds a guest node with that ID to the nodes section. The service
// must keep running.
func TestIDRefIgnoresNodeWithSameID(t *testing.T) {
	withControl(t, func(t *testing.T, faulty bool) {
		c := startedCluster(t, fenceDevice+"rsc_template base ocf:test:service params $id=guest1 mark=active\n"+
			"primitive svc ocf:test:service params $id-ref=guest1")
		c.awaitService(1, 2, 3)
		id := map[bool]string{false: "guest2", true: "guest1"}[faulty]
		c.write("new.xml", 0o600, `<node id="`+id+`" uname="`+id+`" type="remote"/>`)
		c.run(1, "cibadmin -C -o nodes -x "+c.path("new.xml"))
		c.pause(3 * time.Second)
		t.Log(c.try(1, "crm_verify -LV"))
		c.wantNoInstanceStopped()
		c.check(c.runsOn(1, 2, 3)())
	})
}

// editableChain is like chainCluster, but the metadata of the resource agent declares the parameter "mark". Edits
// of the configuration therefore pass validation without the force option.
func editableChain(t *testing.T, order string) *cluster {
	t.Helper()
	c := chainCluster(t, order)
	c.write("ocf/test/service", 0o755, strings.Replace(c.read("ocf/test/service"), "<parameters/>",
		`<parameters><parameter name="mark"><content type="string"/></parameter></parameters>`, 1))
	return c
}
