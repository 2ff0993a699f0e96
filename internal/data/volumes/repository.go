// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"net/http"
	"path"
	"regexp"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/system/shell"
)

const (
	// drafts has the snapshots that are unverified, or from a first pass. Only the agent's restic sees them.
	drafts = "drafts/"
	// maxFile is far more than restic's packs of 16 MiB.
	maxFile = 512 << 20
	restV2  = "application/vnd.x.restic.rest.v2"
)

var (
	isID       = regexp.MustCompile(`^[0-9a-f]{64}$`).MatchString
	restPath   = regexp.MustCompile(`^(config|(data|index|keys|locks|snapshots)/([0-9a-f]{64})?)$`)
	errRefused = errors.New("this job may not do that")
)

// repository serves restic's REST API for one claim. The files in the store have the layout that restic itself reads.
//
// A job sees the locks of users. Its own are dropped, because a kill would leave them behind. The lock of the claim allows only one writer.
type repository struct {
	store             *store.Store
	cluster           types.NamespacedName
	dir, descriptions store.Dir
	claim             string
	mayAdd, mayPrune  bool
	// held is nil unless a prune has no room.
	held *heldIndex
}

func openRepository(in *store.Store, cluster types.NamespacedName, claim string) (*repository, error) {
	dir, err := in.Dir(cluster, repositories+"/"+claim)
	described, otherErr := in.Dir(cluster, descriptions+"/"+claim)
	return &repository{store: in, cluster: cluster, claim: claim, dir: dir, descriptions: described}, cmp.Or(err, otherErr)
}

// outage is how long a job bears the passing failures of its store. It is short while Pods are stopped, and before anything is at stake.
func (j *job) outage() time.Duration {
	switch backup := j.Spec.Action == storagev1.Backup; {
	case backup && j.Verb == volumetasks.Prepare:
		return 10 * time.Second
	case j.Verb == volumetasks.Prepare, j.Verb == volumetasks.SaveOld,
		backup && j.Verb == volumetasks.LastPass && j.Record.Consistency == storagev1.ConsistencyStop:
		return time.Minute
	}
	return 10 * time.Minute
}

func (j *job) adviseOnRoom(err error) error {
	if !errors.Is(err, store.ErrFull) || j.Spec.Action != storagev1.Backup {
		return err
	}
	return fmt.Errorf("%w. To keep fewer backups, lower the retention of the VolumePolicy, and run: %s", err,
		shell.Command("slipway volume prune --cluster %s -n %s", j.Spec.ClusterName, j.Owner.Namespace))
}

// handler ends the job at a lasting failure of the store, which restic would retry for a quarter of an hour. The store itself repeats all
// calls after passing ones, except for uploads, whose content only restic has.
func (r repository) handler(abort func(error)) http.Handler {
	var mu sync.Mutex
	var uploads store.Outage
	return http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		err := r.serve(w, request)
		if request.Method == http.MethodPost && !strings.HasPrefix(request.URL.Path, "locks/") {
			mu.Lock()
			defer mu.Unlock()
			if err == nil {
				uploads = store.Outage{}
			} else if err = uploads.Check(request.Context(), err); err == nil {
				http.Error(w, "try again", http.StatusServiceUnavailable)
			}
		}
		switch {
		case err == nil || request.Context().Err() != nil:
		case errors.Is(err, fs.ErrNotExist):
			http.NotFound(w, request)
		case errors.Is(err, errRefused):
			http.Error(w, err.Error(), http.StatusForbidden)
		default:
			abort(err)
			panic(http.ErrAbortHandler)
		}
	})
}

