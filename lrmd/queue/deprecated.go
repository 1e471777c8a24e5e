// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package queue

import "github.com/quorate/quorate/lrmd"

// An Outcome describes the end of a run for [Core.Finished].
//
// Deprecated: Use [lrmd.Result].
type Outcome = lrmd.Result
