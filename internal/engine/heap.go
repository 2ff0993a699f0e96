// SPDX-License-Identifier: Apache-2.0

package engine

import "container/heap"

// heapIndex is one more than the index of an element in its heap; 0 outside of it.
type heapIndex int

func (i *heapIndex) Index() *heapIndex { return i }

// ordered is a heap whose elements can change their order.
type ordered[T interface {
	Before(T) bool
	Index() *heapIndex
}] []T

// place adds an element, or moves it after a change.
func (h *ordered[T]) place(element T) {
	if at := int(*element.Index()); at > 0 {
		heap.Fix(h, at-1)
	} else {
		heap.Push(h, element)
	}
}

func (h *ordered[T]) Len() int           { return len(*h) }
func (h *ordered[T]) Less(i, j int) bool { return (*h)[i].Before((*h)[j]) }

func (h *ordered[T]) Swap(i, j int) {
	(*h)[i], (*h)[j] = (*h)[j], (*h)[i]
	*(*h)[i].Index(), *(*h)[j].Index() = heapIndex(i+1), heapIndex(j+1)
}

func (h *ordered[T]) Push(element any) {
	*h = append(*h, element.(T))
	*element.(T).Index() = heapIndex(len(*h))
}

func (h *ordered[T]) Pop() any {
	last := len(*h) - 1
	element := (*h)[last]
	clear((*h)[last:])
	*h, *element.Index() = (*h)[:last], 0
	return element
}
