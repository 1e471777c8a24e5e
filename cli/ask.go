// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package cli

import (
	"context"
	"strings"
)

const maxAnswer = 4096

// Ask returns the answer to a question, and whether one came. It reads one line and no
// more, because somebody else may ask next.
func (i *IO) Ask(ctx context.Context, question string) (string, bool) {
	i.Printf("%s", question)
	answer := make(chan string, 1)
	go func() { // a read cannot be interrupted; the process ends instead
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
