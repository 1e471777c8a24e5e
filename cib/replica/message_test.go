// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/operation"
	"github.com/quorate/quorate/internal/testkit"
)

// Decoding the largest allowed write must not copy its data needlessly. All members decode a write at the same time,
// so slow decoding would stall the CIB on every node.
func TestLargestWriteIsDecodedWithoutExtraCopies(t *testing.T) {
	body := encode(&message{Kind: kindWrite, Req: &sentRequest{Op: cib.OpModify, Data: make([]byte, cib.MaxRequest)}, Meta: &operation.Meta{}})
	if n := testkit.Allocated(func() {
		if m, err := decodeMessage(body); err != nil || len(m.Req.Data) != cib.MaxRequest {
			t.Error(err)
		}
	}); n > 2*cib.MaxRequest {
		t.Errorf("%d bytes are allocated for %d", n, len(body))
	}
}
