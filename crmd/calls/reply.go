// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package calls

import (
	"fmt"

	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/fencing"
	"github.com/quorate/quorate/crmd/step"
)

func (b *Book) reply(t step.Token, err error) { b.Emit(step.Reply{Token: t, Err: err}) }

func fencingError(e fencing.Event) error {
	return &crmd.FenceError{Cause: e.Cause, Err: fmt.Errorf("%w: %s of %s: %s", crmd.ErrFencing, e.Action, e.Target, e.Why)}
}
