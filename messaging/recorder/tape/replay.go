// SPDX-FileCopyrightText: The Quorate authors
// SPDX-License-Identifier: GPL-2.0-or-later

package tape

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/messaging/recorder"
	"github.com/quorate/quorate/messaging/recorder/image"
	"github.com/quorate/quorate/messaging/totem"
)

// coresName is the value of Header.Cores in this package's recordings.
const coresName = "messaging"

var layout = sync.OnceValue(func() uint32 {
	types := []reflect.Type{reflect.TypeFor[Cores]()}
	for _, m := range methods[1:] {
		types = append(types, reflect.TypeOf(m.f))
	}
	return image.Layout(types...)
})

// Errors returned by a replay.
var (
	ErrCores = errors.New("tape: the recording does not come from the messaging layer")
	// ErrLayout indicates that the recording was made by a build whose state machines have
	// different fields or methods.
	ErrLayout = errors.New("tape: the recording is from another version of the messaging daemon; read it with the program that wrote it")
	ErrEvent  = errors.New("tape: the recording contains an unknown event")
	// ErrDiffers indicates that the state machines behaved differently in the replay than
	// in the recording.
	ErrDiffers = errors.New("tape: the replay differs from what was recorded")
	// ErrPanicked indicates that a state machine panicked during the replay.
	ErrPanicked = errors.New("tape: a state machine panicked during the replay")
)

// Check returns an error if this program cannot read a recording with header h.
func Check(h recorder.Header) error {
	switch {
	case h.Cores != coresName:
		return fmt.Errorf("%w: %q", ErrCores, h.Cores)
	case h.Layout != layout():
		return fmt.Errorf("%w (%s)", ErrLayout, h.Program)
	}
	return nil
}

// A Report summarizes a replay.
type Report struct {
	Segments int
	Events   int
	// Cores holds the replayed state machines in their final state.
	Cores Cores
}

// A Played value describes one replayed event: the event itself, its output, and the resulting
// state of all state machines. The value is valid until the next event is replayed.
type Played struct {
	At time.Duration
	// Event is the input to the Totem state machine, or nil if the record is a call to
	// another state machine.
	Event   totem.Event
	Actions []totem.Action
	Cores   *Cores
}

// A Player replays recordings. The zero value works for the engine's recordings.
type Player struct {
	// Show, if set, is called after each event.
	Show func(Played)
	// Head is the length of a prefix, in bytes. In each message that the ring delivers, the prefix comes before the
	// process group message. Only the simulation adds such a prefix.
	Head int
}

// Replay plays a recording.
func (p *Player) Replay(rec *recorder.Recording) (rep Report, err error) {
	if err := Check(rec.Header); err != nil {
		return rep, err
	}
	for i := range rec.Segments {
		s := &rec.Segments[i]
		if i > 0 && !bytes.Equal(rep.Cores.state(), s.State) {
			return rep, fmt.Errorf("%w: the state at the end of segment %d differs from the state at the start of the next segment",
				ErrDiffers, i)
		}
		if rep.Cores, err = restore(s.State); err != nil {
			return rep, fmt.Errorf("tape: segment %d: %w", i+1, err)
		}
		heard := uint32(0)
		for k := range s.Records {
			if heard, err = p.play(&rep.Cores, &s.Records[k], heard); err != nil {
				return rep, fmt.Errorf("segment %d, event %d at %v: %w", i+1, k+1, s.Records[k].At, err)
			}
			rep.Events++
		}
		rep.Segments++
	}
	if rep.Segments > 0 && len(rec.Final) > 0 && !bytes.Equal(rep.Cores.state(), rec.Final) {
		return rep, fmt.Errorf("%w: the final state is different", ErrDiffers)
	}
	return rep, nil
}

