// SPDX-License-Identifier: Apache-2.0

package ignition

// The transpiler indirectly requires genproto from before its split into modules, which makes the imports of gRPC ambiguous. This
// import keeps a later version in go.mod.
import _ "google.golang.org/genproto/protobuf/field_mask"
