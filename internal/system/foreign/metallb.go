// SPDX-License-Identifier: Apache-2.0

package foreign

// MetalLBLacksAddresses reports MetalLB's event about a Service for which it has no address, also for lack of any pool.
func MetalLBLacksAddresses(note string) bool { return textHas(note, "no available IPs") }
