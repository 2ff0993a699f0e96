// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/slipway-project/slipway/test/testhosts"
)

const (
	// beforeEviction ends before Kubernetes moves the Pods of a dead node, after 300 seconds.
	beforeEviction = 3 * time.Minute
	// nodeGrace covers the 50 seconds after which a silent node's Pods leave their Services. A fault can look harmless until then.
	nodeGrace = 70 * time.Second
	// maxOutage is for the steps during which the application must serve.
	maxOutage = time.Minute
)

// take runs a step, and checks the rules that hold for all.
func (s *soak) take(name string) {
	step, role, err := soakRows().find(name)
	s.must(err)
	defer s.logWorkloads()
	s.advised, s.moment = nil, role
	if strings.HasPrefix(role, "move-") && s.w.workers(s.t) > 0 {
		s.toggleWorker(nil) // later steps expect the database on a control plane
	}
	host, machine, expectSame := s.hostAs(role), "", s.w.markMachines(s.t)
	if host != nil {
		machine = s.machineOn(host).Name
		logf(s.t, "the host is %s, with Machine %s", host.Name, machine)
	}
	step.harmless = step.harmless || step.harmlessElsewhere && role != "db"
	began := time.Now()
	step.do(s, host)
	if step.cause != "" {
		s.observe(step, host, machine)
	}
	if step.end != nil {
		step.end(s, host)
	}
	s.expectRecovery()
	if outage, _ := s.client.figures(began); step.harmless && outage >= maxOutage {
		s.t.Errorf("no write has succeeded for %s", outage.Round(time.Second))
	}
	s.expectClosed(s.stranger, s.controlPlanes()...)
	if s.rented {
		s.expectNoPlainText()
		s.client.setAddresses(addressesOf(s.controlPlanes())) // as the administrator would change the records
	}
	if !step.changesMachines {
		expectSame(s.t)
	}
}

func (s *soak) logWorkloads() {
	if s.t.Failed() {
		logf(s.t, "%s\n%s", s.slipway("why", "cluster/prod"), s.w.kubectl("", "get", "nodes,pods,services", "-A", "-o", "wide", "--request-timeout=10s"))
		logf(s.t, "%s\n%s\n%s", s.kubectl("", "get", "volumetasks", "--request-timeout=10s"), s.w.kubectl("", "get", "pv,pvc,jobs", "--request-timeout=10s"),
			s.w.kubectl("", "events", "--request-timeout=10s"))
	}
}

// poll is eventually for checks that are too costly to repeat four times a second.
func (s *soak) poll(timeout time.Duration, goal string, problem func() string) {
	s.t.Helper()
	eventually(s.t, timeout, goal, func() string {
		found := problem()
		if found != "" {
			time.Sleep(2 * time.Second)
		}
		return found
	})
}

// observe touches nothing until a fault has healed, or Slipway has reported it.
func (s *soak) observe(fault soakStep, host *testhosts.Host, machine string) {
	if host != nil {
		fault.cause = strings.ReplaceAll(fault.cause, "HOST", "("+host.Name+"|"+machine+")")
	}
	began, cause := time.Now(), regexp.MustCompile("(?i)"+fault.cause)
	var reported bool
	s.poll(beforeEviction, "the fault has healed or is reported", func() string {
		damage := s.damage(began)
		if damage == "" {
			return ""
		}
		if !reported {
			causes, alerts := s.why().causes(), s.alerts()
			if reported = cause.MatchString(causes) && alerts != ""; !reported {
				return fmt.Sprintf("%s; want %q and an alert, but why reports %q, and the alerts are %q", damage, cause, causes, alerts)
			}
			logf(s.t, "after %.0f s, %s match, and why reports: %s", time.Since(began).Seconds(), alerts, causes)
		}
		switch {
		case !fault.harmless:
			return ""
		case host != nil && time.Since(began) < nodeGrace:
			return "Kubernetes may not have noticed the fault"
		}
		return s.client.problem(began)
	})
}

// followAdvice runs the commands of slipway why until a goal is reached. Like a person, it acts only on advice that stays for a while.
func (s *soak) followAdvice(goal string, problem func() string) {
	s.t.Helper()
	var last []string
	since, attended := time.Now(), time.Now()
	s.poll(12*time.Minute, goal, func() string {
		found := problem()
		if found == "" {
			return ""
		}
		explanation := s.why()
		if explanation.causes() != "" {
			attended = time.Now()
		} else if time.Since(attended) > reportTimeout {
			s.t.Fatalf("%s, and why calls the cluster ready", found)
		}
		if lines := explanation.upToCure(); !slices.Equal(lines, last) {
			last, since = lines, time.Now()
		} else if lines != nil && time.Since(since) > 10*time.Second && !slices.Contains(s.advised, lines[len(lines)-1]) {
			s.cure(lines)
		}
		return found + "; why reports: " + explanation.causes()
	})
}

func (s *soak) cure(lines []string) {
	logf(s.t, "%s", s.slipway("why", "cluster/prod").stdout)
	cure := lines[len(lines)-1]
	for _, look := range lines[:len(lines)-1] {
		s.shell(look) // it may save a kubeconfig, or fail because it finds the fault
	}
	s.advised = append(s.advised, cure)
	logf(s.t, "$ %s\n%s", cure, s.mustShell("exec 2>&1; "+cure))
}

func (s *soak) awaitWhole() {
	began := time.Now()
	s.followAdvice("the application and the cluster work", func() string { return s.damage(began) })
}

func (s *soak) expectRecovery() {
	s.awaitWhole()
	s.poll(reportTimeout, "every acknowledged row exists", s.client.missingRows)
	s.poll(reportTimeout, "the policy keeps other Pods from the database", func() string {
		if answer := s.client.sql(s.hostAs("first").Address+edgePort, "select 1"); !strings.Contains(answer, "timeout expired") {
			return "edge gets " + answer
		}
		return ""
	})
	s.poll(2*reportTimeout, "why and the alerts report nothing", func() string {
		return cmp.Or(s.why().causes(), s.alerts())
	})
}
