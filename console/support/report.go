// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package support

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/agents/secret"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/console/feed"
	"github.com/quorate/quorate/crmd/records"
	"github.com/quorate/quorate/internal/bzip2"
)

const (
	maxLocal  = 1 << 30 // the maximum size of this node's part, in bytes
	maxInputs = 1000
	topDir    = "report/"
)

// Write writes a .tar.gz report that covers the period since the given time. It returns a
// description of each part that is missing from the report.
func Write(ctx context.Context, to io.Writer, f *feed.Feed, from time.Time, progress func(string)) (gaps []string, err error) {
	s, err := f.Scene(ctx)
	if err != nil {
		return nil, err
	}
	z := gzip.NewWriter(to)
	t := tar.NewWriter(z)
	progress("collecting data on " + s.Self)
	if journal, err := addLocalReport(ctx, t, f, s.Self, from); err != nil {
		return nil, fmt.Errorf("cannot collect data on %s: %w", s.Self, err)
	} else if !journal {
		gaps = append(gaps, "the journal")
	}
	inputs, nodes, err := f.Records.Inputs(ctx)
	if err != nil {
		gaps = append(gaps, "saved inputs: "+err.Error())
	}
	for _, n := range s.Nodes {
		if err == nil && !n.Remote && !slices.Contains(nodes, n.Name) {
			gaps = append(gaps, "the scheduler inputs saved on "+n.Name+", which is not responding")
		}
	}
	inputs = slices.DeleteFunc(inputs, func(in records.Input) bool { return in.Saved.Before(from) })
	if over := len(inputs) - maxInputs; over > 0 {
		inputs, gaps = inputs[over:], append(gaps, fmt.Sprintf("the oldest %d saved inputs", over))
	}
	for i, in := range inputs {
		progress(fmt.Sprintf("reading saved input %d of %d", i+1, len(inputs)))
		then, err := f.Past(ctx, in.String())
		if err != nil && ctx.Err() == nil {
			gaps = append(gaps, in.String()+": "+err.Error())
			continue
		}
		if err == nil {
			data := bzip2.Compress(Export(then.Root))
			err = add(t, filepath.Base(in.Node)+"/pengine/"+in.Name+".bz2", in.Saved, int64(len(data)), bytes.NewReader(data))
		}
		if err != nil {
			return nil, err
		}
	}
	return gaps, errors.Join(t.Close(), z.Close())
}

// Export returns a CIB as text with its secrets masked. A secret is also masked where it
// appears inside other values.
func Export(root *etree.Element) []byte {
	masked := document.Clone(root)
	records.Mask(masked)
	var values []string
	for nv := range document.All(document.Child(root, "configuration"), "nvpair") {
		if secret.Named(document.Get(nv, "name")) {
			values = append(values, document.Get(nv, "value"))
		}
	}
	// Do not mask names and IDs, even if one of them equals a password. Otherwise the
	// scheduler could not read the exported CIB.
	blanker := secret.Of(values)
	for e := range document.All(masked, "") {
		for i, a := range e.Attr {
			if a.Key == "value" || a.Key == "description" || a.Key == "exit-reason" {
				e.Attr[i].Value = string(blanker.Blank([]byte(a.Value)))
			}
		}
	}
	return document.Format(masked)
}

// addLocalReport runs crm_report on this node and copies the output into the archive. It reports
// whether the output includes journal entries.
func addLocalReport(ctx context.Context, t *tar.Writer, f *feed.Feed, node string, from time.Time) (journal bool, err error) {
	part, err := f.Collect(from)
	if err != nil {
		return false, err
	}
	defer part.Close()
	defer context.AfterFunc(ctx, func() { _ = part.Close() })()
	r := tar.NewReader(io.LimitReader(part, maxLocal))
	for files := 0; ; files++ {
		head, err := r.Next()
		switch {
		case errors.Is(err, io.EOF) && files == 0:
			return false, errors.New("crm_report produced no output; see journalctl -u 'quorate-console-login@*'")
		case errors.Is(err, io.EOF):
			return journal, nil
		case err == nil && !strings.HasPrefix(head.Name, "pengine/"): // the scheduler inputs of all nodes are added later
			data := bufio.NewReader(r)
			if start, _ := data.Peek(len(time.DateOnly)); head.Name == "journal.log" {
				// If journalctl failed, the file holds its error message. Real journal lines start
				// with a date.
				_, errDate := time.Parse(time.DateOnly, string(start))
				journal = errDate == nil
			}
			err = add(t, filepath.Base(node)+"/"+head.Name, head.ModTime, head.Size, data)
		}
		if err != nil {
			return false, err
		}
	}
}

func add(t *tar.Writer, name string, at time.Time, size int64, data io.Reader) error {
	err := t.WriteHeader(&tar.Header{Name: topDir + name, Mode: 0o600, Size: size, ModTime: at})
	if err == nil {
		_, err = io.Copy(t, data)
	}
	return err
}
