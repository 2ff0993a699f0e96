// SPDX-License-Identifier: Apache-2.0

package foreign

import "regexp"

// Refusal is a kind of error of a cloud. Its text begins a message.
type Refusal string

const (
	BadCredentials Refusal = "the provider's credentials are wrong or have expired"
	NoRights       Refusal = "the provider's credentials lack a right"
	NoImage        Refusal = "there is no machine image"
	OverQuota      Refusal = "a quota of the cloud account is exceeded"
	NoCapacity     Refusal = "the cloud has no capacity"
)

// refusals has the error codes of AWS and the usual ones of other clouds. The first match decides. Providers give all of them the same
// reason, so only the message has the cause.
var refusals = []struct {
	Refusal
	pattern *regexp.Regexp
}{
	{"", regexp.MustCompile(`\b(Request|[rR]ate)LimitExceeded|\bThrottling|TooManyRequests|(?i)rate[ _]limit`)}, // these end by themselves
	{NoImage, regexp.MustCompile(`found no AMIs|Not authorized for images|\bInvalidAMIID\.\w+|\b\w*ImageNotFound\b|no (VM )?images? (was |were )?found|` +
		`/images/\S+ was not found`)},
	{BadCredentials, regexp.MustCompile(`\b(AuthFailure|InvalidClientTokenId|InvalidAccessKeyId|SignatureDoesNotMatch|ExpiredToken\w*|RequestExpired|` +
		`UnrecognizedClientException|NoCredentialProviders|AADSTS\d+|InvalidAuthenticationToken\w*|invalid_grant|invalid_client)\b|` +
		`failed to refresh cached credentials|static credentials are empty|Authentication failed|unable to authenticate|incorrect user name or password`)},
	{OverQuota, regexp.MustCompile(`\b\w+LimitExceeded\w*|\w*Quota(Exceeded|Reached)\w*|\bMaxSpotInstanceCountExceeded|\bTooManyLoadBalancers|` +
		`resource_limit_exceeded|(?i)quota[ _]exceeded|exceeding approved [\w ]+ quota|Quota '\w+' exceeded`)},
	{NoRights, regexp.MustCompile(`\b(UnauthorizedOperation|AccessDenied\w*|\w*AuthorizationFailed|OptInRequired|PERMISSION_DENIED)\b|` +
		`Required '[\w.]+' permission`)},
	{NoCapacity, regexp.MustCompile(`\b(Insufficient\w*Capacity|SkuNotAvailable|(Zonal)?AllocationFailed|ZONE_RESOURCE_POOL_EXHAUSTED\w*)\b|` +
		`resource_unavailable|No valid host was found`)},
}

// RefusalIn returns the kind of error in a message of a cloud's provider, and its code; empty if it has none.
func RefusalIn(message string) (_ Refusal, code string) {
	for _, known := range refusals {
		if code := known.pattern.FindString(message); code != "" {
			return known.Refusal, code
		}
	}
	return "", ""
}

var failureWords = regexp.MustCompile(`(?i)\b(blocked|cannot|fail(s|ed|ing)|refuse[sd]|denied|exit code|timed out|does not answer)\b`)

// ReportsFailure reports whether a message of another provider is about a failure. Many give it the same reason as a normal step.
func ReportsFailure(message string) bool { return failureWords.MatchString(message) }
