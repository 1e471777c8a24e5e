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

// coresName is what the header of a recording says, layout what its states and
// events are made of.
const coresName = "messaging"

var layout = sync.OnceValue(func() uint32 {
	types := []reflect.Type{reflect.TypeFor[Cores]()}
	for _, m := range methods[1:] {
		types = append(types, reflect.TypeOf(m.f))
	}
	return image.Layout(types...)
})

// The faults of a replay.
var (
	ErrCores = errors.New("tape: a recording of something else")
	// ErrLayout tells that the recorded cores had other fields or methods.
	ErrLayout = errors.New("tape: the recording is of another version of the cores: the program that made it can read it")
	ErrEvent  = errors.New("tape: no event of these cores")
	// ErrDiffers tells that the replay did something else than the recorded cores.
	ErrDiffers = errors.New("tape: the replay differs from what was recorded")
	// ErrPanicked tells that a replayed core panicked.
	ErrPanicked = errors.New("tape: the core panicked")
)

// Check tells whether this program can read a recording.
func Check(h recorder.Header) error {
	switch {
	case h.Cores != coresName:
		return fmt.Errorf("%w: %q", ErrCores, h.Cores)
	case h.Layout != layout():
		return fmt.Errorf("%w (%s)", ErrLayout, h.Program)
	}
	return nil
}

// A Report is what a replay found.
type Report struct {
	Segments int
	Events   int
	// Cores are the replayed cores at their end.
	Cores Cores
}

// A Played is one event of a replay: what came, what the core answered, and the
// cores after it. It is valid until the next event.
type Played struct {
	At time.Duration
	// Event is what the ring took, nil for a call of another core.
	Event   totem.Event
	Actions []totem.Action
	Cores   *Cores
}

// A Player replays recordings. Its zero value does so for those of the engine.
type Player struct {
	// Show, if set, is called after each event.
	Show func(Played)
	// Head is how many bytes stand before a message of the groups in what the ring
	// delivers: a simulation has some.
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
			return rep, fmt.Errorf("%w: the state at the end of segment %d is not that at the beginning of the next", ErrDiffers, i)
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
		return rep, fmt.Errorf("%w: the state at the end", ErrDiffers)
	}
	return rep, nil
}

// play plays one event; heard is the checksum of what the groups answered since the
// ring's last one. The state comes from a file: what a true core never has may make
// this one panic, which is an answer and no reason to end.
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
		sum, heard = totem.Sum(played.Actions)^heard, p.follow(c, played.Actions)
	} else {
		f, args, err := decodeCall(r)
		if err != nil {
			return 0, err
		}
		if out := f.Call(append([]reflect.Value{c.of(f.Type().In(0))}, args...)); len(out) > 0 {
			sum = sumOf(out[0].Interface())
		}
	}
	if p.Show != nil {
		p.Show(played)
	}
	if sum != r.Sum {
		return 0, fmt.Errorf("%w: %s was answered otherwise (checksum %08x, recorded %08x)", ErrDiffers, Text(*r), sum, r.Sum)
	}
	return heard, nil
}

// follow hands the groups what the ring delivers.
func (p *Player) follow(c *Cores, as []totem.Action) (heard uint32) {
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

// of finds the core that has methods of a type.
func (c *Cores) of(t reflect.Type) reflect.Value {
	for _, v := range reflect.ValueOf(*c).Fields() {
		if v.Type() == t {
			return v
		}
	}
	panic(fmt.Sprintf("tape: no core is a %s", t))
}

// decodeCall reads a call of another core than the ring, without the core.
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
