// SPDX-License-Identifier: Apache-2.0

package foreign

import (
	"regexp"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

var policyFrame = regexp.MustCompile(`ValidatingAdmissionPolicy '([^']+)'(?: with binding '[^']*')?(?: denied request)?: `)

// AdmissionPolicy returns the name of the ValidatingAdmissionPolicy from which a refusal or a warning comes; empty for other texts.
// A policy that cannot be evaluated also refuses, but with the reason Invalid.
func AdmissionPolicy(text string) string { return firstGroup(policyFrame, text) }

// ForbiddenByPolicy returns the name of the ValidatingAdmissionPolicy that has refused a request with the reason Forbidden; else "".
func ForbiddenByPolicy(err error) string {
	if !apierrors.IsForbidden(err) {
		return ""
	}
	return AdmissionPolicy(err.Error())
}

// DeniedByAdmission reports whether a webhook or a policy has refused a request.
func DeniedByAdmission(err error) bool { return errorHas(err, "denied the request", "denied request") }

// LacksRightToDelete distinguishes a refusal by RBAC from one by admission.
func LacksRightToDelete(err error) bool { return errorHas(err, "cannot delete resource") }

// WebhookNotCalled reports whether the API server could not call an admission webhook. It reports that as any internal error.
func WebhookNotCalled(err error) bool { return errorHas(err, "failed calling webhook") }

// ConversionFailed reports whether a conversion webhook has failed.
func ConversionFailed(err error) bool { return errorHas(err, "conversion webhook for") }

// ResourceNotServed reports whether a server has answered 404 for a path. For that of a webhook, the API server has the code 500.
func ResourceNotServed(err error) bool { return errorHas(err, "could not find the requested resource") }

// ViolatesPodSecurity reports whether the level of a namespace forbids a Pod.
func ViolatesPodSecurity(err error) bool { return errorHas(err, "violates PodSecurity") }

// Undecodable reports whether the API server could not decode an object as its kind.
func Undecodable(err error) bool {
	return apierrors.IsBadRequest(err) && errorHas(err, "cannot be handled")
}

// AlreadyAllocated reports whether another Service has the address or the port.
func AlreadyAllocated(err error) bool { return errorHas(err, "already allocated") }

// ApplyViolatesSchema reports whether a server-side apply has an unknown field or a wrong type. That error has no reason.
func ApplyViolatesSchema(message string) bool {
	return textHas(message, "failed to create typed patch")
}

// StartHookPending reports whether the answer of /readyz names a step of the API server's start.
func StartHookPending(err error) bool { return errorHas(err, "poststarthook/") }

var unknownFieldName = regexp.MustCompile(`unknown field "(?:[^"]*\.)?([^".]+)"`)

// UnknownFields returns the last names of the paths that a strict validation has refused.
func UnknownFields(err error) (names []string) {
	for _, found := range unknownFieldName.FindAllStringSubmatch(err.Error(), -1) {
		names = append(names, found[1])
	}
	return names
}

// WithoutDumpedValue removes the value of a wrong type that server-side apply prints.
func WithoutDumpedValue(message string) (rest string, removed bool) {
	rest, _, removed = strings.Cut(message, ", got &")
	return rest, removed
}

var quotedObject = regexp.MustCompile(`Invalid value: "(\{|map\[)(\\.|[^"\\])*"`)

// WithoutQuotedObject removes the whole object that an API server quotes when it cannot decode a patch.
func WithoutQuotedObject(message string) string {
	return quotedObject.ReplaceAllString(message, "Invalid value")
}

// FieldProblem returns the field and the message of a cause of the reason Invalid. The server calls the field of a whole object "<nil>".
func FieldProblem(field, message string) string {
	message = strings.TrimPrefix(message, "Invalid value: ")
	if field == "" || field == "<nil>" {
		return message
	}
	return field + ": " + message
}

// SchemaViolation returns the detail of a violation of a schema, without the field and its value.
func SchemaViolation(field, detail string) string {
	detail = strings.ReplaceAll(detail, field+" in body ", "")
	if _, rule, failed := strings.Cut(detail, " evaluating rule: "); failed {
		return "cannot evaluate the rule: " + rule // the cause can quote the value
	}
	if strings.Contains(detail, "must be of type") || strings.HasPrefix(detail, "invalid data") {
		detail, _, _ = strings.Cut(detail, `: "`) // for a format, the value follows
	}
	return detail
}
