// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shell

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"unicode"

	"github.com/peterh/liner"

	"github.com/quorate/quorate/admin/words"
	"github.com/quorate/quorate/cli/internal/cibsource"
	"github.com/quorate/quorate/internal/atomicfile"
)

// interact reads commands from a terminal, with history and completion.
func (sh *shell) interact(ctx context.Context) int {
	in := newPrompter()
	defer in.Close()
	// Ctrl-C interrupts the current command. It must not end the shell, which may hold uncommitted
	// changes.
	ctx = context.WithoutCancel(ctx)
	var j words.Joiner
	in.SetWordCompleter(func(line string, pos int) (string, []string, string) {
		head := string([]rune(line)[:pos])
		_, begun := splitPartialLine(head)
		return head[:len(head)-len(begun)], formatCompletions(sh.complete(ctx, j.Begun()+" "+head)), line[len(head):]
	})
	keep := sh.loadHistory(in.State)
	sh.interactive = true
	sh.ask = func(question string) string {
		answer, _ := in.line(question) // Ctrl-C and Ctrl-D give an empty answer
		return strings.TrimSpace(answer)
	}
	alive, stop := signal.NotifyContext(ctx, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	ended := false
	for !sh.quit && alive.Err() == nil {
		prompt := sh.prompt()
		if j.More() {
			prompt = "   > "
		}
		text, err := in.line(prompt)
		if errors.Is(err, liner.ErrPromptAborted) { // Ctrl-C drops what was typed
			j = words.Joiner{}
			continue
		}
		if err != nil { // Ctrl-D runs "quit"; if the shell stays open, another Ctrl-D exits without asking
			sh.io.Printf("\n")
			if ended || !errors.Is(err, io.EOF) {
				break
			}
			ended = true
			sh.runInterruptibly(ctx, words.Command{Text: "quit"})
			continue
		}
		ended = false
		// Look at the whole command, because the name of a secret might be on an earlier line.
		if strings.TrimSpace(text) != "" && !sh.hasSecret(j.Begun()+" "+text) {
			keep(text)
		}
		for _, cmd := range j.Add(text) {
			sh.runInterruptibly(ctx, cmd)
		}
		if !j.More() {
			j = words.Joiner{} // number the lines of each command from 1
		}
	}
	sh.io.Printf("bye\n")
	return sh.code()
}

// runInterruptibly runs a command and cancels it on Ctrl-C.
func (sh *shell) runInterruptibly(ctx context.Context, cmd words.Command) {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt)
	defer stop()
	sh.agents = nil // agents may have been installed since the last command
	if sh.session != nil && sh.session.awaitsConfirmation {
		_ = sh.rebaseSession(ctx) // ignore errors; the next command that needs the cluster reports them
	}
	sh.runTyped(ctx, cmd)
}

// A prompter reads lines from the terminal. After each line it restores the original
// terminal mode, because editors, pagers and ssh expect that mode.
type prompter struct {
	*liner.State

	plain, editing liner.ModeApplier // nil if the terminal does not support modes
}

func newPrompter() *prompter {
	plain, noPlain := liner.TerminalMode()
	p := &prompter{State: liner.NewLiner()}
	if editing, err := liner.TerminalMode(); err == nil && noPlain == nil {
		p.plain, p.editing = plain, editing
	}
	p.SetCtrlCAborts(true)
	p.SetMultiLineMode(true)
	p.SetTabCompletionStyle(liner.TabPrints)
	return p
}

func (p *prompter) line(prompt string) (string, error) {
	if p.plain != nil && p.editing.ApplyMode() == nil {
		defer func() { _ = p.plain.ApplyMode() }()
	}
	text, err := p.Prompt(prompt)
	if errors.Is(err, liner.ErrNotTerminalOutput) { // output is redirected, as in "crm | tee"
		fmt.Fprint(os.Stderr, prompt)
		if p.plain != nil {
			_ = p.plain.ApplyMode()
		}
		// Creating a new buffered reader for each line is safe. A terminal delivers one line per read, so no
		// further input is left in the buffer when the reader is discarded.
		text, err = bufio.NewReader(os.Stdin).ReadString('\n')
	}
	return strings.TrimSuffix(text, "\n"), err
}

