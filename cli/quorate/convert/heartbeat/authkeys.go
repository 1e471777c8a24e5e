// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package heartbeat

import (
	"crypto/hkdf"
	"crypto/sha256"
	"io/fs"
	"strconv"
	"strings"

	"github.com/quorate/quorate/cli/quorate/convert/plan"
)

const (
	maxKeyNumber = 15
	shortSecret  = 16 // in characters
	keySize      = 256
	// keyLabel is a fixed string that is mixed into the cluster key. It must never change.
	// Otherwise different Quorate releases would derive different keys from the same authkeys file.
	keyLabel = "quorate authkey from heartbeat authkeys"
)

// A secret is one numbered key in heartbeat's authkeys file.
type secret struct {
	at           plan.Place
	method, text string
}

// deriveClusterKey derives the cluster key from heartbeat's authkeys file. It uses the secret that
// the file's "auth" line names.
func (c *converter) deriveClusterKey() {
	text, ok := c.read(keysFile)
	if !ok {
		return
	}
	auth := plan.Place{File: keysFile}
	if st, err := fs.Stat(c.in.Dir, keysFile); err == nil && st.Mode().Perm()&0o077 != 0 {
		c.Errorf(auth, "bad permissions on keyfile (%o), 600 recommended: chmod 600 authkeys", st.Mode().Perm())
	}
	chosen, secrets := -1, map[int]secret{}
	for i, line := range text {
		at := plan.Place{File: keysFile, Line: i + 1}
		switch words := append(strings.Fields(line), "", ""); {
		case words[0] == "" || words[0][0] == '#':
		case words[0] == "auth":
			auth, chosen = at, c.parseKeyNumber(at, words[1])
		default:
			if n := c.parseKeyNumber(at, words[0]); n >= 0 {
				secrets[n] = c.parseSecret(at, strings.ToLower(words[1]), words[2:])
			}
		}
	}
	switch s, found := secrets[chosen]; {
	case auth.Line == 0:
		c.Errorf(auth, "missing auth directive: add a line `auth N` with the number of the key to use")
	case found:
		c.derive(s)
	case chosen >= 0:
		c.Errorf(auth, "auth key [%d] not found: add a line `%[1]d sha1 SECRET`", chosen)
	}
}

// parseKeyNumber parses a key number in heartbeat's authkeys file. If the number is invalid, it adds an error and
// returns -1. If the word is not a number at all, the error message does not quote the word, because it might be a
// misplaced secret.
func (c *converter) parseKeyNumber(at plan.Place, word string) int {
	word, _, _ = strings.Cut(word, "#")
	switch n, err := strconv.ParseInt(word, 10, 16); {
	case err != nil:
		c.Errorf(at, "each line must be `auth NUMBER` or `NUMBER METHOD KEY`")
	case n < 0 || n > maxKeyNumber:
		c.Errorf(at, "invalid authnum %d: expected a number from 0 to %d", n, maxKeyNumber)
	default:
		return int(n)
	}
	return -1
}

func (c *converter) parseSecret(at plan.Place, method string, words []string) secret {
	text, _, _ := strings.Cut(" "+strings.Join(words, " "), " #")
	text = strings.TrimSpace(text)
	switch known := method == "crc" || method == "md5" || method == "sha1"; {
	case !known && text == "":
		c.Errorf(at, "the authentication method is missing: write `NUMBER sha1 KEY`")
	case !known:
		c.Errorf(at, "invalid authtype %q: expected sha1, md5 or crc", method)
	case method == "crc" && text != "":
		c.Errorf(at, "crc takes no key: change crc to sha1 to use this key")
	case method != "crc" && text == "":
		c.Errorf(at, "%s must be followed by a key", method)
	}
	return secret{at, method, text}
}

func (c *converter) derive(s secret) {
	if s.method == "crc" {
		c.Warnf(s.at, "a random authkey is generated, because crc authentication has no secret: "+
			"copy the authkey to the other nodes, or use sha1 with a key so that all nodes derive the same authkey")
	}
	if s.text == "" {
		return
	}
	if len(s.text) < shortSecret {
		c.Warnf(s.at, "the %s key is short (below %d characters), and anyone who guesses it can control the cluster: "+
			"choose a long random key", s.method, shortSecret)
	}
	var err error
	if c.Key, err = hkdf.Key(sha256.New, []byte(s.text), nil, keyLabel, keySize); err != nil {
		c.Errorf(s.at, "cannot derive the cluster key: %v", err)
	}
}
