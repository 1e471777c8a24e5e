// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package ipc

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
	spb "google.golang.org/genproto/googleapis/rpc/status"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

// Numbers of HTTP/2, and bounds of a line.
const (
	firstWindow = 1<<16 - 1
	maxFrame    = 16 << 10
	headerTable = 4 << 10
	lastStream  = 1<<31 - 1

	maxLineRequest = maxFrame - frameHead // gRPC's messages have a head like that of our frames
	lineWindow     = 4 * MaxMessage       // no answer ever waits for room
	maxTimeout     = 99_999_999           // in its unit: gRPC allows eight digits
)

// errNotTaken says that the server has certainly not begun a call.
var errNotTaken = errors.New("ipc: call not taken")

// A line is a gRPC connection for one short call at a time, which its caller writes and
// reads. The library's client hands each call through two more goroutines, and for a tool
// takes longer to set up than the daemon takes to answer. A server sees no difference.
type line struct {
	conn    net.Conn
	unwatch func() bool
	out     *bufio.Writer // keeps its first error for Flush
	frames  *http2.Framer
	encoder *hpack.Encoder
	headers bytes.Buffer // what that makes
	stream  uint32       // of the next call
	room    int          // bytes that the server takes
	taken   uint32       // bytes that it was not given new room for
	ending  bool
}

// newLine begins a connection that ends with a context at the latest.
func newLine(life context.Context, conn net.Conn) (*line, error) {
	if _, _, err := (peerTransport{trusted: trustedServer}).ClientHandshake(life, "", conn); err != nil {
		return nil, err
	}
	var quick io.ReadWriter
	quick, err := newQuickConn(conn)
	if err != nil {
		return nil, err
	}
	if raceDetector { // it learns only from ordinary system calls that an answer follows its request
		quick = conn
	}
	l := &line{conn: conn, out: bufio.NewWriter(quick), stream: 1, room: firstWindow, taken: lineWindow}
	l.unwatch = context.AfterFunc(life, l.hangUp)
	l.encoder = hpack.NewEncoder(&l.headers)
	l.frames = http2.NewFramer(l.out, bufio.NewReader(quick))
	l.frames.ReadMetaHeaders = hpack.NewDecoder(headerTable, nil)
	l.frames.SetMaxReadFrameSize(maxFrame)
	_, _ = l.out.WriteString(http2.ClientPreface)
	_ = l.frames.WriteSettings(http2.Setting{ID: http2.SettingInitialWindowSize, Val: lineWindow})
	return l, nil
}

func (l *line) hangUp() { _ = l.conn.Close() } // who reads learns it there

func (l *line) close() {
	l.unwatch()
	l.hangUp()
}

func (l *line) usable() bool { return !l.ending && l.room >= maxFrame && l.stream < lastStream }

// call returns the server's status. After an error the line is of no use.
func (l *line) call(ctx context.Context, method string, req, reply any) (*status.Status, error) {
	unwatch := context.AfterFunc(ctx, l.hangUp)
	defer func() {
		l.stream += 2
		l.ending = !unwatch() || l.ending
	}()
	if err := l.send(ctx, method, req); err != nil {
		return nil, errNotTaken // the request's end is the last that is written
	}
	body, answer, err := l.receive()
	if err != nil || answer.Code() != codes.OK {
		return answer, err
	}
	if len(body) < frameHead || body[0] != frameMessage || int64(binary.BigEndian.Uint32(body[1:])) != int64(len(body)-frameHead) {
		return nil, errors.New("ipc: the answer is not one message")
	}
	return answer, decodeFrame(frameMessage, body[frameHead:], reply)
}

