// SPDX-License-Identifier: Apache-2.0

package sbom

import (
	"cmp"
	"debug/buildinfo"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/nodeimage/debianbase"
	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/nodeimage/gobuild"
)

// These types are a subset of SPDX 2.3 (https://spdx.github.io/spdx-spec/v2.3).
type (
	spdxDocument struct {
		Version       string             `json:"spdxVersion"`
		License       string             `json:"dataLicense"`
		ID            string             `json:"SPDXID"`
		Name          string             `json:"name"`
		Namespace     string             `json:"documentNamespace"`
		Creation      spdxCreation       `json:"creationInfo"`
		Packages      []Package          `json:"packages"`
		Relationships []spdxRelationship `json:"relationships"`

		known map[string]bool // IDs in Packages
	}
	spdxCreation struct {
		Created  string   `json:"created"`
		Creators []string `json:"creators"`
	}
	Package struct {
		ID               string          `json:"SPDXID"`
		Name             string          `json:"name"`
		Version          string          `json:"versionInfo,omitempty"`
		DownloadLocation string          `json:"downloadLocation"`
		FilesAnalyzed    bool            `json:"filesAnalyzed"`
		Purpose          string          `json:"primaryPackagePurpose,omitempty"`
		Checksums        []spdxChecksum  `json:"checksums,omitempty"`
		References       []spdxReference `json:"externalRefs,omitempty"`
	}
	spdxChecksum struct {
		Algorithm string `json:"algorithm"`
		Value     string `json:"checksumValue"`
	}
	spdxReference struct {
		Category string `json:"referenceCategory"`
		Type     string `json:"referenceType"`
		Locator  string `json:"referenceLocator"`
	}
	spdxRelationship struct {
		Element string `json:"spdxElementId"`
		Type    string `json:"relationshipType"`
		Related string `json:"relatedSpdxElement"`
	}
)

const noAssertion = "NOASSERTION"

// Program is a program in an image.
type Program struct {
	Path    string // on this machine
	Version string // empty if the program's build information has it
	// URL and Checksum ("sha256:<hex>") identify the release file with the program. Empty for compiled
	// programs.
	URL, Checksum string
	// Libraries are the C compiler and libraries of the program: "libseccomp-dev 2.5.4-1".
	Libraries []string
}

// Encode returns the bill of materials of an image: its programs with the Go modules that they were
// built from and the release files that contain them, and its Debian packages. content is the hash in the
// image's label. The caller sets created to a fixed time, so that the output is reproducible.
func Encode(reference, content string, created time.Time, programs []Program, debian []debianbase.Package) ([]byte, error) {
	return EncodeContents(Package{ID: "SPDXRef-Image", Name: reference, Version: content, Purpose: "CONTAINER"}, created, programs, debian)
}

// EncodeContents returns the bill of materials of an image or a bundle, whose version is the hash of its inputs.
func EncodeContents(subject Package, created time.Time, programs []Program, debian []debianbase.Package) ([]byte, error) {
	document := newSBOM(subject, subject.Version, created)
	for _, p := range debian {
		document.add(subject.ID, "CONTAINS", debianEntry(p))
	}
	programs = slices.Clone(programs)
	slices.SortFunc(programs, func(a, b Program) int { return strings.Compare(a.Path, b.Path) })
	for _, p := range programs {
		if err := document.addProgram(subject.ID, filepath.Base(p.Path), p); err != nil {
			return nil, err
		}
	}
	return document.encode()
}

// PackagedFile is a package that users install, such as a .deb.
type PackagedFile struct {
	Name, Version, SHA256 string
	// Programs are the Go programs in the package: their names in it, and their files on this machine.
	Programs map[string]string
	// NPM has the versions of the npm packages in the programs.
	NPM map[string]string
}

