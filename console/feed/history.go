// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package feed

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/cib/document"
	"github.com/quorate/quorate/console/view"
	"github.com/quorate/quorate/crmd"
	"github.com/quorate/quorate/crmd/records"
	"github.com/quorate/quorate/internal/value"
)

const (
	maxMoments = 600
	listAge    = time.Second
)

type past struct {
	wanted chan []records.Input

	mu      sync.Mutex // guards the fields below
	inputs  []records.Input
	nodes   []string
	listed  time.Time
	moments map[records.Input]*view.Moment // nil for an input that is not a valid CIB
}

// Inputs lists the scheduler inputs that the nodes have saved, oldest first. The second result
// names the nodes that responded. After an error, the results are those of the last successful call.
func (f *Feed) Inputs(ctx context.Context) ([]records.Input, []string, error) {
	p := &f.past
	p.mu.Lock()
	inputs, nodes, fresh := p.inputs, p.nodes, time.Since(p.listed) < listAge
	p.mu.Unlock()
	if fresh {
		return inputs, nodes, nil
	}
	inputs, nodes, err := f.Records.Inputs(ctx)
	p.mu.Lock()
	defer p.mu.Unlock()
	if err == nil {
		p.inputs, p.nodes, p.listed = inputs, nodes, time.Now()
	}
	return p.inputs, p.nodes, err
}

// Past returns the cluster state recorded in a saved scheduler input, whose name has the
// form NODE/NAME.
func (f *Feed) Past(ctx context.Context, input string) (*view.Scene, error) {
	node, name, _ := strings.Cut(input, "/")
	data, err := f.Records.Read(ctx, node, name)
	if err != nil {
		return nil, err
	}
	root, err := document.Parse(data)
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", crmd.ErrInvalid, input, err)
	}
	seconds, _ := value.Int(document.Get(root, "execution-date"))
	picture, err := view.Draw(root, time.Unix(seconds, 0))
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", crmd.ErrInvalid, input, err)
	}
	f.mu.Lock()
	now := f.facts
	f.mu.Unlock()
	s := &view.Scene{Picture: picture, Paper: true, Self: node, Changes: now.Changes, Access: now.Access}
	// A saved scheduler input records which nodes were online, but not how many quorum votes
	// they had. Assume that each node had its current number of votes.
	votes := &s.Ring.View
	votes.Quorum, votes.TotalVotes = now.Ring.View.Quorum, now.Ring.View.TotalVotes
	for _, m := range now.Ring.View.Nodes {
		was := slices.ContainsFunc(s.Nodes, func(n *view.Node) bool { return n.Is(m) && n.Online })
		if was && !m.Member {
			m.Votes = max(1, m.Votes)
			votes.TotalVotes += m.Votes
		} else if !was && m.Member {
			votes.TotalVotes -= m.Votes
		}
		m.Member = was
		votes.Nodes = append(votes.Nodes, m)
	}
	return s, nil
}

// Damaged reports whether a saved scheduler input has been loaded and found to be unusable.
func (f *Feed) Damaged(in records.Input) bool {
	f.past.mu.Lock()
	defer f.past.mu.Unlock()
	m, loaded := f.past.moments[in]
	return loaded && m == nil
}

// Moments returns the summaries of the given scheduler inputs. It waits briefly for inputs
// that have not been loaded yet. The second result is the number of inputs that are still
// not loaded after the wait.
func (f *Feed) Moments(ctx context.Context, inputs []records.Input) (list []*view.Moment, missing int) {
	changed := f.Changed()
	list, wanted := f.past.lookUp(inputs)
	if len(wanted) == 0 {
		return list, 0
	}
	select {
	case f.past.wanted <- wanted:
		Pause(ctx, pollPeriod/2, changed)
	default:
	}
	list, wanted = f.past.lookUp(inputs)
	return list, len(wanted)
}

func (p *past) lookUp(inputs []records.Input) (list []*view.Moment, wanted []records.Input) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, in := range inputs {
		if m, read := p.moments[in]; !read {
			wanted = append(wanted, in)
		} else if m != nil {
			list = append(list, m)
		}
	}
	return list, wanted
}

// loadInputsInBackground loads saved scheduler inputs on behalf of the console's pages. A page asks for a batch of
// inputs, which are loaded newest first. Each batch has a short time limit, after which its remaining inputs are
// skipped. A page that is still open asks for the skipped inputs again. A closed page does not, so loading stops soon
// after the user leaves the page.
func (f *Feed) loadInputsInBackground(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case wanted := <-f.past.wanted:
			began := time.Now()
			_, wanted = f.past.lookUp(wanted)
			for _, in := range slices.Backward(wanted) {
				if time.Since(began) > pollPeriod {
					break
				}
				f.loadInput(ctx, in)
			}
			f.Notify()
			Pause(ctx, time.Since(began), nil) // use at most half a CPU
		}
	}
}

func (f *Feed) loadInput(ctx context.Context, in records.Input) {
	var m *view.Moment
	switch s, err := f.Past(ctx, in.String()); {
	case err == nil:
		m, _ = view.Recall(in, s) // the error is shown when the user opens that input
	case !errors.Is(err, crmd.ErrInvalid):
		Pause(ctx, pollPeriod, nil)
		return
	}
	p := &f.past
	p.mu.Lock()
	defer p.mu.Unlock()
	for old := range p.moments {
		if len(p.moments) < maxMoments {
			break
		}
		delete(p.moments, old)
	}
	p.moments[in] = m
}
