// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package report

import (
	"bytes"
	"html"
	"slices"

	"github.com/quorate/quorate/agents/secret"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/options"
	"github.com/quorate/quorate/internal/lazy"
	"github.com/quorate/quorate/internal/sensitive"
)

// freeText lists the attributes that can quote a secret. All others hold IDs, numbers or keywords.
var freeText = []string{"value", "description", "exit-reason", "path", "options", "run-command", "image"}

// decisionReason matches the only free text in the recorded decisions of a scheduler input.
var decisionReason = lazy.Regexp(`"reason":"(?:[^"\\]|\\.)*"`)

// An xmlMask masks one file.
type xmlMask struct {
	*mask
	own secret.Blanker // the file's own secrets, which the node may have forgotten since
	// The flag changesSecret is set within a change of a patchset whose result is a secret nvpair.
	changesSecret bool
}

// maskXML masks the secrets in a CIB, a scheduler input or the change log. It changes only values and free text. If it masked
// a name, an ID or a keyword that happens to equal a password, the XML would be invalid and the gap would reveal the password.
//
// It scans the text instead of parsing it, because the file may be damaged.
func (m *mask) maskXML(text []byte) []byte {
	x := xmlMask{mask: m}
	if root, err := document.Parse(text); err == nil {
		x.own = secret.Of(m.secretsIn(root))
	}
	out := make([]byte, 0, len(text))
	for len(text) > 0 {
		var n int
		switch t := scanTag(text); {
		case bytes.HasPrefix(text, []byte("<!--")):
			comment, _, _ := bytes.Cut(text, []byte("-->"))
			out, n = append(out, x.comment(comment)...), len(comment)
		case t.end > 0:
			out, n = x.appendTag(out, text, t), t.end
		default:
			content, _, _ := bytes.Cut(text[1:], []byte("<"))
			n = 1 + len(content)
			out = append(out, x.text(text[:n])...)
		}
		text = text[n:]
	}
	return out
}

func (x *xmlMask) text(text []byte) []byte { return x.maskText(x.own.Blank(text)) }

func (x *xmlMask) comment(text []byte) []byte {
	if !bytes.HasPrefix(text, []byte("<!-- quorate-decisions ")) {
		return x.text(text)
	}
	const key = `"reason":`
	return decisionReason().ReplaceAllFunc(text, func(field []byte) []byte { return append([]byte(key), x.text(field[len(key):])...) })
}

// appendTag appends the tag at the start of text, with its secrets masked.
func (x *xmlMask) appendTag(out, text []byte, t tag) []byte {
	if t.name == "change" {
		x.changesSecret = x.hasSecretResult(text[t.end:])
	}
	from := 0
	for _, a := range t.attrs {
		value := html.UnescapeString(string(text[a.begin:a.end]))
		if shown := x.shown(t.name, t.get(text, "name"), a.name, value); shown != value {
			out = append(append(out, text[from:a.begin]...), document.EscapeAttr(shown)...)
			from = a.end
		}
	}
	return append(out, text[from:t.end]...)
}

// shown returns the masked value of one attribute. The setting is the value of the element's attribute "name".
func (x *xmlMask) shown(element, setting, attr, value string) string {
	if element == "change-attr" && attr == "value" { // This element sets the attribute that it names.
		attr = setting
	}
	switch isSetting := attr == "value"; {
	case isSetting && (x.isSecret(setting) || x.changesSecret), x.names.MatchString(attr):
		if sensitive.Masked(value) != value {
			return masked
		}
		return value
	case isSetting && isOption(setting), !slices.Contains(freeText, attr), attr == "path" && element == "change":
		return value
	}
	return string(x.text([]byte(value)))
}

// hasSecretResult reports whether the content of a change element modifies a secret nvpair.
func (x *xmlMask) hasSecretResult(content []byte) bool {
	if !bytes.HasPrefix(content, []byte("><change-list")) {
		return false
	}
	_, result, _ := bytes.Cut(content, []byte("<change-result>"))
	t := scanTag(result)
	return t.name == "nvpair" && x.isSecret(t.get(result, "name"))
}

// isOption reports whether the cluster interprets a setting. Its value is a number or a keyword, and never quotes a secret.
func isOption(name string) bool {
	return slices.ContainsFunc([]options.Kind{options.OfCluster, options.OfPrimitive, options.OfCollection, options.OfOperation},
		func(kind options.Kind) bool { _, ok := options.Lookup(kind, name); return ok })
}

// A tag is a start tag or an end tag. Its offsets count from the "<".
type tag struct {
	name  string
	attrs []attribute
	end   int // the offset after the last attribute; 0 if there is no tag
}

// An attribute has a name and the offsets of its value.
type attribute struct {
	name       string
	begin, end int
}

func (t tag) get(text []byte, name string) string {
	for _, a := range t.attrs {
		if a.name == name {
			return string(text[a.begin:a.end])
		}
	}
	return ""
}

// scanTag reads the name and the well-formed attributes of the tag at the start of text.
func scanTag(text []byte) (t tag) {
	if len(text) == 0 || text[0] != '<' {
		return t
	}
	skip := func(i int, fits func(byte) bool) int {
		for i < len(text) && fits(text[i]) {
			i++
		}
		return i
	}
	isSpace := func(c byte) bool { return c <= ' ' }
	inName := func(c byte) bool { return isNameByte(c) || c == ':' || c == '/' || c == '?' }
	t.end = skip(1, inName)
	t.name = string(text[1:t.end])
	for {
		name := skip(t.end, isSpace)
		nameEnd := skip(name, inName)
		quote := skip(nameEnd, func(c byte) bool { return isSpace(c) || c == '=' })
		if nameEnd == name || quote == len(text) || text[quote] != '"' && text[quote] != '\'' {
			return t
		}
		end := skip(quote+1, func(c byte) bool { return c != text[quote] })
		t.attrs = append(t.attrs, attribute{string(text[name:nameEnd]), quote + 1, end})
		t.end = min(end+1, len(text))
	}
}