func (l *line) send(ctx context.Context, method string, req any) error {
	body, err := appendFrame(nil, frameMessage, req)
	if err != nil {
		return err
	}
	l.headers.Reset()
	for _, h := range [][2]string{
		{":method", "POST"},
		{":scheme", "http"},
		{":path", method},
		{":authority", "localhost"},
		{"content-type", "application/grpc"},
		{"te", "trailers"},
	} {
		_ = l.encoder.WriteField(hpack.HeaderField{Name: h[0], Value: h[1]}) // into memory
	}
	if deadline, ok := ctx.Deadline(); ok {
		left := min(max(time.Until(deadline).Milliseconds(), 0)+1, maxTimeout)
		_ = l.encoder.WriteField(hpack.HeaderField{Name: "grpc-timeout", Value: strconv.FormatInt(left, 10) + "m", Sensitive: true})
	}
	if l.taken > MaxMessage {
		_ = l.frames.WriteWindowUpdate(0, l.taken)
		l.taken = 0
	}
	l.room -= len(body)
	_ = l.frames.WriteHeaders(http2.HeadersFrameParam{StreamID: l.stream, BlockFragment: l.headers.Bytes(), EndHeaders: true})
	_ = l.frames.WriteData(l.stream, true, body)
	return l.out.Flush()
}

// receive reads up to the end of the call's stream.
func (l *line) receive() (body []byte, answer *status.Status, err error) {
	for {
		frame, err := l.frames.ReadFrame()
		if err != nil {
			return nil, nil, err
		}
		if frame.Header().StreamID != l.stream {
			if err := l.beside(frame); err != nil {
				return nil, nil, err
			}
			continue
		}
		switch f := frame.(type) {
		case *http2.DataFrame:
			l.taken += f.Length
			if body = append(body, f.Data()...); len(body) > frameHead+MaxMessage {
				return nil, nil, fmt.Errorf("ipc: answer of more than %d bytes", MaxMessage)
			}
			if len(body) == maxFrame { // the first of many
				body = slices.Grow(body, int(min(binary.BigEndian.Uint32(body[1:]), MaxMessage)))
			}
		case *http2.MetaHeadersFrame:
			if f.StreamEnded() {
				return body, statusOf(f.Fields), nil
			}
		case *http2.RSTStreamFrame:
			switch f.ErrCode {
			case http2.ErrCodeRefusedStream:
				return nil, nil, errNotTaken
			case http2.ErrCodeCancel: // by the server's own watch of the deadline
				return nil, status.FromContextError(context.DeadlineExceeded), nil
			}
			return nil, nil, fmt.Errorf("ipc: call reset: %v", f.ErrCode)
		}
	}
}

// beside takes in a frame that is not of the call.
func (l *line) beside(frame http2.Frame) error {
	switch f := frame.(type) {
	case *http2.SettingsFrame:
		if !f.IsAck() {
			_ = l.frames.WriteSettingsAck() // goes with the next call
		}
	case *http2.WindowUpdateFrame:
		if f.StreamID == 0 {
			l.room += int(f.Increment)
		}
	case *http2.PingFrame:
		_ = l.frames.WritePing(true, f.Data)
		_ = l.out.Flush() // the answer may be there even so
	case *http2.GoAwayFrame:
		if l.ending = true; f.LastStreamID < l.stream {
			return errNotTaken
		}
	}
	return nil
}

func statusOf(trailer []hpack.HeaderField) *status.Status {
	s := &spb.Status{Code: int32(codes.Unknown)}
	for _, f := range trailer {
		switch f.Name {
		case "grpc-status":
			if code, err := strconv.ParseInt(f.Value, 10, 32); err == nil {
				s.Code = int32(code)
			}
		case "grpc-message":
			text, _ := url.PathUnescape(f.Value)
			s.Message = cmp.Or(text, f.Value)
		case "grpc-status-details-bin":
			var whole spb.Status
			if b, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(f.Value, "=")); err == nil && proto.Unmarshal(b, &whole) == nil {
				s.Details = whole.GetDetails()
			}
		}
	}
	if s.GetCode() == int32(codes.OK) {
		return nil
	}
	return status.FromProto(s)
}
