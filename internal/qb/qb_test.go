// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package qb

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/ipc"
)

const testSize = 10000

// echo returns each request as a response if its ID is 0, and otherwise as an event.
func echo(ctx context.Context, c *Conn) error {
	for {
		m, err := c.Next(ctx)
		switch {
		case err != nil:
		case m.ID() == 0:
			err = c.Respond(m[:3], m[3:])
		default:
			err = c.Send(ctx, m)
		}
		if err != nil {
			return err
		}
	}
}

// startServer serves echo under a random name. It sends the result of each handler to the channel.
func startServer(t *testing.T, tune func(*Server)) (*Server, <-chan error) {
	t.Helper()
	ended := make(chan error, 2*maxAdminConns)
	s := &Server{
		Service: "test-" + rand.Text(), Dir: t.TempDir(), Log: slog.New(slog.DiscardHandler), Policy: ipc.NewPolicy(),
		MaxMessage: func(int) int { return testSize },
		Handle: func(ctx context.Context, c *Conn) error {
			err := echo(ctx, c)
			ended <- err
			return err
		},
	}
	if tune != nil {
		tune(s)
	}
	lis, err := Listen(s.Service)
	if err != nil {
		t.Fatal(err)
	}
	var wg sync.WaitGroup
	wg.Go(func() { s.Serve(t.Context(), lis) })
	t.Cleanup(func() {
		wg.Wait()
		if left, _ := filepath.Glob(s.Dir + "/*"); len(left) > 0 {
			t.Errorf("the server has left %v", left)
		}
	})
	return s, ended
}

func dial(t *testing.T, s *Server) *Client {
	t.Helper()
	c, err := Dial(s.Service, 1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func TestMessagesOfEverySizeWrapAroundTheRings(t *testing.T) {
	s, _ := startServer(t, nil)
	c := dial(t, s)
	for size := RequestHeader; size <= testSize; size += 97 {
		m := make(Message, size)
		rand.Read(m)
		if got, err := c.Call(t.Context(), m.Set32(0, 0)); err != nil || !bytes.Equal(got, m) {
			t.Fatalf("a response of %d bytes differs: %v", size, err)
		}
	}
}

func TestEventsWaitForASlowReaderAndKeepTheirOrder(t *testing.T) {
	s, _ := startServer(t, nil)
	c := dial(t, s)
	const count = 2000 // several times what a ring holds
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() {
		for id := range uint32(count) {
			if err := c.Send(t.Context(), NewRequest(id+1, 100)); err != nil {
				t.Error(err)
				return
			}
		}
	})
	for id := range uint32(count) {
		if m, err := c.Event(t.Context()); err != nil || m.ID() != id+1 {
			t.Fatalf("got event %d and %v, want event %d", m.ID(), err, id+1)
		}
	}
}

func TestDamageEndsOnlyThatConnection(t *testing.T) {
	request := NewRequest(0, 24)
	truncate := func(ring int, suffix string) func(*Client) error {
		return func(c *Client) error {
			return errors.Join(c.rings[0].write(request), os.Truncate(c.Paths[ring]+suffix, 0), c.Announce(1))
		}
	}
	for name, damage := range map[string]func(*Client) error{
		"truncated request data":    truncate(0, "-data"),
		"truncated request header":  truncate(0, "-header"),
		"truncated response data":   truncate(1, "-data"),
		"truncated response header": truncate(1, "-header"),
		"false announcement":        func(c *Client) error { return c.Announce(1) },
		"flood of announcements":    func(c *Client) error { return c.Announce(4096) },
		"short request":             func(c *Client) error { return c.Send(t.Context(), request[:3]) },
		"huge length": func(c *Client) error {
			err := c.rings[0].write(request)
			c.rings[0].word(0).Store(1 << 31)
			return errors.Join(err, c.Announce(1))
		},
		"wild read position": func(c *Client) error {
			c.rings[1].field(readOffset).Store(1 << 30)
			return c.Send(t.Context(), request)
		},
		"unread responses": func(c *Client) error {
			return errors.Join(c.Send(t.Context(), NewRequest(0, testSize)), c.Send(t.Context(), NewRequest(0, testSize)))
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, ended := startServer(t, nil)
			good := dial(t, s)
			if err := damage(dial(t, s)); err != nil {
				t.Fatal(err)
			}
			if err := <-ended; !errors.Is(err, ErrProtocol) {
				t.Errorf("the handler returned %v", err)
			}
			if _, err := good.Call(t.Context(), request); err != nil {
				t.Errorf("another connection failed: %v", err)
			}
		})
	}
}

