// SPDX-License-Identifier: Apache-2.0

package localetcd

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/pki"
	"github.com/slipway-project/slipway/internal/management/standalone/supervisor"
)

const (
	// etcdQuotaBytes limits the database. At the quota, etcd accepts no writes until maintain compacts
	// and defragments it.
	etcdQuotaBytes = 2 << 30
	// Defragmentation blocks writes for a moment, so it must free this many bytes and half of the
	// database.
	minDefragmentBytes = 64 << 20
)

const (
	etcdMemberName = "slipway"
	// etcdPeerURL is mandatory. Without other members, any free port will do.
	etcdPeerURL = "https://127.0.0.1:0"
)

func URL(port int) string { return "https://127.0.0.1:" + strconv.Itoa(port) }

// Arguments returns paths relative to the data directory, which is the working directory. fsync
// stays enabled, so that writes survive a power failure.
func Arguments(port int) []string {
	pair := func(prefix, authority string) []string {
		return []string{
			"--" + prefix + "cert-file=pki/" + pki.EtcdFile + ".crt",
			"--" + prefix + "key-file=pki/" + pki.EtcdFile + ".key",
			"--" + prefix + "trusted-ca-file=pki/" + authority + ".crt",
			"--" + prefix + "client-cert-auth=true",
		}
	}
	arguments := []string{
		"--name=" + etcdMemberName,
		supervisor.IdentifyingArguments[supervisor.EtcdName],
		"--listen-client-urls=" + URL(port),
		"--advertise-client-urls=" + URL(port),
		"--listen-peer-urls=" + etcdPeerURL,
		"--initial-advertise-peer-urls=" + etcdPeerURL,
		"--initial-cluster=" + etcdMemberName + "=" + etcdPeerURL,
		// kube-apiserver compacts every five minutes. This also covers the time when it cannot run.
		"--auto-compaction-mode=periodic",
		"--auto-compaction-retention=1h",
		"--quota-backend-bytes=" + strconv.Itoa(etcdQuotaBytes),
		"--bootstrap-defrag-threshold-megabytes=" + strconv.Itoa(minDefragmentBytes>>20),
		// A single member waits for no votes. Shorter timeouts save half a second at the first start.
		"--heartbeat-interval=50",
		"--election-timeout=250",
		// No followers read old entries from memory.
		"--snapshot-count=2000",
		"--logger=zap",
		"--log-level=warn",
	}
	arguments = append(arguments, pair("", pki.EtcdAuthorityFile)...)
	return append(arguments, pair("peer-", pki.EtcdAuthorityFile)...)
}

type Client struct {
	*clientv3.Client
	Endpoint string
}

// etcdTLS loads the client certificate for each connection, because it is renewed while the cluster
// runs. The authority stays the same during a run.
func etcdTLS(home datadir.Dir) (*tls.Config, error) {
	loadCertificate := func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		pair, err := tls.LoadX509KeyPair(home.CertificatePath(pki.SlipwayEtcdClientFile), home.KeyPath(pki.SlipwayEtcdClientFile))
		if err != nil {
			return nil, fmt.Errorf("load etcd client certificate: %w", err)
		}
		return &pair, nil
	}
	if _, err := loadCertificate(nil); err != nil {
		return nil, err
	}
	authority, err := os.ReadFile(home.CertificatePath(pki.EtcdAuthorityFile))
	if err != nil {
		return nil, fmt.Errorf("load etcd CA: %w", err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authority)
	return &tls.Config{GetClientCertificate: loadCertificate, RootCAs: roots, MinVersion: tls.VersionTLS12}, nil
}

func NewClient(home datadir.Dir, port int) (*Client, error) {
	config, err := etcdTLS(home)
	if err != nil {
		return nil, err
	}
	client, err := clientv3.New(clientv3.Config{
		Endpoints: []string{URL(port)},
		TLS:       config,
		Logger:    zap.NewNop(), // errors are returned instead
	})
	if err != nil {
		return nil, fmt.Errorf("create etcd client: %w", err)
	}
	return &Client{Client: client, Endpoint: URL(port)}, nil
}

