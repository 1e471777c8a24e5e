// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package server

import (
	"context"

	"google.golang.org/grpc"

	"github.com/quorate/quorate/messaging"
	pb "github.com/quorate/quorate/proto/messaging/v1"
)

// detectorService serves a [messaging.Detector].
type detectorService struct {
	pb.UnimplementedDetectorServer
	detector messaging.Detector
}

// WatchSilence streams the list of silent members to the client.
func (s *detectorService) WatchSilence(_ *pb.WatchSilenceRequest, stream grpc.ServerStreamingServer[pb.WatchSilenceResponse]) error {
	w, err := s.detector.WatchSilence(stream.Context())
	if err != nil {
		return err
	}
	defer func() { _ = w.Close() }()
	for {
		silences, err := w.Next(stream.Context())
		if err != nil {
			return err
		}
		out := &pb.WatchSilenceResponse{}
		for _, silence := range silences {
			out.Silences = append(out.Silences, &pb.Silence{Node: uint32(silence.Node), Period: silence.Period})
		}
		if err := stream.Send(out); err != nil {
			return err
		}
	}
}

// ReportGone passes evidence about a silent member to the engine.
func (s *detectorService) ReportGone(ctx context.Context, req *pb.ReportGoneRequest) (*pb.ReportGoneResponse, error) {
	return &pb.ReportGoneResponse{}, s.detector.ReportGone(ctx, messaging.Evidence{
		Node:   messaging.NodeID(req.GetSilence().GetNode()),
		Period: req.GetSilence().GetPeriod(),
		Source: req.GetSource(),
		Detail: req.GetDetail(),
	})
}
