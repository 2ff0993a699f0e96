// SPDX-License-Identifier: Apache-2.0

package sources

import (
	"slices"
	"sync"
)

// cache drops the least recently used values when their costs exceed its capacity.
type cache[Value any] struct {
	capacity int
	mu       sync.Mutex
	cost     int
	// items has the most recently used item last.
	items []item[Value]
}

type item[Value any] struct {
	key   string
	value Value
	cost  int
}

func (c *cache[Value]) get(key string) (Value, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	found, ok := c.remove(key)
	if ok {
		c.add(found)
	}
	return found.value, ok
}

func (c *cache[Value]) put(key string, value Value, cost int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.remove(key)
	c.add(item[Value]{key, value, cost})
	for c.cost > c.capacity {
		c.remove(c.items[0].key)
	}
}

func (c *cache[Value]) add(one item[Value]) { c.items, c.cost = append(c.items, one), c.cost+one.cost }

func (c *cache[Value]) remove(key string) (item[Value], bool) {
	for i, one := range c.items {
		if one.key == key {
			c.items, c.cost = slices.Delete(c.items, i, i+1), c.cost-one.cost
			return one, true
		}
	}
	return item[Value]{}, false
}
