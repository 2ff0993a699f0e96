// SPDX-License-Identifier: Apache-2.0

// Package kubeletcertificates approves the requests for serving certificates of kubelets that match a Machine, in clusters that ask for it.
// It denies nothing: another approver may be responsible, and a Machine may get its address a moment later.
package kubeletcertificates
