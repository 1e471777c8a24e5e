// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"crypto/sha256"
	"errors"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
)

// Bounds of what is remembered of numbered requests.
const (
	maxAnswers     = 4096
	maxAnswerBytes = 1 << 20
	maxOutput      = 16 << 10 // a longer output is left out
)

// sinceNumbers is the version that brought numbered requests.
const sinceNumbers = 2

// An answer is the first result of a numbered request.
type answer struct {
	Key    string     `codec:"k"` // user and number
	Result cib.Result `codec:"r"`
	Err    *cib.Error `codec:"e,omitempty"`
	Light  bool       `codec:"l,omitempty"` // it waited for no disk
}

// error returns the error of the first result, for whoever asks again to fill in.
func (a *answer) error() error {
	if a.Err == nil {
		return nil
	}
	return new(*a.Err)
}

func (a *answer) size() int {
	n := len(a.Key) + len(a.Result.Output) + 64
	if a.Err != nil {
		n += len(a.Err.Msg) + len(a.Err.Output)
	}
	return n
}

// answers are the latest of them. They are a part of the replicated state: all
// replicas have the same, by the same rules. The zero value has none.
type answers struct {
	byKey map[string]answer
	order []string // of the keys, the oldest first
	bytes int
	sum   []byte // stands for all that was ever put in
}

// answersPart is how answers go to another replica.
type answersPart struct {
	List []answer `codec:"l"`
	Sum  []byte   `codec:"s"`
}

// key names a request; "" is one without a number.
func (m *message) key() string {
	switch {
	case m.Kind == kindWrite && m.Req.ID != "":
		return m.Req.User + "\x00" + m.Req.ID
	case m.Kind == kindAttr:
		return updateKey(m.Attr)
	}
	return ""
}

func updateKey(up *attrs.Update) string {
	if up.ID == "" {
		return ""
	}
	return up.User + "\x00" + up.ID
}

func (as *answers) put(a answer) {
	if len(a.Result.Output) > maxOutput {
		a.Result.Output = nil
	}
	h := sha256.New()
	h.Write(as.sum)
	h.Write(encode(&a))
	as.sum = h.Sum(nil)
	as.add(a)
	for len(as.order) > maxAnswers || as.bytes > maxAnswerBytes {
		oldest := as.byKey[as.order[0]]
		as.bytes -= oldest.size()
		delete(as.byKey, oldest.Key)
		as.order = as.order[1:]
	}
}

func (as *answers) add(a answer) {
	if as.byKey == nil {
		as.byKey = map[string]answer{}
	}
	as.byKey[a.Key] = a
	as.order = append(as.order, a.Key)
	as.bytes += a.size()
}

func (as *answers) part() *answersPart {
	if len(as.sum) == 0 {
		return nil
	}
	p := &answersPart{Sum: as.sum}
	for _, k := range as.order {
		p.List = append(p.List, as.byKey[k])
	}
	return p
}

// dropConfigWrites forgets the configuration writes that succeeded, so that a repetition is carried
// out again. A merge may take the configuration from a member that does not have them.
func (p *answersPart) dropConfigWrites() {
	if p != nil {
		p.List = slices.DeleteFunc(p.List, func(a answer) bool { return a.Err == nil && !a.Light })
	}
}

func (p *answersPart) load() answers {
	var as answers
	if p == nil {
		return as
	}
	as.sum = p.Sum
	for _, a := range p.List[max(0, len(p.List)-maxAnswers):] {
		if _, twice := as.byKey[a.Key]; !twice {
			as.add(a)
		}
	}
	return as
}

// asError makes an error one that can be remembered.
func asError(err error) *cib.Error {
	if err == nil {
		return nil
	}
	if e, ok := errors.AsType[*cib.Error](err); ok {
		return new(*e) // the engine fills its copy in
	}
	return &cib.Error{Code: cib.CodeSoftware, Msg: err.Error()}
}
