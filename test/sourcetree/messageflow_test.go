// SPDX-License-Identifier: Apache-2.0

package sourcetree

import (
	"cmp"
	"go/ast"
	"go/token"
	"go/types"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// This file follows messages through variables and calls, by syntax alone: loading types would compile the whole tree.

var (
	// messageName matches the names of fields, variables and functions that hold or return a message.
	messageName = regexp.MustCompile(`(^(message|msg|note|problem|cause|detail|warning|stderr)|Message|Note|Problem|Cause|Detail|Warning|Stderr)s?$|Err(or)?$`)
	// searches matches the functions of strings and bytes that look for their second argument in the first.
	searches = regexp.MustCompile(`^(strings|bytes)\.(Contains|Count|Cut|Equal|Has|Index|LastIndex|Replace|Split|TrimPrefix|TrimSuffix)`)
	// patternMethods matches the methods of a regular expression.
	patternMethods = regexp.MustCompile(`^(Match(String)?$|Find(All)?(String|Submatch|Index)|ReplaceAll)`)
	// reshapes matches the functions of libraries whose result has the text of their arguments.
	reshapes = regexp.MustCompile(`^(string|\[\]byte|append|cmp\.Or|ptr\.Deref|fmt\.Sprint.*|(strings|bytes)\..*|slices\.(Clone|Collect|Concat|Sorted))$`)
	// verbs matches the letters of formats and regular expressions that are no words.
	verbs = regexp.MustCompile(`%[a-z]|\\x[0-9a-f]{2}|\\[nrsSt]|\(\?[a-z]+\)|\[[-0-9a-zA-Z]*-[-0-9a-zA-Z]*\]`)
)

// origins is a set of the sources of a value: bit 0 is a message, and bit n the n-th parameter of the function.
type origins uint64

const aMessage origins = 1

type parsedMessage struct {
	file string
	at   token.Pos
	how  string
}

// function has the effects of a function on messages, and the state of its analysis.
type function struct {
	// parses has the parameters in which it looks for words, and returns the origins of its first result.
	parses, returns origins

	tree        *messageFlow
	file        string
	imports     map[string]string
	declaration *ast.FuncDecl
	variables   map[string]origins
	found       []parsedMessage
}

// messageFlow has the declarations of all packages, as "folder.Name", and methods as "folder..Name".
type messageFlow struct {
	functions map[string][]*function
	values    map[string]declaredValue
}

type declaredValue struct {
	in    *function
	value ast.Expr
}

// parsedMessages returns the places that look for words in a message, or pass one to a function that does.
func parsedMessages(sources map[string]*ast.File) []parsedMessage {
	tree := &messageFlow{functions: map[string][]*function{}, values: map[string]declaredValue{}}
	var all []*function
	for file, source := range sources {
		all = append(all, tree.declare(file, source)...)
	}
	for changed := true; changed; {
		changed = false
		for _, one := range all {
			changed = one.analyze() || changed
		}
	}
	var found []parsedMessage
	for _, one := range all {
		found = append(found, one.found...)
	}
	slices.SortFunc(found, func(a, b parsedMessage) int { return cmp.Or(cmp.Compare(a.file, b.file), cmp.Compare(a.at, b.at)) })
	return found
}

func (m *messageFlow) declare(file string, source *ast.File) (declared []*function) {
	imports := map[string]string{}
	for _, spec := range source.Imports {
		folder := strings.TrimPrefix(strings.Trim(spec.Path.Value, `"`), module+"/")
		imports[cmp.Or(spec.Name, ast.NewIdent(path.Base(folder))).Name] = folder
	}
	add := func(declaration *ast.FuncDecl) *function {
		declared = append(declared, &function{tree: m, file: file, imports: imports, declaration: declaration, variables: map[string]origins{}})
		return declared[len(declared)-1]
	}
	for _, declaration := range source.Decls {
		switch declaration := declaration.(type) {
		case *ast.FuncDecl:
			key := path.Dir(file) + "." + declaration.Name.Name
			if declaration.Recv != nil {
				key = path.Dir(file) + ".." + declaration.Name.Name
			}
			m.functions[key] = append(m.functions[key], add(declaration))
		case *ast.GenDecl:
			// The values of a package can have function literals.
			in := add(&ast.FuncDecl{Name: ast.NewIdent("_"), Type: &ast.FuncType{Params: &ast.FieldList{}},
				Body: &ast.BlockStmt{List: []ast.Stmt{&ast.DeclStmt{Decl: declaration}}}})
			for _, spec := range declaration.Specs {
				if spec, ok := spec.(*ast.ValueSpec); ok && len(spec.Names) == len(spec.Values) {
					for i, name := range spec.Names {
						m.values[path.Dir(file)+"."+name.Name] = declaredValue{in, spec.Values[i]}
					}
				}
			}
		}
	}
	return declared
}

// analyze goes through the function once, and reports whether it has learned something.
func (f *function) analyze() (changed bool) {
	learn := func(known *origins, more origins) {
		changed = changed || more&^*known != 0
		*known |= more
	}
	assign := func(target ast.Expr, from origins) {
		if name, ok := target.(*ast.Ident); ok && from != 0 && name.Name != "_" {
			known := f.variables[name.Name]
			learn(&known, from)
			f.variables[name.Name] = known
		}
	}
	position := aMessage
	for _, field := range f.declaration.Type.Params.List {
		for _, name := range field.Names {
			if position <<= 1; isText(field.Type) {
				assign(name, position)
			}
		}
	}
	f.found = nil
	ast.PreorderStack(f.declaration, nil, func(node ast.Node, stack []ast.Node) bool {
		switch node := node.(type) {
		case *ast.AssignStmt:
			for i, target := range node.Lhs {
				if i < len(node.Rhs) {
					assign(target, f.origins(node.Rhs[i]))
				} else if call, ok := node.Rhs[0].(*ast.CallExpr); ok && i == 1 && calledName(call) == "strings.Cut" {
					assign(target, f.origins(call))
				}
			}
		case *ast.ValueSpec:
			for i, value := range node.Values {
				assign(node.Names[i], f.origins(value))
			}
		case *ast.RangeStmt:
			assign(cmp.Or(node.Value, node.Key), f.origins(node.X))
		case *ast.CallExpr:
			// A function such as slices.ContainsFunc passes the elements of its first argument to its second.
			if literal, ok := callback(node).(*ast.FuncLit); ok && literal.Type.Params.NumFields() == 1 && isText(literal.Type.Params.List[0].Type) {
				for _, name := range literal.Type.Params.List[0].Names {
					assign(name, f.origins(node.Args[0]))
				}
			}
		case *ast.ReturnStmt:
			inLiteral := slices.ContainsFunc(stack, func(outer ast.Node) bool { _, ok := outer.(*ast.FuncLit); return ok })
			if len(node.Results) > 0 && !inLiteral && isText(f.declaration.Type.Results.List[0].Type) {
				learn(&f.returns, f.origins(node.Results[0]))
			}
		}
		if parsed, how := f.parsed(node); parsed&aMessage != 0 {
			f.found = append(f.found, parsedMessage{f.file, node.Pos(), how})
		} else {
			learn(&f.parses, parsed)
		}
		return true
	})
	return changed
}

func isText(kind ast.Expr) bool {
	name := types.ExprString(kind)
	return name == "[]byte" || strings.TrimLeft(name, "[].*") == "string"
}

func calledName(call *ast.CallExpr) string {
	switch called := call.Fun.(type) {
	case *ast.Ident:
		return called.Name
	case *ast.ArrayType:
		return types.ExprString(called)
	case *ast.SelectorExpr:
		if of, ok := called.X.(*ast.Ident); ok {
			return of.Name + "." + called.Sel.Name
		}
		return "." + called.Sel.Name
	}
	return ""
}

func callback(call *ast.CallExpr) ast.Expr {
	if name := calledName(call); len(call.Args) == 2 && strings.HasPrefix(name, "slices.") && strings.HasSuffix(name, "Func") {
		return call.Args[1]
	}
	return nil
}

// key returns the key of the declaration that a name refers to. Methods are found only in the same package.
func (f *function) key(name ast.Expr) string {
	switch name := name.(type) {
	case *ast.Ident:
		return path.Dir(f.file) + "." + name.Name
	case *ast.SelectorExpr:
		if of, ok := name.X.(*ast.Ident); ok && f.imports[of.Name] != "" {
			return f.imports[of.Name] + "." + name.Sel.Name
		}
		return path.Dir(f.file) + ".." + name.Sel.Name
	}
	return ""
}

// called returns the declarations of a function, one for each platform. It returns none for a name that several methods have.
func (f *function) called(name ast.Expr) []*function {
	all := f.tree.functions[f.key(name)]
	if len(all) > 1 && all[0].declaration.Recv != nil {
		return nil
	}
	return all
}

func (f *function) origins(values ...ast.Expr) (all origins) {
	named := func(name string) {
		if messageName.MatchString(name) {
			all |= aMessage
		}
	}
	for _, value := range values {
		switch value := value.(type) {
		case *ast.Ident:
			all |= f.variables[value.Name]
			named(value.Name)
		case *ast.SelectorExpr:
			named(value.Sel.Name)
		case *ast.IndexExpr:
			all |= f.origins(value.X)
			named(stringLiteral(value.Index))
		case *ast.BinaryExpr:
			if value.Op == token.ADD {
				all |= f.origins(value.X, value.Y)
			}
		case *ast.ParenExpr:
			all |= f.origins(value.X)
		case *ast.StarExpr:
			all |= f.origins(value.X)
		case *ast.SliceExpr:
			all |= f.origins(value.X)
		case *ast.TypeAssertExpr:
			all |= f.origins(value.X)
		case *ast.CallExpr:
			all |= f.resultOrigins(value)
		}
	}
	return all
}

func (f *function) resultOrigins(call *ast.CallExpr) (all origins) {
	name := calledName(call)
	switch {
	case strings.HasPrefix(name, "fmt.Sprint") && slices.ContainsFunc(call.Args, func(one ast.Expr) bool { return types.ExprString(one) == "err" }),
		name == "unstructured.NestedString" && messageName.MatchString(stringLiteral(call.Args[len(call.Args)-1])):
		return aMessage
	case reshapes.MatchString(name):
		return f.origins(call.Args...)
	case strings.HasSuffix(name, ".String") && len(call.Args) == 0:
		return f.origins(call.Fun.(*ast.SelectorExpr).X)
	}
	for _, called := range f.called(call.Fun) {
		all |= called.returns&aMessage | f.passed(call.Args, called.returns)
	}
	return all | f.origins(call.Fun)&aMessage
}

// passed returns the origins of the arguments for a set of parameters.
func (f *function) passed(arguments []ast.Expr, parameters origins) (all origins) {
	for i, argument := range arguments {
		if parameters&(aMessage<<(i+1)) != 0 {
			all |= f.origins(argument)
		}
	}
	return all
}

// parsed returns the origins of the values in which a node looks for words.
// A function whose name begins with "redact" only hides secrets, and may look for them.
func (f *function) parsed(node ast.Node) (parsed origins, how string) {
	if name := f.declaration.Name.Name; strings.HasPrefix(name, "Redact") || strings.HasPrefix(name, "redact") {
		return 0, ""
	}
	switch node := node.(type) {
	case *ast.BinaryExpr:
		if node.Op == token.EQL || node.Op == token.NEQ {
			return f.compared(node.X, node.Y) | f.compared(node.Y, node.X), node.Op.String()
		}
	case *ast.SwitchStmt:
		for _, clause := range node.Body.List {
			parsed |= f.compared(node.Tag, clause.(*ast.CaseClause).List...)
		}
		return parsed, "switch"
	case *ast.CallExpr:
		return f.parsedByCall(node), calledName(node)
	}
	return 0, ""
}

func (f *function) parsedByCall(call *ast.CallExpr) (parsed origins) {
	name := calledName(call)
	method, _ := call.Fun.(*ast.SelectorExpr)
	switch {
	case len(call.Args) == 0:
		return 0
	case searches.MatchString(name) && len(call.Args) > 1:
		replacesValue := strings.Contains(name, ".Replace") && !f.hasWords(call.Args[1])
		if replacesValue || f.isLayout(call.Args[1]) || strings.HasSuffix(name, "Func") {
			return 0
		}
		return f.origins(call.Args[:2]...)
	case strings.HasPrefix(name, "fmt.Sscan"), strings.HasPrefix(name, "regexp.Match"):
		return f.origins(call.Args...)
	case name == "slices.Contains", name == "slices.Index":
		return f.compared(call.Args[0], call.Args[1]) | f.compared(call.Args[1], call.Args[0])
	case method != nil && patternMethods.MatchString(method.Sel.Name) && !f.isLayout(method.X):
		return f.origins(call.Args[0])
	}
	for _, called := range f.called(cmp.Or(callback(call), call.Fun)) {
		parsed |= f.passed(call.Args, called.parses)
	}
	return parsed
}

// compared returns the origins of a value if it is compared with words. Two messages may be compared, to notice a change.
// A constant of one word is a reason or a kind, also in a field with a name such as Cause.
func (f *function) compared(value ast.Expr, others ...ast.Expr) origins {
	for _, other := range others {
		_, declared := f.tree.values[f.key(other)]
		if text, _ := f.text(other); f.hasWords(other) && (!declared || strings.Contains(text, " ")) {
			return f.origins(value)
		}
	}
	return 0
}

func (f *function) hasWords(value ast.Expr) bool {
	text, _ := f.text(value)
	return strings.ContainsFunc(verbs.ReplaceAllString(text, ""), unicode.IsLetter)
}

// isLayout reports whether a pattern is a constant without letters, such as a separator or an indentation.
func (f *function) isLayout(pattern ast.Expr) bool {
	_, complete := f.text(pattern)
	return complete && !f.hasWords(pattern)
}

// text returns the constant parts of a value, and whether it has no others.
func (f *function) text(values ...ast.Expr) (text string, complete bool) {
	complete = true
	for _, value := range values {
		part, known := "", false
		switch value := value.(type) {
		case *ast.BasicLit:
			part, known = stringLiteral(value), true
		case *ast.BinaryExpr:
			part, known = f.text(value.X, value.Y)
		case *ast.CompositeLit:
			if value.Type != nil && isText(value.Type) {
				part, known = f.text(value.Elts...)
			}
		case *ast.CallExpr:
			if slices.Contains([]string{"[]byte", "fmt.Sprintf", "regexp.MustCompile", "strings.Repeat"}, calledName(value)) {
				part, known = f.text(value.Args...)
			}
		default:
			if declared, ok := f.tree.values[f.key(value)]; ok {
				part, known = declared.in.text(declared.value)
			}
		}
		text, complete = text+part, complete && known
	}
	return text, complete
}

func stringLiteral(value ast.Expr) string {
	literal, ok := value.(*ast.BasicLit)
	if !ok {
		return ""
	}
	text, _ := strconv.Unquote(literal.Value)
	return text
}
