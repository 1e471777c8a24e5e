// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package compress

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/klauspost/compress/zlib"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"

	"github.com/quorate/quorate/messaging"
)

// DefaultThreshold is the default minimum size of a body to be compressed, in bytes.
const DefaultThreshold = 100

// ErrMalformed indicates that a body cannot be decompressed.
var ErrMalformed = errors.New("compress: malformed body")

// The compression formats. These numbers are part of the wire format.
const (
	formatZlib = 1
	formatLZ4  = 2
	formatZstd = 7
)

// A Packer compresses message bodies with one compression algorithm. (In corosync.conf, the algorithm is called
// the "model".) A Packer is safe for concurrent use.
type Packer struct {
	format    byte
	threshold int
	// The pack function compresses src and appends the result to dst. It returns false if the result does not fit into
	// the spare capacity of dst. The caller provides less spare capacity than len(src), so a successful result is
	// always shorter than the input.
	pack func(dst, src []byte) (out []byte, ok bool)
}

// New creates a Packer. The model is the compression algorithm: zlib, lz4, lz4hc or zstd. A level
// of 0 selects the algorithm's default, and a level that is too high selects its maximum. The lz4
// algorithm ignores the level. A threshold of 0 selects [DefaultThreshold].
func New(model string, level, threshold int) (*Packer, error) {
	p := &Packer{threshold: threshold}
	if threshold == 0 {
		p.threshold = DefaultThreshold
	}
	switch model {
	case "zlib":
		p.format, p.pack = formatZlib, zlibPacker(level)
	case "lz4":
		p.format, p.pack = formatLZ4, blockPacker(func() lz4Blocks { return &lz4.Compressor{} })
	case "lz4hc":
		depth := levelsLZ4[min(level, len(levelsLZ4)-1)]
		p.format, p.pack = formatLZ4, blockPacker(func() lz4Blocks { return &lz4.CompressorHC{Level: depth} })
	case "zstd":
		effort := zstd.SpeedDefault
		if level > 0 {
			effort = zstd.EncoderLevelFromZstd(level)
		}
		w, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(effort), zstd.WithEncoderCRC(false), zstd.WithLowerEncoderMem(true))
		if err != nil {
			return nil, fmt.Errorf("compress: %w", err)
		}
		p.format, p.pack = formatZstd, func(dst, src []byte) ([]byte, bool) { return w.EncodeAll(src, dst), true }
	default:
		return nil, fmt.Errorf("compress: unknown model %q: use zlib, lz4, lz4hc or zstd", model)
	}
	return p, nil
}

// levelsLZ4 maps a configured compression level to the corresponding level of lz4hc. The entry at index 0 is the
// default.
var levelsLZ4 = []lz4.CompressionLevel{
	lz4.Level9, lz4.Level1, lz4.Level2, lz4.Level3, lz4.Level4, lz4.Level5, lz4.Level6, lz4.Level7,
	lz4.Level8, lz4.Level9,
}

type lz4Blocks interface {
	CompressBlock(src, dst []byte) (int, error)
}

func blockPacker(make func() lz4Blocks) func(dst, src []byte) ([]byte, bool) {
	pool := sync.Pool{New: func() any { return make() }}
	return func(dst, src []byte) ([]byte, bool) {
		c := pool.Get().(lz4Blocks) //nolint:errcheck,forcetypeassert // the pool has nothing else
		defer pool.Put(c)
		n, err := c.CompressBlock(src, dst[len(dst):cap(dst)])
		return dst[:len(dst)+n], err == nil && n > 0
	}
}

func zlibPacker(level int) func(dst, src []byte) ([]byte, bool) {
	if level == 0 {
		level = zlib.DefaultCompression
	}
	level = min(level, zlib.BestCompression)
	var pool sync.Pool
	return func(dst, src []byte) ([]byte, bool) {
		b := bytes.NewBuffer(dst)
		w, ok := pool.Get().(*zlib.Writer)
		if ok {
			w.Reset(b)
		} else {
			w, _ = zlib.NewWriterLevel(b, level) // level is valid
		}
		defer pool.Put(w)
		_, err := w.Write(src)
		err = errors.Join(err, w.Close())
		return b.Bytes(), err == nil
	}
}

// Pack returns the compressed body. It returns nil if body is below the threshold, if
// compression does not make it shorter, or if p is nil.
//
// The layout is the format (one byte), the original length (a uvarint), and the
// compressed data.
func (p *Packer) Pack(body []byte) []byte {
	if p == nil || len(body) < p.threshold || len(body) < 2 {
		return nil
	}
	head := binary.AppendUvarint([]byte{p.format}, uint64(len(body)))
	dst := append(make([]byte, 0, len(body)), head[:min(len(head), len(body))]...)
	out, ok := p.pack(dst, body)
	if !ok || len(out) >= len(body) {
		return nil
	}
	return out
}

// Size returns the original length that is recorded in a compressed body, or 0 if the
// recorded length is invalid.
func Size(packed []byte) int {
	_, size, _ := split(packed)
	return size
}

func split(packed []byte) (format byte, size int, data []byte) {
	if len(packed) == 0 {
		return 0, 0, nil
	}
	n, used := binary.Uvarint(packed[1:])
	if used <= 0 || n == 0 || n > messaging.MaxMessage {
		return 0, 0, nil
	}
	return packed[0], int(n), packed[1+used:]
}

// zstdDecoder returns a decoder that never writes beyond the capacity of its output buffer.
var zstdDecoder = sync.OnceValues(func() (*zstd.Decoder, error) {
	return zstd.NewReader(nil, zstd.WithDecodeAllCapLimit(true),
		zstd.WithDecoderMaxWindow(messaging.MaxMessage), zstd.WithDecoderLowmem(true))
})

// Unpack decompresses a body.
func Unpack(packed []byte) ([]byte, error) {
	format, size, data := split(packed)
	if size == 0 {
		return nil, ErrMalformed
	}
	out, n := make([]byte, size), 0
	var err error
	switch format {
	case formatZlib:
		n, err = decompressZlib(out, data)
	case formatLZ4:
		n, err = lz4.UncompressBlock(data, out)
	case formatZstd:
		var d *zstd.Decoder
		if d, err = zstdDecoder(); err == nil {
			var all []byte
			all, err = d.DecodeAll(data, out[:0])
			n = len(all)
		}
	default:
		err = fmt.Errorf("format %d", format)
	}
	if err == nil && n != size {
		err = errors.New("the decompressed data is shorter than its header says")
	}
	if err != nil {
		return nil, fmt.Errorf("%w: decompressed %d of %d bytes: %w", ErrMalformed, n, size, err)
	}
	return out, nil
}

// decompressZlib decompresses zlib data into the buffer out. The result must fill the buffer
// exactly and have a valid checksum.
func decompressZlib(out, data []byte) (int, error) {
	r, err := zlib.NewReader(bytes.NewReader(data))
	if err != nil {
		return 0, err
	}
	n, err := io.ReadFull(r, out)
	if err != nil {
		return n, err
	}
	if more, err := r.Read(make([]byte, 1)); more > 0 || err != io.EOF {
		return n + more, errors.Join(errors.New("the decompressed data does not have the length that its header says"), err)
	}
	return n, nil
}
