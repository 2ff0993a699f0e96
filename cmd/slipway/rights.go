// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/go-logr/logr"
	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/engine"
)

const (
	// rightsInterval is the time between checks whether missing rights were granted.
	rightsInterval = 30 * time.Second
	// forbiddenInterval limits the messages about watches that the server refuses.
	forbiddenInterval = time.Minute
)

// watchedNamespaces returns the namespaces to which the controllers are limited; none for all.
func watchedNamespaces(options cli.ControllerOptions) []string {
	if options.Namespace != "" {
		return []string{options.Namespace}
	}
	return options.Namespaces
}

// missingRights has the namespaces that the controllers leave out, because a watch without rights would keep all
// controllers from starting. It ends the process when one of them gets the rights, so that the next start includes it.
type missingRights struct {
	checker    rightsChecker
	namespaces []string
}

// NeedLeaderElection makes processes that stand by check too.
func (m *missingRights) NeedLeaderElection() bool { return false }

// Start implements manager.Runnable.
func (m *missingRights) Start(ctx context.Context) error {
	for len(m.namespaces) > 0 {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(rightsInterval):
		}
		for _, namespace := range m.namespaces {
			if problem, err := m.checker.missing(ctx, namespace); err == nil && problem == "" {
				return fmt.Errorf("the controllers have rights in namespace %s now; start them again to include it", namespace)
			}
		}
	}
	return nil
}

// checkRights removes the namespaces in which the user lacks a right from the options, and returns them. It returns an error if no
// namespace remains.
func checkRights(ctx context.Context, known *runtime.Scheme, options *cli.ControllerOptions) (*missingRights, error) {
	if !options.CheckRights {
		return &missingRights{}, nil
	}
	c, err := client.New(options.Config, client.Options{Scheme: known})
	if err != nil {
		return nil, fmt.Errorf("connect to check the rights of the controllers: %w", err)
	}
	checker := rightsChecker{client: c}
	if checker.needed, err = neededRights(known, *options); err != nil {
		return nil, err
	}
	namespaces := watchedNamespaces(*options)
	if len(namespaces) == 0 {
		namespaces = []string{""}
	}
	problems, failures := make([]string, len(namespaces)), make([]error, len(namespaces))
	var checks sync.WaitGroup
	for i, namespace := range namespaces {
		checks.Go(func() { problems[i], failures[i] = checker.missing(ctx, namespace) })
	}
	checks.Wait()
	// Some servers do not offer reviews. The controllers then start as if they had all rights.
	if err := errors.Join(failures...); err != nil {
		options.Log.Info("cannot check the rights of the controllers", "cause", err.Error())
	}
	if len(options.Namespaces) > 0 {
		if problem, err := checker.missing(ctx, ""); err == nil && problem == "" {
			options.Log.Info("the user of the controllers has rights in all namespaces, not only in the ones of --namespaces; unless it is an administrator, remove the rights of an earlier installation with: " +
				"kubectl delete clusterrolebinding --ignore-not-found " + roleName + " " + roleName + "-own")
		}
	}
	if !slices.Contains(problems, "") {
		return nil, errors.New(strings.Join(problems, "\n"))
	}
	missing := &missingRights{checker: checker}
	var allowed []string
	for i, namespace := range namespaces {
		if problems[i] == "" {
			allowed = append(allowed, namespace)
			continue
		}
		missing.namespaces = append(missing.namespaces, namespace)
		options.Log.Error(errors.New(problems[i]), "leaving out a namespace without rights", "namespace", namespace)
	}
	if len(missing.namespaces) > 0 {
		options.Namespaces = allowed
	}
	return missing, nil
}

