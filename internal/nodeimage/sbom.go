// SPDX-License-Identifier: Apache-2.0

package nodeimage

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
		Packages      []spdxPackage      `json:"packages"`
		Relationships []spdxRelationship `json:"relationships"`

		known map[string]bool // IDs in Packages
	}
	spdxCreation struct {
		Created  string   `json:"created"`
		Creators []string `json:"creators"`
	}
	spdxPackage struct {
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

// billedProgram is a program in an image.
type billedProgram struct {
	path    string // on this machine
	version string // empty if the program's build information has it
	// url and checksum ("sha256:<hex>") are those of the release file with the program. Empty for compiled
	// programs.
	url, checksum string
	// libraries are the C compiler and libraries of the program: "libseccomp-dev 2.5.4-1".
	libraries []string
}

// encodeSBOM returns the bill of materials of an image: its programs with the Go modules that they were
// built from and the release files that contain them, and its Debian packages. content is the hash in the
// image's label. The caller sets created to a fixed time, so that the output is reproducible.
func encodeSBOM(reference, content string, created time.Time, programs []billedProgram, debian []debianPackage) ([]byte, error) {
	return encodeContents(spdxPackage{ID: "SPDXRef-Image", Name: reference, Version: content, Purpose: "CONTAINER"}, created, programs, debian)
}

// encodeContents returns the bill of materials of an image or a bundle, whose version is the hash of its inputs.
func encodeContents(subject spdxPackage, created time.Time, programs []billedProgram, debian []debianPackage) ([]byte, error) {
	document := newSBOM(subject, subject.Version, created)
	for _, p := range debian {
		document.add(subject.ID, "CONTAINS", debianEntry(p))
	}
	programs = slices.Clone(programs)
	slices.SortFunc(programs, func(a, b billedProgram) int { return strings.Compare(a.path, b.path) })
	for _, p := range programs {
		if err := document.addProgram(subject.ID, filepath.Base(p.path), p); err != nil {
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

// PackageSBOM returns the bill of materials of a package: its programs with the Go modules that they were
// built from.
func PackageSBOM(p PackagedFile, created time.Time) ([]byte, error) {
	subject := spdxPackage{
		ID: "SPDXRef-Package", Name: p.Name, Version: p.Version, Purpose: "INSTALL", Checksums: []spdxChecksum{{"SHA256", p.SHA256}},
	}
	document := newSBOM(subject, p.SHA256, created)
	for _, name := range slices.Sorted(maps.Keys(p.Programs)) {
		if err := document.addProgram(subject.ID, name, billedProgram{path: p.Programs[name]}); err != nil {
			return nil, err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(p.NPM)) {
		document.add(subject.ID, "CONTAINS", spdxPackage{
			ID: spdxID("npm", name, p.NPM[name]), Name: name, Version: p.NPM[name], DownloadLocation: noAssertion,
			References: purl("pkg:npm/" + strings.Replace(name, "@", "%40", 1) + "@" + p.NPM[name]),
		})
	}
	return document.encode()
}

// newSBOM returns a document that describes the subject. content distinguishes subjects with the same name.
func newSBOM(subject spdxPackage, content string, created time.Time) *spdxDocument {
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
func (d *spdxDocument) add(owner, relation string, p spdxPackage) {
	if !d.known[p.ID] {
		d.known[p.ID] = true
		d.Packages = append(d.Packages, p)
	}
	d.Relationships = append(d.Relationships, spdxRelationship{owner, relation, p.ID})
}

// addProgram adds a Go program, its modules and its release file.
func (d *spdxDocument) addProgram(owner, name string, p billedProgram) error {
	entry, modules, err := programEntries(name, p)
	if err != nil {
		return err
	}
	d.add(owner, "CONTAINS", entry)
	for _, module := range modules {
		d.add(entry.ID, "STATIC_LINK", module)
	}
	for _, library := range p.libraries {
		name, version, _ := strings.Cut(library, " ")
		d.add(entry.ID, "STATIC_LINK", spdxPackage{ID: spdxID("library", name, version), Name: name, Version: version, DownloadLocation: noAssertion})
	}
	if p.url != "" {
		algorithm, sum, _ := strings.Cut(p.checksum, ":")
		d.add(entry.ID, "EXPANDED_FROM_ARCHIVE", spdxPackage{
			ID: spdxID("release", path.Base(p.url)), Name: path.Base(p.url), Version: p.version, DownloadLocation: p.url,
			Checksums: []spdxChecksum{{strings.ToUpper(algorithm), sum}},
		})
	}
	return nil
}

func (d *spdxDocument) encode() ([]byte, error) { return json.MarshalIndent(d, "", " ") }

func debianEntry(p debianPackage) spdxPackage {
	return spdxPackage{
		ID: spdxID("deb", p.Name, p.Version), Name: p.Name, Version: p.Version, DownloadLocation: noAssertion,
		References: purl("pkg:deb/debian/" + url.PathEscape(p.Name) + "@" + url.PathEscape(p.Version) + "?arch=" + p.Architecture + "&distro=" + debianSuite),
	}
}

// programEntries returns the entries of a Go program and its modules.
func programEntries(name string, p billedProgram) (spdxPackage, []spdxPackage, error) {
	info, err := buildinfo.ReadFile(p.path)
	if err != nil {
		return spdxPackage{}, nil, fmt.Errorf("read build information of %s: %w", p.path, err)
	}
	sum, err := fileSum(p.path)
	if err != nil {
		return spdxPackage{}, nil, fmt.Errorf("read program: %w", err)
	}
	entry := spdxPackage{
		ID: spdxID("program", name), Name: name, Version: cmp.Or(p.version, info.Main.Version), DownloadLocation: noAssertion,
		Purpose: "APPLICATION", Checksums: []spdxChecksum{{"SHA256", sum}},
	}
	modules := []spdxPackage{moduleEntry("stdlib", strings.TrimPrefix(info.GoVersion, "go"))}
	for _, module := range info.Deps {
		module = LinkedModule(module)
		modules = append(modules, moduleEntry(module.Path, module.Version))
	}
	return entry, modules, nil
}

func moduleEntry(path, version string) spdxPackage {
	return spdxPackage{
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

func writeSBOM(path string, bill []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return fmt.Errorf("write bill of materials: %w", err)
	}
	return replaceFile(path, bill)
}
