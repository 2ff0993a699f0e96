// SPDX-License-Identifier: Apache-2.0

// Package clustertopology creates and updates the objects of Clusters that refer to a ClusterClass. Package topology computes
// them; this controller decides when to apply them.
//
// Names first: the Cluster's references are set before the objects exist, so a crash in between leads to the same objects.
// A template of machines is never changed; another one replaces it, and the old one is deleted when no machine needs it.
package clustertopology
