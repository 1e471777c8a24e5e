// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package link

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

type machine struct {
	*Door
	cfg     DoorConfig
	address string
	stop    func()
}

func filesWith(t *testing.T, authkey string) Files {
	t.Helper()
	dir := t.TempDir()
	f := Files{Authkey: dir + "/authkey", Key: dir + "/key", Trusted: dir + "/trusted"}
	write(t, f.Authkey, authkey)
	return f
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

const secret = "0123456789abcdef"

func newMachine(t *testing.T) *machine {
	t.Helper()
	m := &machine{cfg: DoorConfig{
		Files: filesWith(t, secret), HoldFile: t.TempDir() + "/hold", Released: func() {}, Log: slog.New(slog.DiscardHandler),
		Take: func(s Service, c net.Conn) {
			c.Write([]byte{byte(s)})
			c.Close()
		},
	}}
	m.start(t)
	return m
}

func (m *machine) start(t *testing.T) {
	t.Helper()
	lis, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	m.Door, m.address = NewDoor(m.cfg), lis.Addr().String()
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	wg.Go(func() { m.Serve(ctx, lis) })
	m.stop = func() { cancel(); wg.Wait() }
	t.Cleanup(m.stop)
}

func (m *machine) from(host string, pins ...string) Target {
	return Target{Node: "far", Host: host, Address: m.address, Pins: pins}
}

func wantAnswer(t *testing.T, d Dialer, to Target, v Verb, want error) {
	t.Helper()
	if err := d.Ask(t.Context(), to, v); !errors.Is(err, want) {
		t.Fatalf("%s by %s: %v, want %v", v, to.Host, err, want)
	}
}

func attached(t *testing.T, d Dialer, to Target) *Session {
	t.Helper()
	wantAnswer(t, d, to, Claim, nil)
	s, err := d.Attach(t.Context(), to)
	if err != nil {
		t.Fatal(err)
	}
	wantAlive(t, s)
	return s
}

func wantAlive(t *testing.T, s *Session) {
	t.Helper()
	c, err := s.Open(Executor)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if got, err := io.ReadAll(c); string(got) != string(Executor) {
		t.Fatalf("read from the stream: %q, %v", got, err)
	}
}

func TestRemoteNodeRefusesRequestsFromPreviousOwner(t *testing.T) {
	m, d := newMachine(t), Dialer{Files: filesWith(t, secret)}
	first := attached(t, d, m.from("one"))
	second := attached(t, d, m.from("two"))
	<-first.Done()
	for _, v := range []Verb{attach, Check, Release} {
		wantAnswer(t, d, m.from("one"), v, ErrTaken)
	}
	alias := m.from("one")
	alias.Node = "near"
	wantAnswer(t, d, alias, Claim, ErrRefused)
	wantAlive(t, second)
	wantAnswer(t, d, m.from("TWO"), Release, nil)
	<-second.Done()
}

func TestRemoteNodeRemembersOwnerUntilReboot(t *testing.T) {
	m, d := newMachine(t), Dialer{Files: filesWith(t, secret)}
	attached(t, d, m.from("one"))
	m.stop()
	m.start(t)
	wantAnswer(t, d, m.from("one"), attach, nil)
	m.stop()
	os.Remove(m.cfg.HoldFile)
	m.start(t)
	wantAnswer(t, d, m.from("one"), attach, ErrForgotten)
}

func TestUntrustedClientsCannotDisruptSession(t *testing.T) {
	m, d := newMachine(t), Dialer{Files: filesWith(t, secret)}
	s := attached(t, d, m.from("one"))
	other := Dialer{Files: filesWith(t, secret+"!")}
	wantAnswer(t, other, m.from("two"), Claim, ErrStranger)
	wantAnswer(t, Dialer{Files: filesWith(t, secret[1:])}, m.from("two"), Claim, ErrKey)
	for name, tamper := range map[string]func(*tls.Config){
		"another key":    func(*tls.Config) {},
		"no certificate": func(c *tls.Config) { c.Certificates = nil },
		"TLS 1.2":        func(c *tls.Config) { c.MinVersion, c.MaxVersion = tls.VersionTLS12, tls.VersionTLS12 },
	} {
		cfg, _ := other.Files.clientConfig(nil)
		cfg.VerifyConnection = nil // this client does not verify the server
		tamper(cfg)
		if _, err := other.askOnce(t.Context(), cfg, m.from("two"), Claim, time.Now()); err == nil {
			t.Errorf("%s was accepted", name)
		}
	}
	for range 3 * maxPerAddress {
		silent, err := net.Dial("tcp", m.address)
		if err != nil {
			t.Fatal(err)
		}
		defer silent.Close()
	}
	wantAnswer(t, d, m.from("one"), Check, nil)
	wantAlive(t, s)
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.unauthenticated) > maxPerAddress {
		t.Errorf("%d unauthenticated connections are still open", len(m.unauthenticated))
	}
}

func TestPinnedKeysAreCheckedOnBothSides(t *testing.T) {
	m, d := newMachine(t), Dialer{Files: filesWith(t, secret)}
	theirs, err1 := m.cfg.Files.Fingerprint()
	ours, err2 := d.Files.Fingerprint()
	if err := errors.Join(err1, err2); err != nil {
		t.Fatal(err)
	}
	write(t, m.cfg.Files.Trusted, "# "+ours+"\n")
	wantAnswer(t, d, m.from("one", theirs), Claim, ErrStranger)
	write(t, m.cfg.Files.Trusted, "\ufeff"+ours+" # node one\r\n")
	wantAnswer(t, d, m.from("one", ours), Claim, ErrStranger)
	wantAnswer(t, d, m.from("one"), Claim, ErrStranger)
	attached(t, d, m.from("one", ours, theirs))
}

func TestRetryDurationDependsOnNetworkError(t *testing.T) {
	files := filesWith(t, secret)
	for _, row := range []struct {
		verb     Verb
		activity error
		waits    time.Duration
	}{
		{Check, syscall.ECONNREFUSED, RestartGrace},
		{Check, syscall.EHOSTUNREACH, time.Minute},
		{Claim, syscall.ECONNREFUSED, time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			began := time.Now()
			err := Dialer{Files: files, Connect: func(context.Context, string) (net.Conn, error) { return nil, row.activity }}.Ask(ctx, Target{}, row.verb)
			if err == nil || time.Since(began) != row.waits {
				t.Errorf("%+v: %v after %v", row, err, time.Since(began))
			}
		})
	}
}

// This test checks that a remote node refuses a delayed claim if it has already accepted a newer claim. Cluster
// node "one" begins to send its claim first, but the claim is delayed. Meanwhile, cluster node "two" claims the
// remote node and attaches to it. When the claim from "one" arrives, the remote node must refuse that claim and
// keep its session with "two".
func TestDelayedConnectionCannotTakeARemoteNodeFromItsNewOwner(t *testing.T) {
	m, d := newMachine(t), Dialer{Files: filesWith(t, secret)}
	successor := attached(t, d, m.from("two"))
	cfg, err := d.Files.clientConfig(nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := d.askOnce(t.Context(), cfg, m.from("one"), Claim, time.Now().Add(-time.Hour)); !errors.Is(err, ErrTaken) {
		t.Errorf("the earlier claim returned %v, want %v", err, ErrTaken)
	}
	wantAlive(t, successor)
}
