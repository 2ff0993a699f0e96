// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"log"
	"path"
	"slices"
	"strings"
)

// collection has the resources of one kind in the order of their creation.
type collection struct {
	// kind is the resource type in tag specifications.
	kind, idField, listField, notFound string
	items                              []object
}

// find returns nil for an unknown ID.
func (c *collection) find(id string) object {
	if i := slices.IndexFunc(c.items, func(item object) bool { return item[c.idField] == id }); i >= 0 {
		return c.items[i]
	}
	return nil
}

// get fails the action for an unknown ID.
func (c *collection) get(id string) object {
	item := c.find(id)
	if item == nil {
		panic(&apiError{c.notFound, fmt.Sprintf("%s %s does not exist", c.kind, id)})
	}
	return item
}

// create adds a resource of EC2 with the tags that the request has for its kind.
func (c *collection) create(r request, id string, item object) object {
	item[c.idField], item["ownerId"] = id, account
	for _, specification := range r.objects("TagSpecification") {
		if specification.text("ResourceType") == c.kind {
			setTags(item, specification.objects("Tag"))
		}
	}
	c.items = append(c.items, item)
	return item
}

func setTags(item object, tags []request) {
	for _, tag := range tags {
		item.removeFrom("tagSet", "key", tag["Key"])
		item.addTo("tagSet", object{"key": tag.text("Key"), "value": tag.text("Value")})
	}
}

// deleter returns the action that deletes the resource in a parameter.
func (c *collection) deleter(parameter string) action {
	return func(r request) object {
		c.items = slices.DeleteFunc(c.items, func(item object) bool { return item[c.idField] == r[parameter] })
		return object{}
	}
}

// describer returns the action that lists the resources with the IDs in a parameter, or all, and applies filters.
func (c *collection) describer(parameter string) action {
	return func(r request) object { return object{c.listField: c.matching(r, parameter)} }
}

func (c *collection) matching(r request, parameter string) []object {
	found := slices.Clone(c.items)
	if ids := r.texts(parameter); len(ids) > 0 {
		found = nil
		for _, id := range ids {
			found = append(found, c.get(id))
		}
	}
	return slices.DeleteFunc(found, func(item object) bool {
		return slices.ContainsFunc(r.objects("Filter"), func(filter request) bool { return !matches(item, filter) })
	})
}

func matches(item object, filter request) bool {
	return slices.ContainsFunc(filterValues(item, filter.text("Name")), func(value any) bool {
		return slices.ContainsFunc(filter.texts("Value"), func(pattern string) bool {
			matched, _ := path.Match(pattern, fmt.Sprint(value))
			return matched || pattern == value
		})
	})
}

// filterValues returns the values of a resource that a filter compares.
func filterValues(item object, name string) (values []any) {
	ofEach := func(list, field string) []any {
		for _, one := range item.list(list) {
			if key, isTag := strings.CutPrefix(name, "tag:"); !isTag || one["key"] == key {
				values = append(values, one[field])
			}
		}
		return values
	}
	switch {
	case strings.HasPrefix(name, "tag:"):
		return ofEach("tagSet", "value")
	case name == "tag-key":
		return ofEach("tagSet", "key")
	case name == "attachment.vpc-id":
		return ofEach("attachmentSet", "vpcId")
	case name == "group-id" && item["groupId"] == nil:
		return ofEach("groupSet", "groupId")
	case name == "attachment.instance-id":
		return []any{item["_instance"]}
	case name == "instance-state-name":
		return []any{stateOf(item)}
	}
	for field, value := range item {
		if strings.EqualFold(field, strings.ReplaceAll(name, "-", "")) {
			return []any{value}
		}
	}
	log.Printf("no field for the filter %s", name)
	return nil
}
