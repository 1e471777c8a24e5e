// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package patchset

import (
	"errors"
	"testing"

	"github.com/quorate/quorate/cib/document"
)

func TestPatchsetDistinguishesSiblingIDRefElements(t *testing.T) {
	const (
		own   = `<nvpair id="own" name="port" value="1"/>`
		a     = `<nvpair id-ref="a"/>`
		b     = `<nvpair id-ref="b"/>`
		alias = `<nvpair id-ref="a" name="alias"/>`
		other = `<nvpair id-ref="a" name="other"/>`
	)
	lists := []string{own, own + a, own + b, own + a + b, b + a + own, a + b, b, alias + other, alias, other + a, alias + a}
	lists = append(lists, a+b+a, b+a+a, a+own+b, b+a)
	for _, from := range lists {
		for _, to := range lists {
			old, want := mustParse(t, `<set id="s">`+from+`</set>`), mustParse(t, `<set id="s">`+to+`</set>`)
			diff := Make(old, want, false)
			if diff == nil {
				continue
			}
			got, err := Apply(old, diff)
			if err != nil {
				t.Errorf("from %s to %s: %v", from, to, err)
			} else if !document.Equal(got, want) {
				t.Errorf("from %s to %s: got %s", from, to, document.Compact(got))
			}
		}
	}
}

func TestPatchsetDeletesIDRefElementButKeepsItsSiblings(t *testing.T) {
	const own, a, b = `<nvpair id="own"/>`, `<nvpair id-ref="a"/>`, `<nvpair id-ref="b"/>`
	for _, tc := range []struct{ have, attrs, want string }{
		{have: own + a, want: own},
		{have: own, want: ""},
		{have: own + a, attrs: `id-ref="b"`, want: own + a},
		{have: a + b, want: "refused"},
	} {
		diff := mustParse(t, `<diff format="2"><change operation="delete" path="/set/nvpair" `+tc.attrs+`/></diff>`)
		got, err := Apply(mustParse(t, "<set>"+tc.have+"</set>"), diff)
		switch {
		case errors.Is(err, ErrMismatch) != (tc.want == "refused"):
			t.Errorf("%s: the error is %v", tc.have, err)
		case err == nil && !document.Equal(got, mustParse(t, "<set>"+tc.want+"</set>")):
			t.Errorf("%s: got %s", tc.have, document.Compact(got))
		}
	}
}
