// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package classes

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/agents/ocf"
)

func TestOperationTimesOutIfReadingAgentHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		files, repaired := newAgentFiles(nil, "/volume"), make(chan struct{})
		var reads atomic.Int32
		files.read = func(string) bool {
			reads.Add(1)
			<-repaired
			return true
		}
		req := agents.Request{Type: "app", Action: "monitor", Timeout: time.Minute}
		for range 2 * maxHungReads {
			if failure := files.await(t.Context(), req); failure == nil || failure.Status != agents.StatusTimeout {
				t.Errorf("got %v, want a timeout", failure)
			}
		}
		if got := reads.Load(); got != maxHungReads {
			t.Errorf("%d reads hang, want %d", got, maxHungReads)
		}
		close(repaired)
		synctest.Wait()
		if failure := files.await(t.Context(), req); failure != nil {
			t.Errorf("got %v after the repair", failure)
		}
	})
}

func TestMetadataRequestFailsIfReadingAgentHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		files := newAgentFiles(nil, "/volume")
		files.read = func(string) bool {
			<-t.Context().Done()
			return true
		}
		class := ocfClass{Class: ocf.New(ocf.Config{Root: t.TempDir()}), files: files}
		_, err := class.Metadata(t.Context(), "local", "app")
		if err == nil || !strings.Contains(err.Error(), "check for a hung file system") {
			t.Errorf("got the error %v, want one about a hung file system", err)
		}
	})
}

// A hangingClass has agents that run until they time out.
type hangingClass struct{ Class }

func (hangingClass) Run(_ context.Context, req agents.Request) agents.Result {
	<-time.After(req.Timeout)
	return agents.Result{Status: agents.StatusTimeout}
}

func TestTimeoutIncludesTimeToReadAgentFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		files, began := newAgentFiles(nil, "/volume"), time.Now()
		files.read = func(string) bool {
			<-time.After(40 * time.Second)
			return true
		}
		scriptClass{Class: hangingClass{}, files: files}.Run(t.Context(), agents.Request{Type: "app", Timeout: time.Minute})
		if took := time.Since(began); took != time.Minute {
			t.Errorf("the operation took %v, want its timeout of one minute", took)
		}
	})
}
