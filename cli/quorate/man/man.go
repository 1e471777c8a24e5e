// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package man

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/quorate/quorate/cli"
	"github.com/quorate/quorate/cli/exit"
)

const manHead = ".\\\" SPDX-FileCopyrightText: The Quorate authors\n.\\\" SPDX-License-Identifier: GPL-2.0-or-later\n" +
	".\\\" Made by make generate from the tool's own options and docs/man/src; change those.\n"

// Generate implements "quorate man SOURCES TARGET OPERATIONS". It writes a man page for each
// tool to the directory TARGET. A page combines the tool's options, the text in SOURCES/NAME.man
// and the shared sections in SOURCES/common.man.
//
// The command also writes the reference of CIB options, as a man page in TARGET and as a Markdown
// page in OPERATIONS.
func Generate(ctx context.Context, tools []cli.Tool, args []string) int {
	if len(args) != 3 {
		fmt.Fprintln(os.Stderr, "quorate: usage: quorate man SOURCES TARGET OPERATIONS")
		return int(exit.Usage)
	}
	if err := errors.Join(writeManual(ctx, tools, args[0], args[1]), writeOptions(args[0], args[1], args[2])); err != nil {
		fmt.Fprintln(os.Stderr, "quorate:", err)
		return int(exit.Error)
	}
	return int(exit.OK)
}

func writeManual(ctx context.Context, tools []cli.Tool, src, dst string) error {
	common, err := os.ReadFile(filepath.Join(src, "common.man"))
	if err != nil {
		return err
	}
	for _, t := range tools {
		options := generatedPage(ctx, t)
		if options == nil {
			continue // this tool's page is entirely hand-written
		}
		name := t.Name
		if t.Dir == cli.NoLink {
			name = "quorate-" + name
		}
		own, err := os.ReadFile(filepath.Join(src, name+".man"))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		text := bytes.Join([][]byte{[]byte(manHead), options, own, common}, nil)
		if err := os.WriteFile(filepath.Join(dst, name+".8"), text, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// writeOptions writes the reference of CIB options as a man page and as Markdown.
func writeOptions(src, man, operations string) error {
	head, err := os.ReadFile(filepath.Join(src, "quorate-options.man"))
	if err != nil {
		return err
	}
	intro, err := os.ReadFile(filepath.Join(src, "options.md"))
	if err != nil {
		return err
	}
	return errors.Join(
		os.WriteFile(filepath.Join(man, "quorate-options.7"), []byte(manHead+Manual(string(head))), 0o644),
		os.WriteFile(filepath.Join(operations, "options.md"), []byte(Page(string(intro))), 0o644),
	)
}

// generatedPage returns the generated part of a tool's man page. The tool itself generates this part from its options.
// The result is nil if the tool cannot generate a page.
func generatedPage(ctx context.Context, t cli.Tool) []byte {
	var out bytes.Buffer
	io := &cli.IO{
		Stdin: strings.NewReader(""), Stdout: &out, Stderr: &bytes.Buffer{}, Tool: t.Name,
		Env: func(string) string { return "" },
	}
	if t.Run(ctx, io, []string{"--help-man"}) != 0 || !bytes.HasPrefix(out.Bytes(), []byte(".TH")) {
		return nil
	}
	return out.Bytes()
}
