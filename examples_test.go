// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package quorate_test

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/acl"
	cibengine "github.com/quorate/quorate/cib/engine"
	cibserver "github.com/quorate/quorate/cib/server"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/internal/paths"
	"github.com/quorate/quorate/messaging/conformance"
	"github.com/quorate/quorate/messaging/server"
)

const (
	web       = `<primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/>`
	nodeState = `<node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member"/>`
	webStart  = `<node_state id="1"><lrm id="1"><lrm_resources><lrm_resource id="web" class="ocf" provider="heartbeat" type="Dummy">
<lrm_rsc_op id="web_last_0" operation_key="web_start_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0"
transition-key="1:1:0:e" transition-magic="0:0;1:1:0:e"/></lrm_resource></lrm_resources></lrm></node_state>`
)

// TestMain runs the examples against the messaging and CIB daemons of one node, which run in this process.
func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "example")
	must(err)
	must(os.Setenv(paths.RootVariable, dir))
	quiet := slog.New(slog.DiscardHandler)
	ring := conformance.NewLab(withoutTest{}, 1)
	node := ring.Start(1)
	store, err := cibengine.Open(cibengine.Config{Bus: node.Bus, Clock: clock.Runtime(), Log: quiet})
	must(err)
	ctx, cancel := context.WithCancel(context.Background())
	must(modify(ctx, store, "nodes", `<node id="1" uname="node1"/>`))
	must(modify(ctx, store, "resources", web))
	must(modify(ctx, store, "status", nodeState))

	var servers sync.WaitGroup
	for name, srv := range map[string]*ipc.Server{
		"messagingd": server.New(func(pid uint32) server.Bus { return node.Engine.Bus(pid) }, quiet),
		"cibd":       cibserver.New(startingStore{store}, quiet),
	} {
		lis, err := ipc.Listen(paths.Tree{Root: dir}.Socket(name))
		must(err)
		servers.Go(func() { must(ipc.Serve(ctx, srv, lis)) })
	}
	m.Run()
	cancel()
	servers.Wait()
	must(store.Close())
	ring.StopAll()
	must(os.RemoveAll(dir))
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func modify(ctx context.Context, store cib.Store, section, xml string) error {
	_, err := store.Do(ctx, cib.Request{Op: cib.OpModify, Section: section, Data: []byte(xml), CanCreate: true})
	return err
}

// withoutTest lets TestMain use a lab, which normally belongs to a test.
type withoutTest struct{ testing.TB }

func (withoutTest) Helper()                           {}
func (withoutTest) Fatal(args ...any)                 { panic(fmt.Sprint(args...)) }
func (withoutTest) Errorf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }

// A startingStore stands in for the controller. It records a start of the resource web once a client is watching.
type startingStore struct{ cib.Store }

func (s startingStore) As(acl.User) cib.Store { return s }

func (s startingStore) Watch(ctx context.Context) (cib.Watch, error) {
	w, err := s.Store.Watch(ctx)
	if err != nil {
		return nil, err
	}
	return w, modify(ctx, s.Store, "status", webStart)
}

func TestManualShowsTheExamples(t *testing.T) {
	page, err := os.ReadFile("docs/operations/api.md")
	if err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob("example_*_test.go")
	if err != nil || len(files) != strings.Count(string(page), "```go\n") {
		t.Fatalf("the page does not have one program for each of %v (%v)", files, err)
	}
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		_, program, _ := strings.Cut(string(source), "package quorate_test")
		program = regexp.MustCompile(`func Example\w+`).ReplaceAllString(program, "func main")
		program = regexp.MustCompile(`\t// Output:\n(\t//.*\n)*`).ReplaceAllString(program, "")
		if !strings.Contains(string(page), "```go\npackage main"+program+"```\n") {
			t.Errorf("docs/operations/api.md does not show the current text of %s", file)
		}
	}
}
