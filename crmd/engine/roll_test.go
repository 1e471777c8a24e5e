// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package engine

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/crmd/internal/roll"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/crmd/view"
	"github.com/quorate/quorate/crmd/wire"
	"github.com/quorate/quorate/internal/clock"
	"github.com/quorate/quorate/internal/ipc"
	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/messaging"
)

func newBareEngine(cfg Config) *Engine {
	cfg.Core = view.DefaultConfig(1, "node1", func() string { return "id" })
	cfg.Clock, cfg.Log = clock.Runtime(), slog.New(slog.DiscardHandler)
	return New(cfg)
}

// A slowGroup takes a second for each message.
type slowGroup struct {
	messaging.Group
	calls chan string
}

func (g slowGroup) Multicast(context.Context, []byte) error {
	<-time.After(time.Second)
	g.calls <- "send"
	return nil
}

func (g slowGroup) Leave(context.Context) error {
	g.calls <- "leave"
	return nil
}

func TestControllerSendsItsMessagesBeforeLeaving(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, g := newBareEngine(Config{Exec: idleExecutor{}}), slowGroup{calls: make(chan string, 3)}
		e.group.set(g)
		e.wg.Go(func() { e.runWriter(e.ctx) })
		e.wg.Go(func() { e.runSender(e.ctx) })
		e.executeAction(step.Send{Msg: &wire.Message{}})
		e.executeAction(step.Send{Msg: &wire.Message{}})
		e.executeAction(step.LeaveGroup{Why: "test"})
		e.wg.Wait()
		if got, want := []string{<-g.calls, <-g.calls, <-g.calls}, []string{"send", "send", "leave"}; !slices.Equal(got, want) {
			t.Errorf("got the calls %v, want %v", got, want)
		}
	})
}

func TestControllerHaltsIfAnOutdatedMemoryRemains(t *testing.T) {
	failure := errors.New("read-only file system")
	e := newBareEngine(Config{SaveMemory: func(roll.Memory) error { return failure }})
	e.executeAll([]step.Action{step.SaveMemory{}, step.Send{Msg: &wire.Message{}}})
	if !errors.Is(context.Cause(e.ctx), failure) || !e.sends.isEmpty() {
		t.Errorf("the controller ends with %v, and has dropped the message: %t", context.Cause(e.ctx), e.sends.isEmpty())
	}
}

// An unsealableExecutor can be watched, but loses each request for a seal.
type unsealableExecutor struct{ lrmd.Executor }

func (unsealableExecutor) WatchHolds(context.Context) (lrmd.HoldWatch, error) {
	return quietWatch{}, nil
}
func (unsealableExecutor) Seal(context.Context, string) error { return ipc.ErrUnavailable }

// The state machine asks for a seal after each snapshot, and would otherwise wait forever.
func TestFailedSealLeadsToANewSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newBareEngine(Config{Exec: unsealableExecutor{}})
		go e.watchExecutor(t.Context())
		<-e.events
		e.executeAll([]step.Action{step.Seal{Tag: "tag"}})
		<-e.events
		if ev, ok := (<-e.events)().(step.LRMSnapshot); !ok {
			t.Errorf("got the event %+v, want a snapshot", ev)
		}
	})
}

// An outdatedRemote runs an executor without holds.
type outdatedRemote struct{ silentRemote }

func (*outdatedRemote) WatchHolds(context.Context) (lrmd.HoldWatch, error) {
	return nil, lrmd.ErrOutdated
}

func TestConnectionToAnOutdatedRemoteNodeFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newBareEngine(Config{Remotes: func(string, map[string]string) (Remote, error) { return &outdatedRemote{}, nil }})
		defer e.cancel(nil)
		e.executeAction(step.Attach{On: 1, Node: "far"})
		if ev, _ := (<-e.events)().(step.RemoteLost); !errors.Is(ev.Err, lrmd.ErrOutdated) {
			t.Errorf("got the event %+v, want the error %v", ev, lrmd.ErrOutdated)
		}
	})
}
