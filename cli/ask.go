// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cli

import (
	"context"
	"strings"
)

const maxAnswer = 4096

// Ask prints a question, returns the answer, and reports whether an answer was given. It
// reads exactly one line, without buffering, so that later prompts still get their input.
func (i *IO) Ask(ctx context.Context, question string) (string, bool) {
	i.Printf("%s", question)
	answer := make(chan string, 1)
	go func() { // a read cannot be interrupted, so this goroutine may live until the process exits
		defer close(answer)
		var line []byte
		for c := make([]byte, 1); len(line) < maxAnswer; line = append(line, c[0]) {
			if n, _ := i.Stdin.Read(c); n == 0 {
				return
			}
			if c[0] == '\n' {
				answer <- strings.TrimSpace(string(line))
				return
			}
		}
	}()
	select {
	case line, ok := <-answer:
		return line, ok
	case <-ctx.Done():
		return "", false
	}
}
