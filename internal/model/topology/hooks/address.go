// SPDX-License-Identifier: Apache-2.0

package hooks

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/utils/ptr"

	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
)

// URLOf returns the address of an extension. Errors do not repeat a URL, which may contain a secret.
func URLOf(address runtimev1.ClientConfig) (*url.URL, error) {
	if address.URL != "" {
		parsed, err := url.Parse(address.URL)
		if err != nil || parsed.Scheme != "https" || parsed.Hostname() == "" {
			return nil, errors.New("spec.clientConfig.url does not have the form https://HOST:PORT/PATH")
		}
		return parsed, nil
	}
	service := address.Service
	port := int(ptr.Deref(service.Port, 443))
	problems := slices.Concat(validation.IsDNS1123Label(service.Name), validation.IsDNS1123Label(service.Namespace), validation.IsValidPortNum(port))
	if len(problems) > 0 || strings.Contains(service.Path, "..") {
		return nil, errors.New("spec.clientConfig.service has an invalid name, namespace, port or path")
	}
	return &url.URL{Scheme: "https", Host: fmt.Sprintf("%s.%s.svc:%d", service.Name, service.Namespace, port), Path: service.Path}, nil
}
