// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package client

import (
	"context"
	"strings"

	"google.golang.org/grpc"

	"github.com/quorate/quorate/messaging"
	pb "github.com/quorate/quorate/proto/messaging/v1"
)

var _ messaging.Detector = (*Bus)(nil)

// ReportGone reports evidence that a silent member is gone.
func (b *Bus) ReportGone(ctx context.Context, e messaging.Evidence) error {
	_, err := pb.NewDetectorClient(b.conn).ReportGone(ctx, &pb.ReportGoneRequest{
		Silence: &pb.Silence{Node: uint32(e.Node), Period: e.Period},
		Source:  e.Source,
		Detail:  strings.ToValidUTF8(e.Detail, "?"), // the text may come from an agent, and protobuf requires UTF-8
	})
	return b.err(err)
}

// WatchSilence watches the list of silent members.
func (b *Bus) WatchSilence(ctx context.Context) (messaging.SilenceWatch, error) {
	wctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stream, err := pb.NewDetectorClient(b.conn).WatchSilence(wctx, &pb.WatchSilenceRequest{})
	if err != nil {
		cancel()
		return nil, b.err(err)
	}
	w := &silenceWatch{cancel: cancel, lists: make(chan []messaging.Silence, 1), ended: make(chan struct{})}
	go w.run(b, stream)
	return w, nil
}

type silenceWatch struct {
	cancel context.CancelFunc
	lists  chan []messaging.Silence // holds the latest unread list
	ended  chan struct{}
	err    error // set before ended is closed
}

// run receives lists from the daemon. A new list replaces one that the caller has not read.
func (w *silenceWatch) run(b *Bus, stream grpc.ServerStreamingClient[pb.WatchSilenceResponse]) {
	defer close(w.ended)
	for {
		r, err := stream.Recv()
		if err != nil {
			w.err = closeError(b.err(err))
			return
		}
		var list []messaging.Silence
		for _, s := range r.GetSilences() {
			list = append(list, messaging.Silence{Node: messaging.NodeID(s.GetNode()), Period: s.GetPeriod()})
		}
		select {
		case <-w.lists:
		default:
		}
		w.lists <- list
	}
}

// Next returns the latest list, or waits for a new one if the caller has already seen it.
func (w *silenceWatch) Next(ctx context.Context) ([]messaging.Silence, error) {
	select {
	case list := <-w.lists:
		return list, nil
	case <-w.ended:
		return nil, w.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Close ends the watch.
func (w *silenceWatch) Close() error {
	w.cancel()
	<-w.ended
	return nil
}
