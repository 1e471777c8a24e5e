// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package replica

import (
	"crypto/sha256"
	"errors"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/attrs"
	"github.com/quorate/quorate/messaging/protocol"
)

// Limits on the remembered results of requests that have an ID.
const (
	maxAnswers     = 4096
	maxAnswerBytes = 1 << 20
	maxOutput      = 16 << 10 // a longer output is not remembered
)

// versionErrorCodes is the first protocol version in which replicas may word an error differently.
const versionErrorCodes = 6

// A cachedResult is the remembered result of a request that has an ID.
type cachedResult struct {
	Key    string     `codec:"k"` // user name and request ID
	Result cib.Result `codec:"r"`
	Err    *cib.Error `codec:"e,omitempty"`
	Light  bool       `codec:"l,omitempty"` // the request did not need to be stored on disk
}

// error returns a copy of the remembered error, which the caller may modify.
func (a *cachedResult) error() error {
	if a.Err == nil {
		return nil
	}
	return new(*a.Err)
}

func (a *cachedResult) size() int {
	n := len(a.Key) + len(a.Result.Output) + 64
	if a.Err != nil {
		n += len(a.Err.Msg) + len(a.Err.Output)
	}
	return n
}

// resultCache holds the results of the most recent requests. It is part of the
// replicated state, so all replicas must update it identically. The zero value is empty.
type resultCache struct {
	byKey map[string]cachedResult
	order []string // keys, oldest first
	bytes int
	sum   []byte // running hash of every answer that was added
}

// resultCacheWire is the wire form of a resultCache.
type resultCacheWire struct {
	List []cachedResult `codec:"l"`
	Sum  []byte         `codec:"s"`
}

// key returns the deduplication key of a request, or "" if the request has no ID.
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

func (as *resultCache) put(a cachedResult, version protocol.Version) {
	if len(a.Result.Output) > maxOutput {
		a.Result.Output = nil
	}
	compared := a
	if a.Err != nil && version >= versionErrorCodes {
		compared.Err = &cib.Error{Code: a.Err.Code}
	}
	h := sha256.New()
	h.Write(as.sum)
	h.Write(encode(&compared))
	as.sum = h.Sum(nil)
	as.add(a)
	for len(as.order) > maxAnswers || as.bytes > maxAnswerBytes {
		oldest := as.byKey[as.order[0]]
		as.bytes -= oldest.size()
		delete(as.byKey, oldest.Key)
		as.order = as.order[1:]
	}
}

func (as *resultCache) add(a cachedResult) {
	if as.byKey == nil {
		as.byKey = map[string]cachedResult{}
	}
	as.byKey[a.Key] = a
	as.order = append(as.order, a.Key)
	as.bytes += a.size()
}

func (as *resultCache) part() *resultCacheWire {
	if len(as.sum) == 0 {
		return nil
	}
	p := &resultCacheWire{Sum: as.sum}
	for _, k := range as.order {
		p.List = append(p.List, as.byKey[k])
	}
	return p
}

// dropConfigWrites forgets the results of successful configuration writes, so that a retry executes such a write again.
// It is called when a merge replaces the configuration with one that might lack those writes.
func (p *resultCacheWire) dropConfigWrites() {
	if p != nil {
		p.List = slices.DeleteFunc(p.List, func(a cachedResult) bool { return a.Err == nil && !a.Light })
	}
}

func (p *resultCacheWire) load() resultCache {
	var as resultCache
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

// asError converts err to a *cib.Error that can be remembered.
func asError(err error) *cib.Error {
	if err == nil {
		return nil
	}
	if e, ok := errors.AsType[*cib.Error](err); ok {
		return new(*e) // copy it, because the engine modifies the error that it returns
	}
	return &cib.Error{Code: cib.CodeSoftware, Msg: err.Error()}
}
