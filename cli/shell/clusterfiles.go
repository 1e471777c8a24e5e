// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/rogpeppe/go-internal/diff"

	"github.com/quorate/quorate/internal/ssh"
)

// fileAndNodes parses the arguments FILE [NODE…].
func (e *hostCommand) fileAndNodes(ctx context.Context, args []string) (path string, nodes []string, err error) {
	if args, err = e.parse(args); err != nil {
		return "", nil, err
	}
	if len(args) == 0 {
		return "", nil, errors.New("expected a file: FILE [NODE…]")
	}
	if path, err = filepath.Abs(args[0]); err != nil {
		return "", nil, err
	}
	nodes, err = e.selectNodes(ctx, args[1:])
	return path, nodes, err
}

func (e *hostCommand) copyFile(ctx context.Context, args []string) error {
	path, nodes, err := e.fileAndNodes(ctx, args)
	if err != nil {
		return err
	}
	info, err := os.Stat(e.sh.io.Paths.Abs(path))
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		return fmt.Errorf("%s is not a regular file; copy handles one file at a time", path)
	}
	text, err := e.Fleet.ReadFile(ctx, e.Fleet.Self, path)
	nodes = e.otherNodes(nodes)
	if err != nil || len(nodes) == 0 {
		return err
	}
	if err := e.confirmRemote("Replace "+path, nodes); err != nil {
		return err
	}
	copyTo := func(_ int, node string) error { return e.Fleet.WriteFile(ctx, node, path, text, info.Mode()) }
	if err := ssh.Each(nodes, copyTo); err != nil {
		return err
	}
	e.sh.info("copied %s to %s", path, strings.Join(nodes, ", "))
	return nil
}

// compareFile compares a file across nodes, using the first node's copy as the reference. If the
// user names only one node, the local copy is the reference. Like diff(1), compareFile fails if the
// copies differ.
func (e *hostCommand) compareFile(ctx context.Context, args []string) error {
	sums := e.flags.Bool("checksum", false, "")
	path, nodes, err := e.fileAndNodes(ctx, args)
	if err != nil {
		return err
	}
	if len(nodes) == 1 {
		nodes = append([]string{e.Fleet.Self}, e.otherNodes(nodes)...)
	}
	texts := make([]string, len(nodes))
	if err := ssh.Each(nodes, func(i int, node string) (err error) {
		texts[i], err = e.Fleet.ReadFile(ctx, node, path)
		return err
	}); err != nil {
		return err
	}
	binary := slices.ContainsFunc(texts, func(t string) bool { return !utf8.ValidString(t) })
	var differ []string
	for i, node := range nodes {
		if texts[i] != texts[0] {
			differ = append(differ, node)
		}
		if *sums || binary {
			e.sh.io.Printf("%x  %s\n", sha256.Sum256([]byte(texts[i])), node)
		} else {
			e.sh.io.Printf("%s", diff.Diff(nodes[0], []byte(texts[0]), node, []byte(texts[i])))
		}
	}
	if len(differ) > 0 {
		return fmt.Errorf("%s on %s differs from the copy on %s", path, strings.Join(differ, ", "), nodes[0])
	}
	return nil
}
