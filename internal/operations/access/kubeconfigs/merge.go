// SPDX-License-Identifier: Apache-2.0

// Package kubeconfigs merges the kubeconfig of a workload cluster into the user's files, and requests and renews personal certificates.
package kubeconfigs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	yamlv3 "go.yaml.in/yaml/v3"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// Request describes a merge.
type Request struct {
	Cluster    metav1.Object
	Kubeconfig []byte
	// File is the user's choice, List has the paths of $KUBECONFIG, and Home is the user's folder. Each may be empty.
	File string
	List []string
	Home string
	// Generated is the kubeconfig of slipway up, which would lose a context at the next start.
	Generated string
	// Name is that of the context; empty for the name of the Cluster, or a free one.
	Name string
	// Overwrite replaces the entries of that name if they were merged for another Cluster.
	Overwrite bool
	// Variant is set for a personal kubeconfig, which this program has written. It gets entries of its own, and may run a plug-in.
	Variant string
}

// Result describes the merged context.
type Result struct {
	File, Context string
	// Command is an example with kubectl.
	Command string
	Notes   []string
}

// Merge adds or renews the entries of a cluster. It never sets the current context, by which slipway finds the management cluster.
func Merge(ctx context.Context, r Request) (Result, error) {
	source, err := r.readSource()
	if err != nil {
		return Result{}, fmt.Errorf("the kubeconfig of Cluster %s is not merged: %w", r.Cluster.GetName(), err)
	}
	m := &merger{Request: r, id: r.withVariant(string(lifecycle.FirstUID(r.Cluster)))}
	if err := m.chooseFile(); err != nil {
		return Result{}, err
	}
	wasShared, err := rewrite(ctx, m.result.File, func(text []byte) ([]byte, error) { return m.merge(text, source) })
	if err != nil {
		return Result{}, fmt.Errorf("merge into %s: %w", m.result.File, err)
	}
	if wasShared && r.Variant != "" {
		m.note("only you can read %s now.", m.result.File)
	} else if wasShared {
		m.note("only you can read %s now, because it has the credentials of an administrator.", m.result.File)
	}
	m.result.Command = shell.Command("kubectl --context %s get nodes", m.result.Context)
	if !m.visible {
		m.result.Command = shell.Command("kubectl --kubeconfig %s --context %s get nodes", m.result.File, m.result.Context)
	} else if len(r.List) > 0 {
		m.note("Slipway follows the current context of $KUBECONFIG. If you switch it, name the management cluster's with --context.")
	}
	return m.result, nil
}

func (r Request) withVariant(name string) string {
	if r.Variant == "" {
		return name
	}
	return name + "-" + r.Variant
}

// readSource returns the fields of the current cluster and user. All editors of a namespace can write the Secret, so it must not
// make kubectl run a program or send a local file.
func (r Request) readSource() (map[section]*yamlv3.Node, error) {
	text := r.Kubeconfig
	if _, err := credentials.ParseKubeconfig(text); err != nil {
		return nil, err
	}
	config, err := clientcmd.Load(text)
	if err != nil {
		return nil, err
	}
	current := config.Contexts[config.CurrentContext]
	if user := config.AuthInfos[current.AuthInfo]; user.Exec != nil && r.Variant == "" || user.AuthProvider != nil {
		return nil, errors.New("it runs a program to authenticate; write it to a file without --merge, and read it before you use it")
	}
	config.Clusters[current.Cluster].Extensions, config.AuthInfos[current.AuthInfo].Extensions = nil, nil
	if text, err = clientcmd.Write(*config); err != nil { // without anchors and unknown fields
		return nil, err
	}
	d, err := parse(text)
	if err != nil {
		return nil, err
	}
	return map[section]*yamlv3.Node{clusters: d.body(clusters, current.Cluster), users: d.body(users, current.AuthInfo)}, nil
}

type merger struct {
	Request
	// id marks the entries of the Cluster. It stays after a move, a restore, and a rotation of the CA.
	id     string
	result Result
	// visible is true if kubectl reads the file without a flag.
	visible bool
	// earlier and later are the other files of the list. The first entry of a name hides the others.
	earlier, later []*document
	target         *document
}

func (m *merger) note(format string, values ...any) {
	m.result.Notes = append(m.result.Notes, fmt.Sprintf(format, values...))
}

