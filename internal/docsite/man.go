// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package main

import (
	"fmt"
	"html/template"
	"io/fs"
	"path"
	"regexp"
	"strings"
)

var (
	roffEscapes = strings.NewReplacer(`\-`, "-", `\&`, "", `\e`, `\`, `\\`, `\`, `\ `, " ",
		`\(aq`, "'", `\(dq`, `"`, `\(em`, "—", `\(bu`, "•")
	roffWord = regexp.MustCompile(`"[^"]*"|\S+`)
	roffFont = regexp.MustCompile(`\\f[BIRP]`)
	manLink  = regexp.MustCompile(`<b>([\w.-]+)</b>\((\d)\)`)
)

// roffBlocks holds the HTML for each roff request that takes no text.
var roffBlocks = map[string]template.HTML{
	".PP": "<p>", ".IP": `<p class="item">`, ".TP": `<p class="term">`, ".TQ": `<p class="term">`, ".br": "<br>",
	".RS": `<div class="item">`, ".RE": "</div>", ".EX": "<pre>", ".EE": "</pre>", ".nf": "<pre>", ".fi": "</pre>",
}

// renderManPage renders the subset of man(7) that the project's pages use. Any other request is
// an error.
func (s *site) renderManPage(name string, source []byte) (*page, error) {
	section := path.Ext(name)
	p := &page{Title: fmt.Sprintf("%s(%s)", strings.TrimSuffix(path.Base(name), section), section[1:]), anchors: map[string]bool{}}
	body := markup("<h1>%s</h1>\n", p.Title)
	term := false // the previous line was .TP or .TQ, so this line is a term
	for i, line := range strings.Split(string(source), "\n") {
		request, rest, _ := strings.Cut(line, " ")
		switch request {
		case ".", `.\"`, ".TH":
			continue
		case ".SH", ".SS":
			body += markup(`<h2 id="%s">%s</h2><p>`, p.newAnchor(rest), roffEscapes.Replace(strings.Trim(rest, `"`)))
		case ".B", ".I", ".BR", ".RB", ".BI", ".IB", ".IR", ".RI":
			body += inline(applyFonts(request[1:], rest))
		default:
			if block, ok := roffBlocks[request]; ok {
				body += block
			} else if strings.HasPrefix(line, ".") {
				return nil, fmt.Errorf("line %d: the request %s is not supported", i+1, request)
			} else {
				body += inline(line)
			}
		}
		if term {
			body += roffBlocks[".IP"]
		}
		body, term = body+"\n", request == ".TP" || request == ".TQ"
	}
	p.Body = template.HTML(manLink.ReplaceAllStringFunc(string(body), func(reference string) string {
		target := manLink.ReplaceAllString(reference, "docs/man/$1.$2")
		if _, err := fs.Stat(s.tree, target); err != nil {
			return reference // the page belongs to another project
		}
		return fmt.Sprintf(`<a href="%s">%s</a>`, href(name, target), reference)
	}))
	return p, nil
}

// applyFonts converts a roff font request, such as ".BR crm (8)", to inline font escapes. If the request names two
// fonts, its arguments alternate between the two fonts.
func applyFonts(fonts, arguments string) string {
	list := roffWord.FindAllString(arguments, -1)
	for i, word := range list {
		list[i] = `\f` + string(fonts[i%len(fonts)]) + strings.Trim(word, `"`)
	}
	if len(fonts) == 1 {
		return strings.Join(list, " ")
	}
	return strings.Join(list, "")
}

func inline(line string) (out template.HTML) {
	fonts := append([]string{`\fR`}, roffFont.FindAllString(line, -1)...)
	for i, run := range roffFont.Split(line, -1) {
		switch run = roffEscapes.Replace(run); fonts[i] {
		case `\fB`:
			out += markup("<b>%s</b>", run)
		case `\fI`:
			out += markup("<i>%s</i>", run)
		default:
			out += markup("%s", run)
		}
	}
	return out
}
