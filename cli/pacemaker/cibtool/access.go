// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibtool

import (
	"bytes"
	"os"
	"slices"
	"strings"

	"github.com/beevik/etree"
	"golang.org/x/term"

	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/internal/ipc"
)

// accessModes are the values of --show-access. The value auto means color on a terminal and text
// otherwise.
var accessModes = []string{"auto", "color", "text", "namespace"}

// accessNames describes how each acl.Right is shown: the word used in XML namespaces, the
// banner used in text output, and the terminal color.
var accessNames = [3]struct{ word, banner, colour string }{
	acl.None:  {"denied", "~DENIED~", "\x1b[31m"},
	acl.Read:  {"readable", "READABLE", "\x1b[34m"},
	acl.Write: {"writable", "WRITABLE", "\x1b[32m"},
}

// checkShowAccess validates the options for --show-access. A caller who is restricted by ACLs must
// also pass --force. Such a caller may see only part of the CIB, so the permissions shown could be
// wrong.
func (f *adminFlags) checkShowAccess(io *cli.IO) error {
	switch {
	case f.access == "":
		return nil
	case !slices.Contains(accessModes, f.access):
		return exit.Errorf(exit.Usage, "cibadmin: Invalid value '%s' for option '--show-access'", f.access)
	case f.user == "":
		return exit.Errorf(exit.Usage, "cibadmin: -U/--user is required with -S/--show-access")
	case f.force || cibsource.File(io) != "" || io.Paths.Root != "" || cibsource.Administrator():
		return nil
	}
	return exit.Errorf(exit.Unsafe, "cibadmin: access control lists may hide part of the CIB from you, so the "+
		"permissions shown for %s may be wrong: run this as root or %s, or use --force", f.user, acl.Daemons)
}

// showAccess prints a CIB, annotated with the user's permissions on each element.
func showAccess(io *cli.IO, root *etree.Element, user, mode string) error {
	if strings.ContainsAny(user, "<>&") || (acl.User{Name: user}).Privileged() {
		return exit.Errorf(exit.Config, "cibadmin: Could not evaluate ACLs for %s: ACLs do not apply to this user", user)
	}
	if mode == "auto" {
		mode = "text"
		if f, ok := io.Stdout.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
			mode = "color"
		}
	}
	a := accessPrinter{mode: mode, access: acl.List(root, acl.User(ipc.CallerNamed(user))).On(root)}
	a.line(0, "<!-- ACLs as evaluated for user "+user+" -->")
	a.writeElement(root, 0, -1)
	_, err := io.Stdout.Write(a.out.Bytes())
	return err
}

// An accessPrinter writes elements annotated with their permissions.
type accessPrinter struct {
	mode   string
	access acl.Access
	out    bytes.Buffer
}

func (a *accessPrinter) line(depth int, text string) {
	a.out.WriteString(strings.Repeat("  ", depth) + text + "\n")
}

// writeElement writes an element and its descendants. The text and namespace modes mark a permission
// only if it differs from the parent's.
func (a *accessPrinter) writeElement(e *etree.Element, depth, above int) {
	right := int(a.access.To(e))
	names := accessNames[right]
	shown := &etree.Element{Space: e.Space, Tag: e.Tag, Attr: slices.Clip(e.Attr)}
	before, after := "", ""
	switch {
	case a.mode == "color":
		before, after = names.colour, "\x1b[0m"
	case right == above:
	case a.mode == "namespace":
		shown.Space = accessPrefix + names.word
	default:
		if depth > 0 {
			a.line(depth, "")
		}
		a.line(depth, "vvv---[ "+names.banner+" ]---vvv")
	}
	if a.mode == "namespace" && depth == 0 {
		a.declareNamespaces(shown, e)
	}
	empty := len(e.Child) == 0
	start := before + string(document.AppendStartTag(nil, shown, empty))
	if empty {
		a.line(depth, start+after)
		return
	}
	a.line(depth, start)
	for _, t := range e.Child {
		switch t := t.(type) {
		case *etree.Element:
			a.writeElement(t, depth+1, right)
		case *etree.Comment:
			a.line(depth+1, "<!--"+t.Data+"-->")
		}
	}
	a.line(depth, before+"</"+shown.FullTag()+">"+after)
}

// accessPrefix is the common prefix of the XML namespaces that show permissions, such as pcmk-access-readable.
const accessPrefix = "pcmk-access-"

// declareNamespaces adds XML namespace declarations to the root element, one for each
// namespace that the document uses.
func (a *accessPrinter) declareNamespaces(shown, root *etree.Element) {
	used := map[acl.Right]bool{}
	for e := range document.All(root, "") {
		used[a.access.To(e)] = true
	}
	for _, r := range []acl.Right{acl.Write, acl.Read, acl.None} {
		if word := accessNames[r].word; used[r] {
			document.Set(shown, "xmlns:"+accessPrefix+word, "http://clusterlabs.org/ns/pacemaker/access/"+word)
		}
	}
}
