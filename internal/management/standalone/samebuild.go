// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
)

// SameBuild reports whether the management cluster runs the same build of this program as this process.
// It returns true if that is unknown.
func (s State) SameBuild() bool {
	if s.PID == 0 {
		return true
	}
	same, err := sameContent(fmt.Sprintf("/proc/%d/exe", s.PID), "/proc/self/exe")
	return err != nil || same
}

// sameContent compares two files. /proc/PID/exe can be read even after the file was replaced.
func sameContent(path, other string) (bool, error) {
	file, err := os.Open(path)
	if err != nil {
		return false, err
	}
	defer func() { _ = file.Close() }()
	otherFile, err := os.Open(other)
	if err != nil {
		return false, err
	}
	defer func() { _ = otherFile.Close() }()
	info, err := file.Stat()
	if err != nil {
		return false, err
	}
	otherInfo, err := otherFile.Stat()
	if err != nil {
		return false, err
	}
	if os.SameFile(info, otherInfo) || info.Size() != otherInfo.Size() {
		return os.SameFile(info, otherInfo), nil
	}
	sum, sumErr := checksum(file)
	otherSum, otherSumErr := checksum(otherFile)
	return bytes.Equal(sum, otherSum), errors.Join(sumErr, otherSumErr)
}

func checksum(content io.Reader) ([]byte, error) {
	sum := sha256.New()
	_, err := io.Copy(sum, content)
	return sum.Sum(nil), err
}
