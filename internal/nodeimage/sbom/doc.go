// SPDX-License-Identifier: Apache-2.0

// Package sbom writes the bills of materials of images, bundles and packages in the format SPDX.
package sbom