// readAnswer prints a question and reads the answer from standard input. It is used when crm runs a single command
// from its command line.
func (sh *shell) readAnswer(ctx context.Context, question string) string {
	sh.io.Errorf("%s", question)
	answer := make(chan string, 1)
	go func() { // a read cannot be canceled, so after Ctrl-C this goroutine lives until the program exits
		line, _ := bufio.NewReader(sh.io.Stdin).ReadString('\n')
		answer <- strings.TrimSpace(line)
	}()
	select {
	case line := <-answer:
		return line
	case <-ctx.Done():
		return ""
	}
}

// formatCompletions prepares tab completions for display. If there is only one completion and
// it is a whole word, formatCompletions appends a space to it.
//
// A word can occur twice in the list: once alone, and once with a description.
// formatCompletions normally keeps only the entry with the description. It keeps both entries
// if the list contains nothing else.
func formatCompletions(found []string) []string {
	if len(found) == 1 && !strings.ContainsAny(found[0][len(found[0])-1:], "=:/.") {
		return []string{found[0] + " "}
	}
	var out []string
	for i, w := range found {
		if len(found) == 2 || !strings.HasPrefix(argument(found, i+1), w+" ") {
			out = append(out, w)
		}
	}
	return out
}

// hasSecret reports whether a line may contain a secret and must be kept out of the history.
func (sh *shell) hasSecret(line string) bool {
	names := strings.FieldsFunc(line, func(c rune) bool { return unicode.IsSpace(c) || strings.ContainsRune(`=.:"'`, c) })
	return slices.ContainsFunc(names, sh.isHidden)
}

// loadHistory reads the history of earlier sessions and returns a function that appends a line to
// it. Each line is written immediately, because sessions may run concurrently or end with a lost
// connection. The history is only a convenience, so errors are ignored.
func (sh *shell) loadHistory(in *liner.State) (keep func(line string)) {
	path := sh.userFile("XDG_CACHE_HOME", ".cache", "history")
	if path == "" || os.MkdirAll(filepath.Dir(path), 0o700) != nil {
		return in.AppendHistory
	}
	old, _ := os.ReadFile(path)
	// An earlier release, or a session with another obscure-pattern, might have recorded lines with secrets.
	lines := slices.DeleteFunc(slices.Collect(strings.Lines(string(old))), sh.hasSecret)
	clean := strings.Join(lines, "")
	if n, _ := in.ReadHistory(strings.NewReader(clean)); n > 2*liner.HistoryLimit || len(clean) < len(old) {
		var newest bytes.Buffer
		_, _ = in.WriteHistory(&newest)
		_ = atomicfile.WriteFile(path, newest.Bytes(), 0o600)
	}
	return func(line string) {
		in.AppendHistory(line)
		if f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600); err == nil {
			fmt.Fprintln(f, line)
			_ = f.Close()
		}
	}
}

// prompt returns the prompt, which shows the CIB in use, the host name and the current levels. An
// asterisk indicates uncommitted changes.
func (sh *shell) prompt() string {
	where := "live"
	switch file := cibsource.File(sh.io); file {
	case "":
	case sh.scratch:
		where = "@tmp@"
	default:
		where = cmp.Or(sh.io.Env("CIB_shadow"), "file:"+filepath.Base(file))
	}
	if host, err := os.Hostname(); err == nil {
		host, _, _ = strings.Cut(host, ".")
		where += "/" + host
	}
	end := "# "
	if sh.hasPendingChanges() {
		end = "*# "
	}
	return "crm(" + where + ")" + strings.Join(sh.levelNames(), " ") + end
}
