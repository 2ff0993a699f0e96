// SPDX-License-Identifier: Apache-2.0

package heal

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// callTimeout lets an inspection of a hanging member end in time. Reading the whole database takes longer.
const callTimeout, hashTimeout = 4 * time.Second, 20 * time.Second

type request map[string]any

// peerConfig verifies a name that kubeadm gives to all members.
func (h heal) peerConfig() (*tls.Config, error) {
	pair, err := tls.LoadX509KeyPair(h.Tree.At(h.EtcdFlag("peer-cert-file")), h.Tree.At(h.EtcdFlag("peer-key-file")))
	config := &tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: x509.NewCertPool(), ServerName: "localhost"}
	config.RootCAs.AppendCertsFromPEM([]byte(h.Tree.Text(h.EtcdFlag("trusted-ca-file"))))
	return config, err
}

// call uses the JSON gateway of the local member, which needs neither an API server nor etcd's client. answer may be nil.
func (h heal) call(limit time.Duration, path string, body request, answer any) error {
	config, err := h.peerConfig()
	if err != nil {
		return err
	}
	server, _, _ := strings.Cut(cmp.Or(h.EtcdFlag("listen-client-http-urls"), h.EtcdFlag("listen-client-urls")), ",")
	text, _ := json.Marshal(body) // only strings and booleans
	gateway := &http.Client{Timeout: limit, Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: config}}
	response, err := gateway.Post(server+"/v3/"+path, "application/json", bytes.NewReader(text))
	if err != nil {
		return errors.New("etcd does not answer") // the cause has changing ports
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		refusal := struct{ Message string }{response.Status}
		_ = json.NewDecoder(response.Body).Decode(&refusal)
		return errors.New(refusal.Message)
	}
	return json.NewDecoder(response.Body).Decode(&answer)
}

func (h heal) inspectEtcd() protocol.EtcdMember {
	found := protocol.EtcdMember{Name: h.EtcdFlag("name"), PeerURL: h.EtcdFlag("initial-advertise-peer-urls"), Parked: h.Has(parked)}
	if found.PeerURL == "" {
		return protocol.EtcdMember{Err: "etcd has no valid manifest"}
	}
	found.Obstacle, found.Room = h.obstacle(), h.room()
	for _, read := range []func(*protocol.EtcdMember) error{h.readStatus, h.readMembers, h.readAlarms} {
		if err := read(&found); err != nil {
			found.Err, found.Damage = err.Error(), h.damage()
			break
		}
	}
	return found
}

func (h heal) readStatus(found *protocol.EtcdMember) error {
	var status struct {
		Header struct {
			Cluster uint64 `json:"cluster_id,string"`
			Member  uint64 `json:"member_id,string"`
		}
		Size int64 `json:"dbSize,string"`
	}
	err := h.call(callTimeout, "maintenance/status", request{}, &status)
	found.ID, found.ClusterID, found.Size = status.Header.Member, status.Header.Cluster, status.Size
	return err
}

// readMembers succeeds only on a voter that has caught up with a leader.
func (h heal) readMembers(found *protocol.EtcdMember) error {
	var list struct {
		Members []struct {
			ID       uint64 `json:",string"`
			Name     string
			PeerURLs []string
			Learner  bool `json:"isLearner"`
		}
	}
	err := h.call(callTimeout, "cluster/member/list", request{"linearizable": true}, &list)
	for _, member := range list.Members {
		found.Members = append(found.Members, protocol.EtcdPeer(member))
	}
	return err
}

// readAlarms hashes the data under the alarm CORRUPT. That stops all writes, so intact members have the same hash.
func (h heal) readAlarms(found *protocol.EtcdMember) error {
	var list struct {
		Alarms []struct {
			MemberID uint64 `json:",string"`
			Alarm    string
		}
	}
	err := h.call(callTimeout, "maintenance/alarm", request{"action": "GET"}, &list)
	for _, alarm := range list.Alarms {
		if alarm.Alarm == "CORRUPT" {
			found.Corrupt = append(found.Corrupt, alarm.MemberID)
		}
	}
	if len(found.Corrupt) == 0 {
		return err
	}
	var data struct {
		Header struct{ Revision string }
		Hash   uint32
	}
	err = h.call(hashTimeout, "maintenance/hashkv", request{}, &data)
	found.Hash = fmt.Sprintf("%x at %s", data.Hash, data.Header.Revision)
	return err
}

// changeMembers takes the ID of a member, or for a new one its peer URLs. etcd itself refuses a change that would cost its quorum.
func (h heal) changeMembers(verb, member string) error {
	switch verb {
	case "remove", "promote":
		return h.call(3*callTimeout, "cluster/member/"+verb, request{"ID": member}, nil)
	case "add":
		return h.call(3*callTimeout, "cluster/member/add", request{"peerURLs": strings.Split(member, ","), "isLearner": true}, nil)
	case "disarm":
		return h.call(3*callTimeout, "maintenance/alarm", request{"action": "DEACTIVATE", "alarm": "CORRUPT", "memberID": member}, nil)
	}
	return fmt.Errorf("%q is no change of a member", verb)
}