// neededRights returns the rights without which the controllers cannot start. Others are reported by the objects that need them.
func neededRights(known *runtime.Scheme, options cli.ControllerOptions) ([]authorizationv1.ResourceAttributes, error) {
	var declared []engine.Declaration
	enabled := slices.Concat(enabledControllers(nil, nil, nil, options), snapshotControllers(nil, options), chartControllers(nil, nil, options))
	for _, registered := range append(enabled, volumeControllers(nil, options)...) {
		declared = append(declared, registered.declaration)
	}
	rules, err := engine.PolicyRules(known, declared...)
	if err != nil {
		return nil, fmt.Errorf("list the rights that the controllers need: %w", err)
	}
	var needed []authorizationv1.ResourceAttributes
	for _, rule := range rules {
		// The core controllers declare the kinds for hosts too, but watch them only if a Cluster uses them.
		if rule.APIGroups[0] == hostsv1.GroupVersion.Group && options.Disabled.Has(cli.PartHosts) {
			continue
		}
		group := rule.APIGroups[0]
		ofDisabledPart := group == maintenancev1.GroupVersion.Group && options.Disabled.Has(partMaintenance) ||
			group == configv1.GroupVersion.Group && options.Disabled.Has(partSettings)
		if ofDisabledPart {
			continue
		}
		for _, resource := range rule.Resources {
			for _, verb := range rule.Verbs {
				// Kinds of providers are known later.
				if resource != "*" && (verb == "list" || verb == "watch") {
					needed = append(needed, authorizationv1.ResourceAttributes{Verb: verb, Group: rule.APIGroups[0], Resource: resource})
				}
			}
		}
	}
	return needed, nil
}

type rightsChecker struct {
	client client.Client
	needed []authorizationv1.ResourceAttributes
}

// missing describes the first missing right in a namespace with the next step; empty if there is none. An empty namespace means
// all.
func (c rightsChecker) missing(ctx context.Context, namespace string) (string, error) {
	for _, right := range c.needed {
		if right.Resource != "customresourcedefinitions" {
			right.Namespace = namespace
		}
		review := &authorizationv1.SelfSubjectAccessReview{Spec: authorizationv1.SelfSubjectAccessReviewSpec{ResourceAttributes: &right}}
		if err := c.client.Create(ctx, review); err != nil {
			return "", fmt.Errorf("ask the server for the rights of the controllers: %w", err)
		}
		if !review.Status.Allowed {
			return c.describe(ctx, right), nil
		}
	}
	return "", nil
}

func (c rightsChecker) describe(ctx context.Context, right authorizationv1.ResourceAttributes) string {
	user, subject := "the user of this process", "--user=USER"
	review := &authenticationv1.SelfSubjectReview{}
	if err := c.client.Create(ctx, review); err == nil {
		user = review.Status.UserInfo.Username
		subject = "--user=" + user
		if account, ok := strings.CutPrefix(user, "system:serviceaccount:"); ok {
			subject = "--serviceaccount=" + account
		}
	}
	resource := strings.TrimSuffix(right.Resource+"."+right.Group, ".")
	if right.Namespace == "" {
		return fmt.Sprintf("%s may not %s %s in all namespaces; as an administrator, run: slipway controllers --install; or limit the controllers with --namespaces", user, right.Verb, resource)
	}
	return fmt.Sprintf("%s may not %s %s in namespace %s; as an administrator, run: kubectl create rolebinding %s --namespace=%[4]s --clusterrole=%[5]s %[6]s",
		user, right.Verb, resource, right.Namespace, roleName, subject)
}

// reportForbiddenWatches logs that the server refuses to list or watch a kind, for example after a RoleBinding was deleted. The
// objects of that kind are outdated until then.
func reportForbiddenWatches(log logr.Logger) toolscache.WatchErrorHandlerWithContext {
	var mu sync.Mutex
	last := map[string]time.Time{}
	return func(ctx context.Context, reflector *toolscache.Reflector, err error) {
		if !apierrors.IsForbidden(err) {
			toolscache.DefaultWatchErrorHandler(ctx, reflector, err)
			return
		}
		mu.Lock()
		defer mu.Unlock()
		if kind := reflector.TypeDescription(); time.Since(last[kind]) >= forbiddenInterval {
			last[kind] = time.Now()
			log.Error(err, "the controllers lack a right and see no changes of this kind; restore their role or its binding", "kind", kind)
		}
	}
}
