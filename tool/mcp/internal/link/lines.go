package link

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"slices"
	"time"
)

const (
	keptEnd       = 4 << 10 // bytes that are kept of each end of a frame that is too large
	byteOrderMark = "\uFEFF"

	// MaxStall is how long a peer can take to read a message. A busy server may not read.
	MaxStall = 5 * time.Minute
)

// A frame is a line, the data of an event, or the body of a response. If it is too large, it has
// only its two ends, where the id of a message is.
type frame struct {
	data        []byte
	size, limit int
}

func (f *frame) tooLarge() bool { return f.size > f.limit }

// Write adds to the frame.
func (f *frame) Write(part []byte) (int, error) {
	f.size += len(part)
	if len(f.data)+len(part) > cap(f.data) && !f.tooLarge() {
		// Doubling copies a long message less often than append does.
		f.data = slices.Grow(f.data, min(len(f.data), f.limit-len(f.data)))
	}
	if f.tooLarge() && len(f.data) > 2*keptEnd {
		f.data = slices.Delete(f.data, keptEnd, len(f.data)-keptEnd)
	}
	f.data = append(f.data, part...)
	return len(part), nil
}

// parse returns the messages in the frame, or what is wrong with it.
func (f frame) parse() (Packet, *badLine) {
	if !f.tooLarge() {
		if packet, ok := parse(f.data); ok {
			return packet, nil
		}
	}
	return Packet{}, new(examine(f))
}

// readLine returns the next line. With an error, it returns the bytes before the end of the input.
func readLine(from *bufio.Reader, limit int) (frame, error) {
	line := frame{limit: limit}
	for {
		part, err := from.ReadSlice('\n')
		_, _ = line.Write(part)
		if err != bufio.ErrBufferFull {
			line.data = bytes.TrimPrefix(line.data, []byte(byteOrderMark))
			return line, err
		}
	}
}

// A Peer is the other end of a connection.
type Peer string

const (
	TheClient Peer = "client"
	TheServer Peer = "server"
)

// A Reader reads the lines of a peer. A line that cannot be used never ends the connection:
//
//   - A response is replaced by an error for the same request.
//   - A request, and every other line of a client, is answered with an error.
//   - Other lines of a server end no request, because many programs print a log.
type Reader struct {
	Peer  Peer
	Limit int                  // bytes of a line
	Warn  func(problem string) // is called for each such line
	Reply func(line []byte)    // sends an error to the peer
	Other func(line []byte)    // gets the other lines of a server; it can be nil

	Strays *Strays // sees all that [Reader.Each] reads; it can be nil
}

// Each visits the packets, which the visitor may keep, until the input ends or it returns false.
func (r Reader) Each(from io.Reader, visit func(Packet) bool) error {
	buffered := bufio.NewReaderSize(from, 64<<10)
	for {
		line, err := readLine(buffered, r.Limit)
		packet, usable := r.check(line)
		if r.Strays != nil {
			r.Strays.note(packet, nil)
		}
		if usable && !visit(packet) || err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

func (r Reader) check(line frame) (Packet, bool) {
	if len(bytes.TrimSpace(line.data)) == 0 {
		return Packet{}, false
	}
	unfinished := !bytes.HasSuffix(line.data, []byte("\n"))
	if unfinished {
		line.data = append(line.data, '\n') // calls that wait are written after it
	}
	packet, bad := line.parse()
	if bad == nil {
		return packet, true
	}
	if unfinished && bad.isResponse() { // the peer has died while it wrote, which says more
		return Packet{}, false
	}
	return r.reject(line, *bad)
}

// reject handles a bad line, and returns its replacement if it has one.
func (r Reader) reject(line frame, bad badLine) (Packet, bool) {
	problem := "is no JSON-RPC message"
	if bad.beyondLimit {
		problem = bad.problem
	}
	r.Warn(fmt.Sprintf("a line of the %s %s: %.200q", r.Peer, problem, bytes.TrimSpace(line.data)))
	switch {
	case bad.isResponse():
		return bad.replacement(), true
	case r.Peer == TheClient, bad.isJSONRPC && bad.IsRequest():
		r.Reply(bad.refusal())
	case r.Other != nil && !line.tooLarge():
		r.Other(line.data)
	}
	return Packet{}, false
}

// ErrStalled is why the connection to a peer ends that does not read.
var ErrStalled = fmt.Errorf("it has not read a message for %v", MaxStall)

// WriteLine writes a line. If that takes [MaxStall], it calls stalled, which should end the
// connection.
func WriteLine(to io.Writer, line []byte, stalled func(error)) error {
	timer := time.AfterFunc(MaxStall, func() { stalled(ErrStalled) })
	defer timer.Stop()
	_, err := to.Write(line)
	return err
}
