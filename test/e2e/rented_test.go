// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/testhosts"
)

// rentedTest has the cluster of examples/rented.yaml, and from some step on the application of the soak.
type rentedTest struct {
	*soak
	file    *clusterFile
	servers []*testhosts.Host
}

// TestRented takes three rented hosts to production. They have no firewall, so only Slipway closes their ports. A fourth joins for a while.
func TestRented(t *testing.T) {
	long.Case(t)
	hosts := rentedHosts(4)
	r := rentedTest{soak: &soak{hostCluster: hostCluster{hostPool: newRentedPool(t, hosts...)}, folder: t.TempDir(), rented: true}, servers: hosts[:3]}
	r.add(nil, r.servers...)
	r.step("virtual IP", r.testVirtualIPWaits)
	r.file = r.rentedFile(talkFrom)
	r.cluster = &fromFile{s: r.soak, file: r.file}
	logf(t, "%s", r.file.apply("--wait=9m"))
	r.w = r.waitForCluster(keyOf("prod"), 3, 0)
	r.w.expectVoters(t, 3)

	r.step("check", r.w.testAllChecksPass)
	r.step("file", func(t *testing.T) {
		r.expectContexts(r.servers)
		r.expectPlanInPlace(t, *r.file)
		r.testSecondApply(t, r.file)
	})
	r.step("safe defaults", r.w.testSafeDefaultsOnHosts)
	r.step("backups", r.testBackups)
	r.step("HTTPS", r.testHTTPS)
	r.step("large transfer", r.testLargeTransfer)

	r.withApplication("addresses", r.testAddresses)
	r.withApplication("refused ports", r.testRefusedPorts)
	r.withApplication("scan", r.testScan)
	r.withApplication("source ranges", r.testSourceRanges)
	r.withApplication("silence", r.testSilence)
	r.withApplication("killed wireguard-go", func(*testing.T) { r.on(r.hostAs("db"), kill("wireguard-go")) })
	// The reboot of the same host brings back the rules of the container engine, which the release expects.
	r.withApplication("flushed rules", func(*testing.T) { r.on(r.hostAs("last"), "nft flush ruleset") })
	r.withApplication("reboot", r.testReboot)
	r.withApplication("upgrade", func(*testing.T) { r.upgrade(nil) })
	r.withApplication("join", r.testJoin)
	r.withApplication("without encryption", r.testWithoutEncryption)
	r.step("release", func(*testing.T) {
		r.add(nil, hosts[3])
		r.releaseRented("prod")
	})
}

// withApplication runs a step, during which the router must see no plain text. The test ends unless all works again afterwards.
func (r rentedTest) withApplication(name string, run func(*testing.T)) {
	var broken bool
	r.step(name, func(t *testing.T) {
		defer r.logRentedNetwork(t)
		defer r.logWorkloads()
		broken = true
		if r.client == nil {
			r.installApplication()
			r.awaitHealing()
			r.awaitMarkers()
		}
		func() {
			defer func() { // also after a fatal error
				r.awaitHealing()
				broken = false
			}()
			run(t)
		}()
		r.expectNoPlainText()
	})
	if broken {
		r.t.FailNow()
	}
}

// awaitHealing follows no advice.
func (r rentedTest) awaitHealing() {
	began := time.Now()
	r.poll(beforeEviction, "the application and the cluster work", func() string { return r.damage(began) })
}

func (r rentedTest) testVirtualIPWaits(t *testing.T) {
	file := r.rentedFile(version)
	file.replace(rentedEndpoint, netip.MustParseAddr(r.servers[0].Address).Next().String())
	file.replace("    - name: endpointType\n      value: Name\n", "")
	applied := file.apply()
	logf(t, "%s", applied)
	expectParts(t, applied, "Warnings:", "no Host can carry the virtual IP", "endpointType", "Name")
	eventually(t, reportTimeout, "slipway why names the cause", func() string {
		if got := r.slipway("why", "cluster", "prod").String(); !strings.Contains(got, "no Host can carry the virtual IP") {
			return got
		}
		return ""
	})
	r.mustSlipway("delete", "cluster", "prod", "--wait=5m")
	r.mustKubectl("", "delete", "clustersettings", "prod", "--ignore-not-found")
	for _, host := range r.servers {
		r.expectAsBefore(host)
	}
}

// testBackups follows the sections of the path to production that come between the creation and the alerts.
func (r rentedTest) testBackups(t *testing.T) {
	page, err := os.ReadFile(filepath.Join(repoRoot, "docs/start/production.md"))
	r.must(err)
	sections := regexp.MustCompile(`(?m)^## \d\. `).Split(string(page), -1)
	r.mustShell("slipway get kubeconfig prod --output-file prod.kubeconfig")
	r.followText(strings.Join(sections[4:7], "\n"), r.folder, "/mnt/safe", r.test.TempDir())
	r.mustKubectl("", "delete", "volumepolicy", "daily")
	r.w.mustKubectl(t, "", "delete", "statefulset/notes", "pvc/data-notes-0")
}

