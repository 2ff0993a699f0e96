// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/operations"
)

var demo = &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "demo"}}

// backups reads words such as a2, the claim a at the hour 2. After that, "-" is an empty volume, "'" an earlier one, and "n" the consistency None.
// "?" is a provisional backup, and "+b" is a description that names the claim b.
func backups(words string) (list []volumetasks.Backup) {
	for word := range strings.FieldsSeq(words) {
		b := volumetasks.Backup{
			ID: word[:2], Claim: "shop/" + word[:1], Time: time.Unix(int64(word[1]-'0')*3600, 0), Consistency: storagev1.ConsistencyFreeze, Bytes: 1 << 20,
			Volume: fmt.Sprint(strings.Contains(word, "'")), Provisional: strings.Contains(word, "?"),
		}
		if strings.Contains(word, "-") {
			b.Bytes = 4096
		}
		if strings.HasSuffix(word, "n") {
			b.Consistency = storagev1.ConsistencyNone
		}
		if _, with, found := strings.Cut(word, "+"); found {
			b.With = []string{"shop/" + with}
		}
		list = append(list, b)
	}
	return list
}

func names(groups [][]volumetasks.Backup) string {
	var words []string
	for _, group := range groups {
		word := ""
		for _, b := range group {
			word += b.ID
		}
		words = append(words, word)
	}
	return strings.Join(words, " ")
}

func TestNewest(t *testing.T) {
	for list, want := range map[string]string{
		"a1 b1 b2 a2 c1":      "a2b2 c1",
		"a1n b1n":             "a1 b1",
		"a3 c3 a2 b2":         "a3c3 b2",
		"a3- a2- a1'":         "a1",
		"a2- a1":              "a2",
		"a2 a1'":              "a2",
		"a2- b2 a1' b1":       "a2b2",
		"a2- b2- a1' b1'":     "a1b1",
		"a2+b a1 b1":          "a1b1",
		"a3+b a2+b a1+b b1+a": "a1b1",
		"a2+b a1":             "a2",
		"b2 a1 b1":            "b2 a1",
		"a3? a2? a1'":         "a1",
		"a2? b2? a1' b1":      "a1b1",
		"a2?":                 "a2",
	} {
		if got := names(Newest(backups(list))); got != want {
			t.Errorf("%s: got %s, want %s", list, got, want)
		}
	}
}

func TestPlanRestore(t *testing.T) {
	states := map[string]State{
		"shop/a": NoFolder, "shop/b": NoVolume, "shop/c": HasData, "shop/d": NoMachine, "shop/e": HasData, "shop/f": Unreachable, "lost/g": NoFolder,
	}
	for _, test := range []struct {
		wanted       Selection
		groups, says string
	}{
		{Selection{Pattern: "*/*", Missing: true}, "a5b5", "lost/g has no folder, and no backup"},
		{Selection{Pattern: "shop/*"}, "a5b5x5 y1", "Skipped shop/e"},
		{Selection{Pattern: "shop/b*"}, "a5b5x5", ""},
		{Selection{Pattern: "shop/d*"}, "", "run: slipway volume restore shop/c --cluster demo --from c4 --overwrite --together"},
		{Selection{Pattern: "shop/f*", Missing: true}, "", "may still have the data"},
		{Selection{Pattern: "shop/*", Overwrite: true}, "a5b5x5 c4d4 e3 f2 y1", ""},
	} {
		r := Tasks{Cluster: demo}.planRestore(backups("a5 b5 x5 c4 d4 e3 f2 y1"), states, test.wanted)
		if says := fmt.Sprint(r.Notes, r.Refusals); names(r.Groups) != test.groups || !strings.Contains(says, test.says) || test.says == "" && says != "[] []" {
			t.Errorf("%+v: got %q and %s", test.wanted, names(r.Groups), says)
		}
	}
}

// controller is a management cluster whose tasks copy for a minute, and start for another. The claim c has data, d fails, and e is blocked.
// a and b are saved together, except in the backup b6.
type controller struct {
	client.Client
	mu    sync.Mutex
	tasks []storagev1.VolumeTask
	// full are the claims that a task with IfMissing finds to have data.
	full     []string
	machines []clusterv1.Machine
}

