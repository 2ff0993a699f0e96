// SPDX-License-Identifier: Apache-2.0

package foreign

// WrongDigest reports that go-containerregistry has received damaged data. It has no public types for these errors.
func WrongDigest(err error) bool {
	return errorHas(err, "does not match requested digest", "error verifying")
}
