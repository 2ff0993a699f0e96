// SPDX-License-Identifier: Apache-2.0

package testhosts

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net"
	"os/exec"
	"regexp"
	"sync"
	"time"
)

// packetHeader matches the line that tcpdump prints before the text of a packet.
var packetHeader = regexp.MustCompile(`^\d\d:\d\d:\d\d\.\d{6} `)

// Capture looks for words in the packets that arrive at the router of rented hosts, also in those that it drops. It leaves out SSH, whose
// uploads would make it miss other packets.
type Capture struct {
	network   *Network
	container string
	words     []string
	// ended is closed with the end of tcpdump. Then problems has its messages.
	ended    chan struct{}
	problems bytes.Buffer

	mutex     sync.Mutex
	sightings map[string]Sighting
	// probe is a further word, by which Take knows that all earlier packets were read.
	probe string
}

// Sighting describes the packets that have had a word.
type Sighting struct {
	Packets int
	// First and Last have the time and the addresses of a packet.
	First, Last string
}

// Capture returns when the capture runs. It ends with Stop, or with the network.
func (n *Network) Capture(ctx context.Context, words ...string) (*Capture, error) {
	c := &Capture{network: n, container: n.ID + "-capture-" + rand.Text()[:8], words: words, ended: make(chan struct{}), sightings: map[string]Sighting{}}
	command := exec.Command("docker", "run", "--rm", "--pull=never", "--name", c.container, "--label", n.label(), "--log-driver=none",
		"--network=container:"+n.router(), Tools.String(), "tcpdump", "-i", "any", "-Q", "in", "-nqlA", "-s", "600", "-B", "32768", "ip and not tcp port 22")
	command.Stderr = &c.problems
	output, err := command.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := command.Start(); err != nil {
		return nil, err
	}
	go func() {
		defer close(c.ended)
		c.read(output)
		_ = command.Wait() // Take reports the end
	}()
	_, err = c.Take(ctx)
	return c, err
}

func (c *Capture) read(output io.Reader) {
	var header string
	for lines := bufio.NewScanner(output); lines.Scan(); {
		if packetHeader.Match(lines.Bytes()) {
			header = lines.Text()
			continue
		}
		c.mutex.Lock()
		for _, word := range c.words {
			if seen := c.sightings[word]; bytes.Contains(lines.Bytes(), []byte(word)) {
				if seen.Packets++; seen.Packets == 1 {
					seen.First = header
				}
				seen.Last = header
				c.sightings[word] = seen
			}
		}
		if bytes.Contains(lines.Bytes(), []byte(c.probe)) {
			c.probe = ""
		}
		c.mutex.Unlock()
	}
}

// Take returns the words that have shown since the last call. It fails unless the capture sees a probe, so an empty result is evidence.
func (c *Capture) Take(ctx context.Context) (map[string]Sighting, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	socket, err := net.ListenUDP("udp4", &net.UDPAddr{IP: net.ParseIP(c.network.address(1))})
	if err != nil {
		return nil, err
	}
	defer socket.Close()
	probe := rand.Text()
	c.mutex.Lock()
	c.probe = probe
	c.mutex.Unlock()
	for {
		if _, err := socket.WriteToUDP([]byte(probe), &net.UDPAddr{IP: net.ParseIP(c.network.address(gatewayByte)), Port: 9}); err != nil {
			return nil, err
		}
		select {
		case <-c.ended:
			return nil, fmt.Errorf("the capture at the router has ended: %s", &c.problems)
		case <-ctx.Done():
			return nil, fmt.Errorf("the capture at the router does not see its probe: %w", ctx.Err())
		case <-time.After(100 * time.Millisecond):
		}
		if sightings := c.takeAfterProbe(); sightings != nil {
			return sightings, nil
		}
	}
}

func (c *Capture) takeAfterProbe() map[string]Sighting {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.probe != "" {
		return nil
	}
	sightings := c.sightings
	c.sightings = map[string]Sighting{}
	return sightings
}

// Stop ends the capture.
func (c *Capture) Stop(ctx context.Context) error {
	if _, err := docker(ctx, nil, "kill", c.container); err != nil {
		return err
	}
	<-c.ended
	return nil
}
