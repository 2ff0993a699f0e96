// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/objects/effective"
)

const (
	// ProvidedAddressesAnnotation on a Cluster of containers has the addresses that the provider keeps free for its Services of type LoadBalancer.
	ProvidedAddressesAnnotation = "slipway.dev/provided-addresses"
	// SubnetAnnotation on a Cluster has the subnet of its load balancer's addresses. Only the Nodes in it announce them, if there are any.
	SubnetAnnotation = "slipway.dev/load-balancer-subnet"

	maxRanges = 64
)

// Addresses returns the addresses for a cluster's Services. The user's take precedence. With a misspelled key, the last ones stay.
// It is empty if they use the addresses of the nodes.
func Addresses(cluster metav1.Object) string {
	if OnNodeAddresses(cluster) {
		return ""
	}
	addresses := effective.Of(cluster).Addresses
	if addresses.Err != nil && !addresses.Annotated {
		_, last, _ := strings.Cut(storedReport(cluster).Request, " ")
		return last
	}
	return cmp.Or(addresses.Value, cluster.GetAnnotations()[ProvidedAddressesAnnotation])
}

// Range includes both of its ends.
type Range struct{ First, Last netip.Addr }

func (r Range) String() string { return r.First.String() + "-" + r.Last.String() }

// Overlaps reports whether the ranges have an address in common.
func (r Range) Overlaps(other Range) bool {
	return !r.Last.Less(other.First) && !other.Last.Less(r.First)
}

// RangeOf returns all addresses of a valid prefix.
func RangeOf(prefix netip.Prefix) Range {
	raw := prefix.Addr().AsSlice()
	for bit := prefix.Bits(); bit < 8*len(raw); bit++ {
		raw[bit/8] |= 0x80 >> (bit % 8)
	}
	last, _ := netip.AddrFromSlice(raw)
	return Range{prefix.Masked().Addr(), last}
}

// ParseRanges reads IPv4 addresses, ranges FIRST-LAST and CIDRs, separated by commas.
func ParseRanges(text string) (ranges []Range, _ error) {
	for part := range strings.SplitSeq(text, ",") {
		next, err := parseRange(strings.TrimSpace(part))
		switch {
		case err != nil:
			return nil, err
		case slices.ContainsFunc(ranges, next.Overlaps):
			return nil, fmt.Errorf("%s overlaps an earlier range; name each address once", next)
		case len(ranges) == maxRanges:
			return nil, fmt.Errorf("there are more than %d ranges; join adjacent ones", maxRanges)
		}
		ranges = append(ranges, next)
	}
	return ranges, nil
}

func parseRange(text string) (r Range, _ error) {
	if prefix, err := netip.ParsePrefix(text); err != nil {
		first, last, isRange := strings.Cut(text, "-")
		r.First, _ = netip.ParseAddr(strings.TrimSpace(first)) // the zero value is refused below
		r.Last = r.First
		if isRange {
			r.Last, _ = netip.ParseAddr(strings.TrimSpace(last))
		}
	} else {
		r = RangeOf(prefix)
		if r.First != prefix.Addr() {
			return r, fmt.Errorf("%s is ambiguous; write %s for one address, or %s for all", prefix, prefix.Addr(), prefix.Masked())
		}
	}
	isIPv4 := r.First.Is4() && r.Last.Is4()
	isUnicast := r.First.IsGlobalUnicast() && r.Last.IsGlobalUnicast()
	if !isIPv4 || !isUnicast || r.Last.Less(r.First) {
		return r, fmt.Errorf("%.60q is not a range of IPv4 addresses; write it like 10.0.0.200-10.0.0.220, 10.0.0.192/28 or 10.0.0.200", text)
	}
	return r, nil
}
