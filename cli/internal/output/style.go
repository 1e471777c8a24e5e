// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package output

import (
	"bytes"
	"errors"
	"fmt"
	"html"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
)

// A Style holds the style options of a command line.
type Style struct {
	// Legacy is set by --xml-legacy.
	Legacy bool
	// HandlesNone is set by a tool that implements the format "none" itself.
	HandlesNone bool
	// List returns the heading of the list that the selected command prints, and the prefix of its items. The option
	// --text-fancy adds both to the output. The heading is empty for a command that prints no list. List may be nil.
	List func() (heading, prefix string)

	simpleLists, fancy bool
	page               *page // nil unless the tool supports HTML
	kind               Kind
	hasJSON            bool
}

// A page holds the options for HTML output.
type page struct {
	title       string
	stylesheets []string
	cgi         bool
}

// ApplyStyles is like [DeclareStyles], but also applies the styles to the command's output. It adds the format "none" too,
// and the format "json" if the tool has a [Kind].
func ApplyStyles(cmd *cobra.Command, io *cli.IO, args []string) *Style {
	s := DeclareStyles(cmd, io, args)
	selectVersion := cmd.PreRun
	// PreRun replaces RunE, so the conversion encloses every other wrapper of RunE, regardless of the order of the calls.
	cmd.PreRun = func(cmd *cobra.Command, operands []string) {
		selectVersion(cmd, operands)
		run := cmd.RunE
		if showsVersion, _ := cmd.Flags().GetBool("version"); selected(cmd) == JSON && s.hasJSON && !showsVersion {
			cmd.RunE = func(cmd *cobra.Command, operands []string) error {
				return s.kind.run(cmd, io, io.CommandLine(cmd.Name(), args), func() error { return run(cmd, operands) })
			}
		} else if convert := s.converter(selected(cmd)); convert != nil {
			cmd.RunE = func(cmd *cobra.Command, operands []string) error {
				return runAndConvert(cmd, io, func() error { return run(cmd, operands) }, convert)
			}
		}
	}
	return s
}

// AddHTML adds the format "html" and its options to a command. The page shows the command's text output.
func (s *Style) AddHTML(cmd *cobra.Command) {
	s.page = &page{}
	fs := cmd.Flags()
	fs.Lookup("output-as").Usage += ", html"
	fs.BoolVar(&s.page.cgi, "html-cgi", false, "add CGI headers (with --output-as=html)")
	fs.StringArrayVar(&s.page.stylesheets, "html-stylesheet", nil, "link to the style sheet at this `URI` (with --output-as=html)")
	fs.StringVar(&s.page.title, "html-title", cmd.Name(), "`title` of the page (with --output-as=html)")
}

// converter returns the function that converts the tool's output, or nil if the output needs no conversion.
func (s *Style) converter(format Format) func(string) string {
	switch {
	case format == None && !s.HandlesNone:
		return func(string) string { return "" }
	case format == HTML && s.page != nil:
		return s.page.render
	case format == XML && (s.Legacy || s.simpleLists):
		return s.restyleXML
	case (format == Text || format == "") && s.fancy && s.List != nil:
		return s.decorateList
	}
	return nil
}

// runAndConvert runs a command, and writes its converted output to the destination that --output-to names.
func runAndConvert(cmd *cobra.Command, io *cli.IO, run func() error, convert func(string) string) error {
	if selected(cmd) != XML {
		_ = cmd.Flags().Set("output-as", string(Text)) // Setting a string cannot fail.
	}
	return redirect(cmd, io, func() error {
		var captured bytes.Buffer
		stdout := io.Stdout
		io.Stdout = &captured
		err := run()
		io.Stdout = stdout
		_, writeErr := fmt.Fprint(stdout, convert(captured.String()))
		return errors.Join(err, writeErr)
	})
}

// restyleXML names each generic list after its content. For --xml-legacy, it also replaces the result envelope with the
// root element of Pacemaker 1. It returns the text unchanged if the tool has printed no XML.
func (s *Style) restyleXML(text string) string {
	root, err := document.Parse([]byte(text))
	if err != nil {
		return text
	}
	for list := range document.All(root, "list") {
		list.Tag, list.Attr = strings.ReplaceAll(document.Get(list, "name"), " ", "_"), nil
	}
	if s.Legacy {
		root.Tag, root.Attr = "crm_mon", nil
		document.Set(root, "version", cli.PacemakerVersion)
		if status := document.Child(root, "status"); status != nil {
			root.RemoveChild(status)
		}
	}
	return string(document.Format(root))
}

// decorateList formats each line of the text as an item of a list.
func (s *Style) decorateList(text string) string {
	heading, prefix := s.List()
	if heading == "" || text == "" {
		return text
	}
	var b strings.Builder
	b.WriteString(heading + ":\n")
	for line := range strings.Lines(text) {
		b.WriteString(prefix + line)
	}
	return b.String()
}

func (p *page) render(text string) string {
	var b strings.Builder
	if p.cgi {
		b.WriteString("Content-Type: text/html\n\n")
	}
	fmt.Fprintf(&b, "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n<title>%s</title>\n", html.EscapeString(p.title))
	for _, uri := range p.stylesheets {
		fmt.Fprintf(&b, "<link rel=\"stylesheet\" href=\"%s\">\n", html.EscapeString(uri))
	}
	b.WriteString("</head>\n<body>\n")
	for line := range strings.Lines(text) {
		fmt.Fprintf(&b, "<div>%s</div>\n", html.EscapeString(strings.TrimSuffix(line, "\n")))
	}
	b.WriteString("</body>\n</html>\n")
	return b.String()
}