// ForPackage returns the bill of materials of a package: its programs with the Go modules that they were
// built from.
func ForPackage(p PackagedFile, created time.Time) ([]byte, error) {
	subject := Package{
		ID: "SPDXRef-Package", Name: p.Name, Version: p.Version, Purpose: "INSTALL", Checksums: []spdxChecksum{{"SHA256", p.SHA256}},
	}
	document := newSBOM(subject, p.SHA256, created)
	for _, name := range slices.Sorted(maps.Keys(p.Programs)) {
		if err := document.addProgram(subject.ID, name, Program{Path: p.Programs[name]}); err != nil {
			return nil, err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(p.NPM)) {
		document.add(subject.ID, "CONTAINS", Package{
			ID: spdxID("npm", name, p.NPM[name]), Name: name, Version: p.NPM[name], DownloadLocation: noAssertion,
			References: purl("pkg:npm/" + strings.Replace(name, "@", "%40", 1) + "@" + p.NPM[name]),
		})
	}
	return document.encode()
}

// newSBOM returns a document that describes the subject. content distinguishes subjects with the same name.
func newSBOM(subject Package, content string, created time.Time) *spdxDocument {
	document := &spdxDocument{
		Version: "SPDX-2.3", License: "CC0-1.0", ID: "SPDXRef-DOCUMENT", Name: subject.Name,
		Namespace: "https://slipway.dev/spdx/" + url.PathEscape(subject.Name) + "/" + content,
		Creation:  spdxCreation{Created: created.UTC().Format(time.RFC3339), Creators: []string{"Tool: slipway"}},
		known:     map[string]bool{},
	}
	subject.DownloadLocation = noAssertion
	document.add(document.ID, "DESCRIBES", subject)
	return document
}

// add adds a package, unless the document has it, and its relationship to the owner.
func (d *spdxDocument) add(owner, relation string, p Package) {
	if !d.known[p.ID] {
		d.known[p.ID] = true
		d.Packages = append(d.Packages, p)
	}
	d.Relationships = append(d.Relationships, spdxRelationship{owner, relation, p.ID})
}

// addProgram adds a Go program, its modules and its release file.
func (d *spdxDocument) addProgram(owner, name string, p Program) error {
	entry, modules, err := programEntries(name, p)
	if err != nil {
		return err
	}
	d.add(owner, "CONTAINS", entry)
	for _, module := range modules {
		d.add(entry.ID, "STATIC_LINK", module)
	}
	for _, library := range p.Libraries {
		name, version, _ := strings.Cut(library, " ")
		d.add(entry.ID, "STATIC_LINK", Package{ID: spdxID("library", name, version), Name: name, Version: version, DownloadLocation: noAssertion})
	}
	if p.URL != "" {
		algorithm, sum, _ := strings.Cut(p.Checksum, ":")
		d.add(entry.ID, "EXPANDED_FROM_ARCHIVE", Package{
			ID: spdxID("release", path.Base(p.URL)), Name: path.Base(p.URL), Version: p.Version, DownloadLocation: p.URL,
			Checksums: []spdxChecksum{{strings.ToUpper(algorithm), sum}},
		})
	}
	return nil
}

func (d *spdxDocument) encode() ([]byte, error) { return json.MarshalIndent(d, "", " ") }

func debianEntry(p debianbase.Package) Package {
	return Package{
		ID: spdxID("deb", p.Name, p.Version), Name: p.Name, Version: p.Version, DownloadLocation: noAssertion,
		References: purl("pkg:deb/debian/" + url.PathEscape(p.Name) + "@" + url.PathEscape(p.Version) + "?arch=" + p.Architecture + "&distro=" + debianbase.Suite),
	}
}

// programEntries returns the entries of a Go program and its modules.
func programEntries(name string, p Program) (Package, []Package, error) {
	info, err := buildinfo.ReadFile(p.Path)
	if err != nil {
		return Package{}, nil, fmt.Errorf("read build information of %s: %w", p.Path, err)
	}
	sum, err := filetree.Sum(p.Path)
	if err != nil {
		return Package{}, nil, fmt.Errorf("read program: %w", err)
	}
	entry := Package{
		ID: spdxID("program", name), Name: name, Version: cmp.Or(p.Version, info.Main.Version), DownloadLocation: noAssertion,
		Purpose: "APPLICATION", Checksums: []spdxChecksum{{"SHA256", sum}},
	}
	modules := []Package{moduleEntry("stdlib", strings.TrimPrefix(info.GoVersion, "go"))}
	for _, module := range info.Deps {
		module = gobuild.LinkedModule(module)
		modules = append(modules, moduleEntry(module.Path, module.Version))
	}
	return entry, modules, nil
}

func moduleEntry(path, version string) Package {
	return Package{
		ID: spdxID("go", path, version), Name: path, Version: version, DownloadLocation: noAssertion,
		References: purl("pkg:golang/" + path + "@" + url.PathEscape(version)),
	}
}

func purl(locator string) []spdxReference {
	return []spdxReference{{"PACKAGE-MANAGER", "purl", locator}}
}

var notInSPDXID = regexp.MustCompile(`[^A-Za-z0-9.-]+`)

// spdxID returns an SPDX identifier, in which other characters are replaced by -.
func spdxID(parts ...string) string {
	return "SPDXRef-" + notInSPDXID.ReplaceAllString(strings.Join(parts, "-"), "-")
}

func Write(path string, bill []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return fmt.Errorf("write bill of materials: %w", err)
	}
	return filetree.ReplaceFile(path, bill)
}
