// SPDX-License-Identifier: Apache-2.0

package clustercheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/remotecommand"
)

const kubeletAdvice = "The API server cannot use the kubelet: a firewall blocks TCP port 10250, or a kubelet with serverTLSBootstrap has no certificate."

var errExec = errors.New("exec fails")

func (r *run) checkLogs(ctx context.Context) Result {
	return r.onEachPod(ctx, func(_ int, pod *corev1.Pod) error {
		text, err := r.logs(ctx, pod)
		return cmp.Or(err, expectWord(text, "serving"))
	}).result(passed("each kubelet returns logs"), kubeletAdvice)
}

func (r *run) checkExec(ctx context.Context) Result {
	return r.onEachPod(ctx, func(_ int, pod *corev1.Pod) error {
		text, err := r.shell(ctx, pod, `echo "$1"`, pod.Name)
		return cmp.Or(err, expectWord(text, pod.Name))
	}).result(passed("each kubelet runs commands"), kubeletAdvice)
}

func expectWord(text, word string) error {
	if !slices.Contains(strings.Fields(text), word) {
		return fmt.Errorf("the answer lacks %s: %s", word, cmp.Or(text, "it is empty"))
	}
	return nil
}

// shell runs a script that reports by its output and always succeeds, so that a failed exec never counts as a denied connection.
func (r *run) shell(ctx context.Context, pod *corev1.Pod, script string, arguments ...string) (string, error) {
	text, err := r.exec(ctx, pod, append([]string{"sh", "-c", script, "sh"}, arguments...))
	if err != nil {
		return "", fmt.Errorf("%w: %w", errExec, err)
	}
	return text, nil
}

// maxOutput limits the answer of a node.
const maxOutput = 16 << 10

func (r *run) logs(ctx context.Context, pod *corev1.Pod) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	stream, err := r.api.CoreV1().Pods(pod.Namespace).GetLogs(pod.Name, &corev1.PodLogOptions{Container: "check"}).Stream(ctx)
	if err != nil {
		return "", err
	}
	defer stream.Close()
	text, err := io.ReadAll(io.LimitReader(stream, maxOutput))
	return string(text), err
}

func (r *run) exec(ctx context.Context, pod *corev1.Pod, command []string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	target := r.api.CoreV1().RESTClient().Post().Namespace(pod.Namespace).Resource("pods").Name(pod.Name).SubResource("exec").
		VersionedParams(&corev1.PodExecOptions{Container: "check", Command: command, Stdout: true}, scheme.ParameterCodec).URL()
	webSocket, webSocketErr := remotecommand.NewWebSocketExecutor(r.config, http.MethodGet, target.String())
	spdy, spdyErr := remotecommand.NewSPDYExecutor(r.config, http.MethodPost, target)
	executor, err := remotecommand.NewFallbackExecutor(webSocket, spdy, func(error) bool { return ctx.Err() == nil }) // all commands can be repeated
	if err = cmp.Or(webSocketErr, spdyErr, err); err != nil {
		return "", err
	}
	// The executors ignore the context while they wait for the upgrade of the connection.
	reader, writer := io.Pipe()
	context.AfterFunc(ctx, func() { writer.CloseWithError(ctx.Err()) })
	go func() {
		writer.CloseWithError(executor.StreamWithContext(ctx, remotecommand.StreamOptions{Stdout: writer}))
	}()
	text, err := io.ReadAll(io.LimitReader(reader, maxOutput))
	return string(text), err
}
