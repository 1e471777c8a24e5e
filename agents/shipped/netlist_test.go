// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package shipped

import (
	"errors"
	"slices"
	"syscall"
	"testing"

	"github.com/vishvananda/netlink"
)

func TestNetlinkListingIsRetriedOnlyIfInterrupted(t *testing.T) {
	for _, last := range []error{nil, syscall.EPERM} {
		calls := 0
		got, err := listComplete(func(netlink.Link, int) ([]int, error) {
			if calls++; calls < 3 {
				return []int{calls}, netlink.ErrDumpInterrupted
			}
			return []int{calls}, last
		}, nil, netlink.FAMILY_V4)
		if !errors.Is(err, last) || !slices.Equal(got, []int{3}) {
			t.Errorf("got %v and error %v, want the third listing and error %v", got, err, last)
		}
	}
}