// CheckReady returns nil when etcd has a leader and serves reads.
func (c *Client) CheckReady(ctx context.Context) error {
	// gRPC waits a second after a refused connection, so connect only when etcd listens.
	connection, err := (&net.Dialer{}).DialContext(ctx, "tcp", strings.TrimPrefix(c.Endpoint, "https://"))
	if err != nil {
		return fmt.Errorf("connect to etcd: %w", err)
	}
	_ = connection.Close()
	if _, err := c.Get(ctx, "health"); err != nil {
		return fmt.Errorf("read from etcd: %w", err)
	}
	return nil
}

// Database has the size of etcd's database.
type Database struct {
	// SizeBytes is the size of the file, InUseBytes its size after defragmentation.
	SizeBytes  int64 `json:"sizeBytes"`
	InUseBytes int64 `json:"inUseBytes"`
	QuotaBytes int64 `json:"quotaBytes"`
}

func (c *Client) ReadStatus(ctx context.Context) (*clientv3.StatusResponse, Database, error) {
	status, err := c.Status(ctx, c.Endpoint)
	if err != nil {
		return nil, Database{}, fmt.Errorf("read etcd status: %w", err)
	}
	return status, Database{SizeBytes: status.DbSize, InUseBytes: status.DbSizeInUse, QuotaBytes: etcdQuotaBytes}, nil
}

func shouldDefragment(db Database) bool {
	freed := db.SizeBytes - db.InUseBytes
	return freed >= minDefragmentBytes && freed*2 >= db.SizeBytes
}

// Maintain defragments the database if that frees enough space, and makes a database at its quota
// writable again. It returns a summary of its changes, or nothing.
func (c *Client) Maintain(ctx context.Context) (string, error) {
	status, db, err := c.ReadStatus(ctx)
	if err != nil {
		return "", err
	}
	alarms, err := c.AlarmList(ctx)
	if err != nil {
		return "", fmt.Errorf("list etcd alarms: %w", err)
	}
	atQuota := false
	for _, alarm := range alarms.Alarms {
		atQuota = atQuota || alarm.Alarm == etcdserverpb.AlarmType_NOSPACE
	}
	if !atQuota {
		if !shouldDefragment(db) {
			return "", nil
		}
		if _, err := c.Defragment(ctx, c.Endpoint); err != nil {
			return "", fmt.Errorf("defragment etcd: %w", err)
		}
		return fmt.Sprintf("defragmented: %d MiB were in use of %d", db.InUseBytes>>20, db.SizeBytes>>20), nil
	}
	// Clients must restart their watches after this compaction, but without it there are no writes.
	if _, err := c.Compact(ctx, status.Header.Revision, clientv3.WithCompactPhysical()); err != nil && !IsCompactedError(err) {
		return "", fmt.Errorf("compact etcd at its quota: %w", err)
	}
	if _, err := c.Defragment(ctx, c.Endpoint); err != nil {
		return "", fmt.Errorf("defragment etcd at its quota: %w", err)
	}
	_, after, err := c.ReadStatus(ctx)
	if err != nil {
		return "", err
	}
	if after.SizeBytes >= etcdQuotaBytes {
		return "", fmt.Errorf("etcd has reached its quota of %d MiB and accepts no writes: delete objects that you do not need", after.SizeBytes>>20)
	}
	if _, err := c.AlarmDisarm(ctx, &clientv3.AlarmMember{}); err != nil {
		return "", fmt.Errorf("clear etcd alarm: %w", err)
	}
	return fmt.Sprintf("etcd had reached its quota; compacted and defragmented from %d to %d MiB", db.SizeBytes>>20, after.SizeBytes>>20), nil
}

func IsCompactedError(err error) bool {
	return errors.Is(err, rpctypes.ErrCompacted) || (err != nil && err.Error() == rpctypes.ErrCompacted.Error())
}

// LogReserve is the space that etcd needs to continue its write-ahead log: two segments.
const LogReserve = 128 << 20

const ReadyTimeout = 2 * time.Minute
