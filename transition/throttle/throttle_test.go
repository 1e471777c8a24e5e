// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package throttle

import "testing"

func TestThrottleLevelDependsOnLoadPerCore(t *testing.T) {
	for _, tc := range []struct {
		load      float64
		cores     int
		threshold float64
		want      Level
	}{
		{3.8, 4, 0.8, Negligible},
		{3.9, 4, 0.8, Low},
		{5.2, 4, 0.8, Medium},
		{6.5, 4, 0.8, High},
		{0.5, 1, 0.8, Negligible},
		{1.0, 1, 0.8, High},
		{99, 4, 0, Negligible},
		{99, 0, -1, Negligible},
	} {
		if got := Of(tc.load, tc.cores, tc.threshold); got != tc.want {
			t.Errorf("load %v on %d cores with %v: %s, want %s", tc.load, tc.cores, tc.threshold, got, tc.want)
		}
	}
}

func TestNodeLimitDecreasesWithLoad(t *testing.T) {
	for _, tc := range []struct {
		l                 Level
		most, cores, want int
	}{
		{Negligible, 0, 4, 0},
		{Negligible, 6, 4, 6},
		{Low, 0, 4, 4},
		{Medium, 0, 4, 2},
		{Medium, 2, 4, 1},
		{High, 100, 4, 1},
		{Low, 0, 0, 1},
	} {
		if got := tc.l.NodeLimit(tc.most, tc.cores); got != tc.want {
			t.Errorf("%s, %d, %d cores: %d, want %d", tc.l, tc.most, tc.cores, got, tc.want)
		}
	}
}
