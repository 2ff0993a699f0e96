// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/base64"
	"fmt"
	"hash/crc32"
	"log"
	"regexp"
	"slices"
	"strings"
	"time"
)

// maxUserData is the limit of EC2 in bytes.
const maxUserData = 16 << 10

var stateCodes = map[string]int{"pending": 0, "running": 16, "shutting-down": 32, "terminated": 48}

func machineOf(instance object) machine { return instance["_machine"].(machine) }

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

// describeImages finds an image by the version of Kubernetes in the name that the provider asks for.
func (c *cloud) describeImages(r request) object {
	ids := r.texts("ImageId")
	for _, filter := range r.objects("Filter") {
		if name := filter.texts("Value")[0]; filter.text("Name") == "name" && c.imageNamed(name) != "" {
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

// imageNamed returns the image of the container engine, or an empty string.
func (c *cloud) imageNamed(name string) string {
	if version := versionInImage.FindStringSubmatch(name); version != nil {
		return c.site.images["v"+version[1]]
	}
	return ""
}

// existingInstances leaves out instances that are terminated, or about to be.
func (c *cloud) existingInstances() []object {
	return slices.DeleteFunc(slices.Clone(c.instances.items), func(one object) bool { return stateOf(one) != "pending" && stateOf(one) != "running" })
}

func (c *cloud) runInstance(r request) object {
	image := c.imageNamed(c.images[r.text("ImageId")])
	switch {
	case image == "":
		panic(&apiError{"InvalidAMIID.NotFound", "image " + r.text("ImageId") + " does not exist"})
	case base64.StdEncoding.DecodedLen(len(r.text("UserData"))) > maxUserData:
		panic(&apiError{"InvalidParameterValue", fmt.Sprintf("User data is limited to %d bytes", maxUserData)})
	case len(c.existingInstances()) >= c.quota:
		panic(&apiError{"VcpuLimitExceeded", fmt.Sprintf("You have requested more vCPU capacity than your current vCPU limit of %d allows", 2*c.quota)})
	}
	placed := r.objects("NetworkInterface")[0]
	subnet, id := c.subnets.get(placed.text("SubnetId")), c.newID("i")
	ip := c.site.newInstanceAddress()
	name := "ip-" + strings.ReplaceAll(ip, ".", "-") + ".ec2.internal"
	network := c.interfaces.create(r, c.newID("eni"), object{
		"subnetId": subnet["subnetId"], "vpcId": subnet["vpcId"], "privateIpAddress": ip, "privateDnsName": name, "status": "in-use", "groupSet": securityGroups(placed),
		"attachment": object{"instanceId": id, "status": "attached"}, "_instance": id,
	})
	started := machine{ID: id, Zone: subnet["availabilityZone"].(string), Address: ip, name: name, image: image, userData: r.text("UserData")}
	instance := c.instances.create(r, id, object{
		"imageId": r["ImageId"], "instanceType": r["InstanceType"], "keyName": r["KeyName"], "privateDnsName": name, "privateIpAddress": ip, "subnetId": subnet["subnetId"],
		"vpcId": subnet["vpcId"], "placement": object{"availabilityZone": subnet["availabilityZone"], "tenancy": "default"}, "groupSet": securityGroups(placed),
		"networkInterfaceSet": []object{network}, "launchTime": time.Now().UTC().Format(time.RFC3339), "_machine": started,
	})
	setState(instance, "pending")
	c.changeContainer(instance, "running", c.site.startCommand(started)...)
	return object{"ownerId": account, "instancesSet": []object{instance}}
}

func (c *cloud) terminate(instance object) {
	if stateOf(instance) == "terminated" {
		return
	}
	setState(instance, "shutting-down")
	c.interfaces.items = slices.DeleteFunc(c.interfaces.items, func(item object) bool { return item["_instance"] == instance["instanceId"] })
	c.changeContainer(instance, "terminated", "docker", "rm", "--force", "--volumes", machineOf(instance).container())
}

// changeContainer runs a command after the earlier ones of the instance, and then gives it a state unless it has got another meanwhile.
func (c *cloud) changeContainer(instance object, state string, argv ...string) {
	earlier, _ := instance["_changed"].(chan struct{})
	done, before := make(chan struct{}), stateOf(instance)
	instance["_changed"] = done
	go func() {
		defer close(done)
		if earlier != nil {
			<-earlier
		}
		if err := command(argv...); err != nil {
			log.Print(err)
			return
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		if stateOf(instance) == before {
			setState(instance, state)
		}
	}()
}
