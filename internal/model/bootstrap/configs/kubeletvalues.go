// SPDX-License-Identifier: Apache-2.0

package configs

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"maps"
	"math"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/model/bootstrap/rules"
)

// The kubelet's own validation is not in a module that can be imported. TestKubeletAgainstProgram compares these rules with it.

var numberRanges = map[string][2]int64{
	"imageGCHighThresholdPercent": {0, 100}, "imageGCLowThresholdPercent": {0, 100}, "iptablesDropBit": {0, 31}, "iptablesMasqueradeBit": {0, 31},
	"oomScoreAdj": {-1000, 1000}, "readOnlyPort": {0, 65535},
}

// leastNumbers has the exceptions from the rule that no number is negative.
var leastNumbers = map[string]int64{
	"containerLogMaxFiles": 2, "containerLogMaxWorkers": 1, "maxParallelImagePulls": 1, "nodeStatusMaxImages": -1,
	"podPidsLimit": math.MinInt64, "evictionMaxPodGracePeriod": math.MinInt64,
}

var timeRanges = map[string][2]time.Duration{
	"cpuCFSQuotaPeriod": {time.Millisecond, time.Second}, "crashLoopBackOff.maxContainerRestartPeriod": {time.Second, 5 * time.Minute},
}

var leastTimes = map[string]time.Duration{"containerLogMonitorInterval": 3 * time.Second, "imageMinimumGCAge": 0, "imageMaximumGCAge": 0}

// fieldChoices adds to the choices of the flags.
var fieldChoices = map[string][]string{
	"authorization.mode": {"Webhook", "AlwaysAllow"}, "memoryManagerPolicy": {"None", "Static"}, "memorySwap.swapBehavior": {"NoSwap", "LimitedSwap"},
	"configMapAndSecretChangeDetectionStrategy": {"Watch", "Cache", "Get"}, "memoryReservationPolicy": {"None", "TieredReservation"},
	"imagePullCredentialsVerificationPolicy": {"NeverVerify", "NeverVerifyPreloadedImages", "NeverVerifyAllowlistedImages", "AlwaysVerify"},
	"enforceNodeAllocatable":                 {"pods", "none", "system-reserved", "system-reserved-compressible", "kube-reserved", "kube-reserved-compressible"},
}

// valueProblem checks a field whose value has the right type.
func (k Kubelet) valueProblem(field string) (reason string) {
	given, _ := k.value(field)
	switch value := given.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(value)) {
			if value[key] != nil {
				reason = cmp.Or(reason, k.entryProblem(field, key, value[key]))
			}
		}
	case []any:
		for _, item := range value {
			text, _ := item.(string)
			reason = cmp.Or(reason, textProblem(field, text))
		}
	case string:
		reason = cmp.Or(textProblem(field, value), timeProblem(field, value))
	case int64:
		reason = cmp.Or(factorProblem(field, float64(value)), numberProblem(field, value))
	case float64:
		reason = factorProblem(field, value)
	}
	return reason
}

func factorProblem(field string, value float64) string {
	if field == "memoryThrottlingFactor" && (value <= 0 || value > 1) {
		return "the value must be above 0, and at most 1"
	}
	return ""
}

func numberProblem(field string, value int64) string {
	limits, isLimited := numberRanges[field]
	switch {
	case isLimited && (value < limits[0] || value > limits[1]):
		return fmt.Sprintf("the value must be between %d and %d", limits[0], limits[1])
	case !isLimited && value < leastNumbers[field]:
		return fmt.Sprint("the value must be at least ", leastNumbers[field])
	}
	return ""
}

func timeProblem(field, text string) string {
	value, err := time.ParseDuration(text)
	limits, isLimited := timeRanges[field]
	least, hasLeast := leastTimes[field]
	switch {
	case err != nil:
	case isLimited && (value < limits[0] || value > limits[1]):
		return fmt.Sprintf("the value must be between %s and %s", limits[0], limits[1])
	case hasLeast && value < least:
		return fmt.Sprint("the value must be at least ", least)
	case strings.HasPrefix(field, "shutdownGracePeriod") && value != 0 && value < time.Second:
		return "the value must be 0s, or at least 1s"
	}
	return ""
}

