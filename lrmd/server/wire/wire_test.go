// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package wire

import (
	"reflect"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/quorate/quorate/lrmd"
	"github.com/quorate/quorate/lrmd/conformance"
)

// TestProtobufConversionKeepsEveryField fails if the protobuf messages omit a field of a
// result, an operation or a snapshot.
func TestProtobufConversionKeepsEveryField(t *testing.T) {
	var s lrmd.Snapshot
	conformance.Fill(reflect.ValueOf(&s).Elem())
	// A permit travels beside its operation, and only in a request.
	if d := cmp.Diff(s, ToSnapshot(FromSnapshot(s)), cmpopts.IgnoreFields(lrmd.Op{}, "Permit")); d != "" {
		t.Error(d)
	}
	if p := s.Results[0].Op.Permit; ToPermit(FromPermit(p)) != p {
		t.Errorf("the permit %v changes", p)
	}
}
