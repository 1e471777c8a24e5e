// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"bytes"
	_ "embed"
	"errors"
	"fmt"
	"html/template"
	"io/fs"
	"maps"
	"net/url"
	"path"
	"slices"
	"strings"
)

//go:embed page.html
var layout string

//go:embed site.css
var style []byte

// contentsPage is the page whose headings and links form the navigation menu.
const contentsPage = "docs/README.md"

// A page is one rendered page of the site. The paths of pages and links are relative to the root of
// the source tree.
type page struct {
	Title   string
	Body    template.HTML
	anchors map[string]bool
	links   []link
}

// A link is a reference to a file in the source tree.
type link struct {
	Section, Text  string // the enclosing heading and the link text
	Target, anchor string
}

type site struct {
	tree  fs.FS
	pages map[string]*page // by source path
}

// build returns the files of the site by path. The error lists all broken links.
func build(tree fs.FS) (map[string][]byte, error) {
	s := &site{tree: tree, pages: map[string]*page{}}
	if err := fs.WalkDir(tree, ".", s.read); err != nil {
		return nil, err
	}
	if s.pages[contentsPage] == nil {
		return nil, fmt.Errorf("%s is missing: pass the root of the source tree", contentsPage)
	}
	s.addIndexPages()
	files := map[string][]byte{"site.css": style}
	frame := template.Must(template.New("page").Funcs(template.FuncMap{"href": href}).Parse(layout))
	var broken []error
	for _, name := range slices.Sorted(maps.Keys(s.pages)) {
		var b bytes.Buffer
		if err := frame.Execute(&b, map[string]any{"Name": name, "Page": s.pages[name], "Menu": s.pages[contentsPage].links}); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		files[outputPath(name)] = b.Bytes()
		for _, l := range s.pages[name].links {
			if err := s.checkLink(l, files); err != nil {
				broken = append(broken, fmt.Errorf("%s: link %q: %w", name, l.Text, err))
			}
		}
	}
	return files, errors.Join(broken...)
}

func (s *site) read(name string, d fs.DirEntry, err error) error {
	switch {
	case err != nil || name == ".":
		return err
	case d.IsDir() && (!strings.HasPrefix(name+"/", "docs/") || name == "docs/man/src"):
		return fs.SkipDir
	case outputPath(name) == name:
		return nil
	}
	text, err := fs.ReadFile(s.tree, name)
	if err != nil {
		return err
	}
	render := s.renderMarkdown
	if isManPage(name) {
		render = s.renderManPage
	}
	if s.pages[name], err = render(name, text); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

// addIndexPages generates an index page for each directory that has no README.
func (s *site) addIndexPages() {
	lists := map[string]*page{}
	for _, name := range slices.Sorted(maps.Keys(s.pages)) {
		index := path.Join(path.Dir(name), "README.md")
		if s.pages[index] != nil {
			continue
		}
		if lists[index] == nil {
			lists[index] = &page{Title: path.Dir(name), Body: markup("<h1>%s</h1>\n", path.Dir(name))}
		}
		lists[index].Body += markup("<div><a href=\"%s\">%s</a></div>\n", href(index, name), s.pages[name].Title)
	}
	maps.Copy(s.pages, lists)
}

// checkLink verifies a link. If the link points to an image or another file that is not a
// page, checkLink adds that file to the site.
func (s *site) checkLink(l link, files map[string][]byte) (err error) {
	switch p := s.pages[l.Target]; {
	case p == nil && outputPath(l.Target) != l.Target:
		return fmt.Errorf("there is no page %s", l.Target)
	case p == nil:
		files[l.Target], err = fs.ReadFile(s.tree, l.Target)
	case l.anchor != "" && !p.anchors[l.anchor]:
		return fmt.Errorf("%s has no heading #%s", l.Target, l.anchor)
	}
	return err
}

// resolve returns the file that a link refers to. ok is false for an external link.
func (s *site) resolve(from, reference string) (l link, ok bool) {
	u, err := url.Parse(reference)
	switch {
	case err != nil:
		return link{Target: reference}, true
	case u.Scheme != "" || u.Host != "":
		return l, false
	case u.Path == "":
		return link{Target: from, anchor: u.Fragment}, true
	}
	l = link{Target: path.Join(path.Dir(from), u.Path), anchor: u.Fragment}
	if info, err := fs.Stat(s.tree, l.Target); err == nil && info.IsDir() {
		l.Target = path.Join(l.Target, "README.md")
	}
	return l, true
}

func isManPage(name string) bool {
	ok, _ := path.Match("docs/man/*.[1-8]", name)
	return ok
}

// outputPath returns the path of a source file in the generated site.
func outputPath(name string) string {
	switch {
	case path.Base(name) == "README.md":
		return path.Join(path.Dir(name), "index.html")
	case path.Ext(name) == ".md" || isManPage(name):
		return strings.TrimSuffix(name, ".md") + ".html"
	}
	return name
}

// href returns a relative link, so that the site works from a local disk and under any
// URL prefix.
func href(from, to string) string {
	return strings.Repeat("../", strings.Count(from, "/")) + outputPath(to)
}

func markup(format string, texts ...string) template.HTML {
	var args []any
	for _, t := range texts {
		args = append(args, template.HTMLEscapeString(t))
	}
	return template.HTML(fmt.Sprintf(format, args...))
}
