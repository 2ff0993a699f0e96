// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/slipway-project/slipway/test/testimages"
)

// soakClient writes one row after the other through the LoadBalancer, from outside the cluster.
type soakClient struct {
	http *http.Client

	mu sync.Mutex
	// addresses stand for the records of a name. The client uses the first, and moves it to the end after a failure.
	addresses []string
	writes    []soakWrite // the index is the row
}

type soakWrite struct {
	at time.Time
	// problem is empty if the database has acknowledged the row.
	problem string
	// givenUp is true if the administrator has consented to its loss.
	givenUp bool
}

func startSoakClient(t *testing.T, address string) *soakClient {
	// With this source address, no request leaves the machine after the network of the hosts is removed.
	local := testimages.Listen(t, address)
	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: local.Addr().(*net.TCPAddr).IP}}
	local.Close()
	return startSoakClientWith(t, []string{address}, dialer.DialContext)
}

func startSoakClientWith(t *testing.T, addresses []string, dial func(context.Context, string, string) (net.Conn, error)) *soakClient {
	c := &soakClient{addresses: addresses}
	c.http = &http.Client{Timeout: 3 * time.Second, Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}
	var writing sync.WaitGroup
	t.Cleanup(writing.Wait)
	writing.Go(func() {
		for row := 0; t.Context().Err() == nil; row++ {
			problem := unless(c.sql(c.address(), fmt.Sprintf("insert into rows values (%d)", row)), "INSERT 0 1")
			c.mu.Lock()
			c.writes = append(c.writes, soakWrite{at: time.Now(), problem: problem})
			if problem != "" {
				c.addresses = slices.Concat(c.addresses[1:], c.addresses[:1])
			}
			c.mu.Unlock()
			time.Sleep(500 * time.Millisecond)
		}
	})
	return c
}

func (c *soakClient) address() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.addresses[0]
}

func (c *soakClient) setAddresses(addresses []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.addresses = addresses
}

// unless describes an answer, unless it is the wanted one.
func unless(answer, want string) string {
	if answer == want {
		return ""
	}
	return fmt.Sprintf("got %.200q", answer)
}

// get returns the answer, or the text of the error.
func (c *soakClient) get(address, path string) string {
	response, err := c.http.Get("http://" + address + path)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return err.Error()
	}
	return strings.TrimSpace(string(body))
}

func (c *soakClient) sql(address, statement string) string {
	return c.get(address, "/cgi-bin/sql?"+url.QueryEscape(statement))
}

func (c *soakClient) since(start time.Time) []soakWrite {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(c.writes), func(w soakWrite) bool { return w.at.Before(start) })
}

// problem is empty if the last writes have all succeeded. They are so many that luck hides no dead replica.
func (c *soakClient) problem(start time.Time) string {
	const inARow = 12
	writes := c.since(start)
	for _, write := range slices.Backward(writes[max(0, len(writes)-inARow):]) {
		if write.problem != "" {
			return "a write has failed: " + write.problem
		}
	}
	if len(writes) < inARow {
		return "the client has written too little"
	}
	return ""
}

// figures returns the longest time without an acknowledged write, and the number of failed writes.
func (c *soakClient) figures(start time.Time) (outage time.Duration, failed int) {
	last := start
	for _, write := range c.since(start) {
		if outage = max(outage, write.at.Sub(last)); write.problem == "" {
			last = write.at
		} else {
			failed++
		}
	}
	return outage, failed
}

// giveUp consents to the loss of the rows that were acknowledged between two times.
func (c *soakClient) giveUp(from, to time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, write := range c.writes {
		c.writes[i].givenUp = write.givenUp || !write.at.Before(from) && write.at.Before(to)
	}
}

// missingRows describes the acknowledged rows that the database lacks.
func (c *soakClient) missingRows() string {
	writes := c.since(time.Time{})
	answer := "\n" + c.sql(c.address(), "table rows") + "\n"
	var missing []int
	for row, write := range writes {
		if write.problem == "" && !write.givenUp && !strings.Contains(answer, fmt.Sprintf("\n%d\n", row)) {
			missing = append(missing, row)
		}
	}
	if len(missing) == 0 {
		return ""
	}
	return fmt.Sprintf("%d of %d rows, acknowledged from %s to %s, are missing in the answer %.100q", len(missing), len(writes),
		writes[missing[0]].at.Format(time.StampMilli), writes[missing[len(missing)-1]].at.Format(time.StampMilli), answer)
}
