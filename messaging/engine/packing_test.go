// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/messaging"
	"github.com/quorate/quorate/messaging/compress"
	"github.com/quorate/quorate/messaging/cpg"
)

func TestReaderDropsCorruptCompressedMessages(t *testing.T) {
	packer, err := compress.New("zstd", 0, 0)
	if err != nil {
		t.Fatal(err)
	}
	var log strings.Builder
	m := &member{e: &Engine{cfg: Config{Clock: clock.Runtime(), Log: slog.New(slog.NewTextHandler(&log, nil))}}, queue: newEventQueue()}
	body := bytes.Repeat([]byte("long and dull "), 1000)
	from := messaging.MemberID{Node: 2, Client: 7}
	push := func(body []byte) {
		t.Helper()
		if !m.queue.push(&cpg.Packed{Message: &messaging.Message{From: from, Body: body}}) {
			t.Fatal("cut off")
		}
	}
	good := packer.Pack(body)
	push(good[:len(good)/2])
	push(good)
	push([]byte{9, 9, 9})
	if m.queue.bytes < 2*len(body) {
		t.Errorf("the queue counts %d bytes, unpacked there are %d", m.queue.bytes, 2*len(body))
	}
	ev, err := m.Next(t.Context())
	if msg, ok := ev.(*messaging.Message); err != nil || !ok || msg.From != from || !bytes.Equal(msg.Body, body) {
		t.Errorf("got %T, %v", ev, err)
	}
	m.queue.push(&messaging.Message{Body: []byte("plain")})
	if evs, err := m.NextBatch(t.Context(), 9, 1<<20); err != nil || len(evs) != 1 {
		t.Errorf("%d events, %v", len(evs), err)
	}
	if strings.Count(log.String(), "dropped a message that cannot be decompressed") != 1 {
		t.Errorf("log %s", log.String())
	}
	m.queue.end(messaging.ErrClosed)
	if _, err := m.Next(t.Context()); !errors.Is(err, messaging.ErrClosed) {
		t.Error(err)
	}
}
