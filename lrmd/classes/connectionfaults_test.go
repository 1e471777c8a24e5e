// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package classes

import (
	"context"
	"log/slog"
	"net"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrmd/link"
)

// A namedRemote is a remote node on loopback that the connection agent reaches through a host name.
type namedRemote struct {
	door     *link.Door
	agent    remoteAgent
	holdFile string
	params   map[string]string
	// lookupTakes is how long the name service needs. If lookupFails is set, it gives no address at all.
	lookupTakes atomic.Int64
	lookupFails atomic.Bool
}

func newNamedRemote(t *testing.T) *namedRemote {
	t.Helper()
	dir := t.TempDir()
	files := link.Files{Authkey: dir + "/authkey", Key: dir + "/key", Trusted: dir + "/trusted"}
	if err := os.WriteFile(files.Authkey, []byte("0123456789abcdef"), 0o600); err != nil {
		t.Fatal(err)
	}
	lis, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	_, port, _ := net.SplitHostPort(lis.Addr().String())
	r := &namedRemote{holdFile: dir + "/run/hold", params: map[string]string{"server": "far.example", "port": port}}
	r.door = link.NewDoor(link.DoorConfig{
		Files: files, HoldFile: r.holdFile, Released: func() {}, Log: slog.New(slog.DiscardHandler),
		Take: func(_ link.Service, c net.Conn) { c.Close() },
	})
	go r.door.Serve(t.Context(), lis)
	lookup := func(ctx context.Context, host string) ([]string, error) {
		if r.lookupFails.Load() {
			return nil, &net.DNSError{Err: "server misbehaving", Name: host, IsTemporary: true}
		}
		select {
		case <-time.After(time.Duration(r.lookupTakes.Load())):
			return []string{"127.0.0.2", "127.0.0.1"}, nil // Nothing listens on the first address.
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	dialer := link.Dialer{Files: files, Resolver: &link.Resolver{Dir: dir + "/addresses", Lookup: lookup}}
	r.agent = remoteAgent{dialer: dialer, dir: dir + "/agent", guests: new(awaitedGuests)}
	return r
}

func (r *namedRemote) run(t *testing.T, host, action string, interval, timeout time.Duration) agents.Result {
	t.Helper()
	r.params["CRM_meta_on_node"] = host
	return r.agent.run(t.Context(), agents.Request{Instance: "far", Action: action, Interval: interval, Timeout: timeout, Params: r.params})
}

// connect starts the connection on node1 and opens the controller's session.
func (r *namedRemote) connect(t *testing.T) *link.Session {
	t.Helper()
	if res := r.run(t, "node1", "start", 0, 5*time.Second); res.Exit != agents.OK {
		t.Fatalf("start: %+v", res)
	}
	target, _ := link.TargetOf(link.Hold{Node: "far", Host: "node1"}, r.params)
	s, err := r.agent.dialer.Attach(t.Context(), target)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

// A remote node that keeps answering on its session is healthy, whatever happens to the name service. A failed
// monitor of its connection would get it fenced. With the resolver's default settings, every lookup takes a little
// over five seconds while the first of two name servers is down.
func TestConnectionMonitorSurvivesTroubleWithTheNameService(t *testing.T) {
	for name, fault := range map[string]func(*namedRemote){
		"no name server answers":        func(r *namedRemote) { r.lookupFails.Store(true) },
		"the first name server is down": func(r *namedRemote) { r.lookupTakes.Store(int64(5010 * time.Millisecond)) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newNamedRemote(t)
			s := r.connect(t)
			fault(r)
			res := r.run(t, "node1", "monitor", 30*time.Second, 20*time.Second)
			if !s.Answers() {
				t.Fatal("the session has ended")
			}
			if res.Exit != agents.OK {
				t.Errorf("the remote node answers on its session, but the monitor failed: %v, %s", res.Status, res.Reason)
			}
		})
	}
}

// A start has enough time for a lookup that takes five seconds, so it must connect.
func TestConnectionStartsWhileTheFirstNameServerIsDown(t *testing.T) {
	t.Parallel()
	r := newNamedRemote(t)
	r.lookupTakes.Store(int64(5010 * time.Millisecond))
	if res := r.run(t, "node2", "start", 0, 20*time.Second); res.Exit != agents.OK {
		t.Errorf("the start failed: %v, %s", res.Status, res.Reason)
	}
}

// A daemon that is shutting down must not be connected again once the cluster has emptied it and stopped its
// connection, even if each name lookup takes over a second.
func TestDrainedRemoteNodeIsReleasedDespiteSlowNameService(t *testing.T) {
	t.Parallel()
	r := newNamedRemote(t)
	s := r.connect(t)
	r.door.Closing()
	r.lookupTakes.Store(int64(1100 * time.Millisecond))
	s.Close()
	if res := r.run(t, "node1", "stop", 0, time.Minute); res.Exit != agents.OK {
		t.Fatalf("stop: %+v", res)
	}
	if res := r.run(t, "node1", "start", 0, 4*time.Second); res.Exit == agents.OK {
		t.Error("the daemon was not released, and the cluster has connected it again during its shutdown")
	}
}

// The executor keeps working if it cannot write to /run. The connection must be able to move too, because a failed
// move gets the remote node fenced.
func TestConnectionMovesWhileTheRemoteNodeCannotRecordItsHolder(t *testing.T) {
	t.Parallel()
	r := newNamedRemote(t)
	r.connect(t).Close()
	// A directory in the file's place makes the write fail for every user, as a full file system does.
	if err := os.Remove(r.holdFile); err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(r.holdFile+"/full", 0o700); err != nil {
		t.Fatal(err)
	}
	if res := r.run(t, "node2", "migrate_from", 0, 5*time.Second); res.Exit != agents.OK {
		t.Errorf("the connection cannot move: %s", res.Reason)
	}
}

// The executor of the node that holds a connection restarts while the name service is down. The remote node still answers
// on its session, so the monitor must succeed. A failed monitor would get the remote node fenced.
func TestConnectionMonitorSurvivesExecutorRestartWithoutNameService(t *testing.T) {
	r := newNamedRemote(t)
	s := r.connect(t)
	r.lookupFails.Store(true)
	if res := r.run(t, "node1", "monitor", 30*time.Second, 3*time.Second); res.Exit != agents.OK {
		t.Fatalf("monitor before the restart: %+v", res)
	}
	// A new executor has the files of the old one, but not its memory.
	r.agent.dialer.Resolver = &link.Resolver{Dir: r.agent.dialer.Resolver.Dir, Lookup: r.agent.dialer.Resolver.Lookup}
	res := r.run(t, "node1", "monitor", 30*time.Second, 3*time.Second)
	if !s.Answers() {
		t.Fatal("the session has ended")
	}
	if res.Exit != agents.OK {
		t.Errorf("the remote node answers on its session, but the monitor failed: %v, %s", res.Status, res.Reason)
	}
}
