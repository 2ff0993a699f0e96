// SPDX-License-Identifier: Apache-2.0

// Package debian downloads Debian's packages on any Linux host, without apt, dpkg or a keyring of the host.
//
// Trust starts at Debian's archive keys in the program. They sign the release file of each suite, which has the
// checksums of its indexes, which have the checksums of the packages. No mirror or proxy is trusted.
//
// On a host with apt, the package follows apt's sources, proxies and logins. It installs nothing.
package debian
