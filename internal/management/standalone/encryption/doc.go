// SPDX-License-Identifier: Apache-2.0

// Package encryption creates and checks the key of the objects in etcd, and encrypts the objects that older versions stored in plain text.
package encryption
