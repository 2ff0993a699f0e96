// SPDX-License-Identifier: Apache-2.0

package templates

import (
	"fmt"
	"go/token"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"text/template"
	"text/template/parse"
)

// The language itself works outside of functions: it loops, prints, sorts the keys of maps and calls methods. Calls that
// are inserted into the parsed template charge for that.
const (
	// blockFunction starts each part that may run many times: the body of a loop, and each template.
	blockFunction = "evaluationBlock"
	// depthFunction surrounds a call of a template from within loops.
	depthFunction = "evaluationDepth"
	// These three receive a value before the language uses it, and return it unchanged.
	printFunction   = "evaluationPrint"
	rangeFunction   = "evaluationRange"
	operandFunction = "evaluationOperand"

	// nodesPerCall is the cost of calling a template, besides its nodes, because each call uses stack space.
	nodesPerCall = 20
	// callSteps is the cost of calling any function.
	callSteps = 6
	// jumpSteps is the cost of break and continue, which are panics.
	jumpSteps = 20
)

var withoutInsertedCalls = strings.NewReplacer(" | "+operandFunction, "", rangeFunction, "range")

func (m *meter) insertedFunctions() template.FuncMap {
	passing := func(cost func(reflect.Value)) any {
		return func(value reflect.Value) (reflect.Value, error) {
			if m.charge(callSteps) && value.IsValid() {
				cost(value)
			}
			return value, m.err
		}
	}
	return template.FuncMap{
		blockFunction: func(nodes, steps int) (string, error) {
			m.nodes += nodes
			if m.nodes > maxNodes {
				m.fail(limitError("it takes more than %d steps", maxNodes))
			}
			m.charge(callSteps + nodes + steps)
			return "", m.err
		},
		depthFunction: func(loops int) (string, error) {
			m.loops += loops
			if m.loops > maxLoopDepth {
				m.fail(errTooDeep)
			}
			m.charge(callSteps)
			return "", m.err
		},
		printFunction: passing(func(value reflect.Value) { m.read(value.Interface()) }),
		rangeFunction: passing(func(value reflect.Value) {
			if value.Kind() == reflect.Map {
				sorting(m, []any{value.Interface()})
			}
		}),
		// Only strings and structures: maps have no methods and are no keys.
		operandFunction: passing(func(value reflect.Value) {
			if kind := reflect.Indirect(value).Kind(); kind != reflect.Map && kind != reflect.Invalid {
				m.charge(m.read(value.Interface()).bytes / 2)
			}
		}),
	}
}

// inserter adds the charging calls to a parsed template.
type inserter struct {
	// functions are the charged functions.
	functions template.FuncMap
	// methods is true if values can have methods.
	methods bool
	// variables is the most variables that the language searches for one of them.
	variables int
	// loops surround the current node.
	loops int
	// nodes and steps are the cost of the current block with all branches, and without the bodies of its loops.
	nodes, steps int
	err          error
}

func (in *inserter) block(list *parse.ListNode, nodes int) {
	outerNodes, outerSteps := in.nodes, in.steps
	in.nodes, in.steps = nodes, 0
	in.list(list)
	list.Nodes = slices.Insert(list.Nodes, 0, action(list.Pos, blockFunction, in.nodes, in.steps))
	in.nodes, in.steps = outerNodes, outerSteps
}

func (in *inserter) list(list *parse.ListNode) {
	if list == nil {
		return
	}
	nodes := make([]parse.Node, 0, len(list.Nodes))
	for _, node := range list.Nodes {
		in.statement(node)
		if node.Type() == parse.NodeTemplate && in.loops > 0 {
			at := node.Position()
			nodes = append(nodes, action(at, depthFunction, in.loops), node, action(at, depthFunction, -in.loops))
		} else {
			nodes = append(nodes, node)
		}
	}
	list.Nodes = nodes
}

func (in *inserter) statement(node parse.Node) {
	in.nodes++
	switch node := node.(type) {
	case *parse.ActionNode:
		in.pipe(node.Pipe)
		if len(node.Pipe.Decl) == 0 {
			node.Pipe.Cmds = append(node.Pipe.Cmds, call(node.Pos, printFunction))
		}
	case *parse.IfNode:
		in.branch(&node.BranchNode)
	case *parse.WithNode:
		in.branch(&node.BranchNode)
	case *parse.RangeNode:
		in.pipe(node.Pipe)
		node.Pipe.Cmds = append(node.Pipe.Cmds, call(node.Pos, rangeFunction))
		in.loops++
		if in.loops > maxLoopDepth {
			in.err = errTooDeep
		}
		in.block(node.List, 1+len(node.Pipe.Decl)*in.variables/256)
		in.list(node.ElseList)
		in.loops--
	case *parse.TemplateNode:
		in.steps += len(node.Name) / bytesPerStep
		in.pipe(node.Pipe)
	case *parse.BreakNode, *parse.ContinueNode:
		in.steps += jumpSteps
	}
}