// testHTTPS removes Traefik afterwards, because the application needs port 80.
func (r rentedTest) testHTTPS(t *testing.T) {
	defer func() {
		r.mustKubectl("", "delete", "helmchartproxy", "ingress", "--ignore-not-found", "--timeout=3m")
		r.w.mustKubectl(t, "", "delete", "pod/shop", "service/shop", "--ignore-not-found", "--wait=false")
	}()
	folder := r.followHTTPS("shop.example   10.0.0.200", "shop.example   ...", "10.0.0.200", r.servers[0].Address)
	for _, host := range r.servers {
		eventually(t, reportTimeout, "HTTPS works on "+host.Name, func() string {
			got := r.run(nil, "", "curl", "--silent", "--show-error", "--noproxy", "*", "--max-time", "3", "--cacert", filepath.Join(folder, "shop.crt"),
				"--resolve", "shop.example:443:"+host.Address, "https://shop.example")
			return unless(got.stdout+got.stderr, "Welcome\n")
		})
	}
}

func (r rentedTest) addressesOf(service string) string {
	got := r.w.kubectl("", "get", "service", service, "-o=jsonpath={.status.loadBalancer.ingress[*].ip}")
	return strings.Join(slices.Sorted(slices.Values(strings.Fields(got.stdout))), " ") + got.stderr
}

func (r rentedTest) expectAllAddresses(service string) {
	want := strings.Join(slices.Sorted(slices.Values(addressesOf(r.servers))), " ")
	eventually(r.t, reportTimeout, "Service "+service+" has the addresses "+want, func() string { return unless(r.addressesOf(service), want) })
}

// testAddresses asks for an answer of many packets.
func (r rentedTest) testAddresses(t *testing.T) {
	r.expectAllAddresses("web")
	for _, host := range r.servers {
		eventually(t, reportTimeout, "a large answer comes from "+host.Name, func() string {
			return unless(r.client.sql(host.Address, "select repeat('x', 1000000)"), strings.Repeat("x", 1000000))
		})
	}
}

func (r rentedTest) testRefusedPorts(t *testing.T) {
	ports := map[string]string{"takes-ssh": "22", "takes-web": "80"}
	for name, port := range ports {
		r.w.mustKubectl(t, "", "expose", "deployment/web", "--name", name, "--type=LoadBalancer", "--port", port, "--target-port=8080")
		eventually(t, reportTimeout, "an event and a finding name Service "+name, func() string {
			events := r.w.kubectl("", "get", "events", "--field-selector=type=Warning,involvedObject.name="+name, "-o=jsonpath={.items[*].message}")
			why := r.slipway("why", "cluster/prod")
			if !regexp.MustCompile(`\b`+port+`\b`).MatchString(events.stdout) || !strings.Contains(why.stdout, name) {
				return fmt.Sprintf("events: %s\nwhy: %s", events, why)
			}
			logf(t, "%s\n%s", events.stdout, why.stdout)
			return ""
		})
		if got := r.addressesOf(name); got != "" {
			t.Errorf("Service %s has the addresses %s", name, got)
		}
		r.expectAllAddresses("web")
		for _, host := range r.servers {
			if got := r.greeting(host.Address + ":22"); !strings.HasPrefix(got, "SSH-2.0-") {
				t.Errorf("port 22 of %s answers %q", host.Name, got)
			}
		}
		r.w.mustKubectl(t, "", "delete", "service", name)
	}
}

// greeting returns the first line from a server, or the text of the error.
func (r rentedTest) greeting(address string) string {
	conn, err := r.network.Dial(r.t.Context(), "tcp", address)
	if err != nil {
		return err.Error()
	}
	defer conn.Close()
	r.must(conn.SetDeadline(time.Now().Add(5 * time.Second)))
	line, err := bufio.NewReader(conn).ReadString('\n')
	if err != nil {
		return err.Error()
	}
	return line
}

// testScan tries each TCP port of each server from this machine. The application has a hostPort, and its Service may have a node port.
func (r rentedTest) testScan(t *testing.T) {
	service := &corev1.Service{}
	r.must(r.w.api.Get(t.Context(), keyOf("web"), service))
	r.expectNoPlainText()
	r.must(r.capture.Stop(t.Context())) // it would take more processor time than the scan
	defer r.startCapture()
	for _, host := range r.servers {
		open := slices.DeleteFunc(r.scan(host), func(port int) bool { return port == int(service.Spec.Ports[0].NodePort) })
		if want := []int{22, 80, 6443, 8081}; !slices.Equal(open, want) {
			t.Errorf("%s has the open ports %v; want %v. These programs listen:\n%s", host.Name, open, want, r.on(host, "ss -Hltnp | grep -v 127.0.0"))
		}
	}
}

