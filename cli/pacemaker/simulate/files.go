// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package simulate

import (
	"bytes"
	"compress/bzip2"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"strings"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/admin/cibio"
	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/internal/atomicfile"
	bzip "github.com/quorate/quorate/internal/bzip2"
	"github.com/quorate/quorate/internal/quote"
	"github.com/quorate/quorate/pengine/sched"
	"github.com/quorate/quorate/pengine/simulate"
	"github.com/quorate/quorate/transition/graph"
)

// textOutput is a buffer for crm_simulate's text output. It is flushed before each error and at the
// end, so that the lines stay in order if standard output and standard error are combined.
type textOutput struct {
	simulate.TextOutput

	out, err io.Writer
}

// Error implements [simulate.Output]. It flushes the buffered output and then prints the error. The header of a
// list is not flushed while the list is still empty. Such a header is therefore printed after the error, which
// matches the output of Pacemaker's crm_simulate.
func (t *textOutput) Error(line string) {
	_, _ = io.WriteString(t.out, t.TakeItems())
	_, _ = io.WriteString(t.err, quote.Line(line)+"\n")
}

func (t *textOutput) flush() { _, _ = io.WriteString(t.out, t.Take()) }

// maxInput is the maximum size of the input.
const maxInput = 64 << 20

// badInput returns the error for input that is not valid XML. The error message ends with the text of err.
func badInput(err error) error {
	return exit.Errorf(exit.DataErr, "crm_simulate: Could not read input XML: Bad input value provided\ncrm_simulate: %w", err)
}

// read reads the CIB from the source that the command line selects.
func (f *flags) read(ctx context.Context, stdio *cli.IO) (*etree.Element, error) {
	if f.live {
		return readLive(ctx, stdio)
	}
	var text []byte
	var err error
	if f.file == "-" {
		text, err = io.ReadAll(io.LimitReader(stdio.Stdin, maxInput+1))
	} else {
		text, err = ReadFile(f.file)
	}
	if err != nil {
		return nil, badInput(err)
	}
	root, err := document.Parse(text)
	if err != nil {
		return nil, badInput(err)
	}
	return root, nil
}

func readLive(ctx context.Context, stdio *cli.IO) (*etree.Element, error) {
	store, err := cibsource.Open(stdio)
	if err != nil {
		return nil, liveCIBError(err)
	}
	defer store.Close()
	root, err := cibio.Read(ctx, store)
	if err != nil {
		return nil, liveCIBError(err)
	}
	return root, nil
}

// liveCIBError returns the error for a failure to read the live CIB.
func liveCIBError(err error) error {
	if code := cibsource.Code(err); code != exit.Disconnect {
		return exit.Errorf(code, "Could not query the CIB: %s", err)
	}
	return exit.Errorf(exit.Disconnect, "Could not connect to the CIB: Transport endpoint is not connected\ncrm_simulate: %w", err)
}

// errTooLarge is returned for a file that is larger than maxInput.
var errTooLarge = errors.New("the file is too large")

// ReadFile reads a CIB file, which may be compressed with bzip2.
func ReadFile(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	head := make([]byte, 3)
	n, _ := io.ReadFull(file, head)
	r := io.MultiReader(bytes.NewReader(head[:n]), file)
	var text bytes.Buffer
	if string(head[:n]) == "BZh" {
		r = bzip2.NewReader(r)
	} else if st, err := file.Stat(); err == nil && st.Size() <= maxInput {
		text.Grow(int(st.Size()) + bytes.MinRead)
	}
	_, err = text.ReadFrom(io.LimitReader(r, maxInput+1))
	if err == nil && text.Len() > maxInput {
		err = errTooLarge
	}
	return text.Bytes(), err
}

