// SPDX-License-Identifier: Apache-2.0

package commands

import (
	"io"
	"net"
	"os"
	"strings"
	"time"
)

// relay joins standard input and output with a connection. One byte reports that it is open.
func relay(address string) error {
	conn, err := net.DialTimeout("tcp", address, 10*time.Second)
	if err != nil {
		return err
	}
	go func() {
		_, _ = io.Copy(conn, os.Stdin)
		_ = conn.Close()
	}()
	_, _ = io.Copy(os.Stdout, io.MultiReader(strings.NewReader("+"), conn)) // either side may end it
	return nil
}
