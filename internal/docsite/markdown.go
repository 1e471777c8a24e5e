// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"cmp"
	"fmt"
	"html/template"
	"strings"
	"unicode"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/text"
)

func (s *site) renderMarkdown(name string, source []byte) (*page, error) {
	md := goldmark.New(goldmark.WithExtensions(extension.Table))
	doc := md.Parser().Parse(text.NewReader(source))
	p := &page{anchors: map[string]bool{}}
	section := ""
	redirect := func(n ast.Node, destination *[]byte) {
		if l, ok := s.resolve(name, string(*destination)); ok {
			l.Section, l.Text = section, words(n, source)
			p.links = append(p.links, l)
			*destination = []byte(strings.TrimSuffix(href(name, l.Target)+"#"+l.anchor, "#"))
		}
	}
	visit(doc, func(n ast.Node) {
		switch n := n.(type) {
		case *ast.Heading:
			section = words(n, source)
			p.Title = cmp.Or(p.Title, section)
			n.SetAttributeString("id", []byte(p.newAnchor(section)))
		case *ast.Link:
			redirect(n, &n.Destination)
		case *ast.Image:
			redirect(n, &n.Destination)
		}
	})
	var b strings.Builder
	err := md.Renderer().Render(&b, source, doc)
	p.Body = template.HTML(b.String())
	return p, err
}

func visit(n ast.Node, f func(ast.Node)) {
	f(n)
	for c := n.FirstChild(); c != nil; c = c.NextSibling() {
		visit(c, f)
	}
}

func words(n ast.Node, source []byte) string {
	var b strings.Builder
	visit(n, func(n ast.Node) {
		if t, ok := n.(*ast.Text); ok {
			b.Write(t.Value(source))
		}
	})
	return b.String()
}

// newAnchor returns the anchor for a heading. It uses the same scheme as code hosting
// sites, so that the same links work when the manual is read on such a site.
func (p *page) newAnchor(heading string) string {
	base := strings.Map(func(r rune) rune {
		switch {
		case r == ' ':
			return '-'
		case r == '-' || r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r):
			return unicode.ToLower(r)
		}
		return -1
	}, heading)
	id := base
	for i := 1; p.anchors[id]; i++ {
		id = fmt.Sprintf("%s-%d", base, i)
	}
	p.anchors[id] = true
	return id
}
