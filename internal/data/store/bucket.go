// SPDX-License-Identifier: Apache-2.0

package store

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"

	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/system/proxies"
)

// Entries of the Secret with the credentials for a bucket.
const (
	AccessKeyEntry    = "AWS_ACCESS_KEY_ID"
	SecretKeyEntry    = "AWS_SECRET_ACCESS_KEY"
	SessionTokenEntry = "AWS_SESSION_TOKEN"
	AuthorityEntry    = "ca.crt"
)

const (
	// partSize is the memory of an upload. It is the minimum of S3, whose 10,000 parts exceed maxSize.
	partSize = 5 << 20
	// maxAnswerBytes limits the answers that the library reads into memory.
	maxAnswerBytes = 8 << 20
)

// Bucket returns the store in a bucket. It uses the given entries only: a default chain of credentials would lend the identity of the
// controllers to each author of a policy.
func Bucket(spec etcdv1.S3Store, entries map[string][]byte) (*Store, error) {
	// Files add line ends and byte order marks.
	entry := func(name string) string { return strings.Trim(string(entries[name]), " \t\r\n\ufeff") }
	if entry(AccessKeyEntry) == "" || entry(SecretKeyEntry) == "" {
		return nil, fmt.Errorf("the bucket needs credentials; set %s and %s", AccessKeyEntry, SecretKeyEntry)
	}
	server, err := url.Parse(spec.Endpoint)
	isHTTP := err == nil && (server.Scheme == "http" || server.Scheme == "https")
	if !isHTTP || server.User != nil || strings.Trim(server.Path, "/") != "" {
		return nil, errors.New("the endpoint is not the URL of a server; write it like https://s3.example.com, without a bucket or a password")
	}
	if err := s3utils.CheckValidBucketName(spec.Bucket); err != nil {
		return nil, fmt.Errorf("%q is not the name of a bucket: %w", spec.Bucket, err)
	}
	transport := &http.Transport{Proxy: proxies.ForServer(spec.Endpoint), IdleConnTimeout: 5 * time.Second, DisableCompression: true}
	if authority := entry(AuthorityEntry); authority != "" {
		transport.TLSClientConfig = &tls.Config{RootCAs: x509.NewCertPool()}
		if !transport.TLSClientConfig.RootCAs.AppendCertsFromPEM([]byte(authority)) {
			return nil, fmt.Errorf("%s contains no certificate; write the server's CA certificate into it as PEM", AuthorityEntry)
		}
	}
	client, err := minio.NewCore(server.Host, &minio.Options{
		Creds:  credentials.NewStaticV4(entry(AccessKeyEntry), entry(SecretKeyEntry), entry(SessionTokenEntry)),
		Secure: server.Scheme == "https", Region: spec.Region, Transport: limitedAnswers{returnedBodies{transport}}, MaxRetries: 3,
	})
	if err != nil {
		return nil, fmt.Errorf("endpoint %s: %w", spec.Endpoint, err)
	}
	prefix := strings.TrimLeft(path.Clean("/"+spec.Prefix)+"/", "/")
	return &Store{files: s3Bucket{client: client, name: spec.Bucket, prefix: prefix}, patience: defaultPatience}, nil
}

type limitedAnswers struct{ http.RoundTripper }

func (l limitedAnswers) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := l.RoundTripper.RoundTrip(request)
	asksForObject := request.Method == http.MethodGet && request.URL.RawQuery == ""
	if err == nil && (!asksForObject || response.StatusCode > http.StatusPartialContent) {
		response.Body = http.MaxBytesReader(nil, response.Body, maxAnswerBytes)
	}
	return response, err
}

type s3Bucket struct {
	client       *minio.Core
	name, prefix string
}

func (b s3Bucket) String() string {
	return "bucket " + b.client.EndpointURL().JoinPath(b.name, strings.TrimSuffix(b.prefix, "/")).String()
}

func (b s3Bucket) list(ctx context.Context, dir string) (names []string, _ error) {
	for object := range b.client.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: b.prefix + dir}) {
		if object.Err != nil {
			return nil, explainS3Error(object.Err)
		}
		names = append(names, fmt.Sprintf("%.255s", strings.TrimPrefix(object.Key, b.prefix+dir)))
		if len(names) > maxFiles {
			return nil, errTooMany
		}
	}
	return names, ctx.Err()
}

