// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package web

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/admin/recipe"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/console/feed"
	"github.com/quorate/quorate/console/form"
	"github.com/quorate/quorate/console/peers"
	"github.com/quorate/quorate/console/support"
	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/release"
)

// sealKey is the [form.Source.SealKey] of this process. A restart ends all sessions, so no form outlives the key.
var sealKey = rand.Text()

func (c *call) openForm(q url.Values) (*form.Form, error) {
	return form.Open(form.Source{Picture: c.scene.Picture, Describe: c.describe, SealKey: sealKey}, q)
}

func (c *call) formPage() error {
	// A URL may select which form opens, but it must not be able to fill in the fields. Keep only
	// the query parameters that select the form.
	maps.DeleteFunc(c.r.Form, func(name string, _ []string) bool {
		return !slices.Contains([]string{"form", "id", "agent", "recipe", "kind"}, name)
	})
	f, err := c.openForm(c.r.Form)
	if err != nil {
		return err
	}
	return c.show("form", f.Title, f)
}

// checkForm replies with the validation errors, keyed by field name.
func (c *call) checkForm() error {
	f, err := c.openForm(c.r.Form)
	if err != nil {
		return err
	}
	problems := map[string]string{}
	for _, field := range f.Fields() {
		if field.Problem != "" {
			problems[field.Name] = field.Problem
		}
	}
	c.w.Header().Set("Content-Type", "application/json")
	return json.NewEncoder(c.w).Encode(problems)
}

// releaseWait is how long the nodes page waits for the nodes to report their versions.
const releaseWait = 300 * time.Millisecond

func (c *call) nodesPage() error {
	releases, _ := c.releases.get(func() (map[string]string, error) {
		ctx, cancel := context.WithTimeout(c.r.Context(), releaseWait)
		defer cancel()
		found := map[string]string{}
		for _, n := range c.scene.Nodes {
			if n.Online && !n.Remote {
				st, _ := c.feed.Controller.NodeStatus(ctx, n.Name) // on an error, the page shows no version
				found[n.Name], _, _ = strings.Cut(st.Version, "-")
			}
		}
		return found, nil
	})
	return c.show("nodes", "Nodes", map[string]any{"Release": release.Version, "Compatible": releases})
}

func (c *call) addPage() error {
	installed, err := c.feed.Installed(c.r.Context())
	if err != nil {
		return err
	}
	has := map[string]bool{}
	for _, a := range installed {
		has[a] = true
	}
	return c.show("add", "Add a service", map[string]any{"Recipes": recipe.All(), "Agents": has})
}

func (c *call) rolesPage() error {
	var rights []view.Right
	if name := c.get("user"); name != "" {
		rights = c.scene.Rights(acl.User(ipc.CallerNamed(name)))
	}
	return c.show("roles", "Users and roles", map[string]any{"On": acl.Enabled(c.scene.Root), "Rights": rights})
}

func (c *call) clustersPage() error {
	if c.scene.Denied {
		return cib.ErrDenied
	}
	list, err := c.clusters.get(func() ([]peers.Peer, error) {
		return peers.Fetch(context.WithoutCancel(c.r.Context()), filepath.Join(c.cfg.Settings, "clusters"))
	})
	if err != nil {
		return err
	}
	return c.show("clusters", "Clusters", append([]peers.Peer{{Summary: peers.Summarize(c.scene, time.Time{}), URL: "/"}}, list...))
}

func (c *call) shareSummary() error {
	if !peers.Accepts(filepath.Join(c.cfg.Settings, "tokens"), strings.TrimPrefix(c.r.Header.Get("Authorization"), "Bearer ")) {
		c.logRefusal(c.r, "", "the token is missing or unknown")
		return refuse(http.StatusUnauthorized, "This request requires a token created by quorate console share.")
	}
	data, err := c.summary.get(c.cfg.Summary)
	if err == nil {
		c.w.Header().Set("Content-Type", "application/json")
		_, _ = c.w.Write(data) // an error means that the client has disconnected
	}
	return err
}

const (
	reportTimeout = 15 * time.Minute
	maxReportSpan = 31 * 24 * time.Hour
)

// A report is the latest support report that a user has created. The report's file is open but has been unlinked,
// so the file disappears when the process exits.
type report struct {
	view.Mark
	Gaps []string
	file *os.File
	size int64
}

func (r *report) discard() {
	if r != nil && r.file != nil {
		_ = r.file.Close()
	}
}

func (c *call) lastReport() (r report) {
	c.locked(func() { r = *cmp.Or(c.report, &r) })
	return r
}

func (c *call) reportPage() error { return c.show("report", "Report", c.lastReport()) }

func (c *call) reportFile() error {
	r := c.lastReport()
	if r.Tone != view.Good {
		return refuse(http.StatusNotFound, "No report is ready.")
	}
	// Extend the write deadline to allow time for the download. An error can be ignored, because it only means
	// that the default deadline stays in effect.
	_ = http.NewResponseController(c.w).SetWriteDeadline(time.Now().Add(reportTimeout))
	c.attachment("report-"+r.Since.Format("20060102-150405")+".tar.gz", "application/gzip")
	http.ServeContent(c.w, c.r, "", r.Since, io.NewSectionReader(r.file, 0, r.size))
	return nil
}

func (c *call) beginReport() error {
	span, err := time.ParseDuration(c.get("span"))
	if err != nil || span <= 0 || span > maxReportSpan {
		return refuse(http.StatusBadRequest, "Choose a time range of at most 31 days for the report.")
	}
	if c.scene.Denied {
		return cib.ErrDenied
	}
	return c.startBackgroundTask(func() (func(context.Context), error) {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.report != nil && c.report.Tone == view.Busy {
			return nil, refuse(http.StatusConflict, "A report is already being created.")
		}
		file, err := os.CreateTemp("", "report")
		if err != nil {
			return nil, err
		}
		_ = os.Remove(file.Name()) // if this fails, systemd deletes the file along with the unit's private /tmp
		r := &report{Tone: view.Busy, Word: "Running.", Since: time.Now(), file: file}
		c.report.discard()
		c.report = r
		return func(ctx context.Context) { c.makeReport(ctx, c.feed, r, time.Now().Add(-span)) }, nil
	})
}

func (s *Server) makeReport(ctx context.Context, f *feed.Feed, r *report, from time.Time) {
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	defer f.Notify()
	gaps, err := support.Write(ctx, r.file, f, from, func(doing string) {
		s.locked(func() { r.Word = "Running: " + doing + "." })
		f.Notify()
	})
	size, errSize := r.file.Seek(0, io.SeekCurrent)
	s.locked(func() {
		r.Tone, r.Word, r.Gaps, r.size = view.Good, fmt.Sprintf("Done: %d kB.", size/1000+1), gaps, size
		if err := cmp.Or(err, errSize); err != nil {
			r.Tone, r.Word = view.Bad, "Failed: "+err.Error()
		}
	})
}
