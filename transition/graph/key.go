// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package graph

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"
)

// ErrBadKey is returned for a malformed transition key, transition magic or operation key.
var ErrBadKey = errors.New("graph: malformed key")

// A Key links an operation to the transition and the action that requested it. The key also holds the exit code
// that the operation is expected to return. The operation history stores the key in the attribute transition-key.
type Key struct {
	ActionID     int
	TransitionID int
	TargetRC     int
	UUID         string // identifies the DC that ran the transition
}

// keyUUIDWidth is the width to which the UUID of a key is padded.
const keyUUIDWidth = 36

// String formats the key in the same way as Pacemaker.
func (k Key) String() string {
	return string(k.append(make([]byte, 0, keyBufSize)))
}

// keyBufSize is a buffer size that is large enough for most keys.
const keyBufSize = keyUUIDWidth + 24

// append appends the formatted key to b.
func (k Key) append(b []byte) []byte {
	for _, n := range [3]int{k.ActionID, k.TransitionID, k.TargetRC} {
		b = append(strconv.AppendInt(b, int64(n), 10), ':')
	}
	b = append(b, k.UUID...)
	for n := utf8.RuneCountInString(k.UUID); n < keyUUIDWidth; n++ {
		b = append(b, ' ')
	}
	return b
}

// ParseKey parses a transition-key.
func ParseKey(s string) (Key, error) {
	var n [3]int
	rest := s
	for i := range n {
		number, after, ok := strings.Cut(rest, ":")
		v, err := strconv.Atoi(number)
		if !ok || err != nil {
			return Key{}, fmt.Errorf("transition key %q: %w", s, ErrBadKey)
		}
		n[i], rest = v, after
	}
	uuid, _, _ := strings.Cut(strings.TrimSpace(rest), " ")
	if uuid == "" {
		return Key{}, fmt.Errorf("transition key %q: %w", s, ErrBadKey)
	}
	if len(uuid) > keyUUIDWidth {
		uuid = uuid[:keyUUIDWidth]
	}
	return Key{ActionID: n[0], TransitionID: n[1], TargetRC: n[2], UUID: uuid}, nil
}

// A Magic is the value of the transition-magic attribute in the operation history. It combines a
// transition [Key] with the operation's result.
type Magic struct {
	OpStatus int
	RC       int
	Key      Key
}

// String formats the magic in the same way as Pacemaker.
func (m Magic) String() string {
	b := strconv.AppendInt(make([]byte, 0, keyBufSize), int64(m.OpStatus), 10)
	b = strconv.AppendInt(append(b, ':'), int64(m.RC), 10)
	return string(m.Key.append(append(b, ';')))
}

// ParseMagic parses a transition-magic.
func ParseMagic(s string) (Magic, error) {
	head, key, ok := strings.Cut(s, ";")
	status, rc, ok2 := strings.Cut(head, ":")
	if !ok || !ok2 {
		return Magic{}, fmt.Errorf("transition magic %q: %w", s, ErrBadKey)
	}
	st, err1 := strconv.Atoi(status)
	code, err2 := strconv.Atoi(rc)
	k, err3 := ParseKey(key)
	if err1 != nil || err2 != nil || err3 != nil {
		return Magic{}, fmt.Errorf("transition magic %q: %w", s, ErrBadKey)
	}
	return Magic{OpStatus: st, RC: code, Key: k}, nil
}

// OpKey returns an operation key in the form RESOURCE_ACTION_INTERVAL, with the interval in
// milliseconds.
func OpKey(rsc, action string, intervalMS uint) string {
	return rsc + "_" + action + "_" + strconv.FormatUint(uint64(intervalMS), 10)
}

// NotifyKey returns the operation key of a notification about an action. The argument typ
// is "pre" or "post".
func NotifyKey(rsc, typ, action string) string {
	return rsc + "_" + typ + "_notify_" + action + "_0"
}

// These lists hold the action names and notification prefixes that contain underscores. They need special handling,
// because ParseOpKey splits an operation key at its underscores.
var (
	underscored    = []string{"_migrate_from", "_migrate_to"}
	notifyPrefixes = []string{"_pre_notify", "_post_notify", "_confirmed-pre_notify", "_confirmed-post_notify"}
)

// ParseOpKey splits an operation key into its resource, action and interval.
func ParseOpKey(key string) (rsc, action string, intervalMS uint, err error) {
	last := strings.LastIndexByte(key, '_')
	if last <= 2 {
		return "", "", 0, badOpKey(key)
	}
	n, perr := strconv.ParseUint(key[last+1:], 10, 32)
	if perr != nil {
		return "", "", 0, badOpKey(key)
	}
	head := key[:last]
	cut := strings.LastIndexByte(head, '_')
	for _, a := range underscored {
		if strings.HasSuffix(head, a) {
			cut = len(head) - len(a)
		}
	}
	if cut <= 0 {
		return "", "", 0, badOpKey(key)
	}
	for _, p := range notifyPrefixes {
		if strings.HasSuffix(head[:cut], p) {
			cut -= len(p)
			break
		}
	}
	if cut <= 0 {
		return "", "", 0, badOpKey(key)
	}
	return head[:cut], head[cut+1:], uint(n), nil
}

func badOpKey(key string) error { return fmt.Errorf("operation key %q: %w", key, ErrBadKey) }