// play replays one event. The last parameter is a checksum of everything that the process group state machine has
// output since the previous ring event. If a state machine panics, play recovers and returns an error. Such a
// panic is possible because the state was read from a file and might be invalid.
func (p *Player) play(c *Cores, r *recorder.Record, heard uint32) (_ uint32, err error) {
	defer func() {
		if x := recover(); x != nil {
			err = fmt.Errorf("%w: %v", ErrPanicked, x)
		}
	}()
	played := Played{At: r.At, Cores: c}
	var sum uint32
	if len(r.Event) > 0 && r.Event[0] == ringEvent {
		if played.Event, err = totem.DecodeEvent(r.Event[1:]); err != nil {
			return 0, err
		}
		played.Actions = c.Ring.Step(r.At, played.Event)
		sum, heard = totem.Sum(played.Actions)^heard, p.forwardToGroups(c, played.Actions)
	} else {
		f, args, err := decodeCall(r)
		if err != nil {
			return 0, err
		}
		if out := f.Call(append([]reflect.Value{c.byType(f.Type().In(0))}, args...)); len(out) > 0 {
			sum = sumOf(out[0].Interface())
		}
	}
	if p.Show != nil {
		p.Show(played)
	}
	if sum != r.Sum {
		return 0, fmt.Errorf("%w: %s had a different result (checksum %08x, recorded %08x)", ErrDiffers, Text(*r), sum, r.Sum)
	}
	return heard, nil
}

// forwardToGroups takes the messages that the ring has delivered, and passes them to the process group state machine.
func (p *Player) forwardToGroups(c *Cores, as []totem.Action) (heard uint32) {
	if c.Groups == nil {
		return 0
	}
	for _, a := range as {
		switch a := a.(type) {
		case *totem.Deliver:
			heard = sumGroups(heard, c.Groups.Deliver(a.From, a.Body[p.Head:]))
		case *totem.ConfChange:
			if a.Kind == totem.Transitional {
				c.Groups.Transitional(a.Members)
			} else {
				heard = sumGroups(heard, c.Groups.Regular(a.Ring, a.Members, nil))
			}
		}
	}
	return heard
}

// byType returns the state machine that has the given type.
func (c *Cores) byType(t reflect.Type) reflect.Value {
	for _, v := range reflect.ValueOf(*c).Fields() {
		if v.Type() == t {
			return v
		}
	}
	panic(fmt.Sprintf("tape: the recording has no state machine of type %s", t))
}

// decodeCall decodes a recorded call to any state machine other than Totem. The returned
// arguments do not include the receiver.
func decodeCall(r *recorder.Record) (f reflect.Value, args []reflect.Value, err error) {
	if len(r.Event) == 0 || int(r.Event[0]) >= len(methods) {
		return f, nil, ErrEvent
	}
	f = reflect.ValueOf(methods[r.Event[0]].f)
	b := r.Event[1:]
	for i := 1; i < f.Type().NumIn(); i++ {
		a := reflect.New(f.Type().In(i))
		if i == 1 && a.Type() == reflect.TypeFor[*time.Duration]() {
			a.Elem().SetInt(int64(r.At))
		} else if b, err = image.Load(b, a.Interface()); err != nil {
			return f, nil, fmt.Errorf("%w: %s: %w", ErrEvent, methods[r.Event[0]].name, err)
		}
		args = append(args, a.Elem())
	}
	if len(b) > 0 {
		return f, nil, ErrEvent
	}
	return f, args, nil
}

// Text describes a recorded event.
func Text(r recorder.Record) string {
	if len(r.Event) > 0 && r.Event[0] == ringEvent {
		ev, err := totem.DecodeEvent(r.Event[1:])
		if err != nil {
			return err.Error()
		}
		return totem.EventString(ev)
	}
	_, args, err := decodeCall(&r)
	if err != nil {
		return err.Error()
	}
	words := make([]string, len(args))
	for i, a := range args {
		words[i] = fmt.Sprintf("%+v", a.Interface())
	}
	return methods[r.Event[0]].name + "(" + strings.Join(words, ", ") + ")"
}
