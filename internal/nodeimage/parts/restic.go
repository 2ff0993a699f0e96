// SPDX-License-Identifier: Apache-2.0

package parts

import (
	"path/filepath"

	"github.com/slipway-project/slipway/internal/nodeimage/gobuild"
)

// ResticProgram makes the backups of volumes.
const ResticProgram = "restic"

// ResticSet is in no image. The controllers send it to the machines that need it.
func ResticSet(source string) Set {
	const module = "github.com/restic/restic"
	return Set{Name: ResticProgram, Parts: []Part{Part{Name: ResticProgram, Programs: []gobuild.Program{{
		Output: ResticProgram, Packages: []string{module + "/cmd/restic"},
		// It reaches all stores through the controllers. The libraries of clouds are most of its size.
		Trimmed: map[string]gobuild.Trim{module: {File: "internal/backend/all/all.go", Pattern: `.*\b(azure|b2|gs|s3|sftp|swift)\b.*\n`}},
	}}}.CompiledFrom(filepath.Join(source, ResticProgram))}}
}
