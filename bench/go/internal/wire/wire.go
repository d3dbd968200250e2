// Package wire lets gRPC carry ready bytes, and reads responses without decoding or copying resources.
package wire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/encoding/protowire"
)

// Head is what is taken from a response. In xDS and MCP alike the version is field 1, the nonce field 5.
type Head struct {
	ResourcesField   protowire.Number
	Version, Nonce   string
	Resources, Bytes int
}

// Field appends a text, or an encoded message.
func Field(to []byte, number protowire.Number, value string) []byte {
	return protowire.AppendString(protowire.AppendTag(to, number, protowire.BytesType), value)
}

// Codec sends a []byte or a mem.BufferSlice, and receives into a *Head or a *[]byte.
type Codec struct{}

// Name keeps the content type that of protobuf.
func (Codec) Name() string { return "proto" }

// Marshal passes the bytes on.
func (Codec) Marshal(value any) (mem.BufferSlice, error) {
	if pieces, ok := value.(mem.BufferSlice); ok {
		return pieces, nil
	}
	return mem.BufferSlice{mem.SliceBuffer(value.([]byte))}, nil
}

// Unmarshal walks the fields at the top of a message.
func (Codec) Unmarshal(data mem.BufferSlice, into any) error {
	if whole, ok := into.(*[]byte); ok {
		*whole = data.Materialize()
		return nil
	}
	head := into.(*Head)
	*head = Head{ResourcesField: head.ResourcesField, Bytes: data.Len()}
	at := &cursor{rest: data}
	for at.more() {
		if err := head.read(at); err != nil {
			return err
		}
	}
	return nil
}

func (head *Head) read(at *cursor) error {
	tag, noTag := binary.ReadUvarint(at)
	value, noValue := binary.ReadUvarint(at)
	number, kind := protowire.DecodeTag(tag)
	switch {
	case noTag != nil || noValue != nil:
		return errors.Join(noTag, noValue)
	case kind == protowire.VarintType:
		return nil
	case kind != protowire.BytesType:
		return fmt.Errorf("field %d has wire type %d", number, kind)
	case number == 1:
		return at.pass(int(value), &head.Version)
	case number == 5:
		return at.pass(int(value), &head.Nonce)
	case number == head.ResourcesField:
		head.Resources++
	}
	return at.pass(int(value), nil)
}

type cursor struct {
	here []byte
	rest mem.BufferSlice
}

func (c *cursor) more() bool {
	for len(c.here) == 0 && len(c.rest) > 0 {
		c.here, c.rest = c.rest[0].ReadOnlyData(), c.rest[1:]
	}
	return len(c.here) > 0
}

func (c *cursor) ReadByte() (byte, error) {
	if !c.more() {
		return 0, io.ErrUnexpectedEOF
	}
	first := c.here[0]
	c.here = c.here[1:]
	return first, nil
}

// pass moves on by so many bytes, and adds them to `text` unless that is nil.
func (c *cursor) pass(length int, text *string) error {
	for length > 0 {
		if !c.more() {
			return io.ErrUnexpectedEOF
		}
		step := min(length, len(c.here))
		if text != nil {
			*text += string(c.here[:step])
		}
		c.here, length = c.here[step:], length-step
	}
	return nil
}
