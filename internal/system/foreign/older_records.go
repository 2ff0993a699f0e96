// SPDX-License-Identifier: Apache-2.0

package foreign

import "strings"

// A status can be the only trace of a restore or a rotation whose record was removed. Older controllers wrote no facts about that.

// AdvisesRemovalOfRestore reports whether the message of RestoringEtcd declares the record of the restore outdated.
func AdvisesRemovalOfRestore(message string) bool {
	return strings.HasSuffix(message, "remove the outdated annotation slipway.dev/etcd-restore from the Cluster")
}

// ShowsBegunRotation reports whether the message of RotatingAuthorities is that of a rotation which has begun and not ended.
func ShowsBegunRotation(message string) bool {
	return strings.HasPrefix(message, "Step ") || strings.Contains(message, "the annotations of an unfinished rotation were removed")
}

// IsCauseOfRenewal reports whether the cause in the record of a repair is that of expired certificates, which older controllers gave no field.
func IsCauseOfRenewal(cause string) bool {
	return strings.HasPrefix(cause, "its certificates have expired")
}
