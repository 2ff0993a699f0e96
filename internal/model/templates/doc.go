// SPDX-License-Identifier: Apache-2.0

// Package templates evaluates Go templates of users within limits of size and time. Anyone with access to one
// namespace may write such a template, and it must not block or exhaust the process that serves all namespaces.
//
// Go cannot interrupt a template or a function. So each piece of work is charged before it runs, in steps that follow
// from the template and its data alone: the same input succeeds or fails on every machine. A step is about 100 ns.
//
// Callers decide which data a template may use, and add the name of the field to errors.
package templates
