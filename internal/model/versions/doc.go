// SPDX-License-Identifier: Apache-2.0

// Package versions compares Kubernetes versions in the forms that users and providers write, and has the rules of the version skew
// policy (https://kubernetes.io/releases/version-skew-policy) with the upgrade paths that follow from it.
package versions
