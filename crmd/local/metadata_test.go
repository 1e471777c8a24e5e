// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package local

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/crmd/step"
	"github.com/quorate/quorate/lrmd"
)

var upgradedAgent = strings.Replace(reloadingAgent, "<parameters>", `<parameters><parameter name="port"/>`, 1)

func answerMetadata(l *Node, text string) {
	for _, a := range l.Take() {
		if m, ok := a.(step.Metadata); ok {
			l.GotMetadata(m.Agent, text, nil)
		}
	}
}

func TestStartRecordsParametersOfUpgradedAgent(t *testing.T) {
	l := nodeRunning(t, orderedConfig)
	for i, text := range []string{reloadingAgent, upgradedAgent} {
		l.Now.Mono += metadataInterval
		start := opOfFS("start", i+1, 0)
		l.recordPending(start)
		l.LRMResult(lrmd.Result{Op: start, CallID: i + 1})
		answerMetadata(l, text)
	}
	if got := document.Get(l.history.Resource("fs").Last(), "op-force-restart"); !strings.Contains(got, " port ") {
		t.Errorf("the parameters that need a restart are %q", got)
	}
}

func TestEveryReloadWaitsForMetadata(t *testing.T) {
	withoutReload := strings.ReplaceAll(reloadingAgent, `"reload-agent"`, `"notify"`)
	for text, needsRestart := range map[string]bool{reloadingAgent: false, upgradedAgent: true, withoutReload: true} {
		l := nodeRunning(t, orderedConfig)
		start, reload := opOfFS("start", 1, 0), opOfFS("reload-agent", 2, 0)
		l.recordPending(start)
		answerMetadata(l, reloadingAgent)
		l.LRMResult(lrmd.Result{Op: start, CallID: 1})
		reload.Params = map[string]string{"level": "2"}
		if !l.postponeReload(reload) {
			t.Error("the change of a reloadable parameter relied on the earlier metadata")
		}
		reload.Params["port"] = "8080"
		for range 2 {
			if !l.postponeReload(reload) {
				t.Error("the reload did not wait for the metadata")
			}
		}
		answerMetadata(l, text)
		if l.postponeReload(reload) {
			t.Error("the reload still waits")
		}
		if got := l.needsRestart(reload); got != needsRestart {
			t.Errorf("the reload is refused: %t, want %t", got, needsRestart)
		}
		if !needsRestart && !l.postponeReload(reload) {
			t.Error("a later reload relied on the same check")
		}
	}
}
