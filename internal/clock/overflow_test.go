// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package clock

import (
	"math"
	"testing"
	"time"
)

func TestVeryLongTimerDoesNotFireAtOnce(t *testing.T) {
	c, fired := Boottime(), make(chan struct{})
	long := c.AfterFunc(math.MaxInt64, func() {})
	c.AfterFunc(time.Millisecond, func() { close(fired) })
	<-fired
	if !long.Stop() {
		t.Error("the long timer fired before the short one")
	}
}