func (r rentedTest) scan(host *testhosts.Host) (open []int) {
	const scanners = 32
	var scanning sync.WaitGroup
	var mutex sync.Mutex
	for first := range scanners {
		scanning.Go(func() {
			for port := 1 + first; port < 1<<16; port += scanners {
				conn, err := r.network.Dial(r.t.Context(), "tcp", net.JoinHostPort(host.Address, fmt.Sprint(port)))
				if err == nil {
					_ = conn.Close()
					mutex.Lock()
					open = append(open, port)
					mutex.Unlock()
				}
			}
		})
	}
	scanning.Wait()
	slices.Sort(open)
	return open
}

// testSilence cuts each server off in turn, while the management cluster is off.
func (r rentedTest) testSilence(t *testing.T) {
	database := r.hostAs("db")
	r.kill()
	defer r.startManagement(nil)
	for _, victim := range r.servers {
		others := slices.DeleteFunc(slices.Clone(r.servers), func(host *testhosts.Host) bool { return host == victim })
		began := time.Now()
		r.silence(victim, others[0], func() {
			if victim != database {
				r.expectAnswers(others, began, maxOutage)
			}
		})
		r.expectAnswers(r.servers, time.Now(), hostTimeout)
	}
}

// expectAnswers expects ten answers in a row from each host. Until Kubernetes notices a dead node, some requests go to its Pods.
func (r rentedTest) expectAnswers(hosts []*testhosts.Host, began time.Time, limit time.Duration) {
	const inARow = 10
	errs := make([]error, len(hosts))
	var asking sync.WaitGroup
	for i, host := range hosts {
		asking.Go(func() {
			for count := 0; count < inARow; time.Sleep(100 * time.Millisecond) {
				problem := unless(r.client.sql(host.Address, "select 1"), "1")
				if time.Since(began) > limit {
					errs[i] = fmt.Errorf("%s has not answered %d times in a row within %s: %s", host.Name, inARow, limit, problem)
					return
				}
				if count++; problem != "" {
					count = 0
				}
			}
			logf(r.t, "%s has answered %d times in a row after %.1f s", host.Name, inARow, time.Since(began).Seconds())
		})
	}
	if asking.Wait(); errors.Join(errs...) != nil {
		r.t.Error(errors.Join(errs...))
	}
}

// testReboot shuts down in order, so that wireguard-go and the Pods end at different times.
func (r rentedTest) testReboot(t *testing.T) {
	host := r.hostAs("last")
	r.on(host, "touch /run/same-boot; systemd-run --no-block systemctl reboot")
	eventually(t, hostTimeout, host.Name+" has rebooted", func() string {
		if greeting := r.greeting(host.Address + ":22"); !strings.HasPrefix(greeting, "SSH-") {
			return greeting
		}
		if _, err := host.Run(t.Context(), "test ! -e /run/same-boot"); err != nil {
			return err.Error()
		}
		return ""
	})
}

// testJoin also removes the worker, whose key the other nodes must forget.
func (r rentedTest) testJoin(*testing.T) {
	r.toggleWorker(nil)
	r.awaitHealing()
	r.expectNoPlainText()
	r.toggleWorker(nil)
}

// testWithoutEncryption shows that the router would see the markers, and that a running cluster can switch the encryption on.
func (r rentedTest) testWithoutEncryption(t *testing.T) {
	const place = "  clusterName: prod\n"
	r.file.replace(place, place+"  network: {encrypt: false}\n")
	logf(t, "%s", r.file.apply("--wait=5m"))
	var seen string
	eventually(t, hostTimeout, "the router sees all markers", func() string {
		if seen += r.plainText(); !containsAll(seen, []string{podMarker, serviceMarker, databaseMarker}) {
			return fmt.Sprintf("it has seen only: %.2000s", seen)
		}
		return ""
	})
	r.w.mustKubectl(t, "", "rollout", "status", "-n", "kube-system", "daemonset/slipway-network", "--timeout=3m")
	r.awaitMarkers()

	r.file.replace("encrypt: false", "encrypt: true")
	logf(t, "%s", r.file.apply("--wait=5m"))
	r.awaitHealing() // it waits until each node has all others as peers
	eventually(t, reportTimeout, "the router sees no more markers", func() string {
		r.awaitMarkers()
		return r.plainText()
	})
}