func (c *controller) Create(_ context.Context, object client.Object, _ ...client.CreateOption) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	task := object.(*storagev1.VolumeTask)
	task.Name, task.CreationTimestamp = fmt.Sprint(len(c.tasks)), metav1.Now()
	claims := []string{task.Spec.Claim}
	if task.Spec.Restore.FromClaim == "" && (task.Spec.Claim == "shop/a" || task.Spec.Claim == "shop/b") && task.Spec.Restore.ID != "b6" {
		claims = append(claims, "shop/a", "shop/b")
	}
	if at := slices.IndexFunc(claims, func(claim string) bool { return claim == "shop/c" || slices.Contains(c.full, claim) }); at >= 0 {
		task.Status = storagev1.VolumeTaskStatus{Step: string(volumetasks.Checking), Blocked: true, Message: "it has data", ClaimWithData: claims[at]}
	} else if task.Spec.Restore.IfMissing {
		c.full = append(c.full, claims...)
	}
	task.Finalizers = claims // for advanced
	c.tasks = append(c.tasks, *task)
	return nil
}

func (c *controller) Delete(context.Context, client.Object, ...client.DeleteOption) error { return nil }

func (c *controller) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if machines, ok := list.(*clusterv1.MachineList); ok {
		machines.Items = c.machines
		return nil
	}
	for _, task := range c.tasks {
		list.(*storagev1.VolumeTaskList).Items = append(list.(*storagev1.VolumeTaskList).Items, advanced(task))
	}
	return nil
}

func (c *controller) Get(_ context.Context, key client.ObjectKey, object client.Object, _ ...client.GetOption) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	*object.(*storagev1.VolumeTask) = advanced(c.tasks[slices.IndexFunc(c.tasks, func(task storagev1.VolumeTask) bool { return task.Name == key.Name })])
	return nil
}

func advanced(task storagev1.VolumeTask) storagev1.VolumeTask {
	step := []volumetasks.Step{volumetasks.Copying, volumetasks.Starting, volumetasks.Succeeded}[min(time.Since(task.CreationTimestamp.Time)/time.Minute, 2)]
	if task.Status.Blocked {
		return task
	} else if task.Spec.Claim == "shop/d" {
		step = volumetasks.Failed
	}
	record := volumetasks.Record{Step: step}
	for _, claim := range task.Finalizers {
		var volume volumetasks.Volume
		volume.Old.Spec.ClaimRef = &corev1.ObjectReference{Namespace: "shop", Name: strings.TrimPrefix(claim, "shop/")}
		volume.Old.Annotations = map[string]string{"pv.kubernetes.io/provisioned-by": volumes.Provisioner}
		record.Volumes = append(record.Volumes, volume)
	}
	task.Annotations = map[string]string{volumetasks.RecordAnnotation: records.Encode(record)}
	task.Status = storagev1.VolumeTaskStatus{Step: string(step), Blocked: task.Spec.Claim == "shop/e", Message: "result of " + task.Spec.Restore.ID}
	return task
}

func TestRestoreAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, began := &controller{}, time.Now()
		var done []string
		err := Tasks{Client: c, Cluster: demo}.RestoreAll(t.Context(), Newest(backups("a9 b9 c8 d7 e6 f5 g4 h3 a2 i2")), storagev1.RestoreOptions{IfMissing: true},
			func(summary string) { done = append(done, summary) })
		slices.Sort(done)
		got := strings.ReplaceAll(strings.Join(done, ","), "result of ", "")
		if !strings.HasPrefix(got, "Skipped shop/c") || !strings.HasSuffix(got, ",a9,f5,g4,h3,i2") {
			t.Errorf("got %s", got)
		}
		if text := fmt.Sprint(err); !strings.Contains(text, "shop/d: result of d7") || !strings.Contains(text, "shop/e: result of e6") {
			t.Errorf("got %v", err)
		}
		starts := map[string]time.Duration{}
		for _, task := range c.tasks {
			starts[task.Spec.Claim] = task.CreationTimestamp.Sub(began)
		}
		// Three copy at once, and none waits for the Pods of another. The task of i would give a its older backup.
		if first := len(slices.DeleteFunc([]string{"a", "f", "g", "h"}, func(name string) bool { return starts["shop/"+name] > time.Second })); first != parallel ||
			starts["shop/i"] < starts["shop/a"]+time.Minute || time.Since(began) > 4*time.Minute+10*time.Second {
			t.Errorf("the tasks have begun after %v, and ended after %s", starts, time.Since(began))
		}
	})
}

