// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package report

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/beevik/etree"

	"github.com/quorate/quorate/cib/disk"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/cli/internal/untar"
	"github.com/quorate/quorate/internal/ssh"
)

const (
	archiveSuffix = ".tar.gz"
	// nodeTimeout limits the time to collect all data from one node.
	nodeTimeout = 10 * time.Minute
	// maxParallel limits how many nodes collect data at the same time.
	maxParallel = 16
	// maxNode limits the number of bytes accepted from one node.
	maxNode = 4 << 30
)

// readStoredCIB returns the CIB stored in a directory, or nil if there is none.
func readStoredCIB(dir string) *etree.Element {
	root, err := disk.Read(filepath.Join(dir, "cib.xml"))
	if err != nil {
		return nil
	}
	return root
}

// localNodeName returns this node's name.
func (c *call) localNodeName(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, sourceTimeout)
	defer cancel()
	if controller, err := cibsource.Controller(c.io); err == nil {
		defer func() { _ = controller.Close() }()
		if st, err := controller.Status(ctx); err == nil {
			return st.Node
		}
	}
	name, err := os.Hostname()
	if err != nil {
		return "localhost"
	}
	return name
}

// gather collects data from all nodes and returns the number of nodes that succeeded. Each
// node's data goes into a directory named after the node.
func (c *call) gather(ctx context.Context, base, self string, nodes []string) int {
	var wait sync.WaitGroup
	errs := make([]error, len(nodes))
	slots := make(chan struct{}, maxParallel)
	if c.rsh != ssh.Default {
		slots = make(chan struct{}, 1) // one node at a time, because a custom remote shell may prompt for passwords
	}
	for i, node := range nodes {
		wait.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			errs[i] = c.fetch(ctx, filepath.Join(base, filepath.Base(node)), node, node == self)
		})
	}
	wait.Wait()
	if ctx.Err() != nil {
		return 0
	}
	got := 0
	for i, node := range nodes {
		if errs[i] == nil {
			got++
			continue
		}
		c.io.Errorf("WARNING: %s is missing from the report: %v\n"+
			"  to collect its data manually, run this on that node: crm_report --single-node --from %q\n",
			node, errs[i], c.from)
	}
	return got
}

// fetch collects one node's data into a directory.
func (c *call) fetch(ctx context.Context, dir, node string, here bool) error {
	ctx, cancel := context.WithTimeout(ctx, nodeTimeout)
	defer cancel()
	r, w := io.Pipe()
	defer context.AfterFunc(ctx, func() { w.CloseWithError(ctx.Err()) })()
	go func() {
		if here {
			w.CloseWithError(collect(ctx, c.io, c.request, c.now, w))
			return
		}
		argv := []string{
			"crm_report",
			"--collect",
			fmt.Sprintf("--from=@%d", c.span.from.Unix()),
			fmt.Sprintf("--to=@%d", c.span.to.Unix()+1),
		}
		if c.quick {
			argv = append(argv, "--quick")
		}
		if c.noSearch {
			argv = append(argv, "--no-search")
		}
		for _, p := range c.secrets {
			argv = append(argv, "--sanitize="+p)
		}
		for _, f := range c.logs {
			argv = append(argv, "--logfile="+f)
		}
		w.CloseWithError(ssh.Shell{Command: c.rsh, User: c.user}.Run(ctx, node, nil, w, argv...))
	}()
	err := untar.Extract(io.LimitReader(r, maxNode), dir, untar.Strict)
	_ = r.CloseWithError(errors.New("the receiver stopped reading the archive")) // stops the sender if unpacking failed
	return err
}

// pack archives a directory and then removes it.
func pack(base string) (string, error) {
	f, err := os.OpenFile(base+archiveSuffix, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return "", err
	}
	z := gzip.NewWriter(f)
	t := tar.NewWriter(z)
	err = fs.WalkDir(os.DirFS(base), ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		return add(t, filepath.Join(base, path), filepath.Join(filepath.Base(base), path))
	})
	if err = errors.Join(err, t.Close(), z.Close(), f.Close()); err != nil {
		return "", errors.Join(err, os.Remove(f.Name()))
	}
	return f.Name(), os.RemoveAll(base)
}

func add(t *tar.Writer, path, name string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	header := &tar.Header{Name: name, Mode: 0o600, Size: info.Size(), ModTime: info.ModTime(), Format: tar.FormatPAX}
	if err := t.WriteHeader(header); err != nil {
		return err
	}
	_, err = io.Copy(t, f)
	return err
}
