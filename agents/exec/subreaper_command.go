// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package exec

import (
	"encoding/json"
	"io"
	"syscall"
	"time"
)

// A wireCommand is the JSON form of a [Command] that is sent to a subreaper. It stores strings as bytes, because JSON
// would alter a string that is not valid UTF-8. Package gob would preserve those strings, but importing it would slow
// the startup of every tool that links this package.
type wireCommand struct {
	Path, Dir, Stdin []byte
	Args, Env        [][]byte
	Timeout          time.Duration
	Deadline         time.Duration
	User             *syscall.Credential
	Keep             int
}

// writeCommand sends a command to a subreaper. It sends no trailing newline, because the subreaper would interpret
// any byte after the command as a sign that its caller has exited.
func writeCommand(w io.Writer, c Command) error {
	b, err := json.Marshal(wireCommand{
		Path:     []byte(c.Path),
		Dir:      []byte(c.Dir),
		Stdin:    c.Stdin,
		Args:     convertAll[[]byte](c.Args),
		Env:      convertAll[[]byte](c.Env),
		Timeout:  c.Timeout,
		Deadline: c.Deadline,
		User:     c.User,
		Keep:     c.Keep,
	})
	if err == nil {
		_, err = w.Write(b)
	}
	return err
}

func readCommand(r io.Reader) (Command, error) {
	var c wireCommand
	err := json.NewDecoder(r).Decode(&c)
	return Command{
		Path:     string(c.Path),
		Dir:      string(c.Dir),
		Stdin:    c.Stdin,
		Args:     convertAll[string](c.Args),
		Env:      convertAll[string](c.Env),
		Timeout:  c.Timeout,
		Deadline: c.Deadline,
		User:     c.User,
		Keep:     c.Keep,
	}, err
}

func convertAll[To, From string | []byte](list []From) []To {
	out := make([]To, len(list))
	for i, s := range list {
		out[i] = To(s)
	}
	return out
}
