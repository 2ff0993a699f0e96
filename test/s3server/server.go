// SPDX-License-Identifier: Apache-2.0

// Package s3server runs SeaweedFS on loopback, as a real S3 server for tests.
package s3server

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/slipway-project/slipway/test/ports"
)

// Server has one empty bucket. Endpoint is a URL, as a policy needs it.
type Server struct {
	Endpoint, Bucket, AccessKey, SecretKey string
}

// Start returns when the bucket accepts objects, and stops the server with the test. It skips the test without the program weed.
func Start(t *testing.T) Server {
	t.Helper()
	program, dir, port := findProgram(t), t.TempDir(), ports.Free(t)
	s := Server{Endpoint: fmt.Sprintf("http://127.0.0.1:%d", port), Bucket: "snapshots", AccessKey: rand.Text(), SecretKey: rand.Text()}
	users := fmt.Appendf(nil, `{"identities": [{"name": "test", "credentials": [{"accessKey": %q, "secretKey": %q}], "actions": ["Admin"]}]}`,
		s.AccessKey, s.SecretKey)
	if err := os.WriteFile(filepath.Join(dir, "s3.json"), users, 0o600); err != nil {
		t.Fatal(err)
	}
	command := exec.Command(program, "-logtostderr", "server", "-dir="+dir, "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false",
		"-master.peers=none", "-master.volumeSizeLimitMB=1024", "-volume.max=100", "-volume.minFreeSpace=100MiB", "-filer.localSocket=filer.sock",
		"-s3", "-s3.ip.bind=127.0.0.1", "-s3.config=s3.json", "-s3.localSocket=s3.sock", "-s3.port.iceberg=0", fmt.Sprint("-s3.port=", port))
	for _, flag := range []string{"master.port", "master.port.grpc", "volume.port", "volume.port.grpc", "filer.port", "filer.port.grpc", "s3.port.grpc"} {
		port := ports.Free(t)
		command.Args = append(command.Args, fmt.Sprintf("-%s=%d", flag, port))
		if part, ok := strings.CutSuffix(flag, ".port.grpc"); ok {
			t.Cleanup(func() { _ = os.Remove(fmt.Sprintf("/tmp/seaweedfs-%s-grpc-%d.sock", part, port)) }) // no flag moves it
		}
	}
	var output strings.Builder
	// The server would use credentials and proxies of the environment.
	command.Dir, command.Env, command.Stderr = dir, []string{"HOME=" + dir, "TMPDIR=" + dir}, &output
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	running, ended := context.WithCancel(context.Background())
	go func() {
		_ = command.Wait()
		ended()
	}()
	stop := func() {
		_ = command.Process.Kill()
		<-running.Done()
	}
	t.Cleanup(stop)
	if err := s.createBucket(running); err != nil {
		stop()
		t.Fatalf("SeaweedFS does not start: %v\n%s", err, &output)
	}
	return s
}

func findProgram(t *testing.T) string {
	t.Helper()
	cache, _ := os.UserCacheDir() // without one, the program has to be in PATH
	for _, name := range []string{"weed", filepath.Join(cache, "slipway-tests/seaweedfs/bin/weed")} {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	t.Skip("run hack/prerequisites s3, or put SeaweedFS's program weed into PATH")
	return ""
}

func (s Server) createBucket(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	options := &minio.Options{Creds: credentials.NewStaticV4(s.AccessKey, s.SecretKey, ""), Region: "us-east-1", MaxRetries: 1}
	client, err := minio.New(strings.TrimPrefix(s.Endpoint, "http://"), options)
	if err != nil {
		return err
	}
	for ; ctx.Err() == nil; time.Sleep(200 * time.Millisecond) {
		_ = client.MakeBucket(ctx, s.Bucket, minio.MakeBucketOptions{}) // an earlier round may have created it
		if _, err = client.PutObject(ctx, s.Bucket, "probe", strings.NewReader("x"), 1, minio.PutObjectOptions{}); err == nil {
			return client.RemoveObject(ctx, s.Bucket, "probe", minio.RemoveObjectOptions{})
		}
	}
	return errors.Join(err, ctx.Err())
}