func (b s3Bucket) walk(ctx context.Context, dir string, visit func(string, int64) error) error {
	for object := range b.client.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: b.prefix + dir, Recursive: true}) {
		if object.Err != nil {
			return explainS3Error(object.Err)
		}
		if err := visit(fmt.Sprintf("%.1024s", strings.TrimPrefix(object.Key, b.prefix)), object.Size); err != nil {
			return err
		}
	}
	return ctx.Err()
}

func (b s3Bucket) get(ctx context.Context, name string, to io.Writer) error {
	return b.getPart(ctx, name, 0, 0, to)
}

func (b s3Bucket) getPart(ctx context.Context, name string, offset, length int64, to io.Writer) error {
	var options minio.GetObjectOptions
	if length > 0 {
		options.Set("Range", fmt.Sprintf("bytes=%d-%d", offset, offset+length-1))
	} else if offset > 0 {
		options.Set("Range", fmt.Sprintf("bytes=%d-", offset))
	}
	body, _, _, err := b.client.GetObject(ctx, b.name, b.prefix+name, options)
	if err == nil {
		defer body.Close()
		_, err = io.Copy(to, body)
	}
	return explainS3Error(err)
}

// put sends MD5 sums, which all servers accept and buckets with locked objects require.
func (b s3Bucket) put(ctx context.Context, name string, from io.Reader, size int64) error {
	options := minio.PutObjectOptions{PartSize: partSize, SendContentMd5: true, DisableContentSha256: true}
	if size < 0 && s3utils.IsGoogleEndpoint(*b.client.EndpointURL()) {
		// The library sends Google one stream instead of parts, whose sum is unknown beforehand. Save reads the file back.
		options.SendContentMd5 = false
	}
	_, err := b.client.Client.PutObject(ctx, b.name, b.prefix+name, from, size, options)
	return explainS3Error(err)
}

func (b s3Bucket) remove(ctx context.Context, name string) error {
	return ignoreMissing(explainS3Error(b.client.RemoveObject(ctx, b.name, b.prefix+name, minio.RemoveObjectOptions{})))
}

func (b s3Bucket) removePartial(ctx context.Context, dir string) error {
	found, err := b.client.ListMultipartUploads(ctx, b.name, b.prefix+dir, "", "", "", 1000)
	for _, upload := range found.Uploads {
		if name, ours := strings.CutPrefix(upload.Key, b.prefix+dir); ours &&
			(validName.MatchString(strings.TrimSuffix(name, dataSuffix)) || strings.HasPrefix(name, "data/")) {
			err = errors.Join(err, b.client.AbortMultipartUpload(ctx, b.name, upload.Key, upload.UploadID))
		}
	}
	return explainS3Error(err)
}

var s3Code = regexp.MustCompile(`^[A-Za-z]{1,48}$`)

// explainS3Error quotes no text of the server, which may be any service in the network of the controllers.
func explainS3Error(err error) error {
	var answer minio.ErrorResponse
	var network *net.OpError
	var certificate *tls.CertificateVerificationError
	switch {
	case err == nil:
		return nil
	case errors.As(err, &certificate):
		return fmt.Errorf("its certificate is not valid for this name or not trusted; check the endpoint, or add its CA certificate as %s", AuthorityEntry)
	case errors.As(err, &network):
		return marked{fmt.Errorf("it is unreachable (%w); check the endpoint and the network", network.Err), ErrPassing}
	case !errors.As(err, &answer):
		return marked{errors.New("its answer is incomplete or not one of S3; check the server, and the endpoint with its http or https"), ErrPassing}
	case answer.Code == "NoSuchKey":
		return fs.ErrNotExist
	}
	refusal := func(advice string) error {
		return fmt.Errorf("the server answers %s; %s", strings.TrimSpace(fmt.Sprint(answer.StatusCode, " ", s3Code.FindString(answer.Code))), advice)
	}
	switch status, other := answer.StatusCode, refusal("check the server, the endpoint and the region"); {
	case answer.Code == "NoSuchBucket":
		return refusal("create the bucket")
	case status == http.StatusInsufficientStorage, strings.Contains(answer.Code, "Quota"):
		return marked{refusal("it is full: make room for one snapshot more than the retention keeps"), ErrFull}
	case status == http.StatusForbidden:
		return refusal("check the credentials, the clock, and the rights to list, get, put and delete objects")
	case status >= http.StatusInternalServerError && status != http.StatusNotImplemented,
		status == http.StatusRequestTimeout, status == http.StatusTooManyRequests,
		slices.Contains([]string{"RequestTimeout", "IncompleteBody", "InternalError", "SlowDown"}, answer.Code):
		return marked{other, ErrPassing}
	default:
		return other
	}
}
