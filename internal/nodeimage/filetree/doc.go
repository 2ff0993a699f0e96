// SPDX-License-Identifier: Apache-2.0

// Package filetree copies, links and replaces the files of builds, so that a killed build leaves only folders that are marked as unfinished.
package filetree
