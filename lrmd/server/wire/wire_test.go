// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package wire

import (
	"reflect"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/conformance"
)

// TestProtobufConversionKeepsEveryField fails if the protobuf messages omit a field of a
// result, an operation or a snapshot.
func TestProtobufConversionKeepsEveryField(t *testing.T) {
	var s lrmd.Snapshot
	conformance.Fill(reflect.ValueOf(&s).Elem())
	if d := cmp.Diff(s, ToSnapshot(FromSnapshot(s))); d != "" {
		t.Error(d)
	}
}