var processors = regexp.MustCompile(`^\d{1,5}(-\d{1,5})?(,\d{1,5}(-\d{1,5})?)*$`)

func textProblem(field, value string) string {
	choices := fieldChoices[field]
	if choices == nil {
		choices = rules.Choices(rules.Kubelet, flagOf(field))
	}
	_, addressErr := netip.ParseAddr(value)
	sign, isQuantity := quantity(value)
	switch {
	case value == "":
	case choices != nil && !slices.Contains(choices, value):
		return "the value must be one of " + strings.Join(choices, ", ")
	case field == "clusterDNS" && addressErr != nil:
		return "each value must be an IP address"
	case field == "containerLogMaxSize" && (!isQuantity || sign < 0):
		return "the value must be a size such as 50Mi"
	case field == "reservedSystemCPUs" && !processors.MatchString(value):
		return `the value must be a list of CPUs such as "0-1,4"`
	case field == "podLogsDir" && (!path.IsAbs(value) || path.Clean(value) != value):
		return "the value must be an absolute path without a slash at its end"
	case field == "tlsCipherSuites" && !isCipherSuite(value):
		return "each value must be a name such as TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"
	}
	return ""
}

// isCipherSuite also accepts the older names of the suites with ChaCha20.
func isCipherSuite(name string) bool {
	return slices.ContainsFunc(slices.Concat(tls.CipherSuites(), tls.InsecureCipherSuites()), func(suite *tls.CipherSuite) bool {
		return suite.Name == name || strings.HasSuffix(name, "_POLY1305") && suite.Name == name+"_SHA256"
	})
}

var (
	reservable = []string{"cpu", "memory", "ephemeral-storage", "pid"}
	signals    = []string{
		"memory.available", "nodefs.available", "nodefs.inodesFree", "imagefs.available", "imagefs.inodesFree", "containerfs.available",
		"containerfs.inodesFree", "pid.available", "allocatableMemory.available",
	}
)

func (k Kubelet) entryProblem(field, key string, value any) string {
	text, _ := value.(string)
	sign, isQuantity := quantity(text)
	isReservation, isEviction := field == "kubeReserved" || field == "systemReserved", strings.HasPrefix(field, "eviction")
	switch {
	case field == "featureGates":
		return rules.GateProblem(rules.Kubelet, k.Version, key, value == true)
	case isReservation && !slices.Contains(reservable, key):
		return shown(key) + " cannot be reserved: use " + strings.Join(reservable, ", ")
	case isReservation && (!isQuantity || sign < 0):
		return key + " must be a quantity such as 500m for cpu, or 1Gi"
	case !isEviction:
	case !slices.Contains(signals, key):
		return shown(key) + " is no signal: use " + strings.Join(signals, ", ")
	case field == "evictionSoftGracePeriod":
		if period, err := time.ParseDuration(text); err != nil || period < 0 {
			return key + " must be a time such as 1m30s"
		}
	case !isThreshold(text, field == "evictionMinimumReclaim"):
		return key + ` must be a size such as 500Mi or a share such as 10%, without "<"; only 0% turns a threshold off`
	}
	return ""
}

// isThreshold follows the kubelet, which takes zero as a share for a threshold, and as a size for an amount to reclaim.
func isThreshold(text string, reclaims bool) bool {
	if number, isShare := strings.CutSuffix(text, "%"); isShare {
		share, err := strconv.ParseFloat(number, 32)
		return err == nil && (reclaims && share > 0 || !reclaims && share >= 0 && share <= 100)
	}
	sign, valid := quantity(text)
	return valid && (sign > 0 || sign == 0 && reclaims)
}