func (in *inserter) branch(node *parse.BranchNode) {
	in.pipe(node.Pipe)
	in.list(node.List)
	in.list(node.ElseList)
}

func (in *inserter) pipe(pipe *parse.PipeNode) {
	if pipe == nil {
		return
	}
	for _, variable := range pipe.Decl {
		in.lookUp(variable.Ident)
	}
	var commands []*parse.CommandNode
	for _, command := range pipe.Cmds {
		in.nodes++
		// Methods and index cannot be wrapped like other functions, so their operands are charged.
		name, isFunction := command.Args[0].(*parse.IdentifierNode)
		unwrapped := !isFunction || name.Ident == "index"
		if unwrapped && len(commands) > 0 {
			commands = append(commands, call(command.Pos, operandFunction))
		}
		for i, argument := range command.Args {
			command.Args[i] = in.operand(argument)
			isIndexed := isFunction && i == 1
			if unwrapped && i > 0 && !isIndexed && !slices.Contains(literals, argument.Type()) {
				command.Args[i] = chargedOperand(command.Args[i])
			}
		}
		commands = append(commands, command)
	}
	pipe.Cmds = commands
}

var literals = []parse.NodeType{parse.NodeNil, parse.NodeBool, parse.NodeNumber, parse.NodeString}

// operand returns the node that replaces a word of a command.
func (in *inserter) operand(node parse.Node) parse.Node {
	if pipe, isPipe := node.(*parse.PipeNode); isPipe {
		in.pipe(pipe)
		return pipe
	}
	in.nodes++
	switch node := node.(type) {
	case *parse.IdentifierNode:
		if in.functions[node.Ident] == nil && !slices.Contains(constantFunctions, node.Ident) {
			in.err = fmt.Errorf("function %q is not available", node.Ident)
		}
	case *parse.StringNode:
		in.steps += len(node.Text) / bytesPerStep
	case *parse.NumberNode:
		in.steps += len(node.Text) / bytesPerStep
	case *parse.FieldNode:
		in.lookUp(node.Ident)
		return in.fields(node, &parse.DotNode{NodeType: parse.NodeDot, Pos: node.Pos}, node.Ident)
	case *parse.VariableNode:
		in.lookUp(node.Ident)
		return in.fields(node, &parse.VariableNode{NodeType: parse.NodeVariable, Pos: node.Pos, Ident: node.Ident[:1]}, node.Ident[1:])
	case *parse.ChainNode:
		in.lookUp(node.Field)
		node.Node = in.operand(node.Node)
		return in.fields(node, node.Node, node.Field)
	}
	return node
}

// lookUp counts the search for a variable and for fields.
func (in *inserter) lookUp(names []string) {
	for _, name := range names {
		in.steps += 2 + len(name)/bytesPerStep
		if name[0] == '$' {
			in.steps += in.variables * (1 + len(name)/64) / 32
		}
	}
}

// fields returns a node that charges for the receiver of each name that can be a method.
func (in *inserter) fields(whole, receiver parse.Node, names []string) parse.Node {
	if !in.methods || !slices.ContainsFunc(names, token.IsExported) {
		return whole
	}
	for _, name := range names {
		receiver = &parse.ChainNode{NodeType: parse.NodeChain, Pos: whole.Position(), Node: chargedOperand(receiver), Field: []string{name}}
	}
	return receiver
}

func chargedOperand(node parse.Node) parse.Node {
	at := node.Position()
	value := &parse.CommandNode{NodeType: parse.NodeCommand, Pos: at, Args: []parse.Node{node}}
	return &parse.PipeNode{NodeType: parse.NodePipe, Pos: at, Cmds: []*parse.CommandNode{value, call(at, operandFunction)}}
}

func call(at parse.Pos, function string, numbers ...int) *parse.CommandNode {
	command := &parse.CommandNode{NodeType: parse.NodeCommand, Pos: at, Args: []parse.Node{parse.NewIdentifier(function).SetPos(at)}}
	for _, number := range numbers {
		command.Args = append(command.Args, &parse.NumberNode{NodeType: parse.NodeNumber, Pos: at, IsInt: true, Int64: int64(number), Text: strconv.Itoa(number)})
	}
	return command
}

func action(at parse.Pos, function string, numbers ...int) parse.Node {
	pipe := &parse.PipeNode{NodeType: parse.NodePipe, Pos: at, Cmds: []*parse.CommandNode{call(at, function, numbers...)}}
	return &parse.ActionNode{NodeType: parse.NodeAction, Pos: at, Pipe: pipe}
}
