// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

// Command docsite renders the manual and the man pages as a static website, and fails if
// a link is broken. It is run by "make docs" and is not installed.
//
//	docsite SOURCE-TREE DIRECTORY
package main

import (
	"fmt"
	"os"
	"path/filepath"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: docsite SOURCE-TREE DIRECTORY")
		os.Exit(2)
	}
	if err := run(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(source, outDir string) error {
	files, err := build(os.DirFS(source))
	if err != nil {
		return err
	}
	for name, text := range files {
		path := filepath.Join(outDir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(path, text, 0o644); err != nil {
			return err
		}
	}
	fmt.Printf("%d files; open %s\n", len(files), filepath.Join(outDir, "index.html"))
	return nil
}
