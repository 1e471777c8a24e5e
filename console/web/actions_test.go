// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package web

import (
	"archive/tar"
	"compress/gzip"
	"html"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/trial"
	"github.com/quorate/quorate/console/consoletest"
	"github.com/quorate/quorate/console/view"
)

func TestPlanIsRejectedAfterTheConfigurationChanges(t *testing.T) {
	withExampleCluster(t, func(c client) {
		c = c.as("writer")
		const stop = "do=stop&id=import"
		old := c.withPlanDigest(stop)
		c.configure("property batch-limit=7")
		synctest.Wait()
		c.expect("POST /apply", old, http.StatusConflict)
		c.BeforeWrite = func() { c.configure("property batch-limit=8") }
		if c.expect("POST /apply", c.withPlanDigest(stop), http.StatusConflict); strings.Contains(c.configuration(), "Stopped") {
			t.Error("the outdated plan was applied")
		}
		synctest.Wait()
		// Just before the console's write, change the CIB version without changing the configuration, as a status
		// update does.
		c.BeforeWrite = func() { c.Set(document.Clone(c.Root())) }
		c.apply(stop, "Done.")
	})
}

func TestMoveAlwaysRemovesTemporaryConstraint(t *testing.T) {
	const move = "do=move&id=shop&node=node2"
	for name, run := range map[string]func(client){
		"done": func(c client) { c.apply(move, "Done.") },
		"failed": func(c client) {
			c.Failures = []string{"shop-web_start_0@node2=1"}
			c.apply(move, "Failed: shop: start failed on node2")
		},
		"ignored": func(c client) { c.Frozen = true; c.apply(move, "did not perform the planned actions") },
		"logged out": func(c client) {
			c.expect("POST /apply", c.withPlanDigest(move), http.StatusOK)
			if _, pending := trial.Pending(c.Root()); !pending {
				t.Error("the move has no rollback timer, so its constraint would remain if this node failed")
			}
			c.do("POST /logout", "")
			advanceClock(time.Minute)
		},
	} {
		withExampleCluster(t, func(c client) {
			before := c.configuration()
			if run(c.as("hacluster")); c.configuration() != before {
				t.Errorf("%s:\n%s", name, c.configuration())
			}
		})
	}
}

func TestUndoPreservesLaterChanges(t *testing.T) {
	withExampleCluster(t, func(c client) {
		c = c.as("hacluster")
		id := c.apply("do=prefer&id=db&node=node2", "Done.")
		c.configure("property batch-limit=7")
		synctest.Wait()
		id = c.apply("do=undo&job="+id, "Done.")
		c.expect("GET /edit?form=text", "", http.StatusOK, "1000: node1", "batch-limit=7")
		c.configure("location db-home db role=Promoted 1000: node3")
		synctest.Wait()
		c.expect("POST /plan", "do=undo&job="+id, http.StatusUnprocessableEntity, "db-home")
	})
}

func TestAnyAdministratorCanConfirmOrRevertChange(t *testing.T) {
	withExampleCluster(t, func(c client) {
		c = c.as("hacluster")
		other, before := c.as("writer"), c.configuration()
		const edit = "do=form&form=resource&id=import&p:port=81&p:password=******&timer=5m"
		c.apply(edit, "Rolls back in")
		first, _ := trial.Pending(c.Root())
		other.expect("GET /nodes", "", http.StatusOK, "is waiting for confirmation", "port=81")
		if other.apply("do=takeback", "Done."); c.configuration() != before {
			t.Error(c.configuration())
		}
		c.expect("GET /", "", http.StatusOK, "Rolled back because it was not confirmed")
		c.apply(edit, "Rolls back in")
		second, _ := trial.Pending(c.Root())
		other.expect("POST /keep", "trial="+first.ID, http.StatusUnprocessableEntity)
		c.as("reader").expect("POST /keep", "trial="+second.ID, http.StatusForbidden)
		if other.expect("POST /keep", "trial="+second.ID, http.StatusOK); c.configuration() != strings.Replace(before, `"80"`, `"81"`, 1) {
			t.Error(c.configuration())
		}
	})
}

func TestTextEditorPreservesSecrets(t *testing.T) {
	for _, kind := range []string{"text", "xml"} {
		withExampleCluster(t, func(c client) {
			c = c.as("hacluster")
			before := c.configuration()
			text := html.UnescapeString(between(c.expect("GET /edit?form="+kind, "", http.StatusOK), `spellcheck="false">`, "</textarea>"))
			q := view.Query("do", "form", "form", kind, "was:text", text, "text", strings.Replace(text, "80", "81", 1))
			if c.apply(q, "Done."); c.configuration() != strings.Replace(before, `"80"`, `"81"`, 1) {
				t.Error(c.configuration())
			}
			q = view.Query("do", "form", "form", kind, "was:text", text, "text", strings.Replace(text, "80", "82", 1))
			c.expect("POST /check", q, http.StatusOK, "Someone else changed this")
		})
	}
}

