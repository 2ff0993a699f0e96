// SPDX-License-Identifier: Apache-2.0

package endpoint

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// Run takes part in the election until the context ends. It then releases the address, unless keep reports that a handover needs it.
func Run(ctx context.Context, c Config, keep func() bool) error {
	api := &monitor{}
	go api.run(ctx, c.Port)
	for last := ""; ctx.Err() == nil; {
		err := c.serve(ctx, api, keep)
		if err == nil {
			break
		}
		// The interface may come back, for example after a restart of the network.
		_, removeErr := c.Remove()
		if text := errors.Join(err, removeErr).Error(); text != last {
			last = text
			log.Printf("cannot hold %s, trying again: %s", c.Address, text)
		}
		time.Sleep(tick)
	}
	return nil
}

// serve runs the election for as long as the interface stays the same.
func (c Config) serve(ctx context.Context, api *monitor, keep func() bool) error {
	u, err := c.findUplink()
	if err != nil {
		return err
	}
	w, err := openWire(u, c.Address)
	if err != nil {
		return err
	}
	defer w.close()
	if err := c.release(w); err != nil { // left by an earlier run
		return err
	}
	e, held, foreign := newElection(u.mac), false, false
	for ctx.Err() == nil {
		h := api.health(time.Now())
		d := e.step(h)
		if err := c.apply(w, d, held); err != nil {
			return err
		}
		if d.hold != held {
			held = d.hold
			log.Print(c.describe(d, u))
		}
		if was := foreign; e.foreign() != was {
			foreign = !was
			if foreign && !isLocal(e.answerer) {
				// The controllers read the beginning of this line from the journal.
				log.Printf("the machine with the MAC address %s uses %s and is no control plane of this cluster, so no control plane takes the address; "+
					"remove it from that machine, or create the cluster with a free address", net.HardwareAddr(e.answerer[:]), c.Address)
			}
		}
		if err := w.listen(tick, e.hear); err != nil {
			return err
		}
		if e.ticks%announceEvery == 0 {
			if now, err := c.findUplink(); err == nil && now != u {
				return fmt.Errorf("interface %s has changed", u.name)
			}
		}
	}
	if keep() {
		return nil
	}
	return c.release(w)
}

func (c Config) apply(w *wire, d decision, held bool) (err error) {
	if d.hold {
		err = c.ensure(w.uplink, lifetime, lifetime-time.Second)
	} else if held {
		_, err = c.Remove()
	}
	if err != nil {
		return err
	}
	err = w.send(d.send)
	if d.announce && err == nil {
		err = w.announce()
	}
	if errors.Is(err, unix.ENOBUFS) || errors.Is(err, unix.EAGAIN) { // a full queue loses a packet, as the network may
		return nil
	}
	return err
}

func (c Config) describe(d decision, u uplink) string {
	switch {
	case d.hold:
		return fmt.Sprintf("took %s on %s", c.Address, u.name)
	case d.send == released:
		return fmt.Sprintf("released %s: the local API server has failed, and another one is ready", c.Address)
	}
	return fmt.Sprintf("released %s: another control plane also has it", c.Address)
}