// chooseFile prefers the file that has the cluster already. Then, like kubectl, it takes the first that exists, or else the last.
func (m *merger) chooseFile() error {
	standard := ""
	if m.Home != "" {
		standard = filepath.Join(m.Home, clientcmd.RecommendedHomeDir, clientcmd.RecommendedFileName)
	}
	list := slices.DeleteFunc(slices.Clone(m.List), func(path string) bool { return path == "" || path == os.DevNull })
	var merged, existing, last string
	documents := make([]*document, len(list))
	for i, path := range list {
		text, err := os.ReadFile(path)
		exists := err == nil
		if exists || errors.Is(err, fs.ErrNotExist) {
			documents[i], err = parse(text)
		}
		if err != nil {
			return fmt.Errorf("read %s of $KUBECONFIG: %w", path, err)
		}
		if samePath(path, m.Generated) {
			continue
		}
		last = path
		if exists {
			existing = cmp.Or(existing, path)
		}
		if len(documents[i].marked(contexts, m.id)) > 0 {
			merged = cmp.Or(merged, path)
		}
	}
	file := cmp.Or(m.File, merged, existing, last, standard)
	switch {
	case file == "":
		return errors.New("your home folder is unknown; choose a file with --output-file")
	case samePath(file, m.Generated):
		return fmt.Errorf("slipway up writes %s again at each start; choose another file with --output-file", file)
	}
	m.result.File, m.visible = file, len(m.List) == 0 && samePath(file, standard)
	for i, path := range list {
		switch {
		case samePath(path, file):
			m.visible = true
		case m.visible:
			m.later = append(m.later, documents[i])
		default:
			m.earlier = append(m.earlier, documents[i])
		}
	}
	if !m.visible {
		m.earlier = nil
	}
	return nil
}

func (m *merger) merge(text []byte, source map[section]*yamlv3.Node) (merged []byte, err error) {
	if m.target, err = parse(text); err != nil {
		return nil, err
	}
	wanted, names := cmp.Or(m.Name, m.withVariant(m.Cluster.GetName())), map[section]string{}
	for _, s := range []section{clusters, users, contexts} {
		names[s] = m.chooseName(s, wanted)
	}
	m.result.Context = names[contexts]
	if m.result.Context != wanted && m.target.body(contexts, m.result.Context) == nil {
		problem := fmt.Sprintf("the name %s is taken; choose another with --context-name", wanted)
		if m.replaceable(contexts, wanted) {
			problem = fmt.Sprintf("context %s is for another or an earlier cluster; to replace it, add --overwrite", wanted)
		}
		if m.Name != "" {
			return nil, errors.New(problem)
		}
		m.note("%s.", problem)
	}
	source[contexts] = mapping(scalar("cluster"), scalar(names[clusters]), scalar("user"), scalar(names[users]))
	// The user may have given the context other credentials.
	own := m.target.config.Contexts[m.result.Context]
	mergedBefore := own != nil && markOf(m.target.body(contexts, m.result.Context)) == m.id && m.target.config.Clusters[own.Cluster] != nil
	if mergedBefore && own.AuthInfo != names[users] && m.defines(users, own.AuthInfo) {
		source[contexts] = mapping()
		holder := "administrator"
		if m.Variant != "" {
			holder = "personal one"
		}
		m.note("context %s keeps its user %s; the %s is the user %s.", m.result.Context, own.AuthInfo, holder, names[users])
	}
	for _, s := range []section{clusters, contexts, users} {
		m.target.put(s, names[s], m.id, source[s])
	}
	return m.target.encode(names)
}

func (m *merger) documents() []*document {
	return slices.Concat(m.earlier, []*document{m.target}, m.later)
}

func (m *merger) defines(s section, name string) bool {
	return slices.ContainsFunc(m.documents(), func(d *document) bool { return d.defines(s, name) })
}

func (m *merger) hidden(s section, name string) bool {
	return slices.ContainsFunc(m.earlier, func(d *document) bool { return d.defines(s, name) })
}

// replaceable reports whether an entry was merged, and no other context depends on it.
func (m *merger) replaceable(s section, name string) bool {
	return markOf(m.target.body(s, name)) != "" && !m.hidden(s, name) &&
		(s == contexts || m.replaceable(contexts, name) && !slices.ContainsFunc(m.documents(), func(d *document) bool { return d.refersTo(s, name, name) }))
}

// chooseName returns the name of the Cluster's entry, or a free one. A name that is only referred to is not free: the new entry
// would become the current context, or a part of another one.
func (m *merger) chooseName(s section, wanted string) string {
	own := slices.DeleteFunc(m.target.marked(s, m.id), func(name string) bool { return m.hidden(s, name) })
	switch {
	case slices.Contains(own, wanted):
		return wanted
	case m.Overwrite && m.replaceable(s, wanted) && (s == contexts || len(own) == 0):
		return wanted
	case len(own) > 0 && (s != contexts || m.Name == ""):
		return own[0]
	}
	name := wanted
	for n := 2; m.defines(s, name) || slices.ContainsFunc(m.documents(), func(d *document) bool { return d.refersTo(s, name, "") }); n++ {
		name = fmt.Sprintf("%s-%d", wanted, n)
	}
	return name
}