func (r *repository) serve(w http.ResponseWriter, request *http.Request) error {
	ctx, method, name := request.Context(), request.Method, request.URL.Path
	kind, id, _ := strings.Cut(name, "/")
	if kind == "data" && isID(id) {
		name = "data/" + id[:2] + "/" + id
	}
	switch reads := method == http.MethodGet || method == http.MethodHead; {
	case name == "" && method == http.MethodPost, kind == "locks" && !reads: // stores need no folders
		return nil
	case !restPath.MatchString(request.URL.Path):
		return errRefused
	case strings.HasSuffix(name, "/"):
		return r.list(ctx, w, name)
	case reads && (kind == "snapshots" || kind == "config"):
		content, err := r.readSnapshot(ctx, id)
		if err == nil {
			http.ServeContent(w, request, "", time.Time{}, bytes.NewReader(content))
		}
		return err
	case method == http.MethodGet:
		return r.get(ctx, w, name, request.Header.Get("Range"))
	case method == http.MethodPost && r.mayAdd && request.ContentLength > 0 && request.ContentLength <= maxFile:
		return r.add(request, strings.Replace(name, "snapshots/", drafts, 1), id)
	case method == http.MethodDelete && r.held != nil && kind == "index":
		r.held.remove(name)
		return nil
	case method == http.MethodDelete && r.mayPrune && (kind == "data" || kind == "index"):
		return r.dir.Remove(ctx, name)
	}
	return errRefused
}

// readSnapshot returns the configuration for an empty ID.
func (r *repository) readSnapshot(ctx context.Context, id string) ([]byte, error) {
	if id == "" {
		return r.dir.Read(ctx, "config")
	}
	content, err := r.dir.Read(ctx, "snapshots/"+id)
	if errors.Is(err, fs.ErrNotExist) {
		return r.dir.Read(ctx, drafts+id)
	}
	return content, err
}

func (r *repository) list(ctx context.Context, w http.ResponseWriter, below string) error {
	folders := []string{below}
	if below == "snapshots/" {
		folders = append(folders, drafts)
	}
	type file struct {
		Name string `json:"name"`
		Size int64  `json:"size"`
	}
	files := []file{}
	for _, folder := range folders {
		sizes, err := r.dir.Sizes(ctx, folder)
		if err != nil {
			return err
		}
		for name, size := range sizes {
			if isID(path.Base(name)) {
				files = append(files, file{path.Base(name), size})
			}
		}
	}
	w.Header().Set("Content-Type", restV2)
	return json.NewEncoder(w).Encode(files)
}

func (r *repository) get(ctx context.Context, w http.ResponseWriter, name, wanted string) error {
	var from, to, length int64
	if count, _ := fmt.Sscanf(wanted, "bytes=%d-%d", &from, &to); count == 2 {
		length = to - from + 1
		w.Header().Set("Content-Length", fmt.Sprint(length))
	}
	if from < 0 || length < 0 {
		return errRefused
	}
	sent, err := r.dir.Get(ctx, name, from, length, w)
	if err == nil && sent < length {
		return fmt.Errorf("the file %s in %s is too short; repair the repository with restic, or choose another folder or prefix", name, r.dir)
	}
	return err
}

// add changes no existing file: the configuration is written once, and each other name must be the hash of its content.
func (r *repository) add(request *http.Request, name, id string) error {
	ctx, checked := request.Context(), &checkedReader{request.Body, sha256.New(), id, request.ContentLength}
	if r.held != nil && strings.HasPrefix(name, "index/") {
		return r.held.add(name, checked, request.ContentLength)
	} else if id != "" {
		return r.dir.Put(ctx, name, checked, request.ContentLength)
	}
	if _, err := r.dir.Read(ctx, name); !errors.Is(err, fs.ErrNotExist) {
		return cmp.Or(err, errRefused)
	}
	// A second try of restic would be refused if only the answer to the first was lost.
	config, err := io.ReadAll(io.LimitReader(request.Body, 64<<10))
	if err != nil {
		return err
	}
	return r.dir.Write(ctx, name, config)
}

// checkedReader withholds the last bytes of a wrong content, so that a store does not complete the file.
type checkedReader struct {
	from io.Reader
	sum  hash.Hash
	id   string
	left int64
}

func (c *checkedReader) Read(into []byte) (int, error) {
	count, err := c.from.Read(into)
	c.sum.Write(into[:count])
	c.left -= int64(count)
	if (c.left <= 0 || err != nil) && hex.EncodeToString(c.sum.Sum(nil)) != c.id {
		return 0, errors.New("a file was damaged on its way from the machine")
	}
	return count, err
}
