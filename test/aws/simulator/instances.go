// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"log"
	"regexp"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/providers/memory/clusters"
)

// bootStep is the time until an instance runs, and between its attempts to join.
const bootStep = time.Second

var stateCodes = map[string]int{"pending": 0, "running": 16, "terminated": 48}

func setState(instance object, name string) {
	instance["instanceState"] = object{"code": stateCodes[name], "name": name}
}

// stateOf returns nil for other resources than instances.
func stateOf(instance object) any {
	state, _ := instance["instanceState"].(object)
	return state["name"]
}

func (c *cloud) instanceActions() map[string]action {
	return map[string]action{
		"DescribeInstanceTypes": func(r request) object {
			response := object{}
			for _, name := range r.texts("InstanceType") {
				response.addTo("instanceTypeSet", object{
					"instanceType": name, "processorInfo": object{"supportedArchitectures": []string{"x86_64"}}, "vCpuInfo": object{"defaultVCpus": 2}, "memoryInfo": object{"sizeInMiB": 8192},
				})
			}
			return response
		},
		"DescribeImages": c.describeImages,
		"RunInstances":   c.runInstance,
		"DescribeInstances": func(r request) object {
			response := object{}
			for _, instance := range c.instances.matching(r, "InstanceId") {
				response.addTo("reservationSet", object{"ownerId": account, "instancesSet": []object{instance}})
			}
			return response
		},
		"TerminateInstances": func(r request) object {
			for _, id := range r.texts("InstanceId") {
				c.terminate(c.instances.get(id))
			}
			return object{}
		},
		"ModifyInstanceMetadataOptions": func(r request) object { return object{"instanceId": r["InstanceId"]} },
		"DescribeNetworkInterfaces":     c.interfaces.describer("NetworkInterfaceId"),
		"DescribeNetworkInterfaceAttribute": func(r request) object {
			return object{"groupSet": c.interfaces.get(r.text("NetworkInterfaceId"))["groupSet"]}
		},
		"ModifyNetworkInterfaceAttribute": func(r request) object {
			c.interfaces.get(r.text("NetworkInterfaceId"))["groupSet"] = securityGroups(r)
			return object{}
		},
	}
}

func securityGroups(r request) (all []object) {
	for _, id := range r.texts("SecurityGroupId") {
		all = append(all, object{"groupId": id})
	}
	return all
}

// describeImages has an image for each name. The provider's names contain the version of Kubernetes.
func (c *cloud) describeImages(r request) object {
	ids := r.texts("ImageId")
	for _, filter := range r.objects("Filter") {
		if filter.text("Name") == "name" {
			name := filter.texts("Value")[0]
			id := fmt.Sprintf("ami-%08x", crc32.ChecksumIEEE([]byte(name)))
			c.images[id], ids = name, append(ids, id)
		}
	}
	response := object{}
	for _, id := range ids {
		response.addTo("imagesSet", object{
			"imageId": id, "name": c.images[id], "imageState": "available", "creationDate": "2026-01-01T00:00:00.000Z", "architecture": "x86_64",
			"rootDeviceName": "/dev/sda1", "rootDeviceType": "ebs", "blockDeviceMapping": []object{{"deviceName": "/dev/sda1", "ebs": object{"volumeSize": 8}}},
		})
	}
	return response
}

var versionInImage = regexp.MustCompile(`(\d+\.\d+\.\d+)-`)

func (c *cloud) runInstance(r request) object {
	version := versionInImage.FindStringSubmatch(c.images[r.text("ImageId")])
	if version == nil {
		panic(&apiError{"InvalidAMIID.NotFound", "image " + r.text("ImageId") + " does not exist"})
	}
	data, err := c.userData(r.text("UserData"))
	if err != nil {
		panic(&apiError{"InvalidUserData.Malformed", err.Error()})
	}
	placed := r.objects("NetworkInterface")[0]
	subnet, id := c.subnets.get(placed.text("SubnetId")), c.newID("i")
	ip := fmt.Sprintf("10.0.%d.%d", c.lastID/250%250, c.lastID%250+4)
	name := "ip-" + strings.ReplaceAll(ip, ".", "-") + ".ec2.internal"
	network := c.interfaces.create(r, c.newID("eni"), object{
		"subnetId": subnet["subnetId"], "vpcId": subnet["vpcId"], "privateIpAddress": ip, "privateDnsName": name, "status": "in-use", "groupSet": securityGroups(placed),
		"attachment": object{"instanceId": id, "status": "attached"}, "_instance": id,
	})
	machine := clusters.Machine{Name: name, UID: types.UID(id), ProviderID: fmt.Sprintf("aws:///%s/%s", subnet["availabilityZone"], id), Version: "v" + version[1], Address: ip}
	instance := c.instances.create(r, id, object{
		"imageId": r["ImageId"], "instanceType": r["InstanceType"], "keyName": r["KeyName"], "privateDnsName": name, "privateIpAddress": ip, "subnetId": subnet["subnetId"],
		"vpcId": subnet["vpcId"], "placement": object{"availabilityZone": subnet["availabilityZone"], "tenancy": "default"}, "groupSet": securityGroups(placed),
		"networkInterfaceSet": []object{network}, "launchTime": time.Now().UTC().Format(time.RFC3339), "_machine": machine,
	})
	setState(instance, "pending")
	go c.boot(instance, machine, data)
	return object{"ownerId": account, "instancesSet": []object{instance}}
}

// boot retries, as kubeadm does, until the instance has joined or is terminated.
func (c *cloud) boot(instance object, machine clusters.Machine, data []byte) {
	components := []clusters.Component{clusters.VM, clusters.Node}
	if bytes.Contains(data, []byte("ca.key")) {
		components = append(components, clusters.Etcd, clusters.APIServer)
	}
	for done := false; !done; {
		time.Sleep(bootStep)
		c.mu.Lock()
		if done = stateOf(instance) == "terminated"; !done {
			setState(instance, "running")
			err := c.fleet.StartComponents(clusterOf(instance.list("tagSet"), "key"), machine, components, data, time.Now())
			log.Printf("instance %s boots: error %v", machine.UID, err)
			done = err == nil
		}
		c.mu.Unlock()
	}
}

func (c *cloud) terminate(instance object) {
	setState(instance, "terminated")
	machine := instance["_machine"].(clusters.Machine)
	if err := c.fleet.StopMachine(clusterOf(instance.list("tagSet"), "key"), machine.Name, machine.UID, time.Now()); err != nil {
		log.Printf("stop instance %s: %v", machine.UID, err)
	}
	c.interfaces.items = slices.DeleteFunc(c.interfaces.items, func(item object) bool { return item["_instance"] == instance["instanceId"] })
}

// clusterOf finds the cluster in the tags of a resource.
func clusterOf(tags []object, keyField string) types.NamespacedName {
	for _, tag := range tags {
		if name, found := strings.CutPrefix(fmt.Sprint(tag[keyField]), "sigs.k8s.io/cluster-api-provider-aws/cluster/"); found {
			return types.NamespacedName{Namespace: "aws", Name: name}
		}
	}
	return types.NamespacedName{}
}
