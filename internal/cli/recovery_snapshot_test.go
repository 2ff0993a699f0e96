// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"go.etcd.io/bbolt"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
)

// saveTestSnapshot writes the file "key" and a snapshot of team/demo to the working directory.
func saveTestSnapshot(t *testing.T) (name string, plain []byte) {
	db, err := bbolt.Open("db", 0o600, &bbolt.Options{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	var content bytes.Buffer
	public, keyErr := backup.CreateKey("key", time.Now())
	recipients, err := backup.ParseRecipients([]string{public})
	if err := errors.Join(keyErr, err, db.Update(func(tx *bbolt.Tx) error {
		bucket, _ := tx.CreateBucket([]byte("key"))
		return bucket.Put([]byte("00000000_00000000"), nil)
	}), db.View(func(tx *bbolt.Tx) error { _, err := tx.WriteTo(&content); return err }), db.Close()); err != nil {
		t.Fatal(err)
	}
	sum := sha256.Sum256(content.Bytes())
	plain = append(content.Bytes(), sum[:]...)
	info := snapshots.Info{Time: time.Now()}
	if info, err = store.Folder(".").Save(t.Context(), client.ObjectKey{Namespace: "team", Name: "demo"}, info, bytes.NewReader(plain), recipients); err != nil {
		t.Fatal(err)
	}
	return info.Name, plain
}

func TestSnapshotsFromStoreAlone(t *testing.T) {
	t.Chdir(t.TempDir())
	name, plain := saveTestSnapshot(t)
	expect := func(arguments string, fails bool, words string) {
		t.Helper()
		tool, out, _ := newTool()
		root := tool.rootCommand()
		root.SetArgs(strings.Fields("snapshot " + arguments + " -n team --store ."))
		err := root.ExecuteContext(t.Context())
		if err != nil {
			out.WriteString(err.Error())
		}
		if (err != nil) != fails || !strings.Contains(out.String(), words) {
			t.Errorf("%s: %q (%v), want %q", arguments, out, err, words)
		}
	}
	export := "verify demo --key key --from " + name + " --output-file "
	expect("list demo", false, name)
	expect("list other -o json", false, "[]")
	expect("verify demo", false, "no key was tried")
	expect("verify demo --key key", false, "the key opens it")
	expect("verify other", true, "has no snapshots")
	expect(export+"key", true, "is not overwritten")
	expect(export+"out", false, "Wrote out")
	if got, err := os.ReadFile("out"); !bytes.Equal(got, plain) {
		t.Errorf("the file is not the snapshot: %v", err)
	}
	if err := os.Truncate("team/demo/"+name+".db.age", 1000); err != nil {
		t.Fatal(err)
	}
	expect("verify demo", true, "is damaged")
	expect(export+"damaged", true, "is damaged")
	if files, _ := os.ReadDir("."); len(files) != 4 {
		t.Errorf("a failed export leaves a file: %v", files)
	}
}
