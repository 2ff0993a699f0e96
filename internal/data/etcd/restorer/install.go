// SPDX-License-Identifier: Apache-2.0

package restorer

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"time"

	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/internal/system/etcdfiles"
)

// maxDatabaseBytes is twice the size that etcd's authors advise.
const maxDatabaseBytes = 16 << 30

func (o Operator) install(ctx context.Context, install restore.Install) error {
	node, err := o.connect(ctx, install.Machine)
	if err != nil {
		return err
	}
	facts, err := o.readFacts(ctx, node)
	if err != nil {
		return err
	}
	id, mode := install.ID, protocol.Fenced
	if install.New {
		mode = protocol.New
	} else if install.Undo == install.Machine.Name {
		mode = protocol.Undo
	}
	if facts.InstalledBy != id {
		peer, _, _ := strings.Cut(facts.PeerURLs, ",")
		member := etcdfiles.Member{
			Name: cmp.Or(facts.Name, node.Name), PeerURL: cmp.Or(peer, "https://"+net.JoinHostPort(node.Address, "2380")),
			Token: "slipway-" + install.Machine.Name + "-" + fmt.Sprint(id),
		}
		err := inTemporaryFolder(install.Cluster, func(folder string) error {
			if err := o.build(ctx, install, member, folder); err != nil {
				return err
			}
			return o.upload(ctx, node, filepath.Join(folder, "data", "member"), id, mode)
		})
		if err != nil {
			return err
		}
	}
	return o.Agent.Run(ctx, node, command("install", id, mode, fmt.Sprint(install.Revert)))
}

// inTemporaryFolder also removes the folders of killed attempts, which contain the cluster's Secrets.
func inTemporaryFolder(cluster plan.Ref, work func(folder string) error) error {
	pattern := "slipway-restore-" + string(cluster.UID) + "-*"
	earlier, _ := filepath.Glob(filepath.Join(os.TempDir(), pattern))
	for _, folder := range earlier {
		_ = os.RemoveAll(folder)
	}
	folder, err := os.MkdirTemp("", pattern)
	if err == nil {
		err = errors.Join(work(folder), os.RemoveAll(folder))
	}
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EROFS) {
		return fmt.Errorf("the controllers need room for two copies of the database in %s; free some space, or set TMPDIR", os.TempDir())
	}
	return err
}

// build creates the data directory "data" in a folder.
func (o Operator) build(ctx context.Context, install restore.Install, member etcdfiles.Member, folder string) (err error) {
	database := filepath.Join(folder, "db")
	if install.Snapshot != "" {
		err = o.fetchSnapshot(ctx, install.Cluster, install.Snapshot, database)
	} else {
		err = o.fetchBestSurvivor(ctx, install, database)
	}
	if err != nil {
		return err
	}
	// The controller recognizes the restored cluster by its revision, also if this clock is behind.
	now := time.Unix(max(time.Now().Unix(), install.ID)+1, 0)
	if err := etcdfiles.Restore(database, install.Snapshot != "", filepath.Join(folder, "data"), member, now); err != nil {
		return err
	}
	return etcdfiles.Edit(filepath.Join(folder, "data", "member", "snap", "db"), func(data etcdfiles.Editor) error {
		return errors.Join(data.ClearAlarms(), removeOwnControllers(data, install.Cluster))
	})
}

// ownControllers matches the Pods of slipway pivot and their owners. Without a Pod its token is not valid.
var ownControllers = regexp.MustCompile(`^/registry/(deployments|replicasets|pods)/kube-system/slipway-controllers(-|$)`)

// removeOwnControllers keeps a cluster that has managed itself from doing so again, with old objects and beside its present manager.
func removeOwnControllers(data etcdfiles.Editor, cluster plan.Ref) error {
	if own, err := data.Has("/registry/cluster.x-k8s.io/clusters/" + cluster.Namespace + "/" + cluster.Name); !own {
		return err
	}
	return data.Remove(ownControllers.MatchString)
}

// fetchBestSurvivor compares revisions: a database has only committed writes, so a higher one includes all others. It skips damaged
// databases, but no machine that fails to send its own, which may be the best.
func (o Operator) fetchBestSurvivor(ctx context.Context, install restore.Install, path string) error {
	var damaged []string
	best, candidate := int64(-1), path+".candidate"
	for _, machine := range install.Survivors {
		source := "snap/db"
		if machine.Name == install.Undo {
			source = "db.before-restore"
		}
		node, err := o.connect(ctx, machine)
		if err == nil {
			err = writeFile(candidate, func(file io.Writer) error {
				call := command("download", install.ID, source)
				call.Output = &access.LimitedWriter{To: file, Room: maxDatabaseBytes}
				return o.Agent.Run(ctx, node, call)
			})
		}
		if err != nil {
			return fmt.Errorf("read the database of Machine %s: %w", machine.Name, err)
		}
		status, err := etcdfiles.Status(candidate)
		if err != nil {
			damaged = append(damaged, fmt.Sprintf("Machine %s: %.200s", machine.Name, err))
		}
		if err == nil && status.Revision > best {
			best, err = status.Revision, os.Rename(candidate, path)
		} else {
			err = os.Remove(candidate)
		}
		if err != nil {
			return err
		}
	}
	if best < 0 {
		return fmt.Errorf("no surviving database is usable (%s); run slipway snapshot restore %s --again --from SNAPSHOT",
			strings.Join(damaged, "; "), install.Cluster.Name)
	}
	return o.refuseOutdated(ctx, install.Cluster, best)
}

func writeFile(path string, write func(io.Writer) error) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(write(file), file.Close())
}

func (o Operator) upload(ctx context.Context, node access.Node, member string, id int64, mode string) error {
	return fs.WalkDir(os.DirFS(member), ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		file, err := os.Open(filepath.Join(member, path))
		if err != nil {
			return err
		}
		defer func() { _ = file.Close() }()
		sum := sha256.New()
		size, err := io.Copy(sum, file)
		if err != nil {
			return err
		}
		call := command("upload", id, mode, path, fmt.Sprintf("%x", sum.Sum(nil)))
		call.Input = io.NewSectionReader(file, 0, size)
		return o.Agent.Run(ctx, node, call)
	})
}
