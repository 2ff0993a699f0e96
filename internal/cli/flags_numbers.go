// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"regexp"

	"github.com/spf13/pflag"

	"github.com/slipway-project/slipway/internal/operations"
)

type decimalValue struct{ pflag.Value }

func (v decimalValue) Set(text string) error {
	return v.Value.Set(operations.WithoutLeadingZeros(text))
}

var integerFlagType = regexp.MustCompile(`^u?int[0-9]*$`)
