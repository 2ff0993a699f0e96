// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	gwebsocket "github.com/gorilla/websocket"
	"k8s.io/client-go/transport/websocket"
	"k8s.io/streaming/pkg/httpstream"
)

const (
	// channelProtocol sends channels over a WebSocket: each message starts with its channel number. A
	// port-forward has channel 0 for data and channel 1 for errors from the kubelet. The first message on each
	// contains the port. All supported nodes have this protocol. Unlike SPDY, it has no header compression,
	// which takes most of a megabyte per connection.
	channelProtocol = "v4.channel.k8s.io"
	dataChannel     = 0
	errorChannel    = 1

	// maxMessageWrite is the maximum data in one message. It fits into the socket's buffer, because nodes take
	// each frame for a message.
	maxMessageWrite = 32 << 10
	// maxMessageRead is the maximum size of received messages.
	maxMessageRead = 1 << 20
	// closeTimeout limits sending the close message.
	closeTimeout = 100 * time.Millisecond
)

func (f *portForwarder) dialWebSocket(ctx context.Context, target *url.URL, address podAddress) (net.Conn, error) {
	transport, holder, err := websocket.RoundTripperFor(f.config)
	if err != nil {
		return nil, fmt.Errorf("make client: %w", err)
	}
	withPort := *target
	withPort.RawQuery = url.Values{"ports": {strconv.Itoa(address.port)}}.Encode()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, withPort.String(), nil)
	if err != nil {
		return nil, err
	}
	socket, err := websocket.Negotiate(transport, holder, request, channelProtocol)
	var failure *httpstream.UpgradeFailureError
	if errors.As(err, &failure) {
		return nil, upgradeRefusedError{failure.Cause}
	}
	if err != nil {
		return nil, err
	}
	socket.SetReadLimit(maxMessageRead)
	return &webSocketConn{Conn: socket, address: address}, nil
}

// webSocketConn is a connection to the port of a Pod over a WebSocket.
type webSocketConn struct {
	*gwebsocket.Conn
	address podAddress
	// portReceived is true for channels whose first message, the port, has arrived.
	portReceived [2]bool
	// unread is the rest of the last message.
	unread []byte

	writeMu       sync.Mutex
	writeDeadline atomic.Pointer[time.Time]
}

func (c *webSocketConn) Read(into []byte) (int, error) {
	for len(c.unread) == 0 {
		_, message, err := c.ReadMessage()
		var end *gwebsocket.CloseError
		if errors.As(err, &end) {
			return 0, io.EOF
		}
		if err != nil {
			return 0, err
		}
		if len(message) == 0 || message[0] > errorChannel {
			continue
		}
		channel, content := message[0], message[1:]
		switch {
		case !c.portReceived[channel]:
			c.portReceived[channel] = true
		case channel == errorChannel:
			return 0, forwardError(content)
		default:
			c.unread = content
		}
	}
	n := copy(into, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}

func (c *webSocketConn) Write(from []byte) (int, error) {
	c.writeMu.Lock()
	defer c.writeMu.Unlock()
	if by := c.writeDeadline.Load(); by != nil {
		if err := c.Conn.SetWriteDeadline(*by); err != nil {
			return 0, err
		}
	}
	written := 0
	for written < len(from) {
		part := from[written:min(written+maxMessageWrite, len(from))]
		message, err := c.NextWriter(gwebsocket.BinaryMessage)
		if err != nil {
			return written, err
		}
		// Close returns the errors of these writes.
		_, _ = message.Write([]byte{dataChannel})
		_, _ = message.Write(part)
		if err := message.Close(); err != nil {
			return written, err
		}
		written += len(part)
	}
	return written, nil
}

// Close sends a close message; otherwise the node reports an error.
func (c *webSocketConn) Close() error {
	_ = c.WriteControl(gwebsocket.CloseMessage, gwebsocket.FormatCloseMessage(gwebsocket.CloseNormalClosure, ""), time.Now().Add(closeTimeout))
	return c.Conn.Close()
}

func (c *webSocketConn) SetDeadline(at time.Time) error {
	return errors.Join(c.SetReadDeadline(at), c.SetWriteDeadline(at))
}

// SetWriteDeadline also affects a write in progress. The socket's own deadline may be set only by the writer.
func (c *webSocketConn) SetWriteDeadline(at time.Time) error {
	c.writeDeadline.Store(&at)
	return c.NetConn().SetWriteDeadline(at)
}

func (c *webSocketConn) LocalAddr() net.Addr  { return c.address }
func (c *webSocketConn) RemoteAddr() net.Addr { return c.address }

var _ net.Conn = (*webSocketConn)(nil)
