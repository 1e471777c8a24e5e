// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package web

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto/sha256"
	"embed"
	"fmt"
	"html"
	"html/template"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/internal/quote"
)

//go:embed assets pages
var files embed.FS

// A page is the data that every template receives.
type page struct {
	*view.Scene
	Title, Path, User string
	Query             url.Values
	Now               time.Time
	Consoles          []link // links to the other nodes' consoles
	Jobs              []jobView
	OnTrial           *trialView // the unconfirmed commit; nil if it is already shown in Jobs
	Data              any
}

type link struct{ Text, URL string }

func parsePages() *template.Template {
	return template.Must(template.New("").Funcs(template.FuncMap{
		"list": view.List, "count": view.Count, "join": strings.Join, "hasPrefix": strings.HasPrefix,
		"terms": linkTerms, "fences": fences, "url": address, "time": timeTag, "all": func(v ...any) []any { return v },
		"mark":    func(t view.Tone, word string) view.Mark { return view.Mark{Tone: t, Word: word} },
		"seconds": func(d time.Duration) string { return fmt.Sprintf("%.1f s", d.Seconds()) },
		"reasons": func(actions []any) (list []string) {
			for _, a := range actions {
				if a, ok := a.(view.Action); ok && a.Off != "" && !slices.Contains(list, a.Off) {
					list = append(list, a.Off)
				}
			}
			return list
		},
	}).ParseFS(files, "pages/*.html"))
}

func address(path string, pairs ...string) string {
	return strings.TrimSuffix(path+"?"+view.Query(pairs...), "?")
}

// timeTag returns a <time> element that shows t in the node's time zone. The page's script later
// rewrites the text, depending on the first argument: "at" shows the browser's local time, "since"
// shows the elapsed time, and "until" shows a countdown.
func timeTag(as string, t time.Time) template.HTML {
	if t.IsZero() {
		return ""
	}
	return template.HTML(fmt.Sprintf(`<time data-as="%s" datetime="%s" title="%s on the node">%[3]s</time>`,
		html.EscapeString(as), t.UTC().Format(time.RFC3339), t.Local().Format("2006-01-02 15:04:05 -07:00")))
}

func (c *call) page(title string, data any) *page {
	p := &page{
		Scene:   c.scene,
		Title:   title,
		Path:    c.r.URL.Path,
		User:    c.user,
		Query:   c.r.Form,
		Now:     time.Now(),
		OnTrial: c.viewTrial(),
		Data:    data,
	}
	for _, j := range c.recentJobs() {
		v := c.viewJob(j)
		if p.OnTrial != nil && p.OnTrial.ID == j.Trial {
			p.OnTrial = nil
		}
		if v.hasBanner() {
			p.Jobs = append(p.Jobs, v)
		}
	}
	p.Consoles = c.consoles()
	return p
}

// consoles returns links to the consoles of the other nodes. If the URL of the current request contains an IP
// address, the links use IP addresses too. Otherwise the links use host names, and take the domain from the URL of
// the current request.
func (c *call) consoles() []link {
	here := url.URL{Host: c.r.Host}
	_, errAddress := netip.ParseAddr(here.Hostname())
	domain, _ := strings.CutPrefix(here.Hostname(), c.scene.Self)
	var list []link
	for _, n := range c.scene.Ring.View.Nodes {
		host := cmp.Or(n.Name, n.Addr)
		if errAddress == nil {
			host = cmp.Or(n.Addr, host)
		} else if strings.HasPrefix(domain, ".") && !strings.ContainsAny(host, ".:") {
			host += domain
		}
		if n.ID != c.scene.Ring.Self {
			list = append(list, link{cmp.Or(n.Name, n.Addr), "https://" + net.JoinHostPort(host, cmp.Or(here.Port(), "443")) + "/"})
		}
	}
	return list
}

// With returns the URL of this page with some query values replaced.
func (p *page) With(pairs ...string) string { return urlWith(p.Path, p.Query, pairs...) }

func urlWith(path string, q url.Values, pairs ...string) string {
	q = maps.Clone(q)
	for pair := range slices.Chunk(pairs, 2) {
		q.Set(pair[0], pair[1])
		if pair[1] == "" {
			q.Del(pair[0])
		}
	}
	return strings.TrimSuffix(path+"?"+q.Encode(), "?")
}

func plain(name, title string) func(*call) error {
	return func(c *call) error { return c.show(name, title, nil) }
}

func (c *call) show(name, title string, data any) error {
	return c.render(http.StatusOK, name, c.page(title, data))
}

// render executes a template. HTML escaping does not handle control characters and bidirectional
// text marks, so render escapes those for all pages.
func (c *call) render(code int, name string, data any) error {
	var b strings.Builder
	if err := c.pages.ExecuteTemplate(&b, name, data); err != nil {
		c.cfg.Log.Error("cannot render page", "page", name, "error", err)
		return refuse(http.StatusInternalServerError, "This page could not be rendered. See journalctl -u quorate-console.")
	}
	c.w.Header().Set("Content-Type", "text/html; charset=utf-8")
	c.w.WriteHeader(code)
	out := bufio.NewWriterSize(c.w, 32<<10)
	for line := range strings.SplitSeq(b.String(), "\n") {
		fmt.Fprintln(out, quote.Line(strings.TrimSuffix(line, "\r")))
	}
	_ = out.Flush() // an error means that the browser has disconnected
	return nil
}

func (c *call) asset() error {
	name := c.r.PathValue("name")
	data, err := files.ReadFile("assets/" + name)
	if err != nil {
		return refuse(http.StatusNotFound, "There is no such file.")
	}
	c.w.Header().Set("Cache-Control", "no-cache")
	c.w.Header().Set("ETag", fmt.Sprintf(`"%x"`, sha256.Sum256(data)))
	http.ServeContent(c.w, c.r, name, time.Time{}, bytes.NewReader(data))
	return nil
}

func (c *call) attachment(name, kind string) {
	c.w.Header().Set("Content-Type", kind)
	c.w.Header().Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", name))
}