func TestManualFencingRequiresConfirmation(t *testing.T) {
	withExampleCluster(t, func(c client) {
		c = c.as("hacluster")
		c.expect("POST /apply", c.withPlanDigest("do=fence&node=node1&confirm=node3"), http.StatusUnprocessableEntity, "Type node1")
		c.apply("do=drill&node=node1&confirm=node1", "fencing failed. The remaining steps were skipped")
		c.as("reader").expect("POST /check-device", "id=power", http.StatusForbidden)
		c.expect("POST /check-device", "id=power", http.StatusOK)
		c.expect("GET /fencing", "", http.StatusOK, "reachable from node2")
	})
}

func TestSupportReportProtectsPrivateData(t *testing.T) {
	withExampleCluster(t, func(c client) {
		c.configure("primitive copy ocf:x:y params url=db://u:" + consoletest.Secret + "@host")
		c = c.as("hacluster")
		c.expect("POST /report", "span=2h", http.StatusOK)
		synctest.Wait()
		c.as("reader").expect("GET /report.tar.gz", "", http.StatusNotFound)
		z, err := gzip.NewReader(c.do("GET /report.tar.gz", "").Body)
		if err != nil {
			c.Fatal(err)
		}
		all, r := "", tar.NewReader(z)
		for head, _ := r.Next(); head != nil; head, _ = r.Next() {
			data, _ := io.ReadAll(r)
			text, _ := document.Text(data)
			all += string(text)
		}
		if !strings.Contains(all, "db://u:") || strings.Contains(all, consoletest.Secret) {
			t.Error(all)
		}
	})
}

// editedText returns the request of a text editor in which the user has made some replacements.
func (c client) editedText(kind string, replacements ...string) string {
	text := html.UnescapeString(between(c.expect("GET /edit?form="+kind, "", http.StatusOK), `spellcheck="false">`, "</textarea>"))
	return view.Query("do", "form", "form", kind, "was:text", text, "text", strings.NewReplacer(replacements...).Replace(text))
}

func TestConsoleRefusesWhatTheShellRefuses(t *testing.T) {
	withExampleCluster(t, func(c client) {
		c = c.as("hacluster")
		for _, edit := range [][]string{
			{"ip=192", "ipp=192"},
			{"enable-acl=true", "enable-acl=true no-quorum-policy=banana"},
			{"migration-threshold=3", "target-role=Stoped"},
		} {
			q := c.editedText("text", edit...)
			page := c.expect("POST /plan", q, http.StatusOK, "This change cannot be applied")
			c.expect("POST /apply", q+"&digest="+between(page, `digest="`, `"`), http.StatusForbidden)
		}
	})
}

func TestTextEditorKeepsNodesAndOtherUsersChanges(t *testing.T) {
	withExampleCluster(t, func(c client) {
		c = c.as("hacluster")
		q := c.editedText("text", "node 1: node1\n", "", "port=80", "port=81")
		c.configure("location shop-home shop 77: node3")
		synctest.Wait()
		c.apply(q, "Done.")
		c.expect("GET /edit?form=text", "", http.StatusOK, "node 1: node1", "port=81", "77: node3")
	})
}

func TestFormAppliesOnlyToWhatItShowed(t *testing.T) {
	withExampleCluster(t, func(c client) {
		c = c.as("hacluster")
		const (
			resource = "do=form&form=resource&id=import&"
			options  = "do=form&form=options&was:d:resource-stickiness=200&"
		)
		for q, want := range map[string]string{
			resource + "was:p:port=79&p:port=81":               "port is now",
			resource + "was:p:port=79&p:port=79&description=x": "port is now",
			resource + "seal:p:password=older&p:password=mine": "password has a new value",
			options + "d:resource-stickiness=50":               "resource-stickiness is now",
		} {
			c.expect("POST /plan", q, http.StatusUnprocessableEntity, "Someone else changed this", want)
		}
		c.apply(options+"d:resource-stickiness=200&o:batch-limit=7", "Done.")
		c.apply(resource+"p:port=81&timer=5m", "Rolls back in")
		c.as("writer").expect("POST /plan", resource+"p:port=82", http.StatusOK, "Keep or undo that change first")
	})
}

func TestPlanListsStoppedServicesIfTextOmitsTheNodes(t *testing.T) {
	withExampleCluster(t, func(c client) {
		q := view.Query("do", "form", "form", "text", "text", "primitive x ocf:x:y\nprimitive power stonith:fence_x params pcmk_host_check=none")
		c.as("hacluster").expect("POST /plan", q, http.StatusOK, "stops on node2", "stops on node3", "the node node1 is kept")
	})
}