func TestRepeatedOverwriteRestoresNothingTwice(t *testing.T) {
	for _, pause := range []time.Duration{0, 10 * time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			c, groups := &controller{}, Newest(backups("a5 b5 f4 g3 h2 i1"))
			restore := func(limit time.Duration) error {
				ctx, cancel := context.WithTimeout(t.Context(), limit)
				defer cancel()
				return Tasks{Client: c, Cluster: demo}.RestoreAll(ctx, groups, storagev1.RestoreOptions{Overwrite: true}, func(string) {})
			}
			interrupted := restore(30 * time.Second)
			time.Sleep(pause)
			if err := restore(time.Hour); err != nil || interrupted == nil || len(c.tasks) != len(groups) {
				t.Errorf("after %s, there are %d tasks: %v", pause, len(c.tasks), errors.Join(interrupted, err))
			}
		})
	}
}

func TestNoLostClaimIsSkipped(t *testing.T) {
	for _, test := range []struct{ list, full, want string }{
		{"b6 a1 b1", "", "[result of b6 result of a1] <nil>"},
		{"b6 a1 b1", "shop/b", "result of a1] <nil>"},
		{"a1 b1", "shop/a shop/b", "[Skipped shop/a, shop/b: the data is there, and only --overwrite replaces it] <nil>"},
		{"a1 b1", "shop/a", "run: slipway volume restore shop/b --cluster demo --from b1 --overwrite --together"},
		{"a1 b1", "shop/b", "run: slipway volume restore shop/a --cluster demo --from a1 --overwrite --together"},
		{"a1 b1 x1", "", "[result of a1 result of x1] <nil>"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var done []string
			err := Tasks{Client: &controller{full: strings.Fields(test.full)}, Cluster: demo}.RestoreAll(t.Context(), Newest(backups(test.list)),
				storagev1.RestoreOptions{IfMissing: true}, func(summary string) { done = append(done, summary) })
			if got := fmt.Sprint(done, err); !strings.HasSuffix(got, test.want) {
				t.Errorf("%+v: got %s", test, got)
			}
		})
	}
}

func TestPlanNamesSplits(t *testing.T) {
	for list, want := range map[string]string{
		"b2 a1 b1": "shop/b, which has a newer backup, so their data may not fit. `slipway volume restore shop/a --cluster demo --from a1 --overwrite --together`",
		"a2+b b1":  "shop/b, whose backup of that time is missing",
	} {
		r := Tasks{Cluster: demo}.planRestore(backups(list), nil, Selection{Pattern: "shop/*"})
		if len(r.Notes) != 1 || !strings.HasPrefix(r.Notes[0], "shop/a was saved together with "+want) {
			t.Errorf("%s: got %q", list, r.Notes)
		}
	}
}

func TestHalfPublishedBackupNamesItsGroup(t *testing.T) {
	record := volumetasks.Record{Consistency: storagev1.ConsistencyFreeze, Volumes: make([]volumetasks.Volume, 2)}
	for i, name := range []string{"a", "b"} {
		record.Volumes[i].Old.Spec.ClaimRef = &corev1.ObjectReference{Namespace: "shop", Name: name}
	}
	if with := Newest([]volumetasks.Backup{volumetasks.BackupOf(record, record.Volumes[0])})[0][0].With; !slices.Equal(with, []string{"shop/b"}) {
		t.Errorf("got %v", with)
	}
}

func TestInterruptedOverwriteNamesTheRest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
		defer cancel()
		c, groups := &controller{}, Newest(backups("a5 b5 f4 g3 h2 i1"))
		text := fmt.Sprint(Tasks{Client: c, Cluster: demo}.RestoreAll(ctx, groups, storagev1.RestoreOptions{Overwrite: true}, func(string) {}))
		for _, group := range groups {
			begun := slices.ContainsFunc(c.tasks, func(task storagev1.VolumeTask) bool { return task.Spec.Claim == group[0].Claim })
			if begun == strings.Contains(text, fmt.Sprintf("restore %s --cluster demo --from %s --overwrite", group[0].Claim, group[0].ID)) {
				t.Errorf("the task of %s has begun: %t; got %s", group[0].Claim, begun, text)
			}
		}
		if strings.Contains(text, "same command") || strings.Count(text, "slipway") != len(groups)-parallel {
			t.Errorf("got %s", text)
		}
	})
}

func TestInterruptionSaysThatTheTaskContinues(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(time.Second, cancel)
		_, err := Tasks{Client: &controller{}, Cluster: demo}.Run(ctx, storagev1.VolumeTaskSpec{Action: storagev1.Move, Claim: "shop/f"})
		if text := operations.ErrorText(err); !strings.HasPrefix(text, "interrupted; the task continues, unless you run: slipway volume cancel shop/f") {
			t.Error(text)
		}
	})
}