func TestRefusalSaysWhy(t *testing.T) {
	for want, tune := range map[syscall.Errno]func(*Server){
		syscall.EACCES: func(s *Server) { s.Policy = ipc.Policy{} },
		syscall.EAGAIN: func(s *Server) { s.Ready = func() bool { return false } },
		syscall.ENOMEM: func(s *Server) { s.Dir += "/missing" },
	} {
		s, _ := startServer(t, tune)
		if _, err := Dial(s.Service, 1); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
	s, _ := startServer(t, nil)
	for range maxAdminConns {
		dial(t, s)
	}
	if _, err := Dial(s.Service, 1); !errors.Is(err, syscall.EMFILE) {
		t.Errorf("with too many connections, got %v", err)
	}
}

func TestServerRemovesTheRingsOfItsPredecessor(t *testing.T) {
	s, _ := startServer(t, func(s *Server) {
		if err := os.MkdirAll(filepath.Join(s.Dir, directoryPrefix(s.Service)+"1", "x"), 0o700); err != nil {
			t.Fatal(err)
		}
	})
	dial(t, s)
	if dirs, _ := filepath.Glob(s.Dir + "/*"); len(dirs) != 1 {
		t.Errorf("got %v, want only the directory of the new connection", dirs)
	}
}

// A client that tracks changes can stop and start again, so a canceled Send must leave the connection usable.
func TestCanceledSendKeepsTheConnection(t *testing.T) {
	s, _ := startServer(t, func(s *Server) {
		s.Handle = func(ctx context.Context, c *Conn) error {
			brief, cancel := context.WithTimeout(ctx, time.Millisecond)
			defer cancel()
			for c.Send(brief, NewMessage(1, ResponseHeader, 0)) == nil {
			}
			return errors.Join(c.Respond(NewMessage(0, ResponseHeader, 0)), c.Send(ctx, NewMessage(2, ResponseHeader, 0)), echo(ctx, c))
		}
	})
	c := dial(t, s)
	_, err := c.Response(t.Context())
	for m := Message(nil); err == nil && m.ID() != 2; {
		m, err = c.Event(t.Context())
	}
	if err != nil {
		t.Error(err)
	}
}

// Whatever the peer has written to a ring, reading and writing stay within the ring and return.
func FuzzRing(f *testing.F) {
	f.Add([]byte{}, []byte{4, 0, 0, 0, 0xA1, 0xA1, 0xA1, 0xA1, 1, 2, 3, 4}, uint16(0), uint16(30))
	f.Add([]byte{0, 0, 0, 0, 0xFF, 3, 0, 0}, []byte{0xA1, 0xA1, 0xA1, 0xA1}, uint16(1023), uint16(4000))
	f.Fuzz(func(t *testing.T, header, data []byte, position, size uint16) {
		r := &ring{header: make([]byte, headerSize+4), data: make([]byte, 4096)}
		r.position = uint32(position) % r.words()
		copy(r.header, header)
		copy(r.data, data)
		for range 3 {
			if m, err := r.read(nil, 4000); err == nil && len(m) > 4000 {
				t.Fatalf("read %d bytes", len(m))
			}
			if err := r.write(make([]byte, size), data); err == nil && int(size)+len(data) > len(r.data) {
				t.Fatalf("wrote %d bytes", int(size)+len(data))
			}
		}
	})
}