// writeCIB writes a CIB, compressing it if the path ends in .bz2. It does nothing if the path is
// empty.
func writeCIB(path string, root *etree.Element) error {
	if path == "" {
		return nil
	}
	text := document.Format(root)
	if strings.HasSuffix(path, ".bz2") {
		text = bzip.Compress(text)
	}
	switch info, err := os.Stat(path); {
	case err != nil:
		return atomicfile.WriteFile(path, text, fileMode(root))
	case !info.Mode().IsRegular():
		return os.WriteFile(path, text, 0o600)
	}
	return cibsource.Overwrite(path, text)
}

// fileMode returns the mode of a new file that holds the parameters of a CIB's resources. It is the same as in
// Pacemaker's crm_simulate, unless the CIB has ACLs that are meant to hide those parameters from other users.
func fileMode(root *etree.Element) fs.FileMode {
	if acl.Enabled(root) {
		return 0o600
	}
	return 0o644
}

// withOriginalSchema returns the CIB to save after a simulation. The simulation upgrades the configuration to the
// newest schema, which older tools and nodes cannot read. The returned CIB therefore combines the original
// configuration with the simulated status.
func (f *flags) withOriginalSchema(root *etree.Element) *etree.Element {
	if f.original == nil || document.Get(f.original, "validate-with") == document.Get(root, "validate-with") || f.o.Inject.Watchdog != "" {
		return root
	}
	out := document.Clone(f.original)
	for _, a := range root.Attr {
		if name := a.FullKey(); name != "validate-with" && name != "crm_feature_set" {
			document.Set(out, name, a.Value)
		}
	}
	replace := func(parent, by *etree.Element) {
		if parent == nil || by == nil {
			return
		}
		if old := document.Child(parent, by.Tag); old != nil {
			at := old.Index()
			parent.RemoveChildAt(at)
			parent.InsertChildAt(at, document.Clone(by))
			return
		}
		parent.AddChild(document.Clone(by))
	}
	replace(out, document.Child(root, "status"))
	// Copy the nodes section, because the simulation may have added nodes.
	replace(document.Child(out, "configuration"), document.Section(root, "nodes"))
	return out
}

// saveInput saves the scheduler's input.
func (f *flags) saveInput(root *etree.Element) error {
	if err := writeCIB(f.input, f.withOriginalSchema(root)); err != nil {
		return exit.Errorf(codeOf(err), "crm_simulate: Could not create '%s': %s", f.input, errorText(err))
	}
	return nil
}

// saveResult saves the transition graph as XML and in DOT format.
func (f *flags) saveResult(res *sched.Result) error {
	write := func(path string, data func() []byte) error {
		if path == "" {
			return nil
		}
		if err := os.WriteFile(path, data(), fileMode(res.Cluster.Root)); err != nil {
			return exit.Errorf(exit.IOErr, "crm_simulate: Could not create '%s': %s", path, errorText(err))
		}
		return nil
	}
	if err := write(f.graph, func() []byte { return graph.Marshal(res.Graph) }); err != nil {
		return err
	}
	return write(f.dot, func() []byte { return []byte(simulate.Dot(res.Picture(f.allActions, f.verbose > 0))) })
}

// errorText returns the text of a system error without the file name.
func errorText(err error) string {
	if pe, ok := errors.AsType[*fs.PathError](err); ok {
		err = pe.Err
	}
	s := err.Error()
	return strings.ToUpper(s[:1]) + s[1:]
}

// codeOf returns the exit code for a system error.
func codeOf(err error) exit.Code {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return exit.NoSuch
	case errors.Is(err, fs.ErrPermission):
		return exit.InsufficientPriv
	}
	return exit.Error
}

// simulationError attaches the appropriate exit code to an error from a simulation.
func simulationError(err error) error {
	var coded *exit.ErrorCode
	switch {
	case errors.As(err, &coded):
		return err
	case errors.Is(err, simulate.ErrNoNode):
		return exit.Errorf(exit.NoHost, "crm_simulate: %s", strings.TrimPrefix(err.Error(), "simulate: "))
	}
	return exit.Errorf(exit.DataErr, "crm_simulate: %s", err)
}
