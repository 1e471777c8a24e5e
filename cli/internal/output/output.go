// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package output

import (
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli/exit"
)

// APIVersion is the version of the XML output of Pacemaker 2.1.5.
const APIVersion = "2.25"

// A Format is an output format, as selected by --output-as.
type Format string

// These are the output formats.
const (
	Text Format = "text"
	XML  Format = "xml"
	HTML Format = "html"
	None Format = "none"
	JSON Format = "json"
)

// ParseFormat parses the value of --output-as. The remaining arguments list the formats
// that the tool supports.
func ParseFormat(s string, allowed ...Format) (Format, error) {
	if s == "" {
		return Text, nil
	}
	for _, f := range allowed {
		if string(f) == s {
			return f, nil
		}
	}
	return "", fmt.Errorf("Invalid output format: %s", s) //nolint:staticcheck // the text is shown to the user unchanged
}

// A Result is the XML output of one run of a tool.
type Result struct {
	// Request is the command line: name and arguments.
	Request []string
	// Body holds the tool's own elements.
	Body []*etree.Element
	Code exit.Code
	// Message is the status message. It defaults to the text of Code.
	Message string
	Errors  []string
	// API overrides APIVersion if it is not empty.
	API string
}

// Element returns the <pacemaker-result> element, with the tool's output and the exit status.
func (r Result) Element() *etree.Element {
	api := r.API
	if api == "" {
		api = APIVersion
	}
	root := document.New("pacemaker-result", "api-version", api, "request", quoteCommandLine(r.Request))
	for _, e := range r.Body {
		root.AddChild(e)
	}
	msg := r.Message
	if msg == "" {
		msg = r.Code.String()
	}
	status := document.Add(root, "status", "code", strconv.Itoa(int(r.Code)), "message", msg)
	if len(r.Errors) > 0 {
		errs := document.Add(status, "errors")
		for _, text := range r.Errors {
			document.Add(errs, "error").SetText(text)
		}
	}
	return root
}

// quoteCommandLine joins arguments into a command line, quoting them for a shell if necessary.
func quoteCommandLine(args []string) string {
	out := make([]string, 0, len(args))
	for _, a := range args {
		if a == "" || strings.ContainsAny(a, " \t\n") || strings.HasPrefix(a, "#") ||
			strings.Count(a, "'")%2 == 1 || strings.Count(a, `"`)%2 == 1 {
			a = "'" + strings.ReplaceAll(a, "'", `'\''`) + "'"
		}
		out = append(out, a)
	}
	return strings.Join(out, " ")
}

// Write writes the envelope. If w has a method TakeResult(Result), Write passes the result to that method instead, so
// that w can render it in another format.
func (r Result) Write(w io.Writer) error {
	if taker, ok := w.(interface{ TakeResult(Result) }); ok {
		taker.TakeResult(r)
		return nil
	}
	root := r.Element()
	Fit(root)
	if _, err := w.Write(document.Format(root)); err != nil {
		return fmt.Errorf("output: write result: %w", err)
	}
	return nil
}
