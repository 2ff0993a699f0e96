// SPDX-License-Identifier: Apache-2.0

package kubeapi

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// watchLimit is short, because only a new list shows that a server has lost its way to etcd.
const watchLimit = 30 * time.Second

// Watch passes on the events after a resourceVersion, and returns nil when the server ends the watch. The path has a query.
func Watch[Object any](c Client, path, version string, changed func(object Object, deleted bool)) error {
	address := fmt.Sprintf("%s%s&watch=true&timeoutSeconds=%.0f&resourceVersion=%s", c.Server, path, watchLimit.Seconds(), url.QueryEscape(version))
	request, err := http.NewRequest(http.MethodGet, address, nil)
	if err != nil {
		return err
	}
	request.Header.Set("User-Agent", protocol.Name)
	response, err := (&http.Client{Timeout: watchLimit + requestLimit, Transport: c.http.Transport}).Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("GET %s: %w", request.URL, Status(response.StatusCode))
	}
	for events := json.NewDecoder(response.Body); ; {
		var event struct {
			Type   string
			Object json.RawMessage
		}
		var object Object
		switch err := events.Decode(&event); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return fmt.Errorf("watch %s: %w", path, err)
		case event.Type == "ERROR":
			return fmt.Errorf("watch %s: %.200s", path, event.Object)
		}
		if err := json.Unmarshal(event.Object, &object); err != nil {
			return fmt.Errorf("watch %s: %w", path, err)
		}
		changed(object, event.Type == "DELETED")
	}
}
