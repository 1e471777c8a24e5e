// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"context"
	"fmt"
	"sync"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/quorate/quorate/cib"
	cibv1 "github.com/quorate/quorate/proto/cib/v1"
)

// noBatchConn simulates an older daemon that does not support batched updates.
type noBatchConn struct{ grpc.ClientConnInterface }

func (s noBatchConn) Invoke(ctx context.Context, method string, args, reply any, opts ...grpc.CallOption) error {
	if method == cibv1.Store_SetAttrs_FullMethodName {
		return status.Error(codes.PermissionDenied, "ipc: uid 0 may not call SetAttrs")
	}
	return s.ClientConnInterface.Invoke(ctx, method, args, reply, opts...)
}

func TestConcurrentUpdatesApplyExactlyOnce(t *testing.T) {
	for _, old := range []bool{false, true} {
		c, _ := serve(t)
		if old {
			c.api = cibv1.NewStoreClient(noBatchConn{c.conn})
		}
		var all sync.WaitGroup
		for i := range 300 {
			all.Go(func() {
				up := cib.AttrUpdate{Node: "node1", Name: "count", Value: "value++"}
				if i%100 == 7 {
					up.Node = "nobody"
				}
				if err := c.SetAttr(t.Context(), up); (err != nil) != (up.Node == "nobody") {
					t.Errorf("for %s: %v", up.Node, err)
				}
			})
		}
		all.Wait()
		if list, err := c.Attrs(t.Context(), "count", ""); err != nil || fmt.Sprint(list) != "[{node1 count 297}]" {
			t.Errorf("old daemon = %t: got %v, %v, want a count of 297", old, list, err)
		}
	}
}
