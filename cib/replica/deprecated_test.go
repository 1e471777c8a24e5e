// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import "testing"

func TestDeprecatedProtocolIsStillSupported(t *testing.T) {
	if Protocol < Oldest || Protocol > Newest {
		t.Errorf("version %d is not between %d and %d", Protocol, Oldest, Newest)
	}
}
