// SPDX-License-Identifier: Apache-2.0

package charts

import (
	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// SkipCommand returns the command that lets the waves continue without a release.
func SkipCommand(release *helmv1.HelmReleaseProxy) string {
	return shell.Command("kubectl annotate helmreleaseproxy %s -n %s %s", release.Name, release.Namespace, helmv1.WaveAnnotation+"-")
}

// KeepCommand returns the command that lets a deletion end while the release stays installed.
func KeepCommand(release *helmv1.HelmReleaseProxy) string {
	return shell.Command("kubectl annotate helmreleaseproxy %s -n %s --overwrite %s=true", release.Name, release.Namespace, helmv1.KeepReleaseAnnotation)
}
