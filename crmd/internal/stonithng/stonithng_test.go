// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package stonithng

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/cib/acl"
	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/internal/dlm"
	"github.com/quorate/quorate/messaging"
)

// A fakeNode stands in for the controller and the messaging daemon of a node in ring 40.
type fakeNode struct {
	crmd.Controller
	result error
	keys   []messaging.CmapEntry
	calls  []step.FenceFailed
	byName []string
}

func (n *fakeNode) As(acl.User) crmd.Controller { return n }

func (n *fakeNode) FenceFailed(_ context.Context, _ acl.User, call step.FenceFailed) error {
	n.calls = append(n.calls, call)
	return n.result
}

func (n *fakeNode) Fence(_ context.Context, node, action string, _, _ time.Duration) error {
	n.byName = append(n.byName, action+" "+node)
	return n.result
}

func (*fakeNode) Peers(context.Context) ([]crmd.Peer, error) {
	return []crmd.Peer{{ID: 2, Name: "node2"}}, nil
}

// FenceHistory returns entries that would mislead dlm_stonith.
func (*fakeNode) FenceHistory(context.Context, string) ([]crmd.FenceEvent, error) {
	future := time.Unix(5000, 0)
	return []crmd.FenceEvent{
		{Action: "reboot", State: fencing.StateSuccess, Completed: future},
		{Action: "on", State: fencing.StateSuccess, Completed: future},
	}, nil
}

type fakeRing struct{ *fakeNode }

func (fakeRing) Status(context.Context) (messaging.Status, error) {
	return messaging.Status{View: messaging.QuorumView{Ring: messaging.RingID{Seq: 40}}}, nil
}

func (r fakeRing) Cmap(context.Context, string) ([]messaging.CmapEntry, error) { return r.keys, nil }

func (n *fakeNode) session() *session {
	now := func() time.Time { return time.Unix(1000, 0) }
	return &session{Service: &Service{n, fakeRing{n}, now, slog.New(slog.DiscardHandler)}, mayWrite: true, client: helperClient}
}

func command(op string, options int, target, action string) string {
	return fmt.Sprintf(`<stonith_command st_op=%q st_callid="3" st_callopt="%d" st_timeout="300">`+
		`<st_calldata><f st_target=%q st_device_action=%q/></st_calldata></stonith_command>`, op, options, target, action)
}

func ask(t *testing.T, s *session, request string) string {
	t.Helper()
	reply, err := s.answer(t.Context(), []byte(request))
	if err != nil {
		t.Fatal(err)
	}
	return string(document.Compact(reply))
}

func TestKickNamesTheRingOfTheFailure(t *testing.T) {
	for _, c := range []struct {
		key, value     string
		ring, failedIn uint64
	}{
		{dlm.FailureKey(2), "32", 40, 32},
		{dlm.FailureKey(2), "44", 44, 44},
		{dlm.FailureKey(21), "32", 40, 40},
	} {
		n := &fakeNode{keys: []messaging.CmapEntry{{Key: c.key, Value: c.value}}}
		reply := ask(t, n.session(), command("st_fence", optionNodeID, "2", "reboot"))
		want := []step.FenceFailed{{Node: 2, Action: "reboot", Tag: helperClient, Timeout: 5 * time.Minute, Ring: c.ring, FailedIn: c.failedIn}}
		if diff := cmp.Diff(want, n.calls); diff != "" || !strings.Contains(reply, `st_callid="3" st_rc="0"`) {
			t.Errorf("%s=%s: got %s, and the calls (-want +got):\n%s", c.key, c.value, reply, diff)
		}
	}
}

func TestHistoryShowsOnlyWhatTheControllerConfirms(t *testing.T) {
	n := &fakeNode{result: crmd.ErrFencing}
	request := command("st_fence_history", optionNodeID, "2", "")
	if reply := ask(t, n.session(), request); strings.Contains(reply, "st_state") {
		t.Errorf("the history of a node that is not fenced is %s", reply)
	}
	n.result = nil
	if reply := ask(t, n.session(), request); strings.Count(reply, "st_state") != 1 || !strings.Contains(reply, `st_state="2" st_date="1000"`) {
		t.Errorf("the history of a fenced node is %s", reply)
	}
	for _, call := range n.calls {
		if call.Timeout != 0 {
			t.Errorf("a question has led to the request %+v", call)
		}
	}
}

func TestRefusedRequestsFenceNobody(t *testing.T) {
	for title, c := range map[string]struct {
		request, want string
		change        func(*session)
	}{
		"unfencing":     {request: command("st_fence", optionNodeID, "2", "on"), want: "-95"},
		"confirmation":  {request: command("st_fence", optionManual, "node2", "off"), want: "-95"},
		"other request": {request: command("st_device_remove", 0, "node2", "off"), want: "-95"},
		"wrapped ID":    {request: command("st_fence", optionNodeID, "4294967298", "off"), want: "-19"},
		"name as ID":    {request: command("st_fence", optionNodeID, "node2", "off"), want: "-19"},
		"other client":  {command("st_fence", optionNodeID, "2", "off"), "-95", func(s *session) { s.client = "stonith_admin" }},
		"reader":        {command("st_fence", optionNodeID, "2", "off"), "-13", func(s *session) { s.mayWrite = false }},
	} {
		n := &fakeNode{}
		s := n.session()
		if c.change != nil {
			c.change(s)
		}
		if reply := ask(t, s, c.request); !strings.Contains(reply, `st_rc="`+c.want+`"`) || len(n.calls)+len(n.byName) > 0 {
			t.Errorf("%s: got %s after the calls %v and %v", title, reply, n.calls, n.byName)
		}
	}
}

func TestKickByNameIsAnOrdinaryRequest(t *testing.T) {
	n := &fakeNode{}
	ask(t, n.session(), command("st_fence", 0, "node2", "off"))
	if len(n.calls) > 0 || !cmp.Equal(n.byName, []string{"off node2"}) {
		t.Errorf("got the calls %v and %v", n.calls, n.byName)
	}
}

func FuzzNoRequestSucceedsWithoutTheController(f *testing.F) {
	f.Add(command("st_fence", optionNodeID, "2", "reboot"))
	f.Add(command("st_fence", 0, "node2", "off"))
	f.Add(command("st_fence_history", optionNodeID, "2", ""))
	f.Add(`<c st_op="register" st_clientname="x"/>`)
	f.Fuzz(func(t *testing.T, request string) {
		reply, err := (&fakeNode{result: crmd.ErrFencing}).session().answer(t.Context(), []byte(request))
		if err != nil {
			return
		}
		if document.Get(reply, "st_op") == "st_fence" && document.Get(reply, "st_rc") == "0" || reply.FindElement("//st_history/*") != nil {
			t.Errorf("got %s", document.Compact(reply))
		}
	})
}
