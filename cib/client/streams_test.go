// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/internal/ipc"
	cibv1 "github.com/quorate/quorate/proto/cib/v1"
)

func TestStreamedRequestsBehaveLikeOrdinaryCalls(t *testing.T) {
	c, stop := serve(t)
	query := cib.Request{Op: cib.OpQuery, Section: "nodes"}
	for i := range 2 * callsBeforeStream {
		node := fmt.Appendf(nil, `<node id="%d" uname="n%[1]d"/>`, i)
		if _, err := c.Do(t.Context(), cib.Request{Op: cib.OpCreate, Section: "nodes", Data: node}); err != nil {
			t.Fatal(err)
		}
		if res, err := c.Do(t.Context(), query); err != nil || !bytes.Contains(res.Output, node) {
			t.Fatalf("query %d: %s, %v", i, res.Output, err)
		}
	}
	_, err := c.Do(t.Context(), cib.Request{Op: cib.OpQuery, XPath: "//none"})
	if refused, ok := errors.AsType[*cib.Error](err); !ok || refused.Code != cib.CodeNoSuch {
		t.Errorf("query without matches: got %v, want CodeNoSuch", err)
	}
	if c.reads.end == nil {
		t.Error("the queries use no stream")
	}
	stop()
	if _, err := c.Do(t.Context(), query); !errors.Is(err, ipc.ErrUnavailable) {
		t.Errorf("without the daemon: %v", err)
	}
}

func TestQueryStreamRejectsWrites(t *testing.T) {
	c, _ := serve(t)
	stream, err := cibv1.NewStoreClient(c.conn).Queries(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := stream.Send(&cibv1.QueriesRequest{Query: &cibv1.DoRequest{Op: string(cib.OpBump)}}); err != nil {
		t.Fatal(err)
	}
	if resp, err := stream.Recv(); status.Code(err) != codes.InvalidArgument {
		t.Errorf("%v, %v", resp, err)
	}
}
