// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cibtool

import (
	"context"

	"github.com/beevik/etree"
	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cib/patch"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/output"
	"github.com/quorate/quorate/cli/internal/patchset"
)

// diffFlags are the options of crm_diff.
type diffFlags struct {
	original, originalText, next, nextText, patch string
	asCIB, stdin, noVersion                       bool

	out *output.Report
}

func crmDiff(ctx context.Context, io *cli.IO, args []string) int {
	f := diffFlags{out: output.NewReport("crm_diff", args)}
	cmd := &cobra.Command{
		Use: "crm_diff", Short: "compare two Pacemaker configurations to produce a patchset, or apply one",
		RunE: func(*cobra.Command, []string) error { return f.out.Run(io, func() error { return f.run(io) }) },
	}
	fs := cmd.Flags()
	fs.StringVarP(&f.original, "original", "o", "", "XML is contained in the named file")
	fs.StringVarP(&f.originalText, "original-string", "O", "", "XML is contained in the supplied string")
	fs.StringVarP(&f.next, "new", "n", "", "Compare the original XML to the contents of the named file")
	fs.StringVarP(&f.nextText, "new-string", "N", "", "Compare the original XML with the contents of the supplied string")
	fs.StringVarP(&f.patch, "patch", "p", "", "Patch the original XML with the contents of the named file")
	fs.BoolVarP(&f.asCIB, "cib", "c", false,
		"Treat the inputs as CIBs: include a digest, ignore the order of attributes, and apply a patch only if its version matches")
	fs.BoolVarP(&f.stdin, "stdin", "s", false, "Read the inputs from stdin")
	fs.BoolVarP(&f.noVersion, "no-version", "u", false, "Generate the difference without version details")
	f.out.Declare(cmd, io)
	return cli.Execute(ctx, io, cmd, args)
}

func (f *diffFlags) run(io *cli.IO) error {
	if f.noVersion && f.asCIB {
		return exit.Errorf(exit.Usage, "-u/--no-version incompatible with -c/--cib")
	}
	if f.noVersion && f.patch != "" {
		f.out.Complain("Warning: -u/--no-version ignored with -p/--patch")
	}
	a, err := f.input(io, f.original, f.originalText, "first")
	if err != nil {
		return err
	}
	if f.patch != "" {
		diff, err := f.input(io, f.patch, "", "second")
		if err != nil {
			return err
		}
		return f.apply(a, diff)
	}
	b, err := f.input(io, f.next, f.nextText, "second")
	if err != nil {
		return err
	}
	if f.noVersion {
		for _, name := range []string{"admin_epoch", "epoch", "num_updates"} {
			if v, ok := document.Lookup(a, name); ok {
				document.Set(b, name, v)
			} else {
				document.Unset(b, name)
			}
		}
	}
	diff := patchset.Make(a, b, f.asCIB)
	if diff == nil {
		return nil
	}
	switch {
	case f.asCIB:
		document.Set(diff, "digest", patchset.Digest(b))
	case f.noVersion:
		patch.WithoutVersions(diff)
		patchset.AddGuards(diff, a, b)
	}
	f.show("patchset", diff)
	return exit.Silent(exit.Error) // this exit code means that there are differences
}

// show outputs an XML document. In text mode the document is printed. In XML mode it is wrapped in
// an element with the given name.
func (f *diffFlags) show(name string, root *etree.Element) {
	text := string(document.Format(root))
	f.out.Printf("%s", text)
	e := document.New(name)
	e.SetCData(text)
	f.out.Add(e)
}

func (f *diffFlags) input(io *cli.IO, path, text, which string) (*etree.Element, error) {
	var data []byte
	var err error
	switch {
	case text != "":
		data = []byte(text)
	case path != "":
		data, err = readFile(io, path)
	case f.stdin:
		data, err = readAll(io.Stdin)
	default:
		return nil, exit.Errorf(exit.DataErr, "Could not parse the %s XML fragment", which)
	}
	if err == nil {
		var root *etree.Element
		if root, err = document.Parse(data); err == nil {
			return root, nil
		}
	}
	return nil, exit.Errorf(exit.DataErr, "Could not parse the %s XML fragment: %w", which, err)
}

func (f *diffFlags) apply(a, diff *etree.Element) error {
	if f.asCIB {
		if code, why := checkVersion(a, diff); code != exit.OK {
			return exit.Errorf(code, "Could not apply patch: %s", why)
		}
	}
	root, err := patchset.Apply(a, diff)
	if err != nil {
		return exit.Errorf(exit.Error, "Could not apply patch: %w", err)
	}
	f.show("updated", root)
	return nil
}

// checkVersion checks that a patchset applies to this version of a document.
func checkVersion(root, diff *etree.Element) (exit.Code, string) {
	admin, epoch, updates, ok := patch.Source(diff)
	if !ok {
		return exit.OK, ""
	}
	hasAdmin, hasEpoch, hasUpdates := document.Versions(root)
	for _, v := range [][2]uint64{{hasAdmin, admin}, {hasEpoch, epoch}, {hasUpdates, updates}} {
		switch {
		case v[0] < v[1]:
			return exit.Error, patchset.ErrMismatch.Error()
		case v[0] > v[1]:
			return exit.Old, "Update was older than existing configuration"
		}
	}
	return exit.OK, ""
}
