// SPDX-License-Identifier: Apache-2.0

// Package extensions calls runtime extensions in the background, so that no worker waits for one.
//
// A controller declares Input, and Output if it calls hooks with effects. For a hook without effects, Observe uses
//
//	handlers, err := extensions.Handlers(ctx, reader, hooks.CanUpdateMachine, namespace)
//	snapshot.Answer = extensions.Ask[hooks.CanUpdateMachineResponse](reader, handlers[0], request)
//
// A hook with effects is observed, and called by an action:
//
//	snapshot.Update = extensions.Progress(ctx, reader, hooks.UpdateMachine, machine) // in Observe
//	step := s.Update.Next(s.Now, hooks.UpdateMachine, ref, occasion, request)        // in Plan
//
// A Client is the engine's operator for hooks.System. Without one, as with the CRDs of an earlier version, there are no handlers.
// Simulations and forecasts use a Client with their own Transport, clock and scheduler.
package extensions
