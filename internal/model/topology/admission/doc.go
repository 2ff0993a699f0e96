// SPDX-License-Identifier: Apache-2.0

// Package admission describes the ValidatingAdmissionPolicies that report mistakes in Clusters and ClusterClasses before they
// are stored. They find a part of the problems that package topology finds, and mistakes that only the previous object shows.
// Errors in their evaluation allow the request, because the controllers decide.
package admission
